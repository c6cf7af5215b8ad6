// The cluster's feature level follows the oldest build among its replicas.
#include "core/lifecycles/features.hpp"

#include <gtest/gtest.h>

#include <array>

#include "tests/unit/core/world.hpp"

namespace quorate::test {
namespace {

// The agent of replica 0, which has seen the record at this level for a minute.
State with_builds(std::array<std::uint32_t, 3> builds, std::uint32_t in_record) {
    State agent = state();
    agent.facts.record->feature_level = agent.features.seen = {in_record};
    agent.features.seen_at = now - minutes(1);
    agent.facts.settings.feature_level = {builds[0]};
    for (const std::uint32_t other : {1U, 2U}) {
        PeerFact& peer = agent.facts.peers[Ordinal{other}];
        peer.report.feature_level = {builds.at(other)};
        peer.at = now;
    }
    return agent;
}

std::uint32_t level_written(const State& agent) {
    return command_of<WriteRecord>(turn_features(agent)).record.feature_level.value;
}

TEST(Features, TheLevelStaysWhileOneReplicaRunsAnOlderBuild) {
    EXPECT_EQ("none", decided(turn_features(with_builds({2, 2, 0}, 0))));
}

TEST(Features, TheLevelRisesToThatOfTheOldestBuild) {
    const State agent = with_builds({3, 2, 3}, 1);
    EXPECT_EQ("Z23", answer(turn_features(agent)));
    EXPECT_EQ(2U, level_written(agent));
}

TEST(Features, TheLevelDoesNotRiseWhileAReplicaHasNotReported) {
    State agent = with_builds({2, 2, 2}, 0);
    agent.facts.peers.erase(Ordinal{2});
    EXPECT_EQ("none", decided(turn_features(agent)));
}

TEST(Features, TheLevelOfRepairsIsNotWrittenWithoutAMaintenance) {
    EXPECT_EQ("none", decided(turn_features(with_builds({1, 1, 1}, 0))));
}

TEST(Features, AnOlderBuildEndsAMaintenanceThatItWouldIgnore) {
    State agent = with_builds({1, 0, 1}, 1);
    agent.facts.record->maintenance = {Ordinal{2}, now + minutes(5), minutes(5)};
    EXPECT_FALSE(command_of<WriteRecord>(turn_features(agent)).record.maintenance);
}

TEST(Features, AnOlderBuildLowersTheLevelItself) {
    const State agent = with_builds({0, 1, 1}, 1);
    EXPECT_EQ("Z22", answer(turn_features(agent)));
    EXPECT_EQ(0U, level_written(agent));
}

TEST(Features, TheReportOfAnOlderBuildLowersTheLevel) {
    EXPECT_EQ(2U, level_written(with_builds({3, 2, 3}, 3)));
}

TEST(Features, AReportFromBeforeTheLevelFellDoesNotRaiseItAgain) {
    State agent = with_builds({2, 2, 2}, 0);
    agent.features.seen = {2};
    agent.facts.peers[Ordinal{2}].at = now - seconds(1);
    const auto noted = turn_features(agent);
    ASSERT_EQ("Z21", answer(noted));
    agent.features = noted.value().next;
    EXPECT_EQ("Z24 AskPeers", decided(turn_features(agent)));
}

}  // namespace
}  // namespace quorate::test
