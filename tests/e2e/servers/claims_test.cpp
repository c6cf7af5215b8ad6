// Faults between machines that no client notices until the next failure.
#include <gmock/gmock.h>
#include <signal.h>

#include "tests/e2e/servers/machines.hpp"

namespace quorate::e2e {
namespace {

struct ClaimsOfServers : Servers {
    std::string await_status_with(const std::string& text) {
        std::string said;
        await(text, [&] {
            said = at('a').quorate({"status"}).out;
            return said.find(text) != std::string::npos;
        });
        return said;
    }
};

// As after a firewall's rules were loaded again: open connections go on.
TEST_F(ClaimsOfServers, FailWhileAPortTakesNoNewConnections) {
    form_empty(3);
    const std::pair<const char*, const char*> ports[] = {{"2379", "the client port"},
                                                         {"2380", "the peer port"},
                                                         {"2382", "server c at"},
                                                         {"2383", "the agent of server c"}};
    for (const auto& [port, name] : ports) {
        await_status_with("healthy: 3 of 3 serve, one may fail");
        Words rule{"iptables", "-A",      "INPUT", "-s", at('b').address(), "-p", "tcp",
                   "--syn",    "--dport", port,    "-j", "REJECT"};
        ASSERT_EQ(at('c').run_here(rule).status, 0);
        const std::string said =
            await_status_with(std::string("it cannot open a new connection to ") + name);
        EXPECT_THAT(said, testing::Not(testing::StartsWith("healthy")));
        rule[1] = "-D";
        ASSERT_EQ(at('c').run_here(rule).status, 0);
    }
}

TEST_F(ClaimsOfServers, FailWhileOneServerHasAnotherDirectoryAsTheStore) {
    form(3);
    const std::string store = dir() / "store";
    std::filesystem::create_directory(store);
    at('a').must({"backup", "enable", store});
    EXPECT_THAT(await_status_with("healthy: "), testing::HasSubstr("one may fail; backed up "));

    const std::size_t writer = status(at('a'))["backup"]["replica"];
    Machine& other = at(writer == 2 ? 'b' : 'c');
    other.power_off();
    other.start({}, {"unshare", "--mount", "sh", "-ec",
                     "mount -t tmpfs none " + store + "; exec \"$@\"", "-"});
    EXPECT_THAT(await_status_with("it finds no backup of this cluster in " + store),
                testing::HasSubstr("but not every replica can restore it"));

    other.power_off();
    other.start();
    await_status_with("healthy: ");
}

struct ClaimsOfAHarmedStore : ClaimsOfServers {
    std::filesystem::path store() const { return dir() / "store"; }

    // Returns the name of the first snapshot.
    std::string back_up() {
        std::filesystem::create_directory(store());
        at('a').must({"backup", "enable", store()});
        await_status_with("one may fail; backed up ");
        return status(at('a'))["backup"]["snapshot"];
    }

