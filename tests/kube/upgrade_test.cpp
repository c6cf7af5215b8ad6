// Quorate's own upgrade by Helm, pod by pod and back, while a client writes. These cases build the
// last release (tools/last-release) and a stand-in for the next one (tests/upgrade).
#include <gmock/gmock.h>

#include <atomic>
#include <map>
#include <regex>
#include <thread>

#include "tests/kube/support/lifecycle.hpp"

namespace quorate::kube_e2e {
namespace {

// A checkout, whose image the nodes have under this tag.
struct QuorateBuild {
    std::string checkout;
    std::string tag;
};

QuorateBuild built_by(const std::string& builder, const std::string& tag) {
    static std::map<std::string, std::string> checkouts;
    if (checkouts.contains(tag)) return {checkouts[tag], tag};
    const Ran built = run({source_root() + "/" + builder});
    if (built.status != 0) throw std::runtime_error(built.err);
    const std::string checkout = built.out.substr(0, built.out.find('\n'));
    const TempDir dir;
    const Ran made =
        run({checkout + "/tools/image", "--quorate", checkout + "/build-up/tools/quorate/quorate",
             "--name", "localhost/quorate:" + tag, dir / "image.tar"});
    if (made.status != 0) throw std::runtime_error(made.err);
    lab({"import", dir / "image.tar"});
    return {checkouts[tag] = checkout, tag};
}
QuorateBuild last_release() { return built_by("tools/last-release", "last"); }
QuorateBuild next_release() { return built_by("tests/upgrade/next_release.py", "dummy"); }
QuorateBuild this_build() {
    import_image("localhost/quorate:this");
    return {source_root(), "this"};
}

// Does what etcd's own clients do: a write that one member refuses or drops goes to the next one.
// The write has failed if no member takes it within the patience of such a client.
class FailingOverWriter {
  public:
    explicit FailingOverWriter(e2e::Writer::Clients clients)
        : clients_(std::move(clients)), thread_([this](const std::stop_token& stop) {
              while (!stop.stop_requested()) {
                  write();
                  std::this_thread::sleep_for(std::chrono::milliseconds(100));  // the rate
              }
          }) {}

    void stop() { thread_ = {}; }
    std::size_t failed() const { return failed_; }
    const std::vector<Revision>& acknowledged() const { return revisions_; }  // stopped only

  private:
    void write() {
        const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(5);
        while (std::chrono::steady_clock::now() < end) {
            const auto answer = clients_[member_]->put("/failing-over", "value", seconds(2));
            if (const auto* revision = std::get_if<Revision>(&answer))
                return revisions_.push_back(*revision);
            member_ = (member_ + 1) % clients_.size();
        }
        ++failed_;
    }

    e2e::Writer::Clients clients_;
    std::size_t member_ = 0;
    std::vector<Revision> revisions_;
    std::atomic<std::size_t> failed_ = 0;
    std::jthread thread_;
};

class UpgradeOfQuorate : public Lifecycle {
  protected:
    void TearDown() override {
        client_.reset();
        writes_.reset();
        Lifecycle::TearDown();
    }

    // `chart`: "chart" or "etcd". Every pod mounts the store, as it would a network file system.
    void begin_with(const QuorateBuild& build, const std::string& chart) {
        chart_ = "/deploy/" + chart;
        const bool is_own = chart == "chart";
        const std::string volumes = is_own ? "controlPlane.statefulSet.persistence.add" : "extra";
        install({.set = {"fullnameOverride=q", "quorate.image.tag=" + build.tag,
                         is_own ? "controlPlane.statefulSet.highAvailability.replicas=3"
                                : "replicaCount=3,auth.rbac.rootPassword=secret",
                         "quorate.backup.continuous=true", "quorate.backup.store=file:///backup",
                         volumes + "Volumes[0].name=backup",
                         volumes + "Volumes[0].persistentVolumeClaim.claimName=backups",
                         volumes + "VolumeMounts[0].name=backup",
                         volumes + "VolumeMounts[0].mountPath=/backup"},
                 .objects = "apiVersion: v1\nkind: PersistentVolumeClaim\n"
                            "metadata: {name: backups}\nspec: {accessModes: [ReadWriteMany], "
                            "resources: {requests: {storage: 1Gi}}}",
                 .chart = build.checkout + chart_});
        cluster().await_steady(3);
        ids_ = cluster().member_ids(3);
        writes_.emplace(clients(), pause_of_writer);
        ASSERT_TRUE(writes_->goes_on());
        cluster().await("a first change in the store", [&] { return !stored_revisions().empty(); });
        client_.emplace(clients());
    }

