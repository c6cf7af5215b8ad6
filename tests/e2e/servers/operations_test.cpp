// The commands of every place, run on servers, and real clients of servers.
#include <gmock/gmock.h>
#include <signal.h>

#include <iterator>
#include <sstream>

#include "core/rules/etcd_versions.hpp"
#include "tests/e2e/servers/machines.hpp"
#include "tests/e2e/support/control_plane.hpp"
#include "tests/e2e/support/patroni.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;

struct OperatedServers : Servers {
    Ran etcdctl(const Machine& server, const std::string& words) {
        return run({"sh", "-ec", text_of(server.layout().client_env()) + "etcdctl " + words});
    }
    static std::string arguments_of_etcd(const Machine& server) {
        return text_of("/proc/" + std::to_string(server.etcd_pid()) + "/cmdline");
    }
};
using LongOperatedServers = OperatedServers;

TEST_F(OperatedServers, GiveAnApiServerOnlyTheMemberOfItsOwnMachine) {
    form_empty(1);
    const std::string local = at('a').must({"client", "add", "k3s"});
    const std::string remote = at('a').must({"client", "add", "k3s", "--to", dir() / "k3s.tar"});
    EXPECT_NE(local.find("endpoint=https://127.0.0.1:2379 "), std::string::npos) << local;
    EXPECT_NE(remote.find("endpoint=" + at('a').url(2379)), std::string::npos) << remote;
}

TEST_F(OperatedServers, ReloadWithoutARestartOfEtcdAndChangeASettingTogether) {
    form(2);
    const pid_t etcd = at('a').etcd_pid();
    at('a').server().signal(SIGHUP);
    await("the reloaded server", [&] {
        const std::string said = at('a').said();
        return said.find(" serves: ", said.find("reloading")) != std::string::npos;
    });
    await_steady("ab");
    EXPECT_EQ(at('a').etcd_pid(), etcd);

    at('b').must({"set", "quota=3GiB"});
    EXPECT_NE(arguments_of_etcd(at('a')).find("3221225472"), std::string::npos);
    EXPECT_NE(at('b').must({"explain", "--replica", "0"}).find("server a"), std::string::npos);
    expect_no_write_lost();
}

TEST_F(OperatedServers, ReadTheVolumesOfEachOtherAndNameOneThatIsOff) {
    using testing::ContainsRegex;
    using testing::HasSubstr;
    form(2);
    writer().stop();
    const auto log_on_b = [&](Words words) {
        words.insert(words.begin(), {"log", "--last", "100000"});
        return at('b').must(words);
    };
    EXPECT_THAT(log_on_b({}), HasSubstr("replica-1/etcd"));
    EXPECT_THAT(log_on_b({"--replica", "a"}), HasSubstr("replica-0/etcd"));

    const fs::path kept = at('b').dir() / "replica-1/set-aside/20201121T074657Z-damaged";
    fs::create_directories(kept / "member");
    EXPECT_THAT(at('a').must({"set-aside", "list"}), ContainsRegex("\nb .* damaged "));
    at('a').must({"set-aside", "purge", "--older-than", "7d"});
    EXPECT_FALSE(fs::exists(kept));
    EXPECT_EQ(at('a').must({"set-aside", "list"}), "nothing is set aside\n");

    at('b').power_off();
    const Ran listed = at('a').quorate({"set-aside", "list"});
    EXPECT_EQ(listed.out, "nothing is set aside on server a\n");
    expect_one_line(listed, 3, {"server b", "is not known"});
}

TEST_F(OperatedServers, SalvageTheBestCopyFromAnotherServer) {
    form(2);
    writer().stop();
    const auto data = [&](char name) {
        return at(name).layout().replica(Ordinal{name == 'a' ? 0U : 1U}) / "etcd/member";
    };
    const pid_t etcd = at('a').etcd_pid();
    ::kill(etcd, SIGSTOP);
    await("etcd to stand still", [&] { return test::stands_still(etcd); });
    fs::copy_file(data('a') / "snap/db", dir() / "earlier.db");
    ::kill(etcd, SIGCONT);
    // The pages of the second key follow the commit of the first.
    for (const std::string key : {"only-on-b", "a-later-key"}) {
        await("a write", [&] { return etcdctl(at('b'), "put " + key + " kept").status == 0; });
        await(key, [&] { return text_of(data('b') / "snap/db").find(key) != std::string::npos; });
    }
    for (const char name : std::string("ab"))
        at(name).power_off();
    fs::rename(dir() / "earlier.db", data('a') / "snap/db");
    for (const char name : std::string("ab")) {
        fs::remove_all(data(name) / "wal");
        at(name).start();
    }

    Ran planned;
    await("a plan", [&] {
        planned = at('a').quorate({"recover", "plan", "--output", "json"});
        return planned.status == 0;
    });
    const auto plan = nlohmann::json::parse(planned.out);
    ASSERT_EQ(plan["chosen"], "replica-1/db") << plan;
    at('a').must({"recover", "apply", "--approve", plan["plan_id"]});
    await_steady("ab");
    EXPECT_EQ(etcdctl(at('a'), "get only-on-b").out, "only-on-b\nkept\n");
}