    void await_snapshot_after(const std::string& first) {
        await("another snapshot", [&] {
            const std::string now = status(at('a'))["backup"].value("snapshot", "");
            return !now.empty() && now != first;
        });
        await_status_with("one may fail; backed up ");
    }
};

TEST_F(ClaimsOfAHarmedStore, LeadToANewSnapshotAtOnceIfTheLastIsDamaged) {
    form(3);
    const std::string first = back_up();
    std::filesystem::resize_file(store() / (first + ".db.zst"), 0);
    await_snapshot_after(first);
}

TEST_F(ClaimsOfAHarmedStore, LeadToANewSnapshotAtOnceIfItWasEmptied) {
    form_empty(3);
    const std::string first = back_up();
    for (const auto& object : std::filesystem::directory_iterator(store()))
        std::filesystem::remove_all(object);
    await_snapshot_after(first);
}

TEST_F(ClaimsOfServers, FailWhileOneServerCouldNotWriteTheBackup) {
    form_empty(3);
    const std::string store = dir() / "store";
    std::filesystem::create_directory(store);
    at('a').must({"backup", "enable", store});
    await_status_with("one may fail; backed up ");

    const std::size_t writer = status(at('a'))["backup"]["replica"];
    Machine& other = at(writer == 2 ? 'b' : 'c');
    other.power_off();
    other.start({}, {"unshare", "--mount", "sh", "-ec",
                     "mount --bind --read-only " + store + " " + store + "; exec \"$@\"", "-"});
    EXPECT_THAT(await_status_with("it could not write the backup"),
                testing::Not(testing::StartsWith("healthy")));
}

TEST_F(ClaimsOfServers, FailWhileOneServerCouldNotEncryptTheBackup) {
    form_empty(3);
    const std::string store = dir() / "store";
    std::filesystem::create_directory(store);
    run({"age-keygen", "-o", dir() / "key.txt"});
    const std::string key = run({"age-keygen", "-y", dir() / "key.txt"}).out;
    at('a').must({"backup", "enable", store, "--encrypt-to", key.substr(0, key.find('\n'))});
    await_status_with("healthy: 3 of 3 serve, one may fail; backed up ");

    const std::size_t writer = status(at('a'))["backup"]["replica"];
    Machine& other = at(writer == 2 ? 'b' : 'c');
    other.power_off();
    other.start({}, {"env", "PATH=" + dir().string()});
    EXPECT_THAT(await_status_with("age is not in its PATH"),
                testing::Not(testing::StartsWith("healthy")));
}

TEST_F(ClaimsOfServers, FailWhileARestoreWouldLackEtcdutl) {
    const std::filesystem::path release = etcd_release()->etcd;
    if (std::filesystem::exists("/usr/bin/etcdctl") && etcd_release()->version < Version{3, 6, 0})
        GTEST_SKIP() << "the system's etcdctl restores for this release";
    std::filesystem::copy_file(release, dir() / "etcd");
    form_empty(1, {"--etcd", dir() / "etcd"});
    std::filesystem::create_directory(dir() / "store");
    at('a').must({"backup", "enable", dir() / "store"});
    EXPECT_THAT(await_status_with("a restore would fail"),
                testing::Not(testing::StartsWith("healthy")));

    std::filesystem::create_symlink(release.parent_path() / "etcdutl", dir() / "etcdutl");
    await_status_with("healthy: ");
}

// Nothing else changes meanwhile, and the members go on over the connections that they have.
TEST_F(ClaimsOfServers, FailWhileAMemberHasAPeerUrlThatLeadsNowhere) {
    form_empty(3);
    await_status_with("healthy: ");
    const auto give_b = [&, id = member_id(at('a'), "b")](const std::string& url) {
        return run({"sh", "-ec",
                    text_of(at('a').layout().client_env()) + "etcdctl member update " + id +
                        " --peer-urls " + url});
    };
    ASSERT_EQ(give_b("https://" + at('b').address() + ":2").status, 0);
    await_status_with("which does not lead to it");
    ASSERT_EQ(give_b("https://server-1.quorate:2380").status, 0);
    await_status_with("healthy: ");
}

TEST_F(ClaimsOfServers, FailWhileTheFileForJoiningAgainIsDamagedAndHoldOnceItIsGone) {
    form_empty(3);
    const std::filesystem::path file = at('c').config_dir() / "server.json";
    await_status_with("healthy: ");
    std::filesystem::resize_file(file, 5);
    await_status_with("it could not join again with an empty disk");
    std::filesystem::remove(file);
    await_status_with("healthy: ");
    EXPECT_TRUE(std::filesystem::exists(file));
}

// The switch takes smaller frames than the machines send, and still larger ones than a handshake.
TEST_F(ClaimsOfServers, FailWhileThePathBetweenTwoDropsLargePackets) {
    form_empty(3);
    const auto set_mtu = [&](const char* mtu) {
        for (const char name : {'b', 'c'})
            ASSERT_EQ(at(name)
                          .run_here({"ip", "link", "set", "eth0", "mtu", mtu, "gso_max_segs", "1"})
                          .status,
                      0);
    };
    for (const char* port : {"to-b", "to-c"})
        ASSERT_EQ(run({"ip", "link", "set", port, "mtu", "8000"}).status, 0);
    set_mtu("9000");
    EXPECT_THAT(await_status_with("lower the MTU"), testing::Not(testing::StartsWith("healthy")));
    set_mtu("8000");
    await_status_with("healthy: ");
}

TEST_F(ClaimsOfServers, FailWhileAFileThatAnArgumentOfEtcdNamesIsOfNoUse) {
    const std::filesystem::path key = dir() / "jwt.key";
    const std::filesystem::path logs = dir() / "logs";
    const Words make_key{"openssl", "genrsa", "-traditional", "-out", key};
    ASSERT_EQ(run(make_key).status, 0);
    std::filesystem::create_directory(logs);
    // etcd 3.4 has no log rotation, and rejects the flag.
    const std::string no_rotation =
        etcd_release()->version < Version{3, 5, 0} ? "" : " --enable-log-rotation=false";
    form_empty(
        1, {"--set", "etcd_arguments=--auth-token=jwt,sign-method=RS256,priv-key=" + key.string() +
                         no_rotation + " --log-outputs=stderr," + (logs / "etcd").string()});
    await_status_with("healthy: ");

    std::filesystem::resize_file(key, 100);
    await_status_with(key.string() + ": it holds no whole key");
    ASSERT_EQ(run(make_key).status, 0);
    await_status_with("healthy: ");

    std::filesystem::remove_all(logs);
    await_status_with("a start could not use " + logs.string());
}

TEST_F(ClaimsOfServers, FailWhileTheProgramIsCutShortAndHoldWithAWholeOne) {
    form_empty(1);
    const std::filesystem::path program = dir() / "quorate";
    const auto install = [&](std::uintmax_t size) {
        std::filesystem::copy_file(quorate_binary(), dir() / "next");
        std::filesystem::resize_file(dir() / "next", size);
        std::filesystem::rename(dir() / "next", program);
    };
    const std::uintmax_t whole = std::filesystem::file_size(quorate_binary());
    install(whole);
    at('a').power_off();
    at('a').start({}, {"sh", "-c", "shift; exec \"$0\" \"$@\"", program});
    await_status_with("healthy: ");

    install(1 << 20);
    await_status_with("was replaced by a file that does not run");
    install(whole);
    await_status_with("healthy: ");
}

TEST_F(ClaimsOfServers, FailWhileOneServerCouldNotSignTheBackupUntilItRestarts) {
    form_empty(3);
    std::filesystem::create_directory(dir() / "store");
    at('a').must({"backup", "enable", dir() / "store"});
    await_status_with("healthy: 3 of 3 serve, one may fail; backed up ");

    const std::size_t writer = status(at('a'))["backup"]["replica"];
    Machine& other = at(writer == 2 ? 'b' : 'c');
    std::filesystem::resize_file(other.layout().pki() / "backup-signing.key", 0);
    await_status_with("it could not sign the backup");
    other.power_off();
    other.start();
    await_status_with("healthy: ");
}

TEST_F(ClaimsOfServers, HoldAfterTheListOfKeysWasEmptiedBecauseItIsWrittenAgain) {
    form_empty(3);
    await_status_with("healthy: ");
    const std::filesystem::path file = at('c').layout().key_list();
    // Each change of the acceptor writes the list too, and an idle cluster has none.
    std::string acceptor;
    await("the list of keys without a change of the acceptor", [&] {
        if (text_of(file).empty()) return false;
        const std::string now = text_of(at('c').layout().acceptor());
        if (std::exchange(acceptor, now) == now) return true;
        std::filesystem::resize_file(file, 0);
        return false;
    });
    await_status_with("healthy: ");
}

TEST_F(ClaimsOfServers, NameTheStuckServerOnItsOwnMachineAndBlameNoOther) {
    form_empty(3);
    await_status_with("healthy: ");
    at('a').server().signal(SIGSTOP);
    const std::string said = await_status_with("on this machine gives no answer");
    at('a').server().signal(SIGCONT);
    EXPECT_THAT(said, testing::Not(testing::HasSubstr("its agent does not answer")));
    EXPECT_THAT(said, testing::Not(testing::StartsWith("healthy")));
}

}  // namespace
}  // namespace quorate::e2e
