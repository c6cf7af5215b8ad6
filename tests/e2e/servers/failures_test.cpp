// Servers lose power, addresses, disks and each other.
#include <signal.h>

#include <fstream>
#include <thread>

#include "adapters/process/pid_file.hpp"
#include "tests/e2e/servers/machines.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;

struct FailingServers : Servers {
    void power_off(const std::string& names) {
        for (const char name : names)
            at(name).power_off();
    }
    void start(const std::string& names) {
        for (const char name : names)
            at(name).start();
    }
    void move(char name) { at(name).set_address("10.77.0." + std::to_string(100 + name - 'a')); }
    static void copy_disk(const fs::path& from, const fs::path& to) {
        fs::remove_all(to);
        ASSERT_EQ(run({"cp", "--archive", "--sparse=always", from, to}).status, 0);
    }
    fs::path copy_of(char name) { return dir() / ("copy-of-" + at(name).name()); }

    // Server a goes on alone. Returns the plan.
    nlohmann::json rebuild_without_b_and_c() {
        await("a to give up b and c", [&] {
            return at('a').quorate({"server", "give-up", "b", "c"}).status == 0;
        });
        EXPECT_NE(at('a').must({"server", "give-up", "b", "c"}).find("already"), std::string::npos);
        Ran plan;
        await("a plan", [&] {
            plan = at('a').quorate({"recover", "plan", "--output", "json"});
            return plan.status == 0;
        });
        at('a').must({"recover", "apply", "--approve", nlohmann::json::parse(plan.out)["plan_id"]});
        return nlohmann::json::parse(plan.out);
    }
};
using LongFailingServers = FailingServers;

// No server knows where the others are, so a person has to give one address.
TEST_F(FailingServers, ReturnWithNewAddressesAndKeepTheirMembers) {
    form(3);
    const std::string member = member_id(at('a'), "b");
    power_off("abc");
    for (const char name : std::string("abc"))
        move(name);
    at('a').start();
    at('b').start({"--server", at('a').door()});
    at('c').start({"--server", at('a').door()});
    await_steady("abc");
    write_to("abc");
    EXPECT_EQ(member_id(at('a'), "b"), member);
    expect_no_write_lost();
}

// etcd needs up to a minute to give up its connections to a former address.
TEST_F(LongFailingServers, GetNewAddressesWhileTheyRun) {
    form(3);
    const std::string member = member_id(at('a'), "b");
    for (const char name : std::string("abc")) {
        move(name);
        write_to(at(name).name());
        await_steady("abc");
    }
    EXPECT_NE(at('a').must({"status"}).find("member list has server b at https://10.77.0.2:2379"),
              std::string::npos);
    EXPECT_EQ(member_id(at('a'), "b"), member);
    expect_no_write_lost();
}

TEST_F(LongFailingServers, MoveFromIpv6ToIpv4) {
    for (const char* address : {"fd77::1", "fd77::2", "fd77::3"})
        add_machine(address);
    form(3);
    power_off("abc");
    int host = 0;
    for (const char name : std::string("abc"))
        at(name).set_address("10.77.0." + std::to_string(++host));
    for (const char name : std::string("abc"))
        at(name).start({"--server", at('c').door()});
    await_steady("abc");
    write_to("abc");
    expect_no_write_lost();
}

TEST_F(LongFailingServers, ServeWhenTwoOfThreeReturnFromAPowerCut) {
    form(3);
    std::string names = "abc";
    for (int cut = 0; cut < 50; ++cut) {
        power_off("abc");
        std::ranges::next_permutation(names);
        start(names.substr(0, 2));
        write_to(names.substr(0, 2));
    }
    start(names.substr(2));
    await_steady("abc");
    expect_no_write_lost();
}

TEST_F(LongFailingServers, ReplaceOneThatIsOffAndKeepItOutWhenItReturns) {
    form(3);
    at('b').power_off();
    write_to("ac");
    at('a').must({"server", "remove", "b"});
    join(add_machine(), at('c'));
    await_steady("acd");

    at('b').start();
    at('b').await_line("was removed from its cluster");
    await_steady("acd");
    write_to("d");
    expect_no_write_lost();
}

