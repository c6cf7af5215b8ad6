// Named clients and etcd's authentication: real programs run with the settings that `client add`
// prints, and Quorate logs in to another etcd.
#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>
#include <fstream>
#include <sstream>

#include "tests/e2e/support/cluster.hpp"
#include "tests/e2e/support/control_plane.hpp"
#include "tests/e2e/support/patroni.hpp"
#include "tests/support/free_port.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;

struct NamedClients : testing::Test {
    using Words = std::vector<std::string>;

    NamedClients() { std::ofstream(password_file) << "s3cret\n"; }

    std::string must(const Words& words) const {
        const Ran ran = cluster.command(words);
        EXPECT_EQ(ran.status, 0) << words.front() << ": " << ran.err;
        return ran.out;
    }
    // One line on stderr, with this text in it.
    void expect_refusal(const Words& words, int status, const std::string& text) const {
        const Ran ran = cluster.command(words);
        EXPECT_EQ(ran.status, status) << ran.err;
        EXPECT_NE(ran.err.find(text), std::string::npos) << ran.err;
        EXPECT_EQ(ran.err.find('\n') + 1, ran.err.size()) << ran.err;
    }
    static Ran with(const std::string& settings, const std::string& script) {
        return run({"sh", "-ec", settings + script});
    }
    Ran as_administrator(const std::string& script) const {
        return with(text_of(cluster.layout().client_env()), script);
    }
    fs::path files_of(const std::string& client) const {
        return cluster.layout().home() / "clients" / client;
    }
    // So far that a log which begins again at index 1 does not catch up during a test.
    void advance_log() {
        for (int write = 0; write < 100; ++write)
            cluster.put("/other", "x");
    }
    // Returns the store.
    std::string back_up() const {
        std::string store = "file://" + (dir / "store").string();
        fs::create_directory(dir / "store");
        must({"backup", "create", store});
        return store;
    }
    void restore(const std::string& store) const {
        const auto plan =
            nlohmann::json::parse(must({"restore", "plan", store, "--output", "json"}));
        must({"restore", "apply", "--approve", plan["plan_id"]});
    }
    // Returns settings with a copy of the client's files, which no later command changes.
    std::string with_copy(const std::string& settings, const std::string& client) const {
        const std::string copy = dir / ("copy-of-" + client);
        EXPECT_EQ(run({"cp", "-rL", files_of(client), copy}).status, 0);
        return settings + "ETCDCTL_CERT=" + copy + "/tls.crt ETCDCTL_KEY=" + copy + "/tls.key\n";
    }
    static bool is_denied(const std::string& settings, const std::string& key) {
        return with(settings, "etcdctl get " + key).err.find("permission denied") !=
               std::string::npos;
    }
    bool changes(Words words) const {
        words.insert(words.end(), {"--output", "json"});
        return nlohmann::json::parse(must(words)).at("changed").get<bool>();
    }
    // Every change of users or roles raises it. etcd 3.4 has it only as this metric.
    std::string revision_of_users() const {
        const Ran ran = as_administrator(
            "curl --silent --cacert $ETCDCTL_CACERT --cert $ETCDCTL_CERT --key $ETCDCTL_KEY " +
            cluster.client_url(0) + "/metrics | grep ^etcd_debugging_auth_revision");
        EXPECT_EQ(ran.status, 0) << ran.err;
        return ran.out;
    }
    void lift_limits() const { must({"auth", "disable", "--accept-loss", "authentication"}); }
    // As a program that follows no advice: it speaks JSON with the agents' certificate.
    Ran ask_gateway(int replica) const {
        return as_administrator(
            "curl --silent --fail --cacert $ETCDCTL_CACERT --cert $ETCDCTL_CERT --key "
            "$ETCDCTL_KEY " +
            cluster.client_url(replica) + R"(/v3/kv/range --data '{"key":"YQ=="}')");
    }

    const TempDir dir;
    const fs::path password_file = dir / "password";
    Cluster cluster{{.replicas = 1, .set = {}}};
};

