// A thief has the disks of a server, or a token. Each case plays a row of docs/security.md.
#include <gmock/gmock.h>
#include <poll.h>
#include <signal.h>

#include <random>
#include <thread>

#include "adapters/pki/signing_key.hpp"
#include "adapters/process/pid_file.hpp"
#include "adapters/server/peers/local_files.hpp"
#include "adapters/server/peers/network.hpp"
#include "adapters/server/setup/client_env.hpp"
#include "adapters/server/shared_files.hpp"
#include "tests/e2e/servers/machines.hpp"
#include "tests/support/environment.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

struct RobbedServers : Servers {
    fs::path loot() const { return dir() / "loot"; }
    // The machine goes on as it was.
    void steal_disk(Machine& server) {
        server.power_off();
        ASSERT_EQ(run({"cp", "--archive", "--sparse=always", server.dir(), loot()}).status, 0);
        server.start();
    }
    // It poses as a server that has joined later, and takes no answer for a removal.
    void run_stolen_disk(Machine& thief) {
        thief.power_off();
        fs::remove_all(thief.dir());
        ASSERT_EQ(run({"cp", "--archive", "--sparse=always", loot(), thief.dir()}).status, 0);
        servers::LocalServer local = servers::read_local_server(thief.layout()).value();
        local.self.admission = std::uint64_t{1} << 40;
        ASSERT_TRUE(servers::write_local_server(thief.layout(), local));
        thief.start();
    }

    // With a copy of a's certificates from before the first call.
    Ran stolen_etcdctl(Words words) {
        const fs::path pki = dir() / "stolen-pki";
        if (!fs::exists(pki))
            run({"cp", "--recursive", "--dereference", at('a').layout().pki(), pki});
        words.insert(words.begin(), {"etcdctl", "--endpoints", at('a').url(2379), "--cacert",
                                     pki / "ca.crt", "--cert", pki / "client.crt", "--key",
                                     pki / "client.key", "--insecure-skip-tls-verify"});
        return run(words);
    }
    void set_peer_urls(const std::string& member, const std::string& urls) {
        const Ran ran = stolen_etcdctl({"member", "update", member, "--peer-urls", urls});
        ASSERT_EQ(ran.status, 0) << ran.err;
    }
    void await_in_status(const std::string& text) {
        await("in the status: " + text,
              [&] { return at('a').quorate({"status"}).out.find(text) != std::string::npos; });
    }

    static Words secrets_of(const Machine& server) {
        const fs::path pki = server.layout().pki();
        return {text_of(server.layout().token()), text_of(pki / "ca.key"),
                text_of(pki / pki::signing_key_file)};
    }
    static void expect_all_replaced(const Words& before, const Machine& server) {
        const Words now = secrets_of(server);
        for (std::size_t i = 0; i < now.size(); ++i) {
            EXPECT_GE(now[i].size(), 20U) << i;
            EXPECT_NE(now[i], before[i]) << i;
        }
    }
    // The acceptor's file has all that the machine has received of the shared state.
    static void expect_none_on(const Machine& thief, const Words& secrets) {
        for (const auto& entry : fs::recursive_directory_iterator(thief.dir())) {
            if (!entry.is_regular_file() || entry.file_size() >= (1 << 20)) continue;
            for (const std::string& secret : secrets)
                EXPECT_EQ(text_of(entry.path(), 1 << 20).find(secret), std::string::npos)
                    << entry.path();
        }
    }

    void write_with_new_files(const std::string& names) {
        fs::remove_all(dir() / "pki");
        write_to(names);
    }
    // Read from the files, so that it needs no command.
    bool lock_out_has_ended(const Words& before, const std::string& names) {
        return std::ranges::all_of(names, [&](char name) {
            const std::string cas = text_of(at(name).layout().pki() / "ca.crt");
            return secrets_of(at(name))[1] != before[1] && cas.find("BEGIN") == cas.rfind("BEGIN");
        });
    }
};
using LongRobbedServers = RobbedServers;