TEST_F(FailingServers, AreRebuiltFromOneAndTakeTheLostOnesBack) {
    form(3);
    write_to("a");  // so that a has every acknowledged write
    power_off("bc");
    expect_one_line(at('a').quorate({"server", "give-up", "b"}), 5, {});
    rebuild_without_b_and_c();
    write_to("a");
    start("bc");
    await_steady("abc");
    write_to("bc");
    expect_no_write_lost();
}

TEST_F(LongFailingServers, ExplainARemovalOnTheServerThatWasRemoved) {
    form_empty(3);
    Machine& c = at('c');
    c.power_off();
    at('a').must({"server", "remove", "c"});
    c.start();
    c.await_line("was removed from its cluster");
    await("the data to be set aside",
          [&] { return !std::filesystem::exists(c.layout().cluster()); });

    expect_one_line(c.quorate({"explain"}), 2, {"quorate report " + c.dir().string()});
    c.must({"report", "--to", dir() / "c.html"});
    EXPECT_NE(text_of(dir() / "c.html").find("removed"), std::string::npos);
    expect_one_line(c.run_here({quorate_binary(), "replay", c.dir()}), 2,
                    {"-removed/cluster/server.journal"});
}

TEST_F(LongFailingServers, SayThatARemovalWaitsForTheQuorum) {
    form_empty(3);
    power_off("bc");
    await("a to give up b and c", [&] {
        return at('a').quorate({"server", "give-up", "b", "c"}).status == 0;
    });
    await("a to wait for a person", [&] { return status(at('a'))["phase"] == "parked"; });

    const Ran removal = at('a').quorate({"server", "remove", "b", "--timeout", "1s"});
    EXPECT_NE(removal.out.find("recover plan"), std::string::npos) << removal.out;
    const std::string shown = at('a').quorate({"status"}).out;
    EXPECT_EQ(shown.find("server remove b"), std::string::npos) << shown;
    EXPECT_EQ(shown.find("quorate log --replica 1"), std::string::npos) << shown;
}

TEST_F(LongFailingServers, AreNotAwaitedByARestoreThatWentOnWithoutThem) {
    form(3);
    writer().stop();
    const std::string store = dir() / "store";
    std::filesystem::create_directory(store);
    at('a').must({"backup", "create", store});
    power_off("bc");
    await("a to give up b and c", [&] {
        return at('a').quorate({"server", "give-up", "b", "c"}).status == 0;
    });
    await("a lost quorum", [&] { return at('a').quorate({"recover", "plan"}).status == 0; });
    const auto plan =
        nlohmann::json::parse(at('a').must({"restore", "plan", store, "--output", "json"}));
    const std::string said = at('a').must({"restore", "apply", "--approve", plan["plan_id"]});
    EXPECT_NE(said.find("server remove c"), std::string::npos) << said;
}

