// The summary of an incident claims what the journals show, and no more.
#include <gtest/gtest.h>

#include "incident/account.hpp"
#include "incident/reloads.hpp"
#include "tests/support/memory_journal.hpp"

namespace quorate::incident {
namespace {

#define EXPECT_SAYS(text) EXPECT_PRED_FORMAT2(testing::IsSubstring, text, summary())

class Summary : public testing::Test {
  protected:
    Summary() {
        for (std::uint32_t i = 0; i < 3; ++i) {
            const std::string name = "q-" + std::to_string(i);
            settings.addresses.push_back({name, name, name});
            members.members.push_back({MemberId{i + 1}, name, {name}});
        }
    }

    // Three members serve at second 1, and the first `journals` of them have a journal.
    void begin(std::uint32_t journals, Instant since = {}) {
        for (std::uint32_t agent = 0; agent < journals; ++agent) {
            accounts.emplace_back(Ordinal{agent}, since);
            start(agent, 1);
        }
    }
    void start(std::uint32_t agent, int second, const std::string& letters = "sss") {
        settings.self = Ordinal{agent};
        see(agent, second, AgentStarted{settings, 1, {}}, issuing(StartEtcd{}));
        see(agent, second, CommandEnded{command, Done{}, EtcdSpawned{7}});
        see(agent, second, MembersSeen{members});
        probe(agent, second, letters);
    }
    void see(std::uint32_t agent, int second, Observation seen, const Decision& decision = {}) {
        const Event event{EventSeq{++events}, Instant{} + seconds(second), std::move(seen)};
        accounts[agent].add(event, decision, event.at);
    }
    // A letter for each replica: it serves, only answers, or is silent (-).
    void probe(std::uint32_t agent, int second, const std::string& letters) {
        for (std::uint32_t i = 0; i < 3; ++i) {
            MemberStatus status;
            status.answers = letters[i] != '-';
            status.serves = letters[i] == 's';
            status.member_id = MemberId{i + 1};
            status.leader = MemberId{letters.find('s') + 1};
            status.term = Term{status.leader.value + 1};
            see(agent, second, ReplicaProbed{Ordinal{i}, status});
        }
    }
    Decision issuing(CommandBody body) {
        ++command.value;
        return {{{RuleId::P01, Machine::process, Verdict::taken, 0, 1, {}, {}}},
                {{command, {}, std::move(body)}}};
    }
    std::string summary() const {
        std::string text;
        for (const std::string& sentence : summary_of(incident_of(accounts)))
            text += sentence + " ";
        return text;
    }