TEST_F(NamedClients, HaveOnlyTheirOwnKeys) {
    const std::string all = must({"client", "add", "all"});
    const std::string shop = must({"client", "add", "shop", "--prefix", "/shop/"});
    EXPECT_TRUE(is_denied(shop, "/other"));
    EXPECT_EQ(with(all, "etcdctl put /other x").status, 0);
    must({"auth", "enable"});
    must({"client", "add", "shop"});
    EXPECT_TRUE(is_denied(shop, "/other")) << "the second time gives no more rights";
    EXPECT_EQ(with(shop, "etcdctl put /shop/a x").status, 0);
    EXPECT_NE(with(shop, "etcdctl auth disable").status, 0);
    EXPECT_NE(must({"client", "list"}).find("/shop/*"), std::string::npos);

    must({"client", "add", "all", "--prefix", "/all/"});
    EXPECT_TRUE(is_denied(all, "/other"));
    EXPECT_EQ(with(all, "etcdctl put /all/a x").status, 0);

    cluster.scale(2);
    cluster.await_steady(2);
}

TEST_F(NamedClients, ThatAreReadOnlyCannotWrite) {
    cluster.put("/shop/a", "x");
    const std::string all = must({"client", "add", "audit", "--read-only"});
    EXPECT_EQ(with(all, "etcdctl get /shop/a --print-value-only").out, "x\n");
    EXPECT_NE(with(all, "etcdctl put /shop/a y").status, 0);

    const std::string shop = must({"client", "add", "shop", "--prefix", "/shop/"});
    must({"client", "add", "shop", "--read-only"});
    must({"client", "add", "shop", "--prefix", "/till/"});
    EXPECT_EQ(with(shop, "etcdctl get /till/a; etcdctl get /shop/a --print-value-only").out, "x\n");
    EXPECT_NE(with(shop, "etcdctl del /shop/a").status, 0);
    EXPECT_NE(with(shop, "etcdctl put /till/a y").status, 0);
    EXPECT_TRUE(is_denied(shop, "/other"));
    EXPECT_NE(must({"client", "list"}).find("all keys (read-only)"), std::string::npos);
}

TEST_F(NamedClients, AreNotChangedByARepeatedCommand) {
    const std::vector<Words> commands{
        {"client", "add", "gateway"},
        {"client", "add", "gateway", "--all-keys", "--password-file", password_file},
        {"client", "add", "k3s"},
        {"client", "add", "till", "--to", dir / "till.tar"},
        {"client", "add", "shop", "--to", dir / "shop", "--group", Patroni::group()},
        {"auth", "enable"},
        {"client", "add", "patroni", "--password-file", password_file},
        {"client", "add", "shop", "--prefix", "/shop/", "--read-only"},
        {"client", "remove", "till"},
        {"auth", "disable", "--accept-loss", "authentication"}};
    for (const Words& command : commands) {
        SCOPED_TRACE(testing::PrintToString(command));
        EXPECT_TRUE(changes(command));
        const std::string before = revision_of_users();
        EXPECT_FALSE(changes(command));
        EXPECT_EQ(revision_of_users(), before);
    }
    EXPECT_TRUE(must({"client", "add", "k3s"}).starts_with("# Client k3s is unchanged."));
}

TEST_F(NamedClients, KeepTheirTokenUnlessTheyGetAnotherPassword) {
    const Words add{"client", "add", "gateway", "--all-keys", "--password-file", password_file};
    std::ofstream(password_file) << "first\n";
    must(add);
    std::ofstream(password_file) << "s3cret\n";
    const std::string log_in = "PASSWORD=s3cret\n" + must(add);
    must({"auth", "enable"});
    const std::string token = with(log_in, "echo $token >&2").err;
    const auto has_token = [&] {
        return with(log_in + "token=" + token, R"(etcd_api kv/range --fail \
            --header "Authorization: $token" --data '{"key":"YQ=="}')")
                   .status == 0;
    };
    must(add);
    EXPECT_TRUE(has_token());
    std::ofstream(password_file) << "third\n";
    EXPECT_TRUE(changes(add));
    EXPECT_FALSE(has_token());
}

TEST_F(NamedClients, OfAnArchiveAreCutOffOnlyByName) {
    must({"client", "add", "till", "--to", dir / "till.tar"});
    must({"certificates", "rotate", "--ca"});
    Words finish{"certificates", "rotate", "--ca", "--finish", "--cut-off", "other"};
    expect_refusal(finish, 5, "--finish --cut-off till");
    finish.back() = "till";
    must(finish);
    EXPECT_NE(cluster.command({"status"}).err.find("--to till.tar"), std::string::npos);
}

