// What etcd holds beside its keys: users, the switch for authentication, v2 keys, and the log
// beside a database. It arrives as it was, or the command stops until a person gives it up.
#include <gtest/gtest.h>

#include <csignal>

#include "tests/e2e/support/cluster.hpp"
#include "tests/support/free_port.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;

struct WholeData : testing::Test {
    using Json = nlohmann::json;
    using Words = std::vector<std::string>;

    // In the directory of the test, where etcdctl talks to the cluster and `old` to the other etcd.
    Ran try_shell(const std::string& script) const {
        return run({"sh", "-ec",
                    "cd " + dir.path().string() +
                        "; old() { env -i PATH=$PATH ETCDCTL_API=${API:-3} etcdctl --endpoints " +
                        url + " \"$@\"; }; . " + cluster.layout().client_env().string() + "; " +
                        script});
    }
    std::string shell(const std::string& script) const {
        const Ran ran = try_shell(script);
        EXPECT_EQ(ran.status, 0) << script << ": " << ran.err;
        return ran.out;
    }
    void start_old(const std::string& program, const Words& more) {
        Words words{program,
                    "--data-dir",
                    data,
                    "--listen-client-urls",
                    url,
                    "--advertise-client-urls",
                    url,
                    "--listen-peer-urls",
                    "http://127.0.0.1:" + std::to_string(free_port())};
        words.insert(words.end(), more.begin(), more.end());
        old.start(words, dir / "etcd.log");
        ASSERT_TRUE(eventually([&] { return try_shell("old get a").status == 0; }));
    }
    // Its database has one key, and three more are in its log alone.
    void crash_old() {
        start_old(cluster.etcd(), {});
        shell("old put /k/0 x");
        old.stop(SIGTERM);
        start_old(cluster.etcd(), {"--backend-batch-interval=1h"});
        shell("for k in 1 2 3; do old put /k/$k x; done");
        old.kill();
    }
    Json plan(const fs::path& source, const Words& more = {}) const {
        Words words{"restore", "plan", source, "--output", "json"};
        words.insert(words.end(), more.begin(), more.end());
        const Ran ran = cluster.command(words);
        EXPECT_EQ(ran.status, 0) << source << ": " << ran.err;
        return Json::parse(ran.out, nullptr, false);
    }
    void restore(const fs::path& source, const Words& more = {}) {
        const Ran ran =
            cluster.command({"restore", "apply", "--approve", plan(source, more)["plan_id"]});
        EXPECT_EQ(ran.status, 0) << ran.err;
    }
    static void expect_stop(const Ran& ran, const std::string& kinds,
                            const std::string& cause = "") {
        EXPECT_EQ(ran.status, 5) << ran.err;
        EXPECT_TRUE(ran.err.ends_with("--accept-loss " + kinds + "\n")) << ran.err;
        EXPECT_EQ(ran.err.find('\n') + 1, ran.err.size()) << ran.err;
        EXPECT_NE(ran.err.find(cause), std::string::npos) << ran.err;
        EXPECT_EQ(ran.out.find("--approve"), std::string::npos) << ran.out;
    }
    bool authenticates() const { return try_shell("etcdctl --user root:wrong get a").status != 0; }

    const std::string add_root = "etcdctl user add root:pw; etcdctl user grant-role root root; ";
    const std::string add_agents =
        "etcdctl user add 'quorate client' --no-password; etcdctl user grant-role 'quorate client' "
        "root; ";
    const TempDir dir;
    const fs::path data = dir / "data";
    const fs::path saved = dir / "saved.db";
    const std::string url = "http://127.0.0.1:" + std::to_string(free_port());
    Cluster cluster{{.replicas = 1, .set = {}}};
    Process old;
};

TEST_F(WholeData, ThePlanNamesLocksAndChangesNoUser) {
    shell(
        "etcdctl user add alice:one; etcdctl user add bob --no-password; etcdctl role add reader; "
        "lease=$(etcdctl lease grant 3600 | cut -d ' ' -f 2); "
        "for key in leader same gone; do etcdctl put /service/pg/$key n1 --lease $lease; done; "
        "etcdctl snapshot save saved.db; "
        "echo two | etcdctl user passwd alice --interactive=false; etcdctl user delete bob; "
        "etcdctl role grant-permission reader read /a; etcdctl role add writer; "
        "etcdctl put /service/pg/leader n2 --lease $lease; etcdctl put /service/pg/same n1 --lease "
        "$lease; "
        "etcdctl del /service/pg/gone; etcdctl put /config/new x");
    const Json shown = plan(saved);
    EXPECT_EQ(shown["users"], Json::array());
    EXPECT_EQ(shown["roles"], Json::array());
    EXPECT_EQ(shown["changes"], R"({"/config/": {"lost": 1, "back": 0, "older": 0},
                                    "/service/": {"lost": 0, "back": 1, "older": 2}})"_json);
    EXPECT_EQ(shown["locks"]["first"], R"([{"key": "/service/pg/gone", "change": "back"},
                                           {"key": "/service/pg/leader", "change": "older"}])"_json);
    const std::string text = cluster.command({"restore", "plan", saved}).out;
    for (const char* words :
         {"key /config/new will be deleted", "patronictl pause", "The revision will jump"})
        EXPECT_NE(text.find(words), std::string::npos) << text;
}

TEST_F(WholeData, ARestoreKeepsAuthenticationThatWasTurnedOnAfterItsPlan) {
    shell("etcdctl snapshot save saved.db");
    const std::string earlier = plan(saved)["plan_id"];
    shell(add_root + add_agents + "etcdctl auth enable");
    EXPECT_EQ(cluster.command({"restore", "apply", "--approve", earlier}).status, 0);
    EXPECT_TRUE(authenticates());
}

