// `quorate check` names the causes of public incidents on bare etcd, before they are outages.
#include <gtest/gtest.h>

#include <fstream>
#include <nlohmann/json.hpp>

#include "adapters/base/environment.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/pki/pki.hpp"
#include "tests/e2e/support/ports.hpp"
#include "tests/support/etcd.hpp"

namespace quorate::etcd::test {
namespace {

using quorate::test::run;

// The names of the findings, each between spaces.
std::string found(std::vector<std::string> options) {
    options.insert(options.begin(), {quorate::test::quorate_binary(), "check", "--output", "json"});
    const auto ran = run(options);
    if (ran.status != 0 && ran.status != 9) throw std::runtime_error(ran.err);
    const auto json = nlohmann::json::parse(ran.out);
    std::string names;
    for (const auto& one : json.at("findings"))
        names += " " + one.at("check").get<std::string>() + " ";
    EXPECT_EQ(ran.status, names.empty() ? 0 : 9);
    return names;
}
std::string found(Cluster& cluster, std::size_t member = 0) {
    return found({"--endpoint", cluster.at(member).endpoint().client_url});
}
testing::AssertionResult has(const std::string& names, const std::string& check) {
    return testing::AssertionResult(names.find(" " + check + " ") != std::string::npos) << names;
}

Cluster::Options members(int size) { return {size, Wire::plain, {}}; }
const Cluster::Options small_quota{1, Wire::plain, {"--quota-backend-bytes=16777216"}};
void overwrite(Cluster& cluster, int megabytes) {
    for (int i = 0; i < megabytes * 4; ++i)
        must(cluster.at(0).client().put("key", std::string(250'000, 'x'), patience));
}

TEST(Check, FindsNothingOnThreeHealthyMembers) {
    Cluster cluster(members(3));
    std::string names = found(cluster);
    // The disk of the machine that runs this test may really be slow.
    for (std::size_t at = 0; (at = names.find(" sync ")) != std::string::npos;)
        names.erase(at, 6);
    EXPECT_EQ(names, "");
}

TEST(Check, TakesAPathThatDoesNotExistForBadInput) {
    for (const char* option : {"--data", "--snapshot-file"})
        EXPECT_EQ(run({quorate::test::quorate_binary(), "check", option, "/no/such"}).status, 2);
}

TEST(Check, NamesALearnerThatNeverStartedK3s2306) {
    Cluster cluster(members(1));
    must(cluster.at(0).client().add_learner(cluster.prepare().endpoint().peer_url, patience));
    EXPECT_TRUE(has(found(cluster), "never-started"));
}

TEST(Check, NamesTwoVotersK3s12908) {
    Cluster cluster(members(2));
    EXPECT_TRUE(has(found(cluster), "even-voters"));
}

TEST(Check, NamesAMemberThatVanishedK3s11231) {
    Cluster cluster(members(3));
    const std::size_t leader = cluster.leader();
    cluster.at((leader + 1) % 3).kill();
    EXPECT_TRUE(has(found(cluster, leader), "member-down"));
}

TEST(Check, NamesAPeerUrlThatChangedKubeadm3299) {
    Cluster cluster(members(3));
    const std::size_t leader = cluster.leader();
    const std::size_t moved = (leader + 1) % 3;
    cluster.at(moved).kill();
    cluster.start(moved, "existing",
                  {"--listen-peer-urls=http://127.0.0.1:" + std::to_string(free_port())});
    ASSERT_TRUE(eventually([&] { return cluster.at(moved).client().status(patience).answers; }));
    EXPECT_TRUE(has(found(cluster, leader), "peer-url"));
}

TEST(Check, NamesAMemberThatFoundedItsOwnClusterK3s10408) {
    Cluster cluster(members(3));
    const std::size_t leader = cluster.leader();
    Member& wiped = cluster.at((leader + 1) % 3);
    wiped.kill();
    std::filesystem::remove_all(cluster.dir() / wiped.name());
    wiped.start({"--initial-cluster=" + wiped.name() + "=" + wiped.endpoint().peer_url});
    ASSERT_TRUE(eventually([&] { return wiped.client().status(patience).serves; }));
    EXPECT_TRUE(has(found(cluster, leader), "other-cluster"));
}

TEST(Check, NamesADatabaseNearItsQuotaK3s4787) {
    Cluster cluster(small_quota);
    overwrite(cluster, 12);
    EXPECT_TRUE(eventually([&] { return bool(has(found(cluster), "space")); }));
}

// As k3s runs it. The last --listen-client-urls counts.
TEST(Check, FindsTheMetricsOfAnEtcdThatServesThemOnAnotherPort) {
    std::filesystem::path newer;
    std::error_code none;
    if (const char* built = std::getenv("QUORATE_ETCD_DIR"))
        for (const auto& release : std::filesystem::directory_iterator(built, none))
            if (release.path().filename().native().starts_with("3.6.")) newer = release;
    if (newer.empty()) GTEST_SKIP() << "needs etcd 3.6; see tools/etcd-versions";
    const ScopedVariables variables({{"QUORATE_ETCD", newer / "etcd"}}, {});
    const e2e::Ports ports;
    const auto url = [&](int offset) {
        return "http://127.0.0.1:" + std::to_string(ports.base() + offset);
    };
    Cluster cluster(small_quota);
    overwrite(cluster, 12);
    cluster.at(0).kill();
    cluster.start(0, "existing",
                  {"--listen-client-urls=" + url(0), "--listen-metrics-urls=" + url(2),
                   "--listen-client-http-urls=" + url(3)});
    EXPECT_TRUE(eventually([&] {
        return run({quorate::test::quorate_binary(), "check", "--endpoint", url(0)})
                   .out.find("revisions of") != std::string::npos;
    }));
}

TEST(Check, NamesHistoryThatIsNotCompactedK3s12898) {
    Cluster cluster(small_quota);
    overwrite(cluster, 6);
    EXPECT_TRUE(eventually([&] { return bool(has(found(cluster), "history")); }));
}

TEST(Check, NamesACertificateThatEndsVcluster1766) {
    Cluster cluster({1, Wire::tls, {}});
    ASSERT_TRUE(pki::renew(cluster.dir() / "pki", {"peer"}, clock::wall() - hours(24) * 360));
    EXPECT_TRUE(has(found({"--endpoint", cluster.at(0).endpoint().client_url, "--cert-dir",
                           cluster.dir() / "pki"}),
                    "certificate"));
}

TEST(Check, NamesACertificateOfThePeerPortThatIsNotValidYet) {
    Cluster cluster({1, Wire::tls, {}});
    const TempDir early;
    std::filesystem::copy(cluster.dir() / "pki", early.path());
    ASSERT_TRUE(pki::renew(early.path(), {"peer"}, clock::wall() + hours(48)));
    cluster.at(0).kill();
    cluster.start(0, "existing",
                  {"--peer-cert-file=" + (early / "peer.crt").string(),
                   "--peer-key-file=" + (early / "peer.key").string()});
    ASSERT_TRUE(eventually([&] { return cluster.at(0).client().status(patience).serves; }));
    EXPECT_TRUE(has(found({"--endpoint", cluster.at(0).endpoint().client_url, "--cert-dir",
                           cluster.dir() / "pki"}),
                    "certificate"));
}

TEST(Check, TakesTheCertificatesOfK3sAndABackupEndsWithoutAny) {
    Cluster cluster({1, Wire::tls, {}});
    const TempDir k3s;
    const auto with_folder = [&](std::vector<std::string> words) {
        words.insert(words.end(),
                     {"--endpoint", cluster.at(0).endpoint().client_url, "--cert-dir", k3s.path()});
        return words;
    };
    for (const char* name : {"client.crt", "client.key"})
        std::filesystem::copy_file(cluster.dir() / "pki" / name, k3s / name);
    EXPECT_EQ(run(with_folder({"timeout", "30", quorate::test::quorate_binary(), "backup", "follow",
                               k3s.path()}))
                  .status,
              2);
    std::filesystem::copy_file(cluster.dir() / "pki/ca.crt", k3s / "server-ca.crt");
    EXPECT_FALSE(has(found(with_folder({})), "certificate"));
}

TEST(Check, NamesADamagedDatabaseEtcd15834) {
    Cluster cluster(members(1));
    cluster.at(0).kill();
    std::ofstream(cluster.dir() / "m0/member/snap/db") << std::string(32768, 'x');
    EXPECT_TRUE(has(found({"--data", cluster.dir() / "m0"}), "damage"));
}

TEST(Check, NamesAnEmptySnapshotRancher43539) {
    const TempDir dir;
    std::ofstream(dir / "empty").close();
    EXPECT_TRUE(has(found({"--snapshot-file", dir / "empty"}), "snapshot"));
}

}  // namespace
}  // namespace quorate::etcd::test