TEST_F(NamedClients, ThatWereRemovedStayOutWhenTheNameIsAddedAgain) {
    const std::string former = with_copy(must({"client", "add", "shop"}), "shop");
    ASSERT_EQ(with(former, "etcdctl put a x").status, 0);
    must({"client", "remove", "shop"});
    EXPECT_TRUE(is_denied(former, "a"));
    EXPECT_EQ(must({"client", "list", "--output", "json"}), "[]\n");

    const std::string shop = must({"client", "add", "shop"});
    EXPECT_EQ(with(shop, "etcdctl put a y").status, 0);
    EXPECT_TRUE(is_denied(former, "a"));
    as_administrator("etcdctl role delete quorate-removed-shop");  // as a migration does
    must({"client", "add", "shop"});
    EXPECT_TRUE(is_denied(former, "a"));
    must({"certificates", "rotate"});
    EXPECT_EQ(with(shop, "etcdctl put a z").status, 0);
    must({"client", "remove", "shop"});
    EXPECT_TRUE(is_denied(shop, "a"));
}

TEST_F(NamedClients, ThatWereRemovedLoseTheirOpenWatches) {
    const std::string shop = must({"client", "add", "shop"});
    Process watch;
    watch.start({"sh", "-ec", shop + "exec etcdctl watch /secret"}, dir / "watch.log");
    const auto has_seen = [&](const std::string& text) {
        return text_of(dir / "watch.log").find(text) != std::string::npos;
    };
    cluster.await("the watch", [&] {
        cluster.put("/secret", "before");
        return has_seen("before");
    });
    must({"client", "remove", "shop"});
    cluster.put("/secret", "after");
    cluster.await("its end", [&] { return has_seen("permission denied") || has_seen("after"); });
    EXPECT_FALSE(has_seen("after"));

    const pid_t etcd = cluster.etcd_pid(0);
    must({"client", "remove", "shop"});
    EXPECT_EQ(cluster.etcd_pid(0), etcd) << "a repeated command restarts nothing";
}

TEST_F(NamedClients, GetNoLimitWhileThatMayLockOutAClientOfAnyMember) {
    cluster.scale(2);
    cluster.await_steady(2);
    must({"client", "add", "till"});
    ASSERT_EQ(ask_gateway(1).status, 0);
    expect_refusal({"client", "add", "shop", "--prefix", "/shop/"}, 5, "auth enable");
    expect_refusal({"client", "remove", "till"}, 5, "auth enable");
    EXPECT_FALSE(fs::exists(files_of("shop")));
    EXPECT_EQ(as_administrator("etcdctl user list").out, "till\n");
    EXPECT_EQ(ask_gateway(1).status, 0);

    must({"auth", "enable"});
    EXPECT_TRUE(is_denied(must({"client", "add", "shop", "--prefix", "/shop/"}), "/other"));
}

TEST_F(NamedClients, LoseTheirLimitsOnlyWithConsentAndThenTheStatusSaysSo) {
    const std::string shop = must({"client", "add", "shop", "--prefix", "/shop/"});
    expect_refusal({"auth", "disable"}, 5, "--accept-loss authentication");
    EXPECT_TRUE(is_denied(shop, "/other"));
    EXPECT_EQ(cluster.command({"status"}).err, "");
    lift_limits();
    EXPECT_EQ(with(shop, "etcdctl put /other x").status, 0);
    EXPECT_NE(cluster.command({"status"}).err.find("auth enable"), std::string::npos);
    EXPECT_EQ(must({"client", "list"}).find("/shop/*"), std::string::npos);
}

TEST_F(NamedClients, ThatAnEarlierReleaseHasRemovedAreNamedInTheStatus) {
    const std::string former = with_copy(must({"client", "add", "shop"}), "shop");
    as_administrator("etcdctl user delete shop; etcdctl role delete quorate-client-shop");
    fs::remove(cluster.layout().pki() / "clients/shop.json");
    EXPECT_NE(cluster.command({"status"}).err.find("client remove shop"), std::string::npos);
    must({"client", "remove", "shop"});
    EXPECT_TRUE(is_denied(former, "a"));
    EXPECT_EQ(cluster.command({"status"}).err, "");
}