TEST_F(RobbedServers, LockOutAMachineThatKeepsCalling) {
    form(3);
    Machine& c = at('c');
    steal_disk(c);
    await_steady("abc");
    write_to("ab");
    const Words before = secrets_of(at('a'));
    const Words old_invitation = invitation(at('a'));

    Process command;
    command.start(at('a').here({quorate_binary(), "lock-out", "c", "--dir", at('a').dir()}),
                  dir() / "command.log");
    await("the lock-out to begin", [&] { return secrets_of(at('a')) != before; });
    run_stolen_disk(c);
    ASSERT_EQ(command.await_exit(), 0) << text_of(dir() / "command.log");

    EXPECT_THAT(text_of(dir() / "command.log"), HasSubstr("new secrets: a at " + at('a').address() +
                                                          ", b at " + at('b').address() + "."));
    EXPECT_THAT(text_of(dir() / "command.log"), HasSubstr("Reinstall the system of each removed"));
    EXPECT_THAT(text_of(dir() / "command.log"), HasSubstr("keys for ServiceAccounts"));

    await_steady("ab");
    expect_all_replaced(before, at('b'));
    expect_none_on(c, secrets_of(at('b')));
    for (const char name : {'a', 'b'})
        EXPECT_FALSE(at(name).client(loot() / "pki")->status(seconds(2)).answers) << name;
    EXPECT_NE(c.quorate({"token", "rotate"}).status, 0);
    Machine& d = add_machine();
    expect_one_line(d.run_here(d.server_command(old_invitation)), 2, {"token is wrong"});

    write_with_new_files("ab");
    join(d, at('b'));
    await_steady("abd");
    expect_no_write_lost();
}

TEST(ClientEnv, TakesNoCommandFromAnAddress) {
    const test::TempDir dir;
    const machine::Layout layout(dir.path());
    for (const char* urls : {"https://x';id;':2379", "https://x\nid\n:2379"})
        EXPECT_FALSE(machine::write_client_env(layout, std::nullopt, urls)) << urls;
    EXPECT_TRUE(machine::write_client_env(layout, std::nullopt, "https://[::1]:2379"));
}

TEST_F(LongRobbedServers, GiveARemovedServerNoSecretAndNameIt) {
    form(3);
    writer().stop();
    Machine& c = at('c');
    steal_disk(c);
    await_steady("abc");
    at('a').must({"server", "remove", "c"});
    EXPECT_EQ(c.server().await_exit(), 0);
    EXPECT_THAT(at('a').quorate({"status"}).out, testing::Not(HasSubstr("no listed server")));

    run_stolen_disk(c);
    await("the caller in the status", [&] {
        return at('a').quorate({"status"}).out.find("the machine at " + c.address()) !=
               std::string::npos;
    });
    EXPECT_EQ(status(at('a'))["healthy"], false);
    at('a').must({"token", "rotate"});
    at('a').must({"certificates", "rotate", "--ca"});
    const Words now = secrets_of(at('a'));
    expect_none_on(c, {now[0], now[1]});
    EXPECT_NE(c.quorate({"token", "rotate"}).status, 0);
    EXPECT_EQ(secrets_of(at('a')), now);
}

TEST_F(LongRobbedServers, NameAPeerUrlThatAThiefHasPlanted) {
    form(3);
    const std::string b = member_id(at('a'), "b");
    const std::string own = "https://server-1.quorate:2380";
    set_peer_urls(b, "http://10.77.0.254:1," + own);
    await_in_status("has not given it: http://10.77.0.254:1");
    set_peer_urls(b, "https://10.77.0.254:2");
    await_in_status("https://10.77.0.254:2, which does not lead to it");
    await_in_status("etcdctl member update " + b + " --peer-urls=" + own);
    set_peer_urls(b, own);
    at('a').must({"wait"});
}

// etcd tries the URLs of a member in sorted order, so the plain one comes first.
TEST_F(RobbedServers, DialNoPeerUrlWithoutTls) {
    form_empty(1);
    const auto plain = servers::hold_port("10.77.0.254", 7001).value();
    const auto with_tls = servers::hold_port("10.77.0.254", 7002).value();
    const auto was_dialled = [](const FileDescriptor& port) {
        pollfd waiting{port.get(), POLLIN, 0};
        return ::poll(&waiting, 1, 0) > 0;
    };
    const Ran added = stolen_etcdctl({"member", "add", "thief", "--learner", "--peer-urls",
                                      "http://10.77.0.254:7001,https://10.77.0.254:7002"});
    ASSERT_EQ(added.status, 0) << added.err;
    await("a connection", [&] { return was_dialled(*plain) || was_dialled(*with_tls); });
    EXPECT_FALSE(was_dialled(*plain));
}

