// The chart `etcd` takes over a release in the shapes of Bitnami's chart (former-chart), while
// clients whose settings never change write, watch and keep a lease of 5 s.
#include <gmock/gmock.h>

#include <atomic>
#include <csignal>
#include <fstream>
#include <iostream>
#include <random>
#include <set>

#include "adapters/etcd/user_admin.hpp"
#include "tests/kube/support/lifecycle.hpp"
#include "tests/support/seed.hpp"

namespace quorate::kube_e2e {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

const std::string revision_field = "\"mod_revision\":";
std::int64_t revision_at(const std::string& events, std::size_t field) {
    return std::atoll(events.substr(field + revision_field.size(), 20).c_str());
}

struct FormerRelease {
    std::string shape = "12.0";
    int replicas = 3;
    bool has_password = true;
    bool has_tls = false;
    bool is_dependency = false;
    bool is_only_rendered = false;
};

class Adoption : public Lifecycle {
  protected:
    void TearDown() override {
        renewer_ = {};
        writes_.reset();
        Lifecycle::TearDown();
    }

    void run_former(const FormerRelease& former) {
        former_ = former;
        const std::string line = former.shape == "8.12" ? "3.5" : "3.6";
        static std::set<std::string> imported;
        if (imported.insert(line).second) {
            ASSERT_EQ(run({former_chart + "/image", line}).status, 0);
        }
        values_ = {
            "fullnameOverride=q",
            "persistence.size=1Gi",
            "image.tag=" + line,
            "clusterDomain=" + cluster_domain(),
            "replicaCount=" + std::to_string(former.replicas),
            former.has_password ? "auth.rbac.rootPassword=secret" : "auth.rbac.create=false"};
        if (former.has_tls) add_tls_values();
        if (line == "3.5") {
            import_image("localhost/quorate:also-3.5", {"--also", line});
            values_.push_back("quorate.image.tag=also-3.5");
        }
        install({.set = as_given({"shape=" + former.shape}),
                 .is_only_rendered = former.is_only_rendered,
                 .chart = as_installed(former_chart)});
        if (former.has_tls) create_certificates();
        await_rollout();
        if (former.has_password) enable_password();
        start_clients();
    }

    Ran plan() {
        return run(cluster().plugin(
            {"adopt", "plan", "q", "--to", dir_ / "snapshots", "--output", "json"}));
    }
    Words planned_values() {
        const Ran planned = plan();
        if (planned.status != 0) throw std::runtime_error(planned.err);
        const Json values = Json::parse(planned.out)["values"];
        Words words;
        for (const auto& [section, below] : values.items())
            for (const auto& [name, value] : below.items())
                words.push_back(section + "." + name + "=" +
                                (value.is_string() ? value.get<std::string>() : value.dump()));
        return words;
    }
    void upgrade(const Words& more) {
        cluster().change_chart(as_installed(source_root() + "/deploy/etcd"), as_given(more));
    }
    void adopt() {
        upgrade(planned_values());
        await_adopted();
    }
    void await_adopted() {
        await_rollout();
        cluster().await_steady(former_.replicas);
        cluster().await("all claims", [&] { return !is_adopting(cluster().record()); });
    }
    void roll_back() {
        must_helm({"rollback", "q", "--namespace", cluster().space()});
        await_rollout();
    }
    void await_rollout() {
        cluster().must_kubectl({"rollout", "status", "statefulset/q", "--timeout=10m"});
    }
    void lose_a_volume() {
        const std::string id = cluster().member_id(1);
        cluster().delete_pod_and_claim(1);
        cluster().await_replaced(1, id);
        cluster().await_steady(3);
    }

    std::string member_list() {
        const Ran listed = run(etcdctl({"member", "list"}));
        EXPECT_EQ(listed.status, 0) << listed.err;
        return listed.out;
    }
    std::string status() { return run(cluster().plugin({"status"})).out; }

    // Since the last call, in milliseconds.
    std::int64_t longest_pause() { return longest_pause_.exchange(0); }