    const EtcdExited killed{{ExitClass::killed, 0, 9, ""}};
    Settings settings;
    MemberList members;
    CommandId command;
    std::uint64_t events = 0;
    std::vector<Account> accounts;
};

TEST_F(Summary, CountsAnAlarmOnceForAllAgents) {
    begin(3);
    for (const int second : {2, 3, 4}) {
        MemberStatus status;
        status.answers = status.serves = true;
        status.member_id = status.leader = MemberId{1};
        status.alarm_nospace = second != 3;
        for (std::uint32_t agent = 0; agent < 3; ++agent)
            see(agent, second, ReplicaProbed{Ordinal{0}, status});
    }
    EXPECT_SAYS("show 2 faults");
}

TEST_F(Summary, AKilledEtcdHasFailedAndAStoppedOneIsOnlyDown) {
    begin(3);
    see(1, 2, killed);
    see(2, 2, EtcdExited{{ExitClass::stopped, 0, 15, ""}});
    const Incident incident = incident_of(accounts);
    EXPECT_EQ(incident.lanes[1].health.back().value, Health::failed);
    EXPECT_EQ(incident.lanes[2].health.back().value, Health::down);
}

TEST_F(Summary, AReplicaThatJoinsIsNotUnreachableButOneThatWasLostIs) {
    members.members.resize(1);
    accounts.emplace_back(Ordinal{0});
    start(0, 1, "s--");
    ClusterRecord record;
    record.stage = RecordStage::formed;
    record.revision.value = 1;
    record.replicas[Ordinal{2}].claim = VolumeClaim::holding;
    see(0, 2, RecordSeen{record, ""});
    see(0, 2, DesiredSeen{Desired{.replicas = 3}});
    const Incident incident = incident_of(accounts);
    EXPECT_EQ(incident.lanes[1].health.back().value, Health::joining);
    EXPECT_EQ(incident.lanes[2].health.back().value, Health::unreachable);
}

ClusterRecord stopping_for_a_restore() {
    ClusterRecord record;
    record.stage = RecordStage::formed;
    record.revision.value = 1;
    record.operation = {OperationId{1}, {}, OperationStage::stopping, "", "", Restore{}};
    return record;
}

TEST_F(Summary, AnOperationThatLastsIntoTheReportKeepsItsBeginning) {
    begin(1, Instant{} + seconds(6));
    ClusterRecord record;
    record.stage = RecordStage::formed;
    const auto sees = [&](int second, OperationId id, OperationStage stage, const char* title) {
        ++record.revision.value;
        record.operation = {id, {}, stage, title, "", Restore{}};
        see(0, second, RecordSeen{record, ""});
    };
    sees(2, OperationId{1}, OperationStage::open, "first");
    sees(3, OperationId{1}, OperationStage::done, "first");
    sees(4, OperationId{2}, OperationStage::open, "second");
    sees(7, OperationId{2}, OperationStage::done, "second");
    EXPECT_SAYS("A restore (second) ran from 00:00:04 and was done at 00:00:07.");
    EXPECT_EQ(summary().find("(first)"), std::string::npos);
}

TEST_F(Summary, TheStopOfAMemberThatIsAdoptedIsNoFault) {
    begin(1);
    ClusterRecord record;
    record.stage = RecordStage::formed;
    record.revision.value = 1;
    record.replicas[Ordinal{1}].claim = VolumeClaim::foreign;
    see(0, 2, RecordSeen{record, ""});
    probe(0, 3, "s-s");
    accounts.emplace_back(Ordinal{1});
    start(1, 5);
    probe(0, 5, "sss");
    for (const std::uint32_t agent : {0U, 1U}) {
        probe(agent, 7, "ss-");
        probe(agent, 9, "sss");
    }
    EXPECT_EQ(summary().find("replica 1 became unreachable"), std::string::npos) << summary();
    EXPECT_SAYS("replica 2 became unreachable");
}

TEST_F(Summary, ARestoreIsNamedAndIsNoLossOfQuorum) {
    begin(3);
    ClusterRecord record;
    record.stage = RecordStage::formed;
    const auto all_see = [&](int second, OperationStage stage, const std::string& letters) {
        ++record.revision.value;
        record.operation = {OperationId{1}, {}, stage, "of last night", "", Restore{}};
        for (std::uint32_t agent = 0; agent < 3; ++agent)
            see(agent, second, RecordSeen{record, ""});
        for (std::uint32_t agent = 0; agent < 3; ++agent)
            probe(agent, second, letters);
    };
    all_see(2, OperationStage::open, "sss");
    all_see(3, OperationStage::stopping, "---");
    all_see(5, OperationStage::done, "---");
    all_see(6, OperationStage::done, "sss");
    EXPECT_SAYS("A restore (of last night) ran from 00:00:02 and was done at 00:00:05.");
    EXPECT_SAYS(
        "no fault. The journals show no loss of quorum; the cluster was stopped on request");
}

TEST_F(Summary, ARestoreIsNoFaultOfAReplicaWithoutAJournal) {
    begin(2);
    const ClusterRecord record = stopping_for_a_restore();
    for (const std::uint32_t agent : {0U, 1U}) {
        see(agent, 2, RecordSeen{record, ""});
        probe(agent, 3, "---");
    }
    EXPECT_SAYS("no fault.");
}

TEST_F(Summary, RollingRestartsThatItLeavesOutAreCounted) {
    begin(1);
    ClusterRecord record;
    record.stage = RecordStage::formed;
    int second = 1;
    for (std::uint64_t id = 1; id <= 6; ++id)
        for (const OperationStage stage : {OperationStage::open, OperationStage::done}) {
            ++record.revision.value;
            record.operation = {OperationId{id}, {}, stage, "set", "", Rollout{}};
            see(0, ++second, RecordSeen{record, ""});
        }
    EXPECT_SAYS("This summary leaves out 2 earlier rolling restarts.");
}

TEST_F(Summary, WithoutEventsAllIsUnknown) {
    EXPECT_SAYS("It is not known whether any faults occurred.");
}

TEST_F(Summary, AHealthyClusterHasNoFault) {
    begin(1);
    probe(0, 30, "sss");
    EXPECT_SAYS("events on replicas 1 and 2 are unknown.");
    EXPECT_SAYS("The journals show no fault. The journals show no loss of quorum.");
    EXPECT_SAYS("replicas 0, 1 and 2 were serving (leader: replica 0, term 2).");
}

TEST_F(Summary, QuorumIsLostWhenAMajorityIsKnownNotToServe) {
    begin(2);
    see(1, 10, killed);
    for (const std::uint32_t agent : {0U, 1U}) {
        probe(agent, 11, "a--");
        probe(agent, 18, "s-s");
    }
    EXPECT_SAYS("etcd on replica 1 was killed by signal 9 at 00:00:10");
    EXPECT_SAYS("no working quorum for 7.0 s from 00:00:11.");
    EXPECT_SAYS("replica 1 was not running etcd.");
}

TEST_F(Summary, AKillForLackOfMemoryIsNamed) {
    begin(3);
    see(1, 10, EtcdExited{{ExitClass::killed, 0, 9, "the kernel killed etcd for lack of memory"}});
    EXPECT_SAYS("etcd on replica 1 was killed by the kernel for lack of memory at 00:00:10");
}

TEST_F(Summary, AScaleDownIsNoFaultEvenIfTheRemovedMemberPanics) {
    begin(3);
    members.members.pop_back();
    see(2, 10, DesiredSeen{Desired{2}});
    see(2, 11, EtcdExited{{ExitClass::unknown, 2, 0, ""}}, issuing(ExitAgent{}));
    for (const std::uint32_t agent : {0U, 1U}) {
        see(agent, 11, MembersSeen{members});
        probe(agent, 11, "ss-");
    }
    EXPECT_SAYS("no fault.");
    EXPECT_SAYS("replica 2 was not part of the cluster.");
}

TEST_F(Summary, AScaleDownIsNoFaultAlsoWithoutTheJournalOfThatReplica) {
    begin(2);
    for (const std::uint32_t agent : {0U, 1U}) {
        see(agent, 2, DesiredSeen{Desired{2}});
        probe(agent, 3, "ss-");
    }
    EXPECT_SAYS("no fault.");
}

TEST_F(Summary, AnAgentThatIsCutOffDoesNotKnowThatQuorumIsLost) {
    begin(1);
    probe(0, 10, "a--");
    probe(0, 20, "sss");
    EXPECT_SAYS("Quorum may have been lost; no reachable member served for 10.0 s");
}

TEST_F(Summary, MembersThatServeOverruleAnAgentThatIsCutOff) {
    begin(2);
    for (const int second : {10, 20}) {
        probe(0, second, "a--");
        probe(1, second, "-ss");
    }
    EXPECT_SAYS("1 fault: replica 0 stopped serving at 00:00:10.");
    EXPECT_SAYS("no loss of quorum.");
    EXPECT_SAYS("(leader: replica 1, term 3)");
}

TEST_F(Summary, TheTimeAfterACrashIsUnknown) {
    begin(1);
    probe(0, 10, "sss");
    start(0, 15);
    EXPECT_SAYS("restarted after a crash, a power cut or a reload");
    EXPECT_SAYS("quorum is unknown for 5.0 s from 00:00:10.");
}

TEST_F(Summary, AReloadIsNoFaultButALaterCrashIs) {
    begin(1);
    start(0, 11);
    start(0, 15);
    Incident incident = incident_of(accounts);
    note_reload(incident, Ordinal{0}, Instant{} + seconds(10));
    EXPECT_EQ(summary_of(incident)[1], "The journals show 1 fault: " +
                                           title_of_abrupt_restart(Ordinal{0}) + " at 00:00:15.");
}

TEST_F(Summary, AKillThatEndsAPlannedStopIsNoFault) {
    begin(1);
    Decision stop = issuing(StopEtcd{});
    stop.hits.front().to = static_cast<std::uint8_t>(ProcessPhase::draining);
    see(0, 10, StopRequested{}, stop);
    see(0, 11, killed);
    EXPECT_SAYS("The journals show no fault.");
}

TEST_F(Summary, TheTimeInWhichAnAgentHangsIsUnknown) {
    begin(1);
    see(0, 10, TimerFired{}, issuing(WakeAt{Instant{} + seconds(12)}));
    see(0, 30, TimerFired{});
    probe(0, 31, "sss");
    EXPECT_SAYS("recorded nothing for 20.0 s");
    EXPECT_SAYS("quorum is unknown for 21.0 s from 00:00:10.");
}

TEST_F(Summary, AStopOnRequestIsNoOutage) {
    begin(3);
    for (const std::uint32_t agent : {0U, 1U, 2U}) {
        const int asked = agent == 0 ? 11 : 10;  // the leader stops last
        probe(agent, 10, "a--");
        see(agent, asked, StopRequested{});
        see(agent, asked, EtcdExited{{ExitClass::stopped, 0, 15, ""}}, issuing(ExitAgent{}));
        start(agent, 610);
    }
    EXPECT_SAYS("no fault.");
    EXPECT_SAYS("no loss of quorum; the cluster was stopped on request for 10 min 0 s");
}

TEST_F(Summary, TheStartAfterAStopOnRequestIsNoOutageForAMinute) {
    begin(3);
    for (const std::uint32_t agent : {0U, 1U, 2U}) {
        see(agent, 10, StopRequested{});
        see(agent, 10, EtcdExited{{ExitClass::stopped, 0, 15, ""}}, issuing(ExitAgent{}));
        start(agent, 20, "aaa");
        probe(agent, 30, "aaa");
    }
    EXPECT_SAYS("no loss of quorum; the cluster was stopped on request");
    for (const std::uint32_t agent : {0U, 1U, 2U})
        for (int second = 40; second <= 100; second += 10)
            probe(agent, second, "aaa");
    EXPECT_SAYS("The cluster had no working quorum for 20.0 s");
}

TEST_F(Summary, TheOutageOfARestoreBeginsWhenEtcdIsAskedToStop) {
    begin(3);
    const ClusterRecord record = stopping_for_a_restore();
    const auto draining = static_cast<std::uint8_t>(ProcessPhase::draining);
    Decision stops;
    stops.hits = {{RuleId::P07, Machine::process, Verdict::taken, 0, draining, {}, {}}};
    for (const std::uint32_t agent : {0U, 1U, 2U}) {
        see(agent, 3, RecordSeen{record, ""}, stops);
        see(agent, 5, EtcdExited{{ExitClass::stopped, 0, 15, ""}});
    }
    EXPECT_SAYS("stopped on request for 2.0 s");
}

TEST_F(Summary, OnlyCommandsThatSucceededCountAsDone) {
    begin(1);
    see(0, 2, killed, issuing(RemoveMember{{}, MemberId{2}, {}}));
    see(0, 3, CommandEnded{command, Refused{}, {}});
    see(0, 3, TimerFired{}, issuing(RemoveMember{{}, MemberId{3}, {}}));
    see(0, 4, CommandEnded{command, Done{}, {}});
    see(0, 4, TimerFired{}, issuing(AddLearner{}));
    EXPECT_SAYS("Quorate removed replica 2 from etcd; the outcome of 1 action is unknown.");
}

TEST_F(Summary, ALaterStartKeepsTheStateAndDropsTheEvents) {
    begin(1, Instant{} + seconds(20));
    see(0, 10, killed);
    see(0, 30, TimerFired{});
    EXPECT_SAYS("from 00:00:20 to 00:00:30 UTC on 1970-01-01, based on 1 journal event of");
    EXPECT_SAYS("no fault.");
    EXPECT_SAYS("replica 0 was not running etcd.");
}

TEST_F(Summary, AJournalIsReadFromItsSnapshotUpToItsDamage) {
    test::MemoryJournal journal;
    journal.state.replica.phase = ReplicaPhase::parked;
    journal.state.replica.reason = "the disk is read-only";
    journal.take_snapshot();
    for (int i = 0; i < 4; ++i)
        journal.take(TimerFired{});
    journal.records[2].entry.event = "\xff";
    EXPECT_EQ(accounts.emplace_back(Ordinal{0}).read(journal), "event 3 cannot be read");
    EXPECT_SAYS("2 journal events");
    EXPECT_SAYS("replica 0 was last seen parked (the disk is read-only).");
}

}  // namespace
}  // namespace quorate::incident