TEST_F(LongRobbedServers, EndALockOutWhileTheThiefKeepsAddingMembers) {
    form(3, {"--set", "unresponsive_after=20s"});
    const Words before = secrets_of(at('a'));
    const Words add{"member", "add", "thief", "--peer-urls", "https://10.77.0.254:7002"};
    await("the thief's member", [&] { return stolen_etcdctl(add).status == 0; });
    {
        const std::jthread thief([&](const std::stop_token& stop) {
            while (!stop.stop_requested())
                stolen_etcdctl(add);
        });
        at('a').must({"lock-out", "--secrets"});
    }
    EXPECT_TRUE(lock_out_has_ended(before, "abc"));
    EXPECT_NE(stolen_etcdctl({"put", "thief", "1"}).status, 0);
    await_steady("abc");
    write_with_new_files("abc");
    expect_no_write_lost();
}

TEST_F(LongRobbedServers, EndALockOutInWhichTheThiefHasDestroyedTheQuorum) {
    form(3, {"--set", "unresponsive_after=10s"});
    const Words before = secrets_of(at('a'));
    int port = 7000;
    for (const auto& id :
         {member_id(at('a'), "a"), member_id(at('a'), "b"), member_id(at('a'), "c")})
        set_peer_urls(id, "http://10.77.0.254:" + std::to_string(++port));
    const Ran ran = at('a').quorate({"lock-out", "--secrets"});
    EXPECT_THAT(ran.out, HasSubstr("Quorate's secrets are replaced")) << ran.err;
    EXPECT_TRUE(lock_out_has_ended(before, "abc"));
    await("a plan", [&] { return at('a').quorate({"recover", "plan"}).status == 0; });
    const auto plan = nlohmann::json::parse(at('a').must({"recover", "plan", "--output", "json"}));
    at('a').must({"recover", "apply", "--approve", plan["plan_id"]});
    await_steady("abc");
    write_with_new_files("abc");
    expect_no_write_lost();
}

TEST_F(LongRobbedServers, KeepTlsAlthoughTheSharedSettingsTurnItOff) {
    form(1);
    const auto turn_off = [](machine::SharedConfig& config, const auto&) {
        config.setup.tls = false;
        return Result<void>();
    };
    ASSERT_TRUE(servers::change_shared_config(servers::through_server(at('a').layout()), turn_off));
    at('a').must({"lock-out", "--secrets"});
    EXPECT_TRUE(at('a').client(at('a').layout().pki())->status(seconds(30)).serves);
}