// strace delays the syncs of the server and of all that it starts.
TEST_F(LongOperatedServers, AdaptToSlowDisks) {
    form(3, {"--set", "high_water_period=5m", "--set", "authority_ttl=10s"});  // the defaults
    const auto slow_down = [&](Machine& server) {
        server.power_off();
        server.start({}, {"strace", "--follow-forks", "--seccomp-bpf", "--output=/dev/null",
                          "--trace=fsync,fdatasync", "--inject=fsync,fdatasync:delay_exit=200ms"});
        await_steady("abc");
    };
    const auto leader = [&] {
        for (const auto& member : status(at('b')).value("members", nlohmann::json::array()))
            if (member["leader"]) return member;
        return nlohmann::json::object();
    };
    slow_down(at('a'));
    ASSERT_EQ(etcdctl(at('b'), "move-leader " + member_id(at('b'), "a")).status, 0);
    await("the hand-over", [&] {
        return at('a').must({"explain", "--verbose"}).find("whose disk is faster") !=
               std::string::npos;
    });
    await("another leader", [&] { return leader().value("name", "a") != "a"; });
    EXPECT_NE(at('b').must({"status"}).find("a: its disk is slow"), std::string::npos);

    slow_down(at('b'));
    slow_down(at('c'));
    await("longer timings", [&] { return status(at('a'))["operation"].is_object(); });
    for (const char name : std::string("abc"))
        await("the restart of etcd", [&] {
            return arguments_of_etcd(at(name)).find("--election-timeout=2500") != std::string::npos;
        });
    await("the end of the restarts", [&] { return status(at('a'))["phase"] == "steady"; });
    const auto term = leader()["raft_term"];
    EXPECT_TRUE(writer().goes_on(100));
    EXPECT_EQ(leader()["raft_term"], term);
    expect_no_write_lost();
}

TEST_F(LongOperatedServers, NeedNoKeyOfEtcd) {
    form(3);
    writer().stop();
    ASSERT_EQ(etcdctl(at('a'), "del --from-key ''").status, 0);
    at('b').must({"auth", "enable"});
    for (const char name : std::string("abc"))
        at(name).power_off();
    for (const char name : std::string("abc"))
        at(name).start();
    await_steady("abc");
    join(add_machine(), at('c'));
    EXPECT_EQ(etcdctl(at('d'), "get --from-key '' --keys-only").out, "");
}

TEST_F(LongOperatedServers, RestoreASnapshotAndFoundAnotherClusterWithIt) {
    form(3);
    const std::string store = "file://" + (dir() / "store").string();
    fs::create_directory(dir() / "store");
    writer().stop();
    at('a').must({"backup", "create", store});
    ASSERT_EQ(etcdctl(at('a'), "del --prefix /written/").status, 0);
    const auto plan =
        nlohmann::json::parse(at('b').must({"restore", "plan", store, "--output", "json"}));
    at('b').must({"restore", "apply", "--approve", plan["plan_id"]});
    await_steady("abc");
    EXPECT_EQ(writer().missing(), "");

    Machine& other = add_machine();
    found(other, {"--from", store});
    await_steady("d");
    EXPECT_NE(etcdctl(other, "get --prefix /written/ --limit 1").out, "");
}