TEST_F(NamedClients, OfAnotherMachineGetPlainFilesInAnArchive) {
    const fs::path archive = dir / "shop.tar";
    std::string shop = must({"client", "add", "shop", "--to", archive, "--group", "elsewhere"});
    EXPECT_EQ(fs::status(archive).permissions(), fs::perms::owner_read | fs::perms::owner_write);
    EXPECT_NE(run({"tar", "-tvf", archive}).out.find("-rw-r----- root/elsewhere"),
              std::string::npos);
    ASSERT_EQ(run({"tar", "-xf", archive, "-C", dir.path()}).status, 0);
    EXPECT_FALSE(fs::is_symlink(dir / "etcd-shop" / "tls.key"));
    for (std::size_t at = 0; (at = shop.find("=/etc/")) != std::string::npos;)
        shop.replace(at + 1, 4, dir.path());
    EXPECT_EQ(shop.find(files_of("shop")), std::string::npos) << shop;
    EXPECT_EQ(with(shop, "etcdctl put /shop/a x").status, 0);
}

TEST_F(NamedClients, OfTheGatewayLogInWithThePrintedCommands) {
    const std::string printed =
        must({"client", "add", "gateway", "--password-file", password_file});
    const auto answer = [&](const std::string& password) {
        return with("PASSWORD=" + password + "\n", printed).out;
    };
    ASSERT_EQ(as_administrator("etcdctl put a x").status, 0);
    const std::string counted = R"("count":"1")";
    EXPECT_NE(answer("").find(counted), std::string::npos);
    must({"auth", "enable"});
    EXPECT_NE(answer("s3cret").find(counted), std::string::npos);
    EXPECT_EQ(answer("wrong").find(counted), std::string::npos);
}

TEST_F(NamedClients, KeepWorkingWhenTheCaIsReplaced) {
    const std::string shop = must({"client", "add", "shop"});
    must({"certificates", "rotate", "--ca"});
    must({"certificates", "rotate", "--ca", "--finish"});
    EXPECT_EQ(with(shop, "etcdctl put a x").status, 0);
    EXPECT_EQ(text_of(files_of("shop") / "ca.crt"), text_of(cluster.layout().pki() / "ca.crt"));
}

TEST_F(NamedClients, AreRepairedByTheAgentsOrNamedInTheStatus) {
    const std::string shop = must({"client", "add", "shop"});
    std::ofstream(files_of("shop") / "tls.crt") << "damaged";
    must({"client", "add", "other"});  // a change of the list makes the agents look at once
    cluster.await("a new certificate", [&] { return with(shop, "etcdctl put a x").status == 0; });
    fs::remove_all(files_of("shop"));
    must({"client", "remove", "other"});
    cluster.await("a warning", [&] {
        return cluster.command({"status"}).out.find("client shop") != std::string::npos;
    });
}

TEST_F(NamedClients, AreNeverLockedOutByAuthEnable) {
    as_administrator("etcdctl put /service/pg/leader n1; etcdctl put /service/pg/config {}");
    expect_refusal({"auth", "enable"}, 5, "client add patroni");
    must({"client", "add", "patroni"});
    expect_refusal({"auth", "enable"}, 5, "client patroni: has no etcd user");
    EXPECT_EQ(as_administrator("etcdctl user list").out, "");
}

TEST_F(NamedClients, AuthenticationThatRefusesTheAgentsEndsTheClaimThatItHeals) {
    cluster.scale(3);
    cluster.await_steady(3);
    as_administrator(
        "etcdctl user add root:pw; etcdctl user grant-role root root; etcdctl auth enable");
    cluster.await("a claim that fails", [&] {
        return cluster.command({"status", "--verbose"}).out.find("\"it heals\": fails") !=
               std::string::npos;
    });
}

