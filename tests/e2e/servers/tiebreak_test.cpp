// Two halves of servers, and a real S3 server as their tie-breaker.
#include <gmock/gmock.h>

#include <fstream>
#include <map>

#include "tests/e2e/servers/machines.hpp"
#include "tests/e2e/support/patroni.hpp"
#include "tests/support/environment.hpp"

namespace quorate::e2e {
namespace {

struct Tiebreak : Servers {
    void SetUp() override {
        Servers::SetUp();
        if (IsSkipped()) return;
        if (!std::filesystem::exists(gateway))
            GTEST_SKIP() << "no versitygw: run tools/kube-versions versitygw";
        std::filesystem::create_directories(dir() / "s3/ties");
        start_store();
    }
    void start_store() {
        store.start({"env", "ROOT_ACCESS_KEY=operator", "ROOT_SECRET_KEY=correct-horse", gateway,
                     "--port=10.77.0.254:7070", "posix", dir() / "s3"},
                    dir() / "s3.log");
        await("the store", [&] { return run({"curl", "--silent", endpoint}).status == 0; });
    }
    // Only this command has the credentials. The servers get them from it.
    Ran set_tiebreak(const std::string& secret = "correct-horse") {
        return at('a').run_here({"env", "AWS_ENDPOINT_URL=" + endpoint,
                                 "AWS_ACCESS_KEY_ID=operator", "AWS_SECRET_ACCESS_KEY=" + secret,
                                 quorate_binary(), "set", "tiebreak=s3://ties/pair", "--dir",
                                 at('a').dir()});
    }
    void form_halves(std::size_t servers) {
        all = form_empty(servers);
        write_to(all);
        const Ran ran = set_tiebreak();
        ASSERT_EQ(ran.status, 0) << ran.err;
        await_both_halves();
    }
    void await_line_of(char name, const std::string& text) {
        await(text, [&] { return at(name).quorate({"status"}).out.contains(text); });
    }
    void await_both_halves() {
        await_steady(all);
        await_line_of('a', "the other goes on by itself");
    }

    // Frames for a wrong hardware address are dropped. The store and the clients stay in reach.
    void set_link_between(const std::string& half, const std::string& other, bool is_up) {
        const auto point = [&](char from, char to) {
            Words words{"ip",  "neighbour", is_up ? "del" : "replace", at(to).address(),
                        "dev", "eth0"};
            if (!is_up) words.insert(words.end(), {"lladdr", "02:00:00:00:00:99"});
            ASSERT_EQ(at(from).run_here(words).status, 0);
        };
        for (const char one : half)
            for (const char another : other) {
                point(one, another);
                point(another, one);
            }
    }
    void set_power(const std::string& half, bool is_on) {
        for (const char name : half) {
            at(name).set_link(is_on);
            is_on ? at(name).start() : at(name).power_off();
        }
    }

    void lose_and_return(const std::string& lost, const std::string& left) {
        set_power(lost, false);
        write_to(left);
        set_power(lost, true);
        await_both_halves();
        write_to(all);
    }
    void cut_and_mend(const std::string& half, const std::string& other) {
        const auto is_stopped = [&](const std::string& names) {
            return std::ranges::all_of(names, [&](char name) { return at(name).etcd_pid() == 0; });
        };
        const auto has_lost = [&](const std::string& names) {
            return at(names[0]).quorate({"status"}).out.contains("the other half has won");
        };
        set_link_between(half, other, false);
        await("a half that has lost", [&] { return has_lost(half) || has_lost(other); });
        const bool first_has_won = has_lost(other);
        write_to(first_has_won ? half : other);
        await("its members to stop", [&] { return is_stopped(first_has_won ? other : half); });
        set_link_between(half, other, true);
        await_both_halves();
        write_to(all);
    }
    void expect_all_writes_and_no_jump() {
        expect_no_write_lost();
        writer().stop();
        EXPECT_LT(writer().newest(), Revision{1'000'000});
    }

