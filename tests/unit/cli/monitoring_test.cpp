// What monitoring gets besides the metrics themselves: lines in the journal of systemd, the exit
// code of `status --check`, and the settings for them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <array>
#include <atomic>
#include <cstdlib>
#include <latch>
#include <thread>

#include "adapters/agent/etcd_metrics.hpp"
#include "adapters/agent/problem_ends.hpp"
#include "adapters/base/files.hpp"
#include "adapters/http/shared_page.hpp"
#include "adapters/log/priority.hpp"
#include "adapters/log/systemd_notices.hpp"
#include "adapters/server/setup/setup.hpp"
#include "adapters/status/claims.hpp"
#include "tests/unit/cli/healthy_agents.hpp"
#include "tools/quorate/remote/cluster_health.hpp"

namespace quorate::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

std::array<int, 2> connected_sockets() {
    std::array<int, 2> ends{};
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()), 0);
    return ends;
}

struct SystemdJournal : testing::Test {
    std::string after(Notice::Kind kind, const std::string& reason, const std::string& text) {
        notices.report({kind, Notice::About::cluster, reason, text});
        std::array<char, 256> line{};
        ::recv(journal.get(), line.data(), line.size() - 1, MSG_DONTWAIT);
        return line.data();
    }

    const std::array<int, 2> ends = connected_sockets();
    const FileDescriptor stream{ends[0]};
    const FileDescriptor journal{ends[1]};
    Instant now;
    log::SystemdNotices notices{stream.get(), [](const std::string& text) { return text; },
                                [this] { return now; }};
};

TEST_F(SystemdJournal, GetsEachNoticeWithItsPriority) {
    EXPECT_EQ(after(Notice::Kind::warning, "QuorumLost", "a"), "<3>QuorumLost: a\n");
    EXPECT_EQ(after(Notice::Kind::warning, "Problem", "b"), "<4>Problem: b\n");
    EXPECT_EQ(after(Notice::Kind::normal, "RemovingMember", "c"), "<5>RemovingMember: c\n");
    EXPECT_EQ(after(Notice::Kind::normal, "StartingEtcd", "d"), "<6>StartingEtcd: d\n");
}

TEST_F(SystemdJournal, GetsOneLineForATextOfSeveral) {
    EXPECT_EQ(after(Notice::Kind::warning, "Problem", "a\n<0>b"), "<4>Problem: a <0>b\n");
}

TEST_F(SystemdJournal, GetsAStepOnceWhileItIsRepeated) {
    EXPECT_NE(after(Notice::Kind::normal, "StartingEtcd", "start"), "");
    for (int start = 0; start < 5; ++start) {
        now = now + seconds(30);
        EXPECT_EQ(after(Notice::Kind::normal, "StartingEtcd", "start"), "");
    }
    now = now + log::SystemdNotices::repeat_period;
    EXPECT_NE(after(Notice::Kind::normal, "StartingEtcd", "start"), "");
}

TEST_F(SystemdJournal, GetsEachLossOfTheQuorum) {
    for (int loss = 0; loss < 2; ++loss)
        EXPECT_NE(after(Notice::Kind::warning, "QuorumLost", "lost"), "");
}