    void expect_clients_lost_nothing() {
        EXPECT_TRUE(writes_->goes_on());
        EXPECT_EQ(writes_->missing(), "");
        EXPECT_TRUE(std::holds_alternative<Done>(clients()[0]->renew(lease, seconds(30))));
        // A write that was not acknowledged may have happened too, so the revisions must show it.
        const std::string last = revision_field + std::to_string(writes_->newest().value) + ",";
        std::string events;
        eventually([&] {
            events = text_of(dir_ / "events");
            return events.find(last) != std::string::npos;
        });
        ASSERT_NE(events.find(last), std::string::npos)
            << events.substr(events.size() - std::min<std::size_t>(events.size(), 2'000));
        std::size_t at = 0;
        for (std::int64_t revision = 2; revision <= writes_->newest().value; ++revision) {
            at = events.find(revision_field, at + 1);
            ASSERT_EQ(revision_at(events, at), revision);
        }
    }

    std::string url_of(int ordinal) {
        return std::string(former_.has_tls ? "https" : "http") + "://q-" + std::to_string(ordinal) +
               ".q-headless." + cluster().space() + ".svc." + cluster_domain() + ":2379";
    }
    Words etcdctl(const Words& words) {
        std::string endpoints = url_of(0);
        for (int i = 1; i < former_.replicas; ++i)
            endpoints += "," + url_of(i);
        const fs::path etcd = run({source_root() + "/tools/etcd-versions", "--path", "3.6"}).out;
        Words all{etcd.parent_path() / "etcdctl", "--endpoints", endpoints, "--dial-timeout=30s"};
        if (former_.has_password) all.push_back("--user=root:secret");
        if (const auto keys = tls())
            all.insert(all.end(), {"--cacert", keys->ca, "--cert", keys->cert, "--key", keys->key});
        all.insert(all.end(), words.begin(), words.end());
        return all;
    }

    FormerRelease former_;
    const TempDir dir_;

  private:
    static constexpr std::int64_t lease = 5;
    const std::string former_chart = source_root() + "/tests/kube/former-chart";

    std::string as_installed(const std::string& chart) {
        if (!former_.is_dependency) return chart;
        const fs::path parent = dir_ / "parent";
        fs::remove_all(parent);
        fs::create_directories(parent / "charts");
        fs::copy(chart, parent / "charts/etcd", fs::copy_options::recursive);
        std::ofstream(parent / "Chart.yaml") << "apiVersion: v2\nname: parent\nversion: 1.0.0\n";
        return parent;
    }
    Words as_given(Words more) const {
        more.insert(more.begin(), values_.begin(), values_.end());
        if (former_.is_dependency)
            for (std::string& value : more)
                value = "etcd." + value;
        return more;
    }

    void add_tls_values() {
        for (const std::string port : {"auth.client.", "auth.peer."})
            for (const char* value :
                 {"secureTransport=true", "enableAuthentication=true",
                  "existingSecret=certificates", "certFilename=tls.crt", "certKeyFilename=tls.key"})
                values_.push_back(port + value);
    }
    // As cert-manager makes it: without the CA's key, and without a name for loopback.
    void create_certificates() {
        const std::string names = "*.q-headless." + cluster().space() + ".svc." + cluster_domain();
        const auto openssl = [&](const std::string& name, Words words) {
            words.insert(words.begin(), {"openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes",
                                         "-days", "90", "-subj", "/CN=" + name, "-keyout",
                                         dir_ / (name + ".key"), "-out", dir_ / (name + ".crt")});
            ASSERT_EQ(run(words).status, 0);
        };
        openssl("ca", {});
        openssl("tls", {"-CA", dir_ / "ca.crt", "-CAkey", dir_ / "ca.key", "-addext",
                        "basicConstraints=CA:false", "-addext", "subjectAltName=DNS:" + names});
        Words words{"create", "secret", "generic", "certificates"};
        for (const char* file : {"ca.crt", "tls.crt", "tls.key"})
            words.push_back("--from-file=" + (dir_ / file).string());
        cluster().must_kubectl(words);
        cluster().must_kubectl({"delete", "pods", "--all"});  // they have started without it
    }
    std::optional<etcd::Tls> tls() const {
        if (!former_.has_tls) return std::nullopt;
        return etcd::Tls{dir_ / "ca.crt", dir_ / "tls.crt", dir_ / "tls.key"};
    }

    void enable_password() {
        const auto users = etcd::UserAdmin::at({url_of(0), tls()});
        ASSERT_TRUE(eventually([&] { return users->require_root_password("secret").has_value(); }));
    }

    std::optional<etcd::Login> login() const {
        if (!former_.has_password) return std::nullopt;
        return etcd::Login{etcd::root, "secret"};
    }
    e2e::Writer::Clients clients() {
        e2e::Writer::Clients all;
        for (int i = 0; i < former_.replicas; ++i)
            all.push_back(etcd::Client::create({url_of(i), "", "", login()}, tls()).value());
        return all;
    }

    // The former etcd closes its port, and then waits 8 s for the watch. An only member ends leases
    // meanwhile, as at any restart.
    void start_clients() {
        const Span time_to_live = seconds(former_.replicas == 1 ? 60 : 5);
        ASSERT_TRUE(eventually([&] {
            return std::holds_alternative<Done>(
                clients()[0]->grant(lease, time_to_live, seconds(5)));
        }));
        writes_.emplace(clients(), pause_of_writer);
        renewer_ = std::jthread([this, all = clients()](const std::stop_token& stop) {
            std::vector<std::jthread> threads;
            for (const auto& client : all)
                threads.emplace_back([&] {
                    while (!stop.stop_requested()) {
                        std::ignore = client->renew(lease, seconds(1));
                        std::this_thread::sleep_for(renewal_period);  // the rate of renewals
                    }
                });
            threads.emplace_back([&] { keep_watching(stop); });
            measure_pauses(stop);
        });
        ASSERT_TRUE(writes_->goes_on());
    }

    // etcdctl ends its watch during any change of leader. Programs then go on from their last
    // event.
    void keep_watching(const std::stop_token& stop) {
        for (Process watch; !stop.stop_requested();) {
            std::this_thread::sleep_for(renewal_period);  // a client's pause before it retries
            if (watch.pid() != 0 && !watch.ended()) continue;
            const std::string events = text_of(dir_ / "events");
            const std::size_t at = events.rfind(revision_field);
            const std::int64_t last = at == std::string::npos ? 0 : revision_at(events, at);
            watch.start(etcdctl({"watch", "--prefix", "/", "--write-out=json",
                                 "--rev=" + std::to_string(last + 1)}),
                        dir_ / "events");
        }
    }

    void measure_pauses(const std::stop_token& stop) {
        using namespace std::chrono;
        auto last = steady_clock::now();
        for (std::size_t seen = 0; !stop.stop_requested();) {
            std::this_thread::sleep_for(10ms);  // the resolution of the measurement
            const auto now = steady_clock::now();
            if (std::exchange(seen, writes_->acknowledged()) != writes_->acknowledged()) last = now;
            longest_pause_ = std::max<std::int64_t>(longest_pause_, (now - last) / 1ms);
        }
    }

    static constexpr std::chrono::milliseconds renewal_period{500};
    Words values_;
    std::optional<e2e::Writer> writes_;
    std::atomic<std::int64_t> longest_pause_ = 0;
    std::jthread renewer_;
};

TEST_F(Adoption, KeepsItsMembersAndPasswordThenHealsAndGoesBack) {
    run_former({});
    const std::string before = member_list();
    Words in_empty_folder = cluster().plugin({"adopt", "plan", "q"});
    const TempDir folder;
    in_empty_folder.insert(in_empty_folder.begin(), {"env", "--chdir", folder.path()});
    EXPECT_EQ(run(in_empty_folder).status, 0);
    EXPECT_TRUE(std::filesystem::is_empty(folder.path()));
    adopt();
    EXPECT_EQ(member_list(), before);
    EXPECT_THAT(cluster().set_aside(2), testing::Contains(HasSubstr("before-adoption")));
    lose_a_volume();
    roll_back();
    expect_clients_lost_nothing();
}

using LongAdoption = Adoption;

TEST_F(LongAdoption, OfADependencyAddsEachMemberThatAHookRemovesAlsoTheSecondTime) {
    run_former({.shape = "8.12", .has_password = false, .is_dependency = true});
    for (int time = 0; time < 2; ++time) {
        adopt();
        if (time == 0) lose_a_volume();
        roll_back();
        // Under the hook, a restart gives every member another id than the record has.
        cluster().must_kubectl({"rollout", "restart", "statefulset/q"});
        await_rollout();
    }
    expect_clients_lost_nothing();
}

TEST_F(LongAdoption, WithAHookAndAPasswordGoesOnWhereverAPodIsKilled) {
    run_former({.shape = "8.12"});
    upgrade(planned_values());
    std::mt19937 random(test::seed());
    for (const int ordinal : {2, 1, 0})
        for (int kills = 0; kills < 3; ++kills) {
            pid_t agent = 0;
            cluster().await("an agent", [&] { return (agent = cluster().agent(ordinal)) != 0; });
            const std::chrono::milliseconds moment(random() % 2'000);
            std::this_thread::sleep_for(moment);  // the kill must come at a random step
            ::kill(agent, SIGKILL);
        }
    await_adopted();
    expect_clients_lost_nothing();
}

TEST_F(LongAdoption, OfOneMemberThatThenGrows) {
    run_former({.shape = "8.12", .replicas = 1});
    const std::string before = member_list();
    Words values = planned_values();
    upgrade(values);
    await_adopted();
    EXPECT_EQ(member_list(), before);
    values.push_back("replicaCount=3");
    upgrade(values);
    cluster().await_steady(3);
    expect_clients_lost_nothing();
}

TEST_F(LongAdoption, WithTheOwnersCertificatesIsHealedAndRestored) {
    run_former({.has_password = false, .has_tls = true, .is_dependency = true});
    adopt();
    lose_a_volume();
    EXPECT_THAT(run(cluster().plugin({"members"})).out, HasSubstr("https://q-1.q-headless"));
    expect_clients_lost_nothing();
    const std::string store = "file://" + (dir_ / "snapshots").string();
    const Ran planned = run(cluster().plugin({"restore", "plan", store, "--output", "json"}));
    ASSERT_EQ(planned.status, 0) << planned.err;
    ASSERT_EQ(run(etcdctl({"put", "later", "yes"})).status, 0);
    const Ran applied = run(cluster().plugin(
        {"restore", "apply", store, "--approve", Json::parse(planned.out)["plan_id"]}));
    ASSERT_EQ(applied.status, 0) << applied.err;
    cluster().await_steady(3);
    EXPECT_EQ(run(etcdctl({"get", "/written/0", "--keys-only"})).out, "/written/0\n\n");
    EXPECT_EQ(run(etcdctl({"get", "later"})).out, "");
}

TEST_F(LongAdoption, IsRefusedByHelmWithoutThePlansValuesAndByThePlanForAnUnhealthyEtcd) {
    run_former({.shape = "8.12"});
    const std::string pod = cluster().pod_uid(2);
    const auto refusal = [&](const Words& values) -> std::string {
        try {
            upgrade(values);
        } catch (const std::runtime_error& error) {
            return error.what();
        }
        return "";
    };
    EXPECT_THAT(refusal({}), HasSubstr("quorate.adopt: is not set"));
    EXPECT_THAT(refusal({"quorate.adopt=1234567890ab"}), HasSubstr("quorate.selector: does not"));
    Words values = planned_values();
    values.push_back("replicaCount=1");
    EXPECT_THAT(refusal(values), HasSubstr("replicaCount: is 1, and 3 run"));
    values.back() = "auth.rbac.create=false";
    EXPECT_THAT(refusal(values), HasSubstr("ETCD_ROOT_PASSWORD: the pods have it"));
    cluster().must_kubectl({"create", "deployment", "parent", "--image=none", "--replicas=0"});
    cluster().must_kubectl({"annotate", "deployment/parent", "meta.helm.sh/release-name=q"});
    EXPECT_THAT(refusal(planned_values()),
                HasSubstr("Deployment parent, which this upgrade would"));
    EXPECT_EQ(Json::parse(plan().out)["is_dependency"], true);
    EXPECT_EQ(cluster().pod_uid(2), pod);

    ASSERT_TRUE(eventually([&] {
        return run(etcdctl({"member", "add", "x", "--learner", "--peer-urls=http://x:2380"}))
                   .status == 0;
    }));
    const Ran planned = plan();
    EXPECT_EQ(planned.status, 5);
    EXPECT_THAT(planned.err, HasSubstr("has the peer URL of no pod"));
}

TEST_F(LongAdoption, OfARenderedChartStopsAtTheFirstPodUntilItsTokenIsRight) {
    run_former({.has_password = false, .is_only_rendered = true});
    const Words values = planned_values();
    const std::string before = member_list();
    upgrade({"quorate.adopt=1234567890ab"});
    cluster().await("the refusal",
                    [&] { return status().find("token of another") != std::string::npos; });
    EXPECT_FALSE(cluster().has_record());
    upgrade(values);
    await_adopted();
    EXPECT_EQ(member_list(), before);
    expect_clients_lost_nothing();
}

// Prints the pauses; the time of one run proves nothing.
TEST_F(LongAdoption, IsComparedWithARestartByHand) {
    run_former({});
    longest_pause();
    cluster().must_kubectl({"rollout", "restart", "statefulset/q"});
    await_rollout();
    const std::int64_t by_hand = longest_pause();
    adopt();
    std::cout << "longest pause of writes: " << longest_pause() << " ms; by hand: " << by_hand
              << " ms\n";
    expect_clients_lost_nothing();
}

TEST_F(LongAdoption, IsNotNeededForANewClusterWhichGetsItsPasswordAndABackup) {
    install({.set = {"fullnameOverride=q", "replicaCount=3", "auth.rbac.rootPassword=secret",
                     "clusterDomain=" + cluster_domain(), "quorate.backup.continuous=true",
                     "quorate.backup.store=file:///backup", "quorate.backup.volumeClaim=backups"},
             .objects =
                 "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {name: backups}\n"
                 "spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}",
             .chart = source_root() + "/deploy/etcd"});
    cluster().await_steady(3);
    cluster().await("authentication", [&] {
        return run(etcdctl({"auth", "status"})).out.find("Status: true") != std::string::npos;
    });
    EXPECT_THAT(member_list(), HasSubstr("https://q-1.q-headless"));
    cluster().await("a current backup", [&] {
        const Json all =
            Json::parse(run(cluster().plugin({"status", "--output", "json"})).out, nullptr, false);
        return all.is_object() && all["status"]["backup"]["state"] == "current";
    });
    lose_a_volume();
    cluster().must_kubectl({"delete", "deployment", "q-backup"});  // no pod may be left at the end
}

}  // namespace
}  // namespace quorate::kube_e2e