TEST_F(WholeData, AuthenticationOfAnotherEtcdStaysOnOrIsGivenUp) {
    start_old(cluster.etcd(), {});
    shell(
        "old user add root:pw; old user grant-role root root; old auth enable; old --user root:pw "
        "snapshot save saved.db");
    const fs::path other = dir / "without-tls";
    const Ports ports;
    expect_stop(run({quorate_binary(), "up", "--detach", "--no-tls", "--replicas", "1", "--dir",
                     other, "--port-base", std::to_string(ports.base()), "--etcd", cluster.etcd(),
                     "--from", saved}),
                "authentication");
    EXPECT_FALSE(fs::exists(other));

    const Json shown = plan(saved);
    EXPECT_EQ(shown["adds_agents_user"], true);
    EXPECT_EQ(shown["users"][1], R"({"name": "root", "change": "back"})"_json);
    restore(saved);
    EXPECT_TRUE(authenticates());
    EXPECT_EQ(shell("etcdctl user list"), "quorate client\nroot\n");
    EXPECT_EQ(plan(saved)["users"], Json::array()) << "a second restore changes no user";
}

TEST_F(WholeData, ADatabaseComesWithTheWritesOfItsLog) {
    crash_old();
    shell(
        "cp data/member/snap/db alone; tar czf data.tgz data; python3 -m zipfile -c data.zip "
        "data/member");
    ASSERT_EQ(plan(dir / "alone")["keys"], 1);
    for (const char* archive : {"data.tgz", "data.zip"})
        EXPECT_EQ(plan(dir / archive)["keys"], 4) << archive;
    restore(data / "member/snap/db");
    EXPECT_EQ(shell("etcdctl get /k/3 --print-value-only"), "x\n");
}

TEST_F(WholeData, ADatabaseWithoutItsLogNeedsConsent) {
    crash_old();
    shell("mv data/member/wal elsewhere; tar czf data.tgz data; mkdir store");
    for (const fs::path& source : {data / "member/snap/db", dir / "data.tgz"})
        expect_stop(cluster.command({"restore", "plan", source}), "log");
    expect_stop(cluster.command({"migrate", "plan", data}), "log",
                data.string() + ": its log is missing");
    Words create{quorate_binary(), "backup", "create", dir / "store", "--data", data};
    expect_stop(run(create), "log", "--wal-dir");
    create.insert(create.end(), {"--accept-loss", "log"});
    EXPECT_EQ(run(create).status, 0);
    EXPECT_EQ(plan(dir / "store", {"--accept-loss", "signature"})["keys"], 1);
    shell("ln -s $PWD/elsewhere data/member/wal");
    EXPECT_NE(cluster.command({"migrate", "plan", data}).out.find("4 keys"), std::string::npos);
}

// etcd-io/etcd#7002. The source is the etcd in PATH, since newer releases have no v2 API.
TEST_F(WholeData, V2KeysAreCountedAndNeedConsent) {
    start_old("etcd", {"--enable-v2", "--snapshot-count=15"});  // some get into a .snap file
    shell(
        "mkdir store; old put a b; API=2; for k in $(seq 20); do old set /dir/$k x; done; "
        "old set /gone/a x; old rm --recursive /gone");
    expect_stop(cluster.command({"migrate", "plan", url}), "v2-keys", "has 20 keys");
    expect_stop(run({quorate_binary(), "backup", "create", dir / "store", "--endpoint", url}),
                "v2-keys");
    expect_stop(run({quorate_binary(), "backup", "follow", dir / "store", "--endpoint", url}),
                "v2-keys");
    old.stop(SIGTERM);
    shell("tar czf data.tgz data");
    expect_stop(cluster.command({"migrate", "plan", data}), "v2-keys", "has 20 keys");
    expect_stop(cluster.command({"restore", "plan", dir / "data.tgz"}), "v2-keys", "has 20 keys");
    expect_stop(run({quorate_binary(), "backup", "create", dir / "store", "--data", data}),
                "v2-keys");

    const Ran planned =
        cluster.command({"migrate", "plan", data, "--accept-loss", "v2-keys", "--output", "json"});
    ASSERT_EQ(planned.status, 0) << planned.err;
    const Ran moved =
        cluster.command({"migrate", "apply", "--approve", Json::parse(planned.out)["plan_id"]});
    ASSERT_EQ(moved.status, 0) << moved.err;
    EXPECT_EQ(shell("etcdctl get a --print-value-only"), "b\n");
}

TEST_F(WholeData, V2KeysThatAreWrittenAfterThePlanStopTheMigration) {
    start_old("etcd", {"--enable-v2"});
    const Ran planned = cluster.command({"migrate", "plan", url, "--output", "json"});
    ASSERT_EQ(planned.status, 0) << planned.err;
    shell("API=2; old set /a x");
    expect_stop(
        cluster.command({"migrate", "apply", "--approve", Json::parse(planned.out)["plan_id"]}),
        "v2-keys", "has 1 key");
}

TEST_F(WholeData, UsersDoNotGoBackToKineWithoutConsent) {
    shell("etcdctl role add reader");
    expect_stop(cluster.command({"migrate", "back", "--to", dir / "state.db"}), "users");
    EXPECT_FALSE(fs::exists(dir / "state.db"));
}

}  // namespace
}  // namespace quorate::e2e