TEST_F(SystemdJournal, ThatIsNotReadHoldsNothingUp) {
    for (int line = 0; line < 10'000; ++line)
        notices.report({.reason = "Problem", .text = std::string(1'000, 'x')});
}

TEST_F(SystemdJournal, IsOnlyTheStreamThatTheVariableNames) {
    struct stat file {};
    ASSERT_EQ(::fstat(stream.get(), &file), 0);
    const std::string name = std::to_string(file.st_dev) + ":" + std::to_string(file.st_ino);
    ::setenv("JOURNAL_STREAM", name.c_str(), 1);
    EXPECT_EQ(log::prefix_of(log::Priority::warning, stream.get()), "<4>");
    EXPECT_EQ(log::prefix_of(log::Priority::warning, journal.get()), "");
    ::unsetenv("JOURNAL_STREAM");
}

struct EndOfAProblem : testing::Test {
    std::vector<std::string> during(int ticks, const std::vector<Finding>& findings) {
        std::vector<std::string> texts;
        for (int tick = 0; tick < ticks; ++tick)
            for (const Notice& notice : ends.news(findings, now = now + seconds(1)))
                texts.push_back(notice.text);
        return texts;
    }

    const Finding backup{.topic = Topic::backup, .what = "the backup fails"};
    agent::ProblemEnds ends;
    Instant now;
};

TEST_F(EndOfAProblem, IsAnnouncedOnce) {
    EXPECT_THAT(during(60, {backup}), IsEmpty());
    EXPECT_THAT(during(60, {}),
                ElementsAre("this agent no longer sees: cluster: the backup fails"));
}

TEST_F(EndOfAProblem, IsNotAnnouncedIfItsBeginningWasNot) {
    during(10, {backup});
    EXPECT_THAT(during(60, {}), IsEmpty());
}

TEST_F(EndOfAProblem, IsNotAPauseOfSomeSeconds) {
    during(60, {backup});
    EXPECT_THAT(during(5, {}), IsEmpty());
    EXPECT_THAT(during(60, {backup}), IsEmpty());
}

TEST_F(EndOfAProblem, IsNotAChangeOfItsDiagnosis) {
    during(60, {{.topic = Topic::member, .replica = Ordinal{1}, .what = "does not answer"}});
    EXPECT_THAT(during(60, {{.topic = Topic::parked, .replica = Ordinal{1}}}), IsEmpty());
}

TEST_F(EndOfAProblem, IsNotAnOutageThatHidesIt) {
    during(60, {backup});
    EXPECT_THAT(during(60, {{.topic = Topic::outage}}), IsEmpty());
}

struct HealthForScripts : testing::Test {
    std::optional<ClusterHealth> health(std::uint32_t desired = 3) const {
        agent::ClusterStatus status = agent::merge({.desired = desired}, agents);
        add_claims(status);
        return health_of(status);
    }
    void stop_serving(std::size_t replica) {
        agents[replica].self.ready = false;
        for (agent::AgentStatus& one : agents)
            one.view.members[replica].ready = false;
    }

    std::vector<agent::AgentStatus> agents = test::healthy_agents(3);
};

TEST_F(HealthForScripts, IsHealthyWhenTheStatusIs) { EXPECT_EQ(health(), ClusterHealth::healthy); }

TEST_F(HealthForScripts, IsDegradedWithoutOneMember) {
    stop_serving(2);
    EXPECT_EQ(health(), ClusterHealth::degraded);
}

TEST_F(HealthForScripts, IsDownWhenNoMemberServes) {
    for (std::size_t replica = 0; replica < agents.size(); ++replica)
        stop_serving(replica);
    EXPECT_EQ(health(), ClusterHealth::down);
}

TEST_F(HealthForScripts, IsUnknownWithoutAnAgent) {
    agents.clear();
    EXPECT_EQ(health(), std::nullopt);
}

TEST_F(HealthForScripts, IsDownWhileTheClusterIsPaused) {
    agents.clear();
    EXPECT_EQ(health(0), ClusterHealth::down);
}

TEST(SharedPage, IsMadeOnceForAllCallersThatWait) {
    Loop loop;
    Tasks tasks(loop, 2);
    std::latch all_wait(1);
    std::atomic<int> made = 0;
    http::SharedPage page(tasks, [&] {
        all_wait.wait();
        ++made;
        return http::Page{};
    });
    int answered = 0;
    for (int caller = 0; caller < 50; ++caller)
        page.get([&](const http::Page&) { ++answered; });
    all_wait.count_down();
    while (answered < 50 && loop.run_one(seconds(60)))
        continue;
    tasks.stop();
    EXPECT_EQ(answered, 50);
    EXPECT_EQ(made, 1);
}

// One foreign line would make Prometheus drop the whole scrape.
TEST(MetricsOfEtcd, AreLeftOutUnlessTheyAreAWholePageOfMetrics) {
    const std::string large = "# HELP " + std::string(agent::etcd_metrics_bytes_max, 'x') + "\n";
    for (const http::Page& sent : {http::Page{404, "# HELP a\n"}, http::Page{200, "<html>\n"},
                                   http::Page{200, "# HELP a\na"}, http::Page{200, large}}) {
        Loop loop;
        const auto etcd =
            http::Server::start(loop, "127.0.0.1:0", {[&](const http::Call&) { return sent; }});
        ASSERT_TRUE(etcd);
        agent::Network network;
        network.own_client_url = "http://127.0.0.1:" + std::to_string((*etcd)->port());
        const std::jthread serving([&] { loop.run(); });
        const http::Page got = agent::fetch_etcd_metrics(network, std::nullopt);
        loop.stop();
        EXPECT_EQ(got.status, 503U);
        EXPECT_EQ(got.body, "");
    }
}

TEST(Switch, TakesTheUsualWordsInAnyCase) {
    agent::Choices choices;
    for (const auto& [on, off] : {std::pair("on", "Off"),
                                  {"ON", "OFF"},
                                  {"True", "false"},
                                  {"yes", "No"},
                                  {"y", "N"},
                                  {"1", "0"}}) {
        EXPECT_TRUE(set(choices, "local_backup", off) && !choices.local_backup) << off;
        EXPECT_TRUE(set(choices, "local_backup", on) && choices.local_backup) << on;
    }
    for (const char* word : {"", "of", "2", "none"})
        EXPECT_FALSE(set(choices, "local_backup", word)) << word;
}

TEST(MetricsAddress, IsRefusedIfItCannotHoldForAllServers) {
    agent::Choices choices;
    for (const char* address : {"", "10.0.0.5", "0.0.0.0:2381", "example.org"})
        EXPECT_FALSE(set(choices, "metrics_address", address)) << address;
    EXPECT_EQ(choices.metrics_address.host, "127.0.0.1");
}

// The first release refuses a key that it does not know.
TEST(MetricsAddress, IsNotStoredWhileItHasItsDefault) {
    EXPECT_THAT(machine::setup_text({}), Not(HasSubstr("metrics_address")));
}

TEST(Settings, BeginWithTheQuota) { EXPECT_EQ(agent::keys_of({}).front().key, "quota"); }

}  // namespace
}  // namespace quorate::cli