    void upgrade_to(const QuorateBuild& build) {
        must_helm({"upgrade", "q", build.checkout + chart_, "--namespace", cluster().space(),
                   "--reuse-values", "--set", "quorate.image.tag=" + build.tag});
        await_all_run(build);
    }
    void roll_back_to(const QuorateBuild& build) {
        must_helm({"rollback", "q", "--namespace", cluster().space()});
        await_all_run(build);
    }

    std::string plugin_status() { return run(cluster().plugin({"status"})).out; }
    std::string record_text() {
        return cluster().must_kubectl(
            {"get", "configmap", "q-record", "--output", "jsonpath={.data.record\\.json}"});
    }
    bool record_has_dummy() { return record_text().find("\"dummy\": 42") != std::string::npos; }

    void expect_no_disturbance() {
        client_->stop();
        EXPECT_EQ(client_->failed(), 0U);
        EXPECT_EQ(writes_->missing(), "");
        EXPECT_EQ(cluster().member_ids(3), ids_);
        EXPECT_EQ(parked_, "");
        const std::vector<Revision>& written = client_->acknowledged();
        ASSERT_FALSE(written.empty());
        cluster().await("the backup of the last write",
                        [&] { return stored_revisions().contains(written.back().value); });
        const std::set<std::int64_t> stored = stored_revisions();
        for (std::int64_t revision = written.front().value; revision <= written.back().value;
             ++revision)
            ASSERT_TRUE(stored.contains(revision)) << "the backup lacks revision " << revision;
    }

    void upgrade_roll_back_and_upgrade(const std::string& chart) {
        const QuorateBuild last = last_release();
        const QuorateBuild current = this_build();
        begin_with(last, chart);
        EXPECT_THAT(plugin_status(), testing::HasSubstr("3 of 3 serve"));
        upgrade_to(current);
        roll_back_to(last);
        upgrade_to(current);
        expect_no_disturbance();
    }

  private:
    e2e::Writer::Clients clients() {
        if (chart_ == "/deploy/chart") return cluster().clients(3);
        e2e::Writer::Clients all;
        for (const std::string pod : {"q-0", "q-1", "q-2"}) {
            const std::string url = "http://" + pod + ".q-headless." + cluster().space() + ".svc." +
                                    cluster_domain() + ":2379";
            all.push_back(
                etcd::Client::create({url, "", "", etcd::Login{"root", "secret"}}, std::nullopt)
                    .value());
        }
        return all;
    }

    void await_all_run(const QuorateBuild& build) {
        cluster().await("all pods of " + build.tag, [&] {
            int done = 0;
            for (const int i : {0, 1, 2}) {
                const Json status = cluster().status(i);
                if (status.is_object() && !status["view"]["parked"].is_null())
                    parked_ = status["view"]["parked"].dump();
                if (cluster().image_of(i).ends_with(":" + build.tag) && cluster().pod_is_ready(i))
                    ++done;
            }
            return done == 3;
        });
        cluster().await_steady(3);
    }

    // By the names of the files of changes.
    std::set<std::int64_t> stored_revisions() {
        const std::string volume = cluster().must_kubectl(
            {"get", "pvc", "backups", "--output", "jsonpath={.spec.volumeName}"});
        const std::regex span(R"(\.(\d+)-(\d+)\.[^-]*\.tail\.zst$)");
        std::set<std::int64_t> revisions;
        for (const auto& file : std::filesystem::directory_iterator(volume_directory(volume))) {
            const std::string name = file.path().filename();
            if (std::smatch found; std::regex_search(name, found, span))
                for (std::int64_t each = std::stoll(found[1]); each <= std::stoll(found[2]); ++each)
                    revisions.insert(each);
        }
        return revisions;
    }

    std::string chart_;
    Words ids_;
    std::string parked_;  // the last reason that an agent has given
    std::optional<e2e::Writer> writes_;
    std::optional<FailingOverWriter> client_;
};

TEST_F(UpgradeOfQuorate, ByItsOwnChartIsRolledBackAndRepeated) {
    upgrade_roll_back_and_upgrade("chart");
}

TEST_F(UpgradeOfQuorate, ByTheChartEtcdIsRolledBackAndRepeated) {
    upgrade_roll_back_and_upgrade("etcd");
}

TEST_F(UpgradeOfQuorate, UsesANewFieldOnlyWhileEveryPodHasIt) {
    const QuorateBuild next = next_release();
    const QuorateBuild current = this_build();
    begin_with(last_release(), "chart");
    upgrade_to(next);
    cluster().await("the new field", [&] { return record_has_dummy(); });
    upgrade_to(current);
    EXPECT_FALSE(record_has_dummy()) << record_text();
    roll_back_to(next);
    cluster().await("the new field again", [&] { return record_has_dummy(); });
    upgrade_to(current);
    expect_no_disturbance();
}

}  // namespace
}  // namespace quorate::kube_e2e