TEST_F(NamedClients, NeverGetMoreRightsThanTheCommandNames) {
    must({"client", "add", "k3s"});
    expect_refusal({"client", "add", "k3s", "--for", "etcdctl", "--prefix", "/k/"}, 5, "role root");
    as_administrator("etcdctl user add old:pw; etcdctl user grant-role old root");
    expect_refusal({"client", "add", "old", "--prefix", "/old/"}, 5, "role root");
    EXPECT_FALSE(fs::exists(files_of("old")));
    must({"client", "add", "shop", "--prefix", "/shop/"});
    expect_refusal({"client", "add", "shop", "--for", "k3s"}, 5, "without the role root");
}

TEST_F(NamedClients, KeepTheirRightsOfTodayInARestore) {
    const std::string former = with_copy(must({"client", "add", "till"}), "till");
    cluster.put("/shop/a", "old");
    const std::string store = back_up();
    must({"client", "remove", "till"});
    const std::string shop = must({"client", "add", "shop", "--prefix", "/shop/"});
    cluster.put("/shop/a", "new");
    restore(store);

    EXPECT_TRUE(is_denied(former, "/shop/a"));
    EXPECT_TRUE(is_denied(shop, "/other"));
    EXPECT_EQ(with(shop, "etcdctl get /shop/a --print-value-only").out, "old\n");
    must({"client", "add", "till"});
    EXPECT_TRUE(is_denied(former, "/shop/a"));
}

// Both restores are of one snapshot, which is older than both logins.
TEST_F(NamedClients, AreToldToLogInAgainAfterEachRestore) {
    const std::string log_in =
        "PASSWORD=s3cret\n" + must({"client", "add", "gateway", "--password-file", password_file});
    must({"auth", "enable"});
    const std::string store = back_up();
    for (const char* which : {"first", "second"}) {
        advance_log();
        const std::string token = with(log_in, "echo $token >&2").err;
        restore(store);
        const Ran answer = with(log_in + "token=" + token, R"(etcd_api kv/range --max-time 30 \
            --header "Authorization: $token" --data '{"key":"YQ=="}')");
        ASSERT_NE(answer.out.find("invalid auth token"), std::string::npos)
            << which << " restore, token " << token << answer.out << answer.err;
    }
}

TEST_F(NamedClients, BadInputChangesNothing) {
    const std::string free = dir / "free";
    must({"client", "add", "shop"});
    expect_refusal({"client", "add", "My App"}, 2, "lowercase");
    expect_refusal({"client", "add", "root"}, 2, "administrator");
    expect_refusal({"client", "add", "k3s", "--prefix", "/a"}, 2, "needs all keys");
    expect_refusal({"client", "add", "k3s", "--read-only"}, 2, "without writing");
    expect_refusal({"client", "add", "patroni", "--read-only"}, 5, "needs --password-file");
    expect_refusal({"client", "add", "patroni", "--prefix", "/a"}, 5, "needs --password-file");
    expect_refusal({"client", "add", "a", "--password-file", password_file}, 2, "--for gateway");
    expect_refusal({"client", "add", "patroni", "--password-file", free}, 2, "no such file");
    expect_refusal({"client", "add", "shop", "--for", "gateway"}, 5, "remove it first");
    expect_refusal({"client", "add", "a", "--to", files_of("shop")}, 5, "client shop exists");
    expect_refusal({"client", "add", "a", "--to", dir.path()}, 5, "is not empty");
    expect_refusal({"client", "add", "a", "--to", "/tmp"}, 5, "another user");
    expect_refusal({"client", "add", "a", "--to", free, "--group", "no-such"}, 5, "no such group");
    expect_refusal({"client", "remove", "a"}, 5, "no such client");
    EXPECT_FALSE(fs::exists(free));
    EXPECT_EQ(as_administrator("etcdctl user list").out, "shop\n");
    EXPECT_EQ(nlohmann::json::parse(must({"client", "list", "--output", "json"})).size(), 1U);
}