    const std::string gateway = test::variable("QUORATE_KUBE_DIR") + "/versitygw/versitygw";
    const std::string endpoint = "http://10.77.0.254:7070";
    Process store;
    std::string all;
};
using LongTiebreak = Tiebreak;

TEST_F(Tiebreak, LetsEitherOfTwoServersGoOnAlone) {
    form_halves(2);
    EXPECT_FALSE(at('a').quorate({"check"}).out.contains("even-voters"));
    lose_and_return("a", "b");
    lose_and_return("b", "a");
    expect_all_writes_and_no_jump();
}

TEST_F(LongTiebreak, StopsOneOfTwoServersWhenTheirLinkIsCut) {
    form_halves(2);
    cut_and_mend("a", "b");
    expect_all_writes_and_no_jump();
}

TEST_F(LongTiebreak, LetsTwoOfFourServersGoOn) {
    form_halves(4);
    lose_and_return("ab", "cd");
    cut_and_mend("ac", "bd");
    expect_all_writes_and_no_jump();
}

TEST_F(LongTiebreak, ThatIsAwayStopsNoWriteAndLetsNoHalfGoOn) {
    form_halves(2);
    store.kill();
    await_line_of('b', "no half may fail");
    ASSERT_TRUE(writer().goes_on());
    set_power("a", false);
    await_line_of('b', "this half cannot take over");
    EXPECT_EQ(status(at('b'))["epoch"], 1);
    start_store();
    write_to("b");
    expect_all_writes_and_no_jump();
}

TEST_F(LongTiebreak, IsRefusedWithOneLine) {
    form_empty(1);
    expect_one_line(set_tiebreak(), 2, {"even number of voters"});
    join(add_machine(), at('a'));
    await_steady("ab");
    expect_one_line(set_tiebreak("wrong"), 2, {"s3://ties/pair"});
    expect_one_line(at('a').quorate({"set", "tiebreak=/mnt/shared"}), 2, {"s3://"});
    expect_one_line(at('a').quorate({"set", "tiebreak="}), 2, {"--unset"});
    EXPECT_FALSE(at('b').must({"status"}).contains("tie-breaker"));
}

TEST_F(LongTiebreak, ThatIsUnsetLeavesTheTakeOverToAPerson) {
    form_halves(2);
    at('b').must({"set", "--unset", "tiebreak"});
    EXPECT_FALSE(at('a').quorate({"status"}).out.contains("tie-breaker"));
    set_power("b", false);
    await_line_of('a', "give-up");
    EXPECT_EQ(status(at('a'))["epoch"], 1);
}

TEST_F(LongTiebreak, GivesPatroniOnTheSameTwoMachinesAPrimaryAgain) {
    if (Patroni::is_too_old()) GTEST_SKIP() << "this etcd needs a newer Patroni in the PATH";
    form_halves(2);
    std::ofstream(dir() / "password") << "s3cret\n";
    const std::string settings =
        at('a').must({"client", "add", "patroni", "--password-file", dir() / "password", "--to",
                      dir() / "etcd", "--group", Patroni::group()});
    at('a').must({"auth", "enable"});
    std::map<char, Patroni> nodes;
    for (const char name : all) {
        const Patroni::Host host{at(name).name(), at(name).address(), at(name).here({})};
        Patroni& node = nodes.try_emplace(name, dir() / ("pg-" + host.name), host).first->second;
        node.start(settings, "ttl: 30, retry_timeout: 10");  // its defaults
        await("its role", [&] { return node.is(name == 'a' ? "primary" : "replica"); });
    }
    const auto lose = [&](char lost, char left) {
        await_both_halves();
        set_power({lost}, false);
        nodes.at(lost).power_off();
        ASSERT_TRUE(nodes.at(left).goes_on_leading()) << nodes.at(left).log();
        await("a primary", [&] { return nodes.at(left).is("primary"); });
        set_power({lost}, true);
        nodes.at(lost).restart();
    };
    lose('b', 'a');
    await("the standby", [&] { return nodes.at('b').is("replica"); });
    lose('a', 'b');
}

}  // namespace
}  // namespace quorate::e2e
