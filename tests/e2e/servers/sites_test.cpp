// Servers in two sites: what `status` says, where the leader is, and the take-over.
#include <gmock/gmock.h>

#include "tests/e2e/servers/machines.hpp"

namespace quorate::e2e {
namespace {

using testing::HasSubstr;

struct Sites : Servers {
    // One letter for each server: n for north, s for south.
    void form_in(const std::string& sites, Words more = {}) {
        more.insert(more.end(), {"--set", "heartbeat_period=3s"});
        std::string names;
        for (const char letter : sites) {
            Machine& machine = add_machine();
            Words words = names.empty() ? more : invitation(at('a'));
            words.insert(words.end(), {"--site", letter == 'n' ? "north" : "South"});
            if (names.empty()) {
                found(machine, words);
            } else {
                machine.start(words);
                machine.await_line(" serves: ");
            }
            names += machine.name();
        }
        await_steady(names);
        write_to(names);
    }

    // An agent vouches for its member once it has seen, at a heartbeat, what all voters applied.
    // No output shows that, but 150 writes take longer than the heartbeat of these tests.
    void await_heartbeat() { ASSERT_TRUE(writer().goes_on(150)); }

    nlohmann::json take_over_on(char name) {
        nlohmann::json plan;
        await("a plan", [&] {
            plan = nlohmann::json::parse(
                at(name).quorate({"recover", "plan", "--output", "json"}).out, nullptr, false);
            return plan.contains("plan_id");
        });
        at(name).must({"recover", "apply", "--approve", plan["plan_id"]});
        return plan;
    }

    std::string leader() {
        for (const auto& member : status(at('a')).value("members", nlohmann::json::array()))
            if (member["leader"]) return member["name"];
        return "";
    }

    Words etcdctl_at(char name, const Words& words) {
        const std::filesystem::path pki = dir() / "pki";
        Words command{"etcdctl",          "--endpoints",  at(name).url(2379),
                      "--cacert",         pki / "ca.crt", "--cert",
                      pki / "client.crt", "--key",        pki / "client.key"};
        command.insert(command.end(), words.begin(), words.end());
        return command;
    }
};
using LongSites = Sites;

TEST_F(Sites, OfEqualSizeAreTakenOverUnderOnePlanAndAWatchResumes) {
    form_in("ns");
    EXPECT_THAT(at('a').must({"status"}),
                HasSubstr("site south: 1 of 1 serves. If it is lost, writes stop until you take "
                          "over; no acknowledged write is lost"));
    ASSERT_EQ(run(etcdctl_at('a', {"put", "watched", "before"})).status, 0);
    await_heartbeat();
    at('a').power_off();

    const nlohmann::json plan = take_over_on('b');
    EXPECT_EQ(plan["loss"], "none");
    EXPECT_EQ(plan["revision_raised_by"], 0);
    EXPECT_EQ(plan["gives_up"], nlohmann::json({"a"}));
    write_to("b");
    ASSERT_EQ(run(etcdctl_at('b', {"put", "watched", "after"})).status, 0);
    const Process watch(etcdctl_at('b', {"watch", "--rev", "1", "watched"}), dir() / "watch.log");
    await("the watch", [&] { return text_of(dir() / "watch.log").contains("after"); });
    EXPECT_EQ(text_of(dir() / "watch.log"), "PUT\nwatched\nbefore\nPUT\nwatched\nafter\n");

    at('a').start();
    await_steady("ab");
    expect_no_write_lost();
}

TEST_F(LongSites, OfTwoServersEachAreTakenOverWithoutALoss) {
    form_in("nnss");
    await_heartbeat();
    at('a').power_off();
    at('b').power_off();
    EXPECT_EQ(take_over_on('d')["loss"], "none");
    write_to("cd");
    expect_no_write_lost();
    writer().stop();
    EXPECT_LT(writer().newest(), Revision{1'000'000});
}

TEST_F(LongSites, SayThatTheSmallerOneMayLoseWrites) {
    form_in("nns");
    await_heartbeat();
    at('a').power_off();
    at('b').power_off();
    const nlohmann::json plan = take_over_on('c');
    EXPECT_EQ(plan["may_lose"], true);
    EXPECT_GT(plan["revision_raised_by"], 1'000'000);
    write_to("c");
}

TEST_F(LongSites, GiveNoServerUpForAnotherPlan) {
    form_in("ns");
    expect_one_line(at('b').quorate({"recover", "plan"}), 5, {"quorum is not lost"});
    at('a').power_off();
    await("the advice", [&] { return at('b').quorate({"status"}).out.contains("recover plan"); });
    expect_one_line(at('b').quorate({"recover", "apply", "--approve", "0123456789ab"}), 5,
                    {"no server was given up"});
    at('a').start();
    await_steady("ab");
    EXPECT_EQ(status(at('b'))["epoch"], 1);
}

TEST_F(LongSites, KeepTheLeaderWhereItIsWanted) {
    form_in("nns");
    expect_one_line(at('a').quorate({"set", "leader_site=east"}), 2,
                    {"east has no voter", "north, south"});
    const pid_t etcd = at('c').etcd_pid();
    at('a').must({"set", "leader_site=south"});
    await("c to lead", [&] { return leader() == "c"; });
    at('a').must({"set", "leader_site=north"});
    await("a or b to lead", [&] { return leader() == "a" || leader() == "b"; });
    EXPECT_EQ(at('c').etcd_pid(), etcd);
    expect_no_write_lost();
}

TEST_F(LongSites, KeepTheVoteOfAServerThatIsCutOff) {
    form_in("nnss", {"--set", "unresponsive_after=20s"});
    const std::string member = member_id(at('a'), "d");
    at('d').set_link(false);
    write_to("abc");
    await("the reason",
          [&] { return at('a').quorate({"status"}).out.contains("site south: 1 of 2 serves"); });
    ASSERT_TRUE(writer().goes_on(800));  // twice as long as the limit
    at('d').set_link(true);
    await_steady("abcd");
    EXPECT_EQ(member_id(at('a'), "d"), member);
}

}  // namespace
}  // namespace quorate::e2e