TEST_F(OperatedServers, AreReplacedByOneThatHasTheirCaNamesAndSettings) {
    const std::string store = dir() / "store";
    const std::string key = dir() / "key.txt";
    fs::create_directory(store);
    ASSERT_EQ(run({"age-keygen", "-o", key}).status, 0);
    std::string public_key = run({"age-keygen", "-y", key}).out;
    public_key.pop_back();
    found(add_machine(), {"--tls-san", "etcd.example.com", "--set", "quota=300MiB"});
    at('a').must({"backup", "enable", store, "--encrypt-to", public_key});
    await("a snapshot", [&] { return status(at('a'))["backup"].value("snapshot", "") != ""; });
    at('a').power_off();

    Machine& other = add_machine();
    found(other, {"--from", store, "--identity", key});
    await_steady("b");
    EXPECT_TRUE(other.client(at('a').layout().pki())->status(seconds(30)).serves);
    EXPECT_EQ(text_of(other.layout().tls_names()), "etcd.example.com\n");
    EXPECT_NE(arguments_of_etcd(other).find("--quota-backend-bytes=314572800"), std::string::npos);
}

TEST_F(LongOperatedServers, ReplaceTheirCaAndAdmitAServerAfterwards) {
    form(2);
    writer().stop();
    at('b').must({"certificates", "rotate", "--ca"});
    at('a').must({"certificates", "rotate", "--ca", "--finish"});
    join(add_machine(), at('a'));
    await_steady("abc");
    EXPECT_NE(etcdctl(at('c'), "get --prefix /written/ --limit 1").out, "");
}

TEST_F(LongOperatedServers, UpgradeEtcdAlsoForALaterJoinWithANewDisk) {
    const Version now = etcd_release()->version;
    const xv::Release* next = etcd_release("3." + std::to_string(now.minor + 1));
    if (next == nullptr) GTEST_SKIP() << "there is no newer etcd";
    form(3);
    at('c').must({"upgrade", "--etcd", next->etcd});
    at('b').power_off();
    fs::remove_all(at('b').dir());
    at('b').start();
    at('b').await_line(" serves: ");
    await_steady("abc");
    for (const auto& member : status(at('a'))["members"].get<std::vector<nlohmann::json>>())
        EXPECT_EQ(member["etcd_version"], to_text(next->version));
    expect_no_write_lost();
}

TEST_F(LongOperatedServers, ServeAnApiServerWhileEachRestarts) {
    if (ControlPlane::programs().empty())
        GTEST_SKIP() << "no Kubernetes: run tools/kube-versions ci";
    form(3);
    const std::string printed = at('a').must({"client", "add", "kube-apiserver"});
    std::istringstream line(printed.substr(printed.find("--etcd-servers")));
    ControlPlane kube(dir());
    Words flags(std::istream_iterator<std::string>(line), {});
    // The printed endpoint is for an API server on the machine of server a, and this one is not.
    flags.front() =
        "--etcd-servers=" + at('a').url(2379) + "," + at('b').url(2379) + "," + at('c').url(2379);
    kube.start_api_server(flags);
    for (const char name : std::string("abc")) {
        EXPECT_EQ(at(name).server().stop(SIGTERM), 0);
        const Ran created = kube.kubectl({"create", "namespace", "without-" + at(name).name()});
        EXPECT_EQ(created.status, 0) << created.err;
        at(name).start();
        await_steady("abc");
    }
    expect_no_write_lost();
}

TEST_F(LongOperatedServers, KeepPatroniItsPrimaryWhileEachLosesItsDisk) {
    if (Patroni::is_too_old()) GTEST_SKIP() << "this etcd needs a newer Patroni in the PATH";
    form(3);
    std::ofstream(dir() / "password") << "s3cret\n";
    Patroni patroni(dir() / "patroni");
    const std::string settings =
        at('a').must({"client", "add", "patroni", "--password-file", dir() / "password", "--to",
                      dir() / "etcd", "--group", Patroni::group()});
    at('a').must({"auth", "enable"});
    patroni.start(settings, "ttl: 30, retry_timeout: 10");  // its defaults
    for (std::size_t loss = 0; loss < 20; ++loss) {
        ASSERT_TRUE(patroni.goes_on_leading()) << patroni.log();
        Machine& server = at("abc"[loss % 3]);
        server.power_off();
        fs::remove_all(server.dir());
        server.start();
        server.await_line(" serves: ");
        await_steady("abc");
    }
    ASSERT_TRUE(patroni.goes_on_leading()) << patroni.log();
    EXPECT_FALSE(patroni.has_changed_its_timeline()) << patroni.log();
    expect_no_write_lost();
}

}  // namespace
}  // namespace quorate::e2e
