// What an agent looks up by itself, and when: the rules E01 to E04 (core/rules/looking.hpp).
#include <gtest/gtest.h>

#include <algorithm>
#include <variant>
#include <vector>

#include "core/rules/intent.hpp"
#include "core/rules/looking.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate {
namespace {

using enum RuleId;

std::vector<RuleId> looks(const State& state) {
    std::vector<RuleId> rules;
    for (const Look& look : wanted_looks(state))
        rules.push_back(look.rule);
    return rules;
}
State content_with_what_it_knows() {
    State state = test::state();
    state.probed = {Ordinal{0}, Ordinal{1}, Ordinal{2}};
    return state;
}
using Wanted = std::vector<RuleId>;

TEST(Look, NothingWhenEverythingIsKnown) {
    EXPECT_EQ(Wanted{}, looks(content_with_what_it_knows()));
}
TEST(Look, E01AListOnlyUnderAuthority) {
    State state = content_with_what_it_knows();
    state.facts.list_current = false;
    EXPECT_EQ(Wanted{E01}, looks(state));
    state.lease.phase = LeasePhase::acquiring;
    EXPECT_EQ(Wanted{}, looks(state));
}
TEST(Look, E01AListThatWasRefusedIsAskedForAtThePaceOfRetries) {
    State state = content_with_what_it_knows();
    state.facts.list_current = false;
    state.facts.list_at = state.facts.list_refused_at = state.now;
    EXPECT_EQ(Wanted{}, looks(state));
    EXPECT_LE(test::wakes_at(state), state.now + state.facts.settings.policy.retry_period);
    state.now = state.facts.list_at + state.facts.settings.policy.retry_period;
    EXPECT_EQ(Wanted{E01}, looks(state));
}
TEST(Look, E01AListOfAnotherClusterIsNotReadInALoop) {
    State state = content_with_what_it_knows();
    state.facts.list->cluster_id = ClusterId{8};
    EXPECT_EQ(Wanted{}, looks(state));
    state.now = state.facts.list_at + state.facts.settings.policy.retry_period;
    EXPECT_EQ(Wanted{E01}, looks(state));
}
TEST(Look, E02HashesAtOnceWhenTheContentIsInDoubt) {
    State state = content_with_what_it_knows();
    state.alarm.phase = AlarmPhase::raised;
    state.alarm.since = state.now;
    EXPECT_EQ(Wanted{E02}, looks(state));
    state.facts.hashes_at = state.now = test::now + seconds(1);
    EXPECT_EQ(Wanted{}, looks(state));
    state.now = state.facts.hashes_at + state.facts.settings.policy.stability_window;
    EXPECT_EQ(Wanted{E02}, looks(state));
}
TEST(Look, E02HashesOncePerPeriodBesideTheLeader) {
    State state = content_with_what_it_knows();
    state.now = state.facts.hashes_at + state.facts.settings.policy.hash_check_period;
    EXPECT_EQ(Wanted{E02}, looks(state));
    state.facts.settings.self = Ordinal{1};
    EXPECT_EQ(Wanted{}, looks(state)) << "one of three asks";
}
TEST(Look, E02AlsoWhileAChangeTakesLongerThanTwoPeriods) {
    State state = content_with_what_it_knows();
    const Span period = state.facts.settings.policy.hash_check_period;
    state.change.phase = ChangePhase::removing;
    state.now = state.facts.hashes_at + period;
    EXPECT_EQ(Wanted{}, looks(state));
    state.now = state.now + period;
    EXPECT_EQ(Wanted{E02}, looks(state));
}
// A comparison that includes the learner gives a result for the learner only. It would decide
// nothing about the voters, and would be repeated at once (swarm 3399).
TEST(Look, E02NotOfTheOneThatIsLetInAlsoOncePromoted) {
    State state = content_with_what_it_knows();
    state.now = state.facts.hashes_at + state.facts.settings.policy.hash_check_period;
    state.change.phase = ChangePhase::catching_up;
    state.change.ordinal = Ordinal{2};
    state.change.progress = state.now;
    const auto wanted = wanted_looks(state);
    const auto compares = std::find_if(wanted.begin(), wanted.end(),
                                       [](const Look& look) { return look.rule == RuleId::E02; });
    ASSERT_NE(compares, wanted.end());
    EXPECT_EQ(std::get<CompareContent>(compares->command).replicas,
              (std::vector<Ordinal>{Ordinal{0}, Ordinal{1}}));
}
TEST(Look, E03HowFarTheVolumeReachesWhenQuorumIsLost) {
    State state = content_with_what_it_knows();
    state.cluster.phase = ClusterPhase::quorum_lost;
    EXPECT_EQ(Wanted{E03}, looks(state));
    state.facts.disk = test::disk();
    EXPECT_EQ(Wanted{}, looks(state));
}
TEST(Look, E03AgainWhenMembersHaveCommittedMoreThanWasRead) {
    State state = content_with_what_it_knows();
    state.cluster.phase = ClusterPhase::quorum_lost;
    state.facts.disk = test::disk();
    state.facts.commit_seen.index = LogIndex{601};
    EXPECT_EQ(Wanted{E03}, looks(state));
    state.facts.examined_at = state.now;
    EXPECT_EQ(Wanted{}, looks(state));
}
TEST(Look, E03AgainWhenEtcdHadWrittenNoLogYet) {
    State state = content_with_what_it_knows();
    state.cluster.phase = ClusterPhase::parked;
    state.facts.disk = test::disk();
    state.facts.disk->last = {};
    state.facts.commit_seen = {};
    EXPECT_EQ(Wanted{E03}, looks(state));
}
TEST(Look, E03WhetherAParkedVolumeIsStillInUse) {
    State state = content_with_what_it_knows();
    state.replica.phase = ReplicaPhase::parked;
    state.facts.etcd_running = false;
    state.facts.disk = test::disk();
    state.facts.examined_at = state.now;
    const auto later = [&] {
        State copy = state;
        copy.now = state.now + state.facts.settings.policy.restart_backoff_max;
        return copy;
    };
    EXPECT_EQ(Wanted{}, looks(later())) << "it is parked for another reason";
    state.facts.disk->in_use = true;
    EXPECT_EQ(Wanted{}, looks(state)) << "it has just been seen";
    EXPECT_EQ(Wanted{E03}, looks(later()));
    EXPECT_LE(test::wakes_at(state), later().now);
}
TEST(Look, E04ProbeTargetsWhenTheyChanged) {
    State state = content_with_what_it_knows();
    state.facts.desired->replicas = 4;
    EXPECT_EQ(Wanted{E04}, looks(state));
}

TEST(Look, E04AVoterIsProbedAsLongAsItIsListed) {
    State state = content_with_what_it_knows();
    state.facts.desired->replicas = 2;
    state.facts.record->replicas.erase(Ordinal{2});
    EXPECT_EQ(Wanted{}, looks(state)) << "its vote still counts";
    state.facts.list = test::list_of(2);
    EXPECT_EQ(Wanted{E04}, looks(state));
}

}  // namespace
}  // namespace quorate