TEST_F(NamedClients, PatroniKeepsItsPrimaryWhenAuthenticationIsTurnedOn) {
    if (Patroni::is_too_old())
        GTEST_SKIP() << "this etcd needs a newer Patroni in the PATH (docs/servers/clients.md)";
    Patroni patroni(dir / "patroni");
    Words add{"client", "add", "patroni", "--to", dir / "etcd", "--group", Patroni::group()};
    patroni.start(must(add));
    ASSERT_TRUE(patroni.goes_on_leading()) << patroni.log();
    add.insert(add.end(), {"--password-file", password_file});
    expect_refusal(add, 5, "patronictl pause");
    ASSERT_EQ(patroni.control("pause").status, 0);
    must(add);
    patroni.restart();
    ASSERT_TRUE(patroni.goes_on_leading()) << patroni.log();
    // The member restarts, and forgets the token. Patroni stays paused, as the manual asks: an old
    // etcd fails the request that it has when it stops (docs/etcd-facts.md#stop).
    must({"set", "quota=3GiB"});
    ASSERT_TRUE(patroni.goes_on_leading()) << patroni.log();
    ASSERT_EQ(patroni.control("resume").status, 0);
    must({"auth", "enable"});
    ASSERT_TRUE(patroni.goes_on_leading()) << patroni.log();
    EXPECT_EQ(patroni.log().find("Demoting"), std::string::npos) << patroni.log();
}

using LongNamedClients = NamedClients;

TEST_F(LongNamedClients, StayRemovedInARestoreWhenOnlyAnotherVolumeHasTheUsers) {
    cluster.scale(2);
    cluster.await_steady(2);
    const std::string former = with_copy(must({"client", "add", "shop"}), "shop");
    const std::string store = back_up();
    must({"client", "remove", "shop"});
    cluster.put("after", "the removal");
    cluster.await_committed(1, "after");
    cluster.while_dead({0, 1}, [&] {
        fs::remove_all(cluster.volume(0));
        fs::remove_all(cluster.volume(1) / "etcd/member/wal");
    });
    cluster.await("both agents",
                  [&] { return cluster.agent_pid(0) != 0 && cluster.agent_pid(1) != 0; });
    restore(store);
    EXPECT_TRUE(is_denied(former, "a"));
}

TEST_F(LongNamedClients, AnApiServerRunsWithThePrintedFlagsAndAuthentication) {
    if (ControlPlane::programs().empty())
        GTEST_SKIP() << "no Kubernetes: run tools/kube-versions ci";
    const std::string printed = must({"client", "add", "kube-apiserver"});
    must({"auth", "enable"});
    std::istringstream line(printed.substr(printed.find("--etcd-servers")));
    ControlPlane kube(dir.path());
    kube.start_api_server(Words(std::istream_iterator<std::string>(line), {}));
    EXPECT_EQ(kube.kubectl({"create", "namespace", "shop"}).status, 0);
}

// Patroni has its default ttl and retry_timeout, and is neither paused nor restarted.
struct LongPatroniWithPassword : NamedClients {
    void SetUp() override {
        if (Patroni::is_too_old())
            GTEST_SKIP() << "this etcd needs a newer Patroni in the PATH (docs/servers/clients.md)";
        const std::string settings =
            must({"client", "add", "patroni", "--password-file", password_file, "--to",
                  dir / "etcd", "--group", Patroni::group()});
        advance_log();
        patroni.start(settings, "ttl: 30, retry_timeout: 10");
        ASSERT_TRUE(patroni.goes_on_leading()) << patroni.log();
    }
    // Patroni leads from its cache for a while, so only its write shows that etcd accepts it.
    void expect_that_it_goes_on() const {
        const std::string leader = "/service/pg/leader";
        ASSERT_EQ(as_administrator("etcdctl del " + leader).status, 0);
        ASSERT_TRUE(eventually([&] {
            return as_administrator("etcdctl get --print-value-only " + leader).out == "n1\n";
        })) << patroni.log();
        EXPECT_TRUE(patroni.goes_on_leading()) << patroni.log();
    }

    Patroni patroni{dir / "patroni"};
};

TEST_F(LongPatroniWithPassword, GoesOnAfterARestore) {
    restore(back_up());
    expect_that_it_goes_on();
}

TEST_F(LongPatroniWithPassword, GoesOnAfterARebuild) {
    cluster.scale(2);
    cluster.await_steady(2);
    cluster.while_dead({1}, [&] { fs::remove_all(cluster.volume(1)); });
    cluster.await("the loss in the record", [&] {
        return cluster.record().replicas.find(Ordinal{1})->claim != VolumeClaim::holding;
    });
    Ran planned;
    cluster.await("a plan", [&] {
        planned = cluster.command({"recover", "plan", "--output", "json"});
        return planned.status == 0;
    });
    must({"recover", "apply", "--approve", nlohmann::json::parse(planned.out)["plan_id"]});
    cluster.await("the next epoch", [&] { return cluster.record().epoch == Epoch{2}; });
    cluster.await_steady(2);
    expect_that_it_goes_on();
}

