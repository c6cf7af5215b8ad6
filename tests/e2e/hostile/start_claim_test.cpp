// Replicas that serve, and that would not start again. `status` names the cause before any restart,
// and is healthy again once that is undone.
#include <fstream>

#include "adapters/http/client.hpp"
#include "tests/e2e/support/lifecycle.hpp"
#include "tests/support/mount.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;

struct StartClaim : Lifecycle {
    void form_healthy(Cluster::Options options) {
        form(std::move(options));
        cluster().await("healthy");
    }
    void await_refuted_by(const std::string& cause) {
        std::string said;
        cluster().await(cause, [&] {
            said = cluster().command({"status"}).out;
            return said.find(cause) != std::string::npos;
        });
        EXPECT_TRUE(said.starts_with("steady: 1 of 1 serves, none may fail; a restart may fail"))
            << said;
    }
    void expect_refuted_without(const fs::path& file) {
        fs::rename(file, file.string() + ".away");
        await_refuted_by(file);
        fs::rename(file.string() + ".away", file);
        cluster().await("healthy");
    }
};

TEST_F(StartClaim, FailsWithoutAFileThatAStartNeeds) {
    form_healthy({.replicas = 1, .set = {}, .lone_etcd = true});
    for (const fs::path& file :
         {cluster().etcd(), cluster().volume(0) / "identity", cluster().layout().setup()})
        expect_refuted_without(file);
}

TEST_F(StartClaim, NamesItsCauseAlsoAfterTheStartHasFailed) {
    form_healthy({.replicas = 1, .set = {}});
    const fs::path proxy = cluster().volume(0) / "etcd/proxy";
    fs::create_directory(proxy);
    cluster().kill_etcd(0);
    cluster().await("the cause", [&] {
        const std::string said = cluster().command({"status"}).out;
        return !said.starts_with("steady") && said.find(proxy) != std::string::npos;
    });
    fs::remove(proxy);
    cluster().await("healthy");
}

TEST_F(StartClaim, IsFollowedByTheErrorOfAnAgentThatCannotStart) {
    form_healthy({.replicas = 1, .set = {}, .lone_etcd = true});
    const std::string etcd = cluster().etcd();
    fs::rename(etcd, etcd + ".away");
    cluster().kill_agent(0);
    cluster().await("the agent's error", [&] {
        const auto ran = cluster().command({"status"});
        return (ran.out + ran.err).find("its agent cannot start: " + etcd) != std::string::npos;
    });
    fs::rename(etcd + ".away", etcd);
    cluster().await("healthy");
}

TEST_F(StartClaim, FailsWithAnEtcdThatCannotReadTheData) {
    const xv::Release* older = etcd_release("3.5");
    if (older == nullptr || etcd_release("3.6") == nullptr) GTEST_SKIP() << "needs etcd 3.5, 3.6";
    form_healthy({.replicas = 1, .set = {}, .etcd = "3.6", .lone_etcd = true});
    fs::remove(cluster().etcd());
    fs::copy_file(older->etcd, cluster().etcd());
    await_refuted_by("an older minor release cannot read the data");
}

TEST_F(StartClaim, IsFollowedByTheRefusalOfThatEtcdAfterACrash) {
    const xv::Release *older = etcd_release("3.5"), *right = etcd_release("3.6");
    if (older == nullptr || right == nullptr) GTEST_SKIP() << "needs etcd 3.5, 3.6";
    form_healthy({.replicas = 1, .set = {}, .etcd = "3.6", .lone_etcd = true});
    const auto install = [&](const fs::path& etcd) {
        const fs::path next = cluster().etcd().string() + ".new";
        fs::copy_file(etcd, next);
        fs::rename(next, cluster().etcd());
    };
    install(older->etcd);
    cluster().kill_etcd(0);
    cluster().await("the refusal", [&] {
        return cluster().command({"status"}).out.find("run etcd 3.6 again") != std::string::npos;
    });
    install(right->etcd);
    cluster().await("healthy");
}

TEST_F(StartClaim, FailsWhenACopyHasTakenThePlaceOfTheOpenDatabase) {
    form_healthy({.replicas = 1, .set = {}});
    const fs::path db = cluster().volume(0) / "etcd/member/snap/db";
    const fs::path open = cluster().volume(0) / "open.db";
    fs::create_hard_link(db, open);
    fs::copy_file(db, cluster().volume(0) / "copy.db");
    fs::rename(cluster().volume(0) / "copy.db", db);
    await_refuted_by("etcd has another database open");
    fs::rename(open, db);
    cluster().await("healthy");
}

TEST_F(StartClaim, FailsWhenACopyHasTakenThePlaceOfTheOpenLog) {
    form_healthy({.replicas = 1, .set = {}});
    const fs::path wal = cluster().volume(0) / "etcd/member/wal";
    const fs::path open = cluster().volume(0) / "open-wal", copy = cluster().volume(0) / "copy";
    fs::copy(wal, copy);
    fs::rename(wal, open);
    fs::rename(copy, wal);
    await_refuted_by("etcd does not write to the log");
    fs::remove_all(wal);
    fs::rename(open, wal);
    cluster().await("healthy");
}

// The mounts must outlive the cluster.
struct DisksOfStartClaim {
    std::vector<Mount> disks;
};
struct OwnDiskClaim : DisksOfStartClaim, StartClaim {
    void SetUp() override {
        if (!Mount::possible()) GTEST_SKIP() << Mount::not_possible;
        StartClaim::SetUp();
    }
};

TEST_F(OwnDiskClaim, FailsWhileOnlyQuoratesDiskIsNearlyFull) {
    form_healthy({.replicas = 1, .set = {}, .before_start = [this](const machine::Layout& layout) {
                      disks.emplace_back(layout.replica(Ordinal{0}), "size=300m");
                      disks.emplace_back(layout.replica(Ordinal{0}) / "etcd");
                  }});
    const fs::path filler = cluster().volume(0) / "filler";
    const std::string megabyte(1 << 20, 'x');
    for (std::ofstream file(filler); fs::space(filler).available > (8 << 20);)
        file << megabyte << std::flush;
    await_refuted_by("the disk of Quorate's own files in " + cluster().volume(0).string());
    EXPECT_NE(cluster().command({"check"}).out.find("starts-again: "), std::string::npos);
    const auto metrics =
        http::get({Cluster::host(0), cluster().ports().pages, "/metrics"}, seconds(30));
    EXPECT_NE(
        metrics.value_or("").find(R"(quorate_claim_fails{claim="starts-again",replica="0"} 1)"),
        std::string::npos);
    fs::remove(filler);
    cluster().await("healthy");
}

}  // namespace
}  // namespace quorate::e2e
