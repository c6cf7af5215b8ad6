// The events of the agents' steps, on a real API server.
#include "adapters/kube/events.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapters/clock/clock.hpp"
#include "tests/contract/kube/api_server.hpp"

namespace quorate::kube {
namespace {

using test::ApiServer;
using test::fresh_name;
using test::patience;
using test::shared_server;
using testing::HasSubstr;

class EventsOfAPod : public testing::Test {
  protected:
    void SetUp() override {
        if (ApiServer::program().empty()) GTEST_SKIP() << kube::test::no_api_server;
    }

    static std::unique_ptr<Events> of(const std::string& name,
                                      const std::shared_ptr<const Client>& client) {
        return std::make_unique<Events>(client, Names{name, "default"}, name + "-1", "uid-of-pod");
    }

    // The events about objects whose name begins with `name`, oldest first, once there are `count`.
    static std::vector<Json> await(const Client& client, const std::string& name,
                                   std::size_t count) {
        const Instant until = clock::since_boot() + patience;
        std::vector<Json> found;
        do {
            found.clear();
            // An empty name lists all of them.
            const auto listed = client.get({"v1", "events", "default", ""}, Read::quorum, patience);
            if (!listed || !listed->ok()) continue;
            for (const Json& item : listed->body["items"])
                if (item["involvedObject"]["name"].get<std::string>().rfind(name, 0) == 0)
                    found.push_back(item);
        } while (found.size() < count && clock::since_boot() < until);
        std::sort(found.begin(), found.end(), [](const Json& a, const Json& b) {
            return a["metadata"]["name"] < b["metadata"]["name"];
        });
        return found;
    }
};

Notice notice(const std::string& text, Notice::About about = Notice::About::replica) {
    return {Notice::Kind::normal, about, "StartingEtcd", text};
}

void report_steps(Events& events, std::size_t count) {
    for (std::size_t i = 0; i < count; ++i)
        events.report(notice("step " + std::to_string(i)));
}

TEST_F(EventsOfAPod, AStepOfAReplicaIsOneOfItsPodAndOfTheClusterOneOfItsStatefulSet) {
    const std::string name = fresh_name();
    const auto client = shared_server().client();
    const auto events = of(name, client);
    events->report(notice("replica 1: start etcd"));
    events->report(
        {Notice::Kind::warning, Notice::About::cluster, "QuorumLost", "replica 1: gone"});
    const auto found = await(*client, name, 2);
    ASSERT_EQ(found.size(), 2U);
    EXPECT_EQ(found[0]["involvedObject"]["kind"], "Pod");
    EXPECT_EQ(found[0]["involvedObject"]["name"], name + "-1");
    EXPECT_EQ(found[0]["involvedObject"]["uid"], "uid-of-pod");
    EXPECT_EQ(found[0]["type"], "Normal");
    EXPECT_EQ(found[0]["reason"], "StartingEtcd");
    EXPECT_EQ(found[0]["message"], "replica 1: start etcd");
    EXPECT_EQ(found[1]["involvedObject"]["kind"], "StatefulSet");
    EXPECT_EQ(found[1]["involvedObject"]["name"], name);
    EXPECT_EQ(found[1]["type"], "Warning");
}

// A line that is too long is cut, even within a character.
TEST_F(EventsOfAPod, ALineThatIsTooLongIsCut) {
    const std::string name = fresh_name();
    const auto client = shared_server().client();
    const auto events = of(name, client);
    std::string line = "x";
    for (int i = 0; i < 1'000; ++i)
        line += "\xc3\xa9";
    events->report(notice(line));
    const auto found = await(*client, name, 1);
    ASSERT_EQ(found.size(), 1U);
    EXPECT_THAT(found[0]["message"].get<std::string>(), testing::StartsWith("x\xc3\xa9"));
}

// Events that repeat quickly must not fill the host's etcd.
TEST_F(EventsOfAPod, MoreThanAFewAtOnceAreLeftOut) {
    const std::string name = fresh_name();
    const auto client = shared_server().client();
    const auto events = of(name, client);
    report_steps(*events, 4 * events_at_once);
    const auto found = await(*client, name, events_at_once);
    EXPECT_GE(found.size(), events_at_once - 1);
    EXPECT_LE(found.size(), events_at_once + 1);
}

TEST_F(EventsOfAPod, WhatWaitedForAServerThatWasAwayIsSentWhenItIsBack) {
    ApiServer server;
    const std::string name = fresh_name();
    const auto client = server.client();
    const auto events = of(name, client);
    server.kill();
    report_steps(*events, 3);
    server.start();
    EXPECT_EQ(await(*client, name, 3).size(), 3U);
}

TEST_F(EventsOfAPod, AMissingRightLeavesThemOutAndNamesItOnce) {
    const std::string name = fresh_name();
    testing::internal::CaptureStderr();
    {
        const auto events = of(name, shared_server().client("unprivileged"));
        report_steps(*events, 3);
        EXPECT_TRUE(quorate::test::eventually([&] { return events->waiting() == 0; }));
    }
    const std::string said = testing::internal::GetCapturedStderr();
    EXPECT_THAT(said, HasSubstr("cannot create resource \"events\""));
    EXPECT_EQ(said.find("cannot create an event"), said.rfind("cannot create an event"));
}

TEST_F(EventsOfAPod, TheAgentDoesNotWaitForAServerThatHangs) {
    ApiServer server;
    const auto client = server.client();
    server.suspend();
    {
        const auto events = of(fresh_name(), client);
        report_steps(*events, 4 * events_at_once);
    }
    server.resume();
}

}  // namespace
}  // namespace quorate::kube
