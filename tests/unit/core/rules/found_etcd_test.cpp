// What an agent does with an etcd that already runs when it starts.
#include <gtest/gtest.h>

#include <functional>

#include "core/rules/found_etcd.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate::test::reattachment {

// The agent of replica 0 has just started, without a journal, and has read nothing yet.
State found(std::optional<VolumeIdentity> volume = disk().identity) {
    return step({}, {EventSeq{1}, now, AgentStarted{settings(), 77, {}, RunningEtcd{4711, volume}}})
        .next;
}
Step reads(const State& state, const std::optional<ClusterRecord>& record) {
    return observe(observe(state, DesiredSeen{{3, PodManagement::parallel}}).next,
                   RecordSeen{record, {}});
}
Step examined(const State& state, DiskReport report) {
    report.in_use = true;
    for (const auto& [id, command] : state.in_flight)
        if (std::holds_alternative<ExamineDisk>(command.body))
            return observe(state, CommandEnded{id, Done{}, report});
    ADD_FAILURE() << "the volume is not being examined";
    return {};
}
// The rules of the replica, its volume and its process that have answered.
std::string rules_in(const Step& step) {
    std::string names;
    for (const RuleHit& hit : step.decision.hits)
        if (hit.machine <= Machine::process) names += rule_name(hit.rule) + " ";
    return names;
}

TEST(Reattachment, AnEtcdOnTheVolumeThatTheRecordConfirmsIsReattached) {
    const Step reattached = reads(found(), record());
    EXPECT_EQ("J03 V14 P11 ", rules_in(reattached));
    EXPECT_EQ("P02 ",
              rules_in(observe(reattached.next, ReplicaProbed{Ordinal{0}, serving_status(0)})));
}

TEST(Reattachment, EtcdRunsOnAndIsProbedWhileTheRecordIsUnknown) {
    const State waiting = pass(found(), minutes(10)).next;
    EXPECT_EQ(Reattachment::wait, reattachment_of(waiting));
    EXPECT_EQ(std::vector{Ordinal{0}}, waiting.probed);
}

TEST(Reattachment, EtcdRunsOnWhileTheRecordIsUnreadable) {
    const State desired = observe(found(), DesiredSeen{{3, PodManagement::parallel}}).next;
    EXPECT_EQ(Reattachment::wait,
              reattachment_of(observe(desired, RecordSeen{{}, "damaged"}).next));
}

TEST(Reattachment, AnEtcdThatDoesNotRunOnThisVolumeIsStoppedAtOnce) {
    EXPECT_EQ(ProcessPhase::draining, found(std::nullopt).process.phase);
}

TEST(Reattachment, AnEtcdThatTheRecordDoesNotConfirmIsStoppedAfterTheVolumeWasRead) {
    const std::function<void(ClusterRecord&)> changes[] = {
        [](ClusterRecord& other) { other.replicas[Ordinal{0}].nonce = Nonce{5}; },
        [](ClusterRecord& other) { other.replicas.erase(Ordinal{0}); },
        [](ClusterRecord& other) { other.epoch = Epoch{3}; },
        [](ClusterRecord& other) { other.lineage = Lineage{"other"}; }};
    for (const auto& change : changes) {
        ClusterRecord other = record();
        change(other);
        const Step doubted = reads(found(), other);
        EXPECT_EQ("J04 ", rules_in(doubted));
        EXPECT_EQ("P12 ", rules_in(examined(doubted.next, disk())));
    }
}

TEST(Reattachment, TheCopyOnTheVolumeStandsInForALostRecord) {
    DiskReport report = disk();
    ReplicaEntry& announced = report.identity->record.emplace(record()).replicas[Ordinal{0}];
    announced.nonce_next = std::exchange(announced.nonce, Nonce{5});
    const Step reattached = examined(reads(found(report.identity), std::nullopt).next, report);
    EXPECT_EQ("J03 V14 P11 ", rules_in(reattached));
    EXPECT_FALSE(reattached.next.facts.disk) << "the report of a running etcd is soon outdated";
}

TEST(Reattachment, ARecordFromBeforeItsStartDoesNotStopAReattachedEtcd) {
    VolumeIdentity volume = *disk().identity;
    volume.former = {Nonce{5}};
    ClusterRecord put_back = record();
    put_back.replicas[Ordinal{0}].nonce = Nonce{5};
    ++put_back.revision.value;
    EXPECT_EQ("", rules_in(observe(reads(found(volume), record()).next, RecordSeen{put_back, {}})));
}

TEST(Reattachment, AnAgentThatStopsEndsAnEtcdThatItCouldNotJudge) {
    EXPECT_EQ("", rules_in(observe(found(), StopRequested{.desired_unread = true})));
    EXPECT_EQ("P12 ", rules_in(observe(found(), StopRequested{})));
}

TEST(Reattachment, AfterTheExitOfAReattachedEtcdTheVolumeIsExaminedAsUsual) {
    const Step exited = observe(reads(found(), record()).next, EtcdExited{});
    EXPECT_FALSE(exited.next.facts.found_etcd);
    EXPECT_EQ("P03 R10 V11 X03 ", rules_in(exited));
}

}  // namespace quorate::test::reattachment