TEST_F(LongFailingServers, GiveOutNoRevisionTwiceAfterARebuildFromOneThatWasOff) {
    form(3);
    write_to("bc");
    power_off("a");
    const auto client_of = [&](char name) { return at(name).client(dir() / "pki"); };
    const auto lost = client_of('b');
    await("a leader", [&] { return lost->status(seconds(5)).serves; });
    {
        std::vector<std::jthread> writers;
        for (int i = 0; i < 44; ++i)
            writers.emplace_back([&] {
                for (int put = 0; put < 500; ++put)
                    static_cast<void>(lost->put("busy", "", seconds(30)));
            });
    }
    writer().stop();
    const Revision seen = lost->status(seconds(30)).revision;
    ASSERT_GT(seen.value, 21'000);
    power_off("bc");
    start("a");

    const nlohmann::json plan = rebuild_without_b_and_c();
    EXPECT_TRUE(plan["no_contact_for_us"].is_number()) << plan;
    const auto rebuilt = client_of('a');
    await("a to serve", [&] { return rebuilt->status(seconds(5)).serves; });
    EXPECT_GT(rebuilt->status(seconds(30)).revision.value, seen.value);
    const auto resumed = rebuilt->changes(Revision{seen.value + 1}, seconds(5));
    ASSERT_TRUE(std::holds_alternative<Refused>(resumed)) << "the watch gets no error";
    EXPECT_EQ(std::get<Refused>(resumed).refusal, Refusal::compacted);
}

TEST_F(LongFailingServers, StopWhenTheyWereGivenUpAndKeepTheirData) {
    form(3);
    write_to("bc");
    at('a').set_link(false);
    rebuild_without_b_and_c();
    const auto takes_a_write = [&](char name) {
        const fs::path pki = at(name).layout().pki();
        return at(name)
                   .run_here({"etcdctl", "--endpoints", "https://127.0.0.1:2379", "--cacert",
                              pki / "ca.crt", "--cert", pki / "client.crt", "--key",
                              pki / "client.key", "put", "side", at(name).name()})
                   .status == 0;
    };
    await("a write to a", [&] { return takes_a_write('a'); });
    const pid_t etcd_of_a = at('a').etcd_pid();
    writer().stop();

    at('a').set_link(true);
    at('a').await_line("the cluster is split");
    for (const char name : std::string("bc")) {
        at(name).await_line("this server was given up");
        await("its etcd to stop", [&] { return at(name).etcd_pid() == 0; });
    }
    EXPECT_TRUE(takes_a_write('a'));
    EXPECT_EQ(at('a').etcd_pid(), etcd_of_a);

    at('a').set_link(false);
    power_off("b");
    start("b");
    await("the agent of b to park", [&] {
        return at('b').quorate({"status"}).out.find("etcd stays stopped") != std::string::npos;
    });
    EXPECT_EQ(at('b').etcd_pid(), 0);
    const std::string said = at('b').quorate({"status"}).out;
    const std::string data = at('b').layout().replica(Ordinal{1});
    EXPECT_NE(said.find("backup create STORE --data " + data), std::string::npos) << said;
    fs::create_directory(dir() / "store");
    const Ran saved =
        at('b').run_here({quorate_binary(), "backup", "create", dir() / "store", "--data", data});
    EXPECT_EQ(saved.status, 0) << saved.err;

    // The manual's way to keep the side that was given up.
    at('b').must({"server", "remove", "a"});
    at('a').set_link(true);
    at('a').must({"server", "leave", "--alone"});
    Words again = invitation(at('b'));
    again.push_back("--start-over");
    at('a').start(again);
    at('a').await_line(" serves: ");
    await_steady("abc");
    write_to("a");
    expect_no_write_lost();
}

TEST_F(LongFailingServers, GetNoAdviceToGiveUpServersThatServe) {
    form(3);
    for (const char* chain : {"INPUT", "OUTPUT"})
        ASSERT_EQ(
            at('c')
                .run_here({"iptables", "-A", chain, "-p", "tcp", "--dport", "2382", "-j", "REJECT"})
                .status,
            0);
    at('c').await_line("waits for a majority; no answer from a and b");
    std::string said;
    await("the cause in the status", [&] {
        said = at('c').quorate({"status"}).out;
        return said.find("cannot reach server a, which serves") != std::string::npos;
    });
    EXPECT_EQ(said.find("give-up"), std::string::npos) << said;
    expect_one_line(at('c').quorate({"recover", "plan"}), 5,
                    {"which serves", "repair the network"});
    expect_one_line(at('c').quorate({"server", "give-up", "a", "b"}), 5, {"which serves"});
}

TEST_F(LongFailingServers, JoinAgainWithANewDisk) {
    form(3);
    for (const char name : std::string("abc")) {
        const std::string old_id = member_id(at(name), at(name).name());
        at(name).power_off();
        fs::remove_all(at(name).dir());
        at(name).start();
        at(name).await_line(" serves: ");
        await_steady("abc");
        EXPECT_NE(member_id(at(name), at(name).name()), old_id);
    }
    expect_no_write_lost();
}

TEST_F(LongFailingServers, WaitWithANewDiskUntilAMajorityIsBack) {
    form(3);
    power_off("bc");
    await("a to miss b and c",
          [&] { return at('a').quorate({"status"}).out.find("give-up b c") != std::string::npos; });
    fs::remove_all(at('c').dir());
    start("c");
    at('c').await_line("waiting: ");
    rebuild_without_b_and_c();
    at('c').await_line(" serves: ");
}

// After exit code 2, systemd would not start the server again.
TEST_F(LongFailingServers, BlameNoInputIfTheyCannotJoinWithANewDisk) {
    form(3, {"--set", "unresponsive_after=1h"});
    Machine& c = at('c');
    power_off("abc");
    start("ab");  // now c counts as silent
    at('a').await_line(" serves: ");
    at('b').await_line(" serves: ");
    fs::remove_all(c.dir());
    const Words briefly = c.server_command({"--timeout", "1s"});

    const std::int64_t shift_s = -24 * 3'600;
    std::ofstream(dir() / "shift").write(reinterpret_cast<const char*>(&shift_s), sizeof shift_s);
    Words with_wrong_clock{"env", "LD_PRELOAD=" QUORATE_SHIFTED_CLOCK,
                           "QUORATE_SHIFTED_BY=" + (dir() / "shift").string()};
    std::ranges::copy(briefly, std::back_inserter(with_wrong_clock));
    expect_one_line(c.run_here(with_wrong_clock), 3, {"set the clocks"});

    const std::string former_address = c.address();
    move('c');
    expect_one_line(c.run_here(c.server_command({"--bind", former_address})), 3,
                    {"is no address of this machine"});
    expect_one_line(c.run_here(briefly), 3, {"the name c is in use"});
}

TEST_F(LongFailingServers, BlameNoInputIfACommandHoldsTheirLock) {
    form(1);
    Machine& a = at('a');
    a.power_off();
    a.start({}, {"flock", "--shared", a.layout().run_lock()});
    EXPECT_EQ(a.server().await_exit(), 1) << a.said();
}

TEST_F(LongFailingServers, AdmitAMachineWhileTheirEtcdIsDown) {
    form(1);
    const Words invited = invitation(at('a'));
    Machine& b = add_machine();
    // The server asks its agent, so it goes on believing that the ports are open.
    const pid_t agent = process::read_pid_file(at('a').layout().agent_pid(Ordinal{0}))->pid;
    ::kill(agent, SIGSTOP);
    ::kill(at('a').etcd_pid(), SIGKILL);
    b.start(invited);
    b.await_line("joins the cluster");
    ::kill(agent, SIGCONT);
    await_steady("ab");
}

TEST_F(LongFailingServers, GoOnRenewingTheirClientsWithANewDisk) {
    form(3);
    Machine& b = at('b');
    const std::string on_the_disk = b.must({"client", "add", "shop"});
    b.must({"client", "add", "warehouse", "--to", dir() / "warehouse"});
    await("the server to remember its clients", [&] {
        return text_of(b.config_dir() / "server.json").find("warehouse") != std::string::npos;
    });
    b.power_off();
    fs::remove_all(b.dir());
    fs::remove(dir() / "warehouse/tls.crt");
    b.start();
    b.await_line(" serves: ");
    await("a new certificate", [&] { return fs::exists(dir() / "warehouse/tls.crt"); });
    const Ran put = b.run_here({"sh", "-ec", on_the_disk + "etcdctl put a x"});
    EXPECT_EQ(put.status, 0) << put.err;
}

TEST_F(LongFailingServers, ReplaceTheMemberOfADiskThatWentBack) {
    form(3);
    const std::string old_id = member_id(at('a'), "b");
    at('b').power_off();
    copy_disk(at('b').dir(), copy_of('b'));
    at('b').start();
    await_steady("abc");
    write_to("b");
    at('b').power_off();
    copy_disk(copy_of('b'), at('b').dir());
    at('b').start();
    at('b').await_line(" serves: ");
    await_steady("abc");
    EXPECT_NE(member_id(at('a'), "b"), old_id);
    expect_no_write_lost();
}

// The copies are of the present start and the marks are old, so only a could show the rollback.
TEST_F(FailingServers, ThatWentBackShowTheLostWritesUntilTheLossIsAccepted) {
    form(3, {"--set", "high_water_period=1h", "--set", "unresponsive_after=1h"});
    writer().stop();
    const std::string old_id = member_id(at('b'), "a");
    const auto client = [&](char name) { return at(name).client(dir() / "pki"); };
    const auto put = [&](char name, const std::string& key, const std::string& value) {
        await("a write", [&] {
            return std::holds_alternative<Revision>(client(name)->put(key, value, seconds(30)));
        });
    };
    for (const char* key : {"changed", "deleted-since"})
        put('a', key, "old");
    for (const char name : {'b', 'c'})
        copy_disk(at(name).dir(), copy_of(name));
    for (int i = 0; i < 50; ++i)
        put('a', "lost-" + std::to_string(i), "");
    for (const char* key : {"changed", "in-both"})
        put('a', key, "lost");
    const MemberStatus lost = client('a')->status(seconds(30));
    power_off("abc");
    for (const char name : {'b', 'c'})
        copy_disk(copy_of(name), at(name).dir());
    start("bc");
    put('b', "in-both", "later");
    await("a longer log than the lost one", [&] {
        put('b', "later", "");
        return client('b')->status(seconds(30)).index > lost.index;
    });
    static_cast<void>(client('b')->erase("deleted-since", seconds(30)));
    start("a");
    std::string name;
    await("the loss", [&] {
        for (const auto& problem : status(at('b')).value("problems", nlohmann::json::array()))
            if (problem["topic"] == "loss") name = problem["command"][3];
        return !name.empty();
    });
    await_steady("abc");
    EXPECT_NE(member_id(at('b'), "a"), old_id);
    // Runs the command with which this line of a text ends.
    const auto run_printed = [&](const std::string& text, const std::string& line) {
        const std::size_t begin = text.find(": quorate ", text.find(line));
        if (begin == text.npos) throw std::runtime_error("no line \"" + line + "\" in " + text);
        const std::string words = text.substr(begin + 9, text.find('\n', begin) - begin - 9);
        const Ran ran = at('b').run_here({"sh", "-c", quorate_binary() + words});
        EXPECT_EQ(ran.status, 0) << ran.err;
        return ran.out;
    };
    const std::string said = at('b').quorate({"status"}).out;
    EXPECT_FALSE(said.starts_with("healthy")) << said;
    EXPECT_NE(at('b').quorate({"check"}).out.find("loss: "), std::string::npos);
    EXPECT_NE(at('b').quorate({"set-aside", "purge", name, "--force"}).status, 0);
    at('b').must({"set-aside", "purge", "--older-than", "0s"});

    const std::string shown = run_printed(said, "see the missing keys");
    for (const char* line : {"create     lost-49\n", "overwrite  changed\n", "keep       in-both "})
        EXPECT_NE(shown.find(line), shown.npos) << shown;
    EXPECT_EQ(shown.find("deleted-since"), shown.npos) << shown;
    run_printed(shown, "To take them back");
    EXPECT_EQ(std::get<std::vector<std::string>>(client('c')->keys("lost-", seconds(30))).size(),
              50U);
    run_printed(said, "accept the loss");
    EXPECT_EQ(at('b').quorate({"wait"}).status, 0);
}

TEST_F(LongFailingServers, GetNoAdviceToGiveUpServersWithANewerCa) {
    form(3);
    writer().stop();
    Machine& c = at('c');
    c.power_off();
    copy_disk(c.dir(), copy_of('c'));
    c.start();
    await_steady("abc");
    at('a').must({"certificates", "rotate", "--ca"});
    at('a').must({"certificates", "rotate", "--ca", "--finish"});
    c.power_off();
    copy_disk(copy_of('c'), c.dir());
    c.start();
    c.await_line("waits for a majority");
    const std::string cause = " answers with a certificate of another CA";
    c.await_line(cause);
    for (const Words& command : {Words{"status"}, Words{"recover", "plan"}}) {
        const Ran ran = c.quorate(command);
        EXPECT_NE((ran.out + ran.err).find("server leave --alone"), std::string::npos) << ran.err;
        EXPECT_EQ((ran.out + ran.err).find("give-up"), std::string::npos) << ran.out << ran.err;
    }
    expect_one_line(c.quorate({"server", "give-up", "a", "b"}), 5, {cause});
    await("the cause in the status of another server", [&] {
        return at('a').quorate({"status"}).out.find(c.address() + cause) != std::string::npos;
    });

    c.must({"server", "leave", "--alone"});
    Words again = invitation(at('a'));
    again.push_back("--start-over");
    c.start(again);
    c.await_line(" serves: ");
    await_steady("abc");
}

TEST_F(LongFailingServers, StaySplitFromACopyOfTheFounderFromWhenItWasAlone) {
    Machine& a = add_machine();
    found(a);
    a.power_off();
    copy_disk(a.dir(), copy_of('a'));
    a.start();
    a.await_line(" serves: ");
    join(add_machine(), a);
    join(add_machine(), a);
    await_steady("abc");
    write_to("bc");
    const pid_t etcd_of_b = at('b').etcd_pid();

    a.power_off();
    copy_disk(copy_of('a'), a.dir());
    fs::remove_all(a.config_dir());  // as when the whole machine goes back
    a.set_link(false);
    // Each start makes its record newer, until that is ahead of the others'.
    for (int starts = 0; starts < 12; ++starts) {
        a.power_off();
        a.start();
        a.await_line(" serves: 1 server");
    }
    a.set_link(true);
    for (const char name : std::string("abc"))
        at(name).await_line("the cluster is split");
    a.power_off();
    a.start();
    a.await_line("the cluster is split");
    ASSERT_TRUE(writer().goes_on(1'000));
    EXPECT_EQ(at('b').etcd_pid(), etcd_of_b);

    a.must({"server", "leave", "--alone"});
    Words again = invitation(at('b'));
    again.push_back("--start-over");
    a.start(again);
    a.await_line(" serves: ");
    await_steady("abc");
    write_to("a");
    expect_no_write_lost();
}

// Nothing is left that could show the later writes.
TEST_F(LongFailingServers, GoOnFromCopiesOfAllDisks) {
    form(3);
    writer().stop();
    power_off("abc");
    for (const char name : std::string("abc"))
        copy_disk(at(name).dir(), copy_of(name));
    start("abc");
    await_steady("abc");
    power_off("abc");
    for (const char name : std::string("abc"))
        copy_disk(copy_of(name), at(name).dir());
    start("abc");
    await_steady("abc");
    write_to("abc");
    expect_no_write_lost();
}

TEST_F(LongFailingServers, StartNoEtcdOnACopyOfAMachine) {
    form(3);
    const std::string member = member_id(at('a'), "b");
    Machine& copy = add_machine();
    at('b').power_off();
    copy_disk(at('b').dir(), copy.dir());
    at('b').start();
    await_steady("abc");

    copy.start({"--name", "b"});
    copy.await_line("is a copy of the server that runs at " + at('b').address());
    write_to("b");
    EXPECT_EQ(copy.etcd_pid(), 0);
    EXPECT_EQ(member_id(at('a'), "b"), member);
    expect_no_write_lost();
}

}  // namespace
}  // namespace quorate::e2e