// It has the key /a, and the user root with the password of `password_file`.
struct EtcdWithPassword : NamedClients {
    void start(const Words& more = {}) {
        Words words{cluster.etcd(),
                    "--data-dir",
                    dir / "data",
                    "--listen-client-urls",
                    url,
                    "--advertise-client-urls",
                    url,
                    "--listen-peer-urls",
                    "http://127.0.0.1:" + std::to_string(free_port())};
        words.insert(words.end(), more.begin(), more.end());
        other.start(words, dir / "etcd.log");
        ASSERT_TRUE(eventually([&] { return etcdctl("put /a x").status == 0; }));
        for (const char* step :
             {"user add root:s3cret", "user grant-role root root", "auth enable"})
            ASSERT_EQ(etcdctl(step).status, 0) << step;
    }
    Ran etcdctl(const std::string& words) const {
        const fs::path ca = cluster.layout().pki() / "ca.crt";
        return with("", "etcdctl --endpoints " + url + " " + words +
                            (url.starts_with("https") ? " --cacert " + ca.string() : ""));
    }
    Ran snapshot(const Words& more) const {
        Words words{quorate_binary(), "backup", "create", "file://" + (dir / "store").string(),
                    "--endpoint",     url};
        words.insert(words.end(), more.begin(), more.end());
        return run(words);
    }

    std::string url = "http://127.0.0.1:" + std::to_string(free_port());
    Process other;
};

TEST_F(EtcdWithPassword, IsMigrated) {
    ASSERT_NO_FATAL_FAILURE(start());
    expect_refusal({"migrate", "plan", url}, 2, "give --user and --password-file");
    const auto plan =
        nlohmann::json::parse(must({"migrate", "plan", url, "--user", "root", "--password-file",
                                    password_file, "--output", "json"}));
    must({"migrate", "apply", "--approve", plan["plan_id"]});
    EXPECT_EQ(as_administrator("etcdctl get /a --print-value-only").out, "x\n");
    EXPECT_NE(etcdctl("--user root:s3cret put /a y").status, 0) << "the old store is closed";
}

TEST_F(EtcdWithPassword, GivesASnapshotOverTlsWithoutAClientCertificate) {
    const fs::path pki = cluster.layout().pki();
    url.insert(4, "s");
    ASSERT_NO_FATAL_FAILURE(
        start({"--cert-file", pki / "peer.crt", "--key-file", pki / "peer.key"}));
    fs::create_directory(dir / "store");
    fs::create_directory(dir / "keys");
    fs::copy_file(pki / "ca.crt", dir / "keys/ca.crt");
    const Words login{"--cert-dir", dir / "keys",      "--user",
                      "root",       "--password-file", password_file};
    const Ran taken = snapshot(login);
    EXPECT_NE(taken.out.find("1 key"), std::string::npos) << taken.out << taken.err;
    std::ofstream(password_file) << "wrong\n";
    const Ran refused = snapshot(login);
    EXPECT_EQ(refused.status, 5);
    EXPECT_NE(refused.err.find("refuses the user root"), std::string::npos) << refused.err;
}

TEST_F(EtcdWithPassword, IsLoggedInToAgainWhenItHasForgottenTheToken) {
    ASSERT_NO_FATAL_FAILURE(start());
    const auto client = etcd::Client::create({url, "", "", etcd::Login{"root", "s3cret"}}, {});
    const auto put = [&] { return (*client)->put("/a", "y", seconds(60)); };
    ASSERT_TRUE(std::holds_alternative<Revision>(put()));
    ASSERT_EQ(etcdctl("--user root:s3cret auth disable").status, 0);
    ASSERT_EQ(etcdctl("auth enable").status, 0);
    EXPECT_TRUE(std::holds_alternative<Revision>(put()));
}

}  // namespace
}  // namespace quorate::e2e