TEST_F(LongRobbedServers, ReadOnlyTheBeginningOfHugePeerUrls) {
    form(2);
    std::string urls = "https://server-1.quorate:2380";
    for (int port = 1; port < 100; ++port)
        urls += ",https://" + std::string(1'000, 'x') + ":" + std::to_string(port);
    set_peer_urls(member_id(at('a'), "b"), urls);
    const auto answer =
        at('a').client(at('a').layout().pki())->members(Freshness::linearizable, seconds(30));
    for (const ListedMember& member : std::get<MemberList>(answer).members)
        EXPECT_LT(member.peer_urls.size() * member.peer_urls.back().size(), 2'000U);
}

TEST_F(LongRobbedServers, RefuseALockOutThatTheyCannotBegin) {
    form(3);
    const Words before = secrets_of(at('a'));
    expect_one_line(at('a').quorate({"lock-out"}), 2, {"--secrets"});
    expect_one_line(at('a').quorate({"lock-out", "a"}), 2, {"a server that you trust"});
    expect_one_line(at('a').quorate({"lock-out", "x"}), 2, {"no server x", "--secrets"});
    at('b').power_off();
    await("a to miss b", [&] {
        return at('a').quorate({"status"}).out.find("server remove b") != std::string::npos;
    });
    expect_one_line(at('a').quorate({"lock-out", "c"}), 5, {"nothing was changed", "server b"});
    at('c').power_off();
    await("a to miss both",
          [&] { return at('a').quorate({"status"}).out.find("give-up b c") != std::string::npos; });
    expect_one_line(at('a').quorate({"lock-out", "b", "c"}), 5, {"no majority"});
    EXPECT_EQ(secrets_of(at('a')), before);
}

TEST_F(LongRobbedServers, LockOutOneOfTwoWithItsOwnVote) {
    form(2);
    write_to("a");
    const Words before = secrets_of(at('a'));
    at('a').must({"lock-out", "b"});
    expect_all_replaced(before, at('a'));
    expect_none_on(at('b'), secrets_of(at('a')));
    write_with_new_files("a");
    expect_no_write_lost();
}

TEST_F(LongRobbedServers, FinishALockOutWhenAServerReturnsThatWentOffInIt) {
    form(3);
    const Words before = secrets_of(at('a'));
    Process command;
    command.start(at('a').here({quorate_binary(), "lock-out", "--secrets", "--dir", at('a').dir()}),
                  dir() / "command.log");
    await("the new CA to sign", [&] { return secrets_of(at('a'))[1] != before[1]; });
    at('b').power_off();
    command.kill();
    at('a').power_off();
    at('a').start();
    at('a').await_line(" serves: ");
    at('b').start();
    await("the end of the lock-out", [&] { return lock_out_has_ended(before, "abc"); });
    await_steady("abc");
    write_with_new_files("abc");
    expect_no_write_lost();
}

TEST_F(LongRobbedServers, NameALockOutThatWasCancelledUntilItIsRepeated) {
    form(3);
    const Words before = secrets_of(at('a'));
    Process command;
    command.start(at('a').here({quorate_binary(), "lock-out", "--secrets", "--dir", at('a').dir()}),
                  dir() / "command.log");
    await("the lock-out to begin", [&] { return secrets_of(at('b')) != before; });
    expect_one_line(at('b').quorate({"lock-out", "--secrets"}), 5, {"not begun on this server"});
    at('b').must({"abort"});
    EXPECT_NE(command.await_exit(), 0);
    await("the problem", [&] {
        return at('c').quorate({"status"}).out.find("lock-out --secrets") != std::string::npos;
    });
    at('c').must({"lock-out", "--secrets"});
    expect_all_replaced(before, at('a'));
    EXPECT_TRUE(lock_out_has_ended(before, "abc"));
}

// QUORATE_E2E_KILLS sets the number of lock-outs.
TEST_F(LongRobbedServers, EndALockOutWhoseCommandAndAnAgentAreKilled) {
    form(3);
    const std::string given = variable("QUORATE_E2E_KILLS");
    const unsigned seed = std::random_device()();
    std::mt19937 random(seed);
    const auto kill_within = [&](int most_ms, const std::function<void()>& kill) {
        return std::jthread([kill, after = std::chrono::milliseconds(random() % most_ms)] {
            std::this_thread::sleep_for(after);  // the moment is the fault
            kill();
        });
    };
    for (int round = 0; round < (given.empty() ? 20 : std::stoi(given)); ++round) {
        SCOPED_TRACE("round " + std::to_string(round) + " of seed " + std::to_string(seed));
        const Words before = secrets_of(at('a'));
        const Ordinal victim{static_cast<std::uint32_t>(random() % 3)};
        const fs::path pid_file =
            at(static_cast<char>('a' + victim.value)).layout().agent_pid(victim);
        Process command;
        command.start(
            at('a').here({quorate_binary(), "lock-out", "--secrets", "--dir", at('a').dir()}),
            dir() / "command.log");
        await("the lock-out to begin", [&] { return secrets_of(at('a')) != before; });
        {
            const auto one = kill_within(10'000, [&] { command.signal(SIGKILL); });
            const auto other = kill_within(15'000, [&] {
                if (const auto agent = process::read_pid_file(pid_file))
                    ::kill(agent->pid, SIGKILL);
            });
        }
        command.kill();
        await("the end of the lock-out", [&] { return lock_out_has_ended(before, "abc"); });
        at('a').must({"wait", "--for", "steady"});
        expect_all_replaced(before, at('c'));
        write_with_new_files("abc");
    }
    expect_no_write_lost();
}

TEST_F(LongRobbedServers, TakeBackANewDiskWhoseCommandNamesTheLockedOutServer) {
    form(4);
    writer().stop();
    at('b').must({"lock-out", "a"});
    at('d').power_off();
    fs::remove_all(at('d').dir());
    at('d').start({"--server", at('a').door()});
    await_steady("bcd");
}

TEST_F(LongRobbedServers, TakeBackOneThatKnowsNoneOfThem) {
    form(3, {"--set", "unresponsive_after=10s"});
    at('c').power_off();
    join(add_machine(), at('a'));
    join(add_machine(), at('d'));
    write_to("de");
    for (const std::string name : {"a", "b"})
        at('d').must({"server", "remove", name});
    at('c').start();
    await_steady("cde");
    expect_no_write_lost();
}

}  // namespace
}  // namespace quorate::e2e
