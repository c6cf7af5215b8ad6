// Before etcd starts on a volume, its agent asks the other agents what they remember of it. Their
// memory counts against the volume.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "core/explain.hpp"
#include "core/facts/evidence.hpp"
#include "core/facts/memory.hpp"
#include "core/rules/record_edits.hpp"
#include "core/step.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate {
namespace {

using test::observe;

constexpr Span peers_wait = Policy{}.peers_wait;

// Agent 1 has just started and examined a volume that ends at term 3 index 600. No peer has
// reported since.
State examining_the_volume() {
    State state = test::stopped(1);
    Facts& facts = state.facts;
    facts.started_at = test::now;
    facts.examined_at = test::now;
    facts.reach = Reach{Epoch{2}, facts.disk->last, {}};
    facts.probes.clear();
    state.lease = LeaseState{};
    state.cluster = ClusterState{};
    return state;
}

Remembered of_replica_1(std::uint64_t index) {
    return {Epoch{2}, test::member_id(1), Nonce{71}, {Term{3}, LogIndex{index}}};
}

PeerReported report(std::uint32_t from, std::uint64_t sequence = 1) {
    PeerReported reported{Ordinal{from}, {Lineage{"0c6e"}, 50 + from, sequence, {}, {}, {}}};
    reported.report.reach = Reach{};
    return reported;
}
// Its volume ends there, and a quorum has had all of it.
PeerReported reaching(std::uint32_t from, std::uint64_t index, std::uint64_t sequence = 1) {
    PeerReported reported = report(from, sequence);
    reported.report.reach = Reach{Epoch{2}, {Term{3}, LogIndex{index}}, LogIndex{index}};
    return reported;
}
PeerReported remembering(std::uint32_t from, std::uint64_t index) {
    PeerReported reported = report(from);
    reported.report.others[Ordinal{1}] = of_replica_1(index);
    return reported;
}

template <class Body>
bool holds(const Decision& decision) {
    return std::any_of(
        decision.commands.begin(), decision.commands.end(),
        [](const Command& command) { return std::holds_alternative<Body>(command.body); });
}

bool is_past_examining(const State& state) {
    return state.replica.phase != ReplicaPhase::examining;
}

TEST(PeersMemory, AStartAsksTheOthersAndWaitsForAllThatRun) {
    const Step asked = observe(examining_the_volume(), TimerFired{});
    ASSERT_TRUE(holds<AskPeers>(asked.decision)) << explain(asked.decision);
    EXPECT_TRUE(std::any_of(asked.decision.hits.begin(), asked.decision.hits.end(),
                            [](const RuleHit& hit) { return hit.rule == RuleId::E05; }));
    for (const Command& command : asked.decision.commands) {
        const auto* ask = std::get_if<AskPeers>(&command.body);
        if (ask == nullptr) continue;
        EXPECT_EQ(ask->peers, (std::vector<Ordinal>{Ordinal{0}, Ordinal{2}}));
    }
    EXPECT_FALSE(is_past_examining(asked.next));
    const Step one = observe(asked.next, report(0));
    EXPECT_FALSE(is_past_examining(one.next));
    EXPECT_FALSE(holds<AskPeers>(one.decision)) << "once is enough";
    const Step both = observe(one.next, report(2));
    EXPECT_EQ(both.next.replica.phase, ReplicaPhase::claiming);
}

TEST(PeersMemory, OutlastsARestartInWhichThePeerHasForgottenIt) {
    State state = observe(examining_the_volume(), remembering(0, 700)).next;
    PeerReported forgetful = remembering(0, 500);
    ++forgetful.report.boot;
    state = observe(state, forgetful).next;
    ++forgetful.report.sequence;
    state = observe(state, forgetful).next;
    EXPECT_EQ(remembered_of_self(state.facts).value().what, of_replica_1(700));
}

// Replicas 1 and 2 were restored from an older copy. They would elect each other, and what replica
// 0 alone still holds would be lost (S4, S5).
TEST(PeersMemory, AMajorityThatWasRolledBackDoesNotStart) {
    const Step asked = observe(examining_the_volume(), TimerFired{});
    State state = observe(asked.next, reaching(0, 700)).next;
    EXPECT_EQ(observe(state, reaching(2, 700)).next.replica.phase, ReplicaPhase::claiming)
        << "this volume alone is behind, and will be sent the rest";
    state = observe(state, reaching(2, 610)).next;
    EXPECT_EQ(state.replica.phase, ReplicaPhase::parked);
    EXPECT_NE(state.replica.reason.find("replica 0 has entries up to index 700"), std::string::npos)
        << state.replica.reason;
    state = observe(state, reaching(2, 700, 2)).next;
    EXPECT_NE(state.replica.phase, ReplicaPhase::parked) << "its newer volume is back";
}

TEST(PeersMemory, TheEndOfAVolumeThatCannotStartHereIsNotReported) {
    State state = test::state();
    state.facts.disk = test::disk();
    state.facts.reach = Reach{Epoch{2}, state.facts.disk->last, LogIndex{600}};
    EXPECT_EQ(state.facts.disk->last, own_reach(state.facts)->last);
    state.facts.disk->identity->ordinal = Ordinal{1};
    EXPECT_EQ(LogPosition{}, own_reach(state.facts)->last) << "a clone of replica 1's volume";
    EXPECT_EQ(LogIndex{600}, own_reach(state.facts)->commit) << "a quorum had these entries";
}

TEST(PeersMemory, AStartWaitsUntilThePeersHaveExaminedTheirVolumes) {
    State state = observe(examining_the_volume(), TimerFired{}).next;
    PeerReported early = report(0);
    early.report.reach.reset();
    state = observe(observe(state, early).next, report(2)).next;
    EXPECT_EQ(state.replica.phase, ReplicaPhase::examining);
    EXPECT_EQ(observe(state, report(0, 2)).next.replica.phase, ReplicaPhase::claiming);
    EXPECT_TRUE(is_past_examining(test::pass(state, peers_wait).next)) << "its disk may hang";
}

TEST(PeersMemory, WhereNoPeerAnswersTheRecordAloneDecides) {
    const Step asked = observe(examining_the_volume(), TimerFired{});
    ASSERT_TRUE(asked.next.wake_at);
    EXPECT_LE(*asked.next.wake_at, asked.next.now + peers_wait);
    const Step early = test::pass(asked.next, Span{peers_wait.us - 1});
    EXPECT_FALSE(is_past_examining(early.next));
    const Step late = test::pass(asked.next, peers_wait);
    EXPECT_EQ(late.next.replica.phase, ReplicaPhase::claiming);
}

// Replica 1 has an empty volume, and the record knows of no start on it.
State unused() {
    State state = examining_the_volume();
    state.facts.disk = DiskReport{};
    ReplicaEntry& entry = state.facts.record->replicas[Ordinal{1}];
    entry.nonce = Nonce{};
    entry.high_water = {};
    return state;
}

TEST(PeersMemory, NoPeerIsAskedWhereNothingCanHaveRun) {
    State state = unused();
    state.replica.written_at = state.now;
    const Step step = observe(state, TimerFired{});
    EXPECT_FALSE(holds<AskPeers>(step.decision))
        << "it wrote in this life that its volume is empty";
    EXPECT_EQ(step.next.replica.phase, ReplicaPhase::claiming);
}

TEST(PeersMemory, AFirstStartAsksTooBecauseTheRecordMayHaveGoneBack) {
    State state = observe(unused(), TimerFired{}).next;
    EXPECT_EQ(state.replica.phase, ReplicaPhase::examining);
    EXPECT_NE(state.facts.peers_asked_at, Instant{});
    state = observe(state, report(0)).next;
    EXPECT_EQ(observe(state, report(2)).next.replica.phase, ReplicaPhase::claiming);
    const Step known = observe(state, remembering(2, 600));
    EXPECT_EQ(known.next.replica.phase, ReplicaPhase::awaiting_admission);
}

// The record may be from before the first start of this replica, which then seems unused (S3).
TEST(PeersMemory, AnEmptyVolumeWaitsForTheNewestRecordThatAPeerKnows) {
    State state = observe(unused(), TimerFired{}).next;
    PeerReported newer = report(0);
    newer.report.founded = state.facts.record->lineage;
    newer.report.record = RecordRevision{state.facts.record->revision.value + 1};
    state = observe(observe(state, newer).next, report(2)).next;
    EXPECT_EQ(state.replica.phase, ReplicaPhase::examining);
    ClusterRecord put_back = *state.facts.record;
    put_back.revision = newer.report.record;
    EXPECT_EQ(observe(state, RecordSeen{put_back, {}}).next.replica.phase, ReplicaPhase::claiming);
}

TEST(PeersMemory, AFounderWhoseIdIsNotRecordedIsRememberedByItsEpoch) {
    State state = unused();
    state.facts.record->replicas[Ordinal{1}].member_id = MemberId{};
    state.facts.record->founders = {Ordinal{0}, Ordinal{1}, Ordinal{2}};
    state = observe(state, remembering(2, 600)).next;
    EXPECT_TRUE(remembered_of_self(state.facts));
    state.facts.record->epoch = Epoch{state.facts.record->epoch.value + 1};
    EXPECT_FALSE(remembered_of_self(state.facts));
}

TEST(PeersMemory, AnOldRecordKnowsNoStartSinceThen) {
    State state = unused();
    ClusterRecord& record = *state.facts.record;
    record.founders = {Ordinal{0}, Ordinal{1}, Ordinal{2}};
    for (const std::uint32_t o : {0U, 1U, 2U}) {
        record.replicas[Ordinal{o}].nonce = Nonce{};
        record.replicas[Ordinal{o}].high_water = {};
    }
    record.replicas[Ordinal{2}].member_id = MemberId{};
    state.facts.disk->last = {Term{1}, LogIndex{3}};
    ClusterRecord now = with_starts_since(record, state.facts);
    EXPECT_NE(now.replicas[Ordinal{0}].high_water, LogPosition{}) << "it was admitted";
    EXPECT_EQ(now.replicas[Ordinal{1}].high_water, LogPosition{}) << "its own volume is here";
    EXPECT_EQ(now.replicas[Ordinal{2}].high_water, LogPosition{}) << "no founder was elected yet";
    state.facts.disk->last = {Term{2}, LogIndex{4}};
    now = with_starts_since(record, state.facts);
    EXPECT_NE(now.replicas[Ordinal{2}].high_water, LogPosition{}) << "a quorum elected a leader";
}

// The store lost its record, and the copy on the volume is from the founding.
TEST(PeersMemory, AnOldRecordGetsTheVotersThatTheVolumeLists) {
    State state = unused();
    ClusterRecord old;
    old.lineage = state.facts.record->lineage;
    old.epoch = state.facts.record->epoch;
    old.stage = RecordStage::forming;
    old.founders = {Ordinal{1}};
    old.replicas[Ordinal{1}].claim = VolumeClaim::holding;
    old.replicas[Ordinal{2}].claim = VolumeClaim::expelled;
    DiskReport& disk = *state.facts.disk;
    disk.identity = VolumeIdentity{old.lineage, old.epoch, Ordinal{1}, Nonce{5}, true, {}, {}};
    disk.cluster_id = ClusterId{77};
    disk.members = test::list_of(4).members;
    disk.members[3].learner = true;
    disk.last = {Term{1}, LogIndex{1}};
    EXPECT_EQ(old, with_starts_since(old, state.facts)) << "no founder was elected yet";
    disk.last = {Term{2}, LogIndex{9}};
    const ClusterRecord now = with_starts_since(old, state.facts);
    EXPECT_TRUE(volume_shows_an_election(state.facts, old));
    EXPECT_EQ(ClusterId{77}, now.cluster_id);
    const ReplicaEntry* added = now.replicas.find(Ordinal{0});
    ASSERT_NE(nullptr, added);
    EXPECT_EQ(test::member_id(0), added->member_id);
    EXPECT_NE(LogPosition{}, added->high_water) << "it may have run";
    EXPECT_EQ(test::member_id(1), now.replicas.find(Ordinal{1})->member_id);
    EXPECT_EQ(VolumeClaim::expelled, now.replicas.find(Ordinal{2})->claim);
    EXPECT_EQ(nullptr, now.replicas.find(Ordinal{3})) << "a learner counts for no quorum";
    disk.identity->epoch.value += 1;
    EXPECT_FALSE(volume_shows_an_election(state.facts, old)) << "of another epoch";
}

TEST(PeersMemory, TheOnlyReplicaWaitsForNoPeer) {
    const State state = test::state(0, 1);
    EXPECT_TRUE(silent_peers(state.facts).empty());
    EXPECT_TRUE(peers_have_reported(state));
}

// No member has run under an agent yet, and this is the first to be handed over.
State adopting_the_first_member() {
    State state = examining_the_volume();
    for (auto& [ordinal, entry] : state.facts.record->replicas) {
        const bool is_own = ordinal == state.facts.settings.self;
        entry.claim = is_own ? VolumeClaim::adopting : VolumeClaim::foreign;
        entry.nonce = entry.nonce_next = Nonce{};
    }
    return state;
}

TEST(PeersMemory, IsAwaitedForAnAdoptedMemberOnceAStartWasAnnounced) {
    State state = adopting_the_first_member();
    EXPECT_TRUE(peers_have_reported(state));
    state.facts.record->replicas[state.facts.settings.self].nonce_next = Nonce{9};
    EXPECT_FALSE(peers_have_reported(state));
}

TEST(PeersMemory, OfAnAdoptedReplicaIsAwaitedBeforeTheFirstStartOfTheNext) {
    State state = adopting_the_first_member();
    state.facts.record->replicas[Ordinal{0}].claim = VolumeClaim::holding;
    EXPECT_FALSE(peers_have_reported(state));
    state = observe(state, report(0)).next;
    EXPECT_TRUE(peers_have_reported(state)) << "replica 2 has no agent to wait for";
}

TEST(PeersMemory, APeerThatReportedInThisLifeIsNotAwaitedAgain) {
    State state = examining_the_volume();
    state = observe(state, report(0)).next;
    state = observe(state, report(2)).next;
    EXPECT_EQ(state.replica.phase, ReplicaPhase::claiming);
    EXPECT_EQ(state.facts.peers_asked_at, test::now + milliseconds(10)) << "only for replica 2";
    state.facts.peers_asked_at = Instant{};
    EXPECT_TRUE(peers_have_reported(state));
}

// The record says that the volumes of all founders are empty. This is agent 0.
State founding() {
    State state = examining_the_volume();
    Facts& facts = state.facts;
    facts.settings.self = Ordinal{0};
    facts.disk = DiskReport{};
    facts.record->stage = RecordStage::gathering;
    facts.record->lineage = Lineage{"gathering"};
    for (auto& [ordinal, entry] : facts.record->replicas) {
        entry = ReplicaEntry{};
        entry.claim = VolumeClaim::empty;
    }
    facts.record->replicas[Ordinal{0}].nonce_next = next_nonce(state);
    state.replica.phase = ReplicaPhase::gathering;
    return state;
}
PeerReported of_another(std::uint32_t from, const char* founded) {
    PeerReported reported = report(from);
    reported.report.lineage = reported.report.founded = Lineage{founded};
    return reported;
}

TEST(PeersMemory, NothingIsFoundedBeforeTheOthersReported) {
    const Step asked = observe(founding(), TimerFired{});
    EXPECT_TRUE(holds<AskPeers>(asked.decision)) << explain(asked.decision);
    EXPECT_FALSE(holds<WriteRecord>(asked.decision));
    const Step one = observe(asked.next, of_another(1, ""));
    EXPECT_FALSE(holds<WriteRecord>(one.decision));
    const Step both = observe(one.next, of_another(2, ""));
    EXPECT_TRUE(holds<WriteRecord>(both.decision)) << "neither knows of a cluster";
    const Step late = test::pass(one.next, peers_wait);
    EXPECT_TRUE(in_flight<WriteRecord>(late.next)) << "an agent that does not run is not awaited";
}

TEST(PeersMemory, AnAnswerInTheRecordCountsAsAReport) {
    State state = founding();
    SmallMap<Ordinal, ReplicaEntry>& replicas = state.facts.record->replicas;
    for (const std::uint32_t peer : {1U, 2U})
        replicas[Ordinal{peer}].answers = next_nonce(state);
    EXPECT_TRUE(holds<WriteRecord>(observe(state, TimerFired{}).decision));
    replicas[Ordinal{2}].answers = Nonce{7};
    EXPECT_FALSE(holds<WriteRecord>(observe(state, TimerFired{}).decision))
        << "it answers an earlier life, to which the record may have gone back";
}

TEST(PeersMemory, AReplicaThatWroteBeforeReplicaZeroWritesAgain) {
    State state = founding();
    state.facts.settings.self = Ordinal{1};
    SmallMap<Ordinal, ReplicaEntry>& replicas = state.facts.record->replicas;
    const Nonce first = replicas[Ordinal{0}].nonce_next;
    replicas[Ordinal{1}].nonce_next = next_nonce(state);
    const Step step = observe(state, TimerFired{});
    ASSERT_TRUE(holds<WriteRecord>(step.decision)) << explain(step.decision);
    replicas[Ordinal{1}].answers = first;
    EXPECT_FALSE(holds<WriteRecord>(observe(state, TimerFired{}).decision));
}

TEST(PeersMemory, NothingIsFoundedWhileAnotherAgentKnowsACluster) {
    State state = observe(founding(), TimerFired{}).next;
    state = observe(state, of_another(1, "")).next;
    const Step known = observe(state, of_another(2, "0c6e"));
    EXPECT_FALSE(holds<WriteRecord>(known.decision));
    EXPECT_EQ(known.next.replica.phase, ReplicaPhase::parked);
    EXPECT_NE(known.next.replica.reason.find("replica 2 knows of cluster 0c6e"), std::string::npos)
        << known.next.replica.reason;
    PeerReported moved_away = of_another(2, "");
    moved_away.report.sequence = 2;
    EXPECT_EQ(observe(known.next, moved_away).next.replica.phase, ReplicaPhase::gathering);
}

TEST(PeersMemory, AnAgentThatKnowsNoClusterTakesNoEarlierReportBack) {
    State state = founding();
    state.facts.peers[Ordinal{2}].report = remembering(2, 600).report;
    PeerReported empty = of_another(2, "");
    empty.report.sequence = 7;
    state = observe(state, empty).next;
    const PeerReport& kept = state.facts.peers.find(Ordinal{2})->report;
    EXPECT_EQ(kept.lineage, Lineage{"0c6e"});
    EXPECT_EQ(kept.others.find(Ordinal{1})->position.index, LogIndex{600});
}

TEST(PeersMemory, DataWithoutARecordProvesAClusterToo) {
    State state = examining_the_volume();
    EXPECT_EQ(founded_cluster(state.facts, {}), Lineage{"0c6e"});
    state.facts.record.reset();
    EXPECT_EQ(founded_cluster(state.facts, {}), Lineage{"0c6e"}) << "by the volume";
    state.facts.disk->shape = DiskShape::empty;
    EXPECT_EQ(founded_cluster(state.facts, {}), Lineage{});
    EXPECT_EQ(founded_cluster(founding().facts, {}), Lineage{});
}

// Its own volume is empty, so it cannot put the newer record back (swarm 28000001310).
TEST(PeersMemory, AnAgentReportsARecordThatIsNewerThanThatOfTheStore) {
    State state = examining_the_volume();
    Facts& facts = state.facts;
    facts.disk = DiskReport{};
    facts.record_before = std::exchange(facts.record, std::nullopt);
    EXPECT_EQ(founded_cluster(facts, {}), Lineage{}) << "it may be of a cluster that was deleted";
    facts.record_older = facts.record_before;
    facts.record_older->revision = RecordRevision{3};
    EXPECT_EQ(founded_cluster(facts, {}), facts.record_before->lineage);
    EXPECT_EQ(founded_record(facts), facts.record_before->revision);
    facts.record_older->lineage = Lineage{"beef"};
    EXPECT_EQ(founded_cluster(facts, {}), Lineage{}) << "the store has another cluster";
    EXPECT_EQ(founded_record(facts), RecordRevision{});
}

TEST(PeersMemory, AnAgentThatHasNotLookedYetReportsWhatItReportedLast) {
    State state = examining_the_volume();
    state.facts.disk.reset();
    state.facts.record.reset();
    EXPECT_EQ(founded_cluster(state.facts, Lineage{"last"}), Lineage{"last"});
    EXPECT_FALSE(can_report(state.facts, {})) << "it is asked again";
    state.facts.disk = DiskReport{};
    EXPECT_EQ(founded_cluster(state.facts, Lineage{"last"}), Lineage{});
    EXPECT_TRUE(can_report(state.facts, {}));
}

TEST(PeersMemory, AVolumeThatAPeerRemembersFurtherIsSetAsideAndThePeerIsNamed) {
    State state = observe(examining_the_volume(), remembering(0, 600)).next;
    test::probe(state, 0, test::serving_status(0));
    const Step step = observe(state, remembering(2, 601));
    EXPECT_EQ(step.next.replica.phase, ReplicaPhase::setting_aside);
    ASSERT_TRUE(holds<SetAsideData>(step.decision));
    const std::string said = explain(step.decision);
    EXPECT_NE(said.find("behind-peers-memory: replica 2 last saw this volume at term 3 index 601, "
                        "but its log ends "
                        "at term 3 index 600"),
              std::string::npos)
        << said;
}

TEST(PeersMemory, AVolumeThatEndsWhereItsPeersRememberItIsClaimed) {
    State state = observe(examining_the_volume(), remembering(0, 600)).next;
    state = observe(state, remembering(2, 580)).next;
    EXPECT_EQ(state.replica.phase, ReplicaPhase::claiming);
}

TEST(PeersMemory, AReportToAnEarlierLifeCountsAgainstTheVolumeToo) {
    State state = observe(examining_the_volume(), remembering(0, 601)).next;
    const Settings settings = state.facts.settings;
    state = observe(state, AgentStarted{settings, 9, Lineage{"fresh"}}).next;
    state = observe(state, DesiredSeen{{3, PodManagement::parallel}}).next;
    state = observe(state, RecordSeen{test::record(), {}}).next;
    const auto most = remembered_of_self(state.facts);
    ASSERT_TRUE(most);
    EXPECT_EQ(most->by, Ordinal{0});
    EXPECT_EQ(most->what.position.index, LogIndex{601});
    EXPECT_EQ(silent_peers(state.facts).size(), 2U) << "but it is asked again";
}

TEST(PeersMemory, AnotherIdentityEpochOrLineageIsNoEvidence) {
    const auto goes_on_after = [](const auto& change) {
        PeerReported reported = remembering(0, 900);
        change(reported.report);
        State state = observe(examining_the_volume(), reported).next;
        test::probe(state, 0, test::serving_status(0));
        return observe(state, report(2)).next.replica.phase != ReplicaPhase::setting_aside;
    };
    EXPECT_FALSE(goes_on_after([](PeerReport&) {}));
    EXPECT_TRUE(goes_on_after([](PeerReport& r) { r.lineage = Lineage{"beef"}; }));
    EXPECT_TRUE(goes_on_after([](PeerReport& r) { r.others[Ordinal{1}].epoch = Epoch{1}; }));
    EXPECT_TRUE(goes_on_after([](PeerReport& r) { r.others[Ordinal{1}].member_id = MemberId{5}; }));
}

TEST(PeersMemory, AReportThatWasOvertakenIsIgnored) {
    State state = observe(examining_the_volume(), report(0, 7)).next;
    PeerReported old = remembering(0, 900);
    old.report.sequence = 7;
    state = observe(state, old).next;
    EXPECT_FALSE(remembered_of_self(state.facts));
    old.report.boot = 99;  // another life, which counts from one again
    state = observe(state, old).next;
    EXPECT_TRUE(remembered_of_self(state.facts));
}

TEST(PeersMemory, AReportFromItselfOrFromNoReplicaIsIgnored) {
    const auto known = examining_the_volume().facts.peers;
    State state = observe(examining_the_volume(), report(1)).next;
    EXPECT_EQ(state.facts.peers, known);
    state = observe(state, report(7)).next;
    EXPECT_EQ(state.facts.peers, known);
}

TEST(Remember, KeepsTheHighestPositionOfOneIdentity) {
    Remembered known = of_replica_1(500);
    Remembered reported = of_replica_1(400);
    reported.nonce = Nonce{5};
    remember(known, reported);
    EXPECT_EQ(known.position.index, LogIndex{500});
    EXPECT_EQ(known.nonce, of_replica_1(500).nonce) << "the start that reached the position";
    remember(known, {});
    EXPECT_EQ(known.member_id, test::member_id(1));
    reported.epoch = Epoch{1};
    reported.position.index = LogIndex{900};
    remember(known, reported);
    EXPECT_EQ(known.position.index, LogIndex{500}) << "an epoch that is over";
    reported.epoch = Epoch{2};
    reported.member_id = MemberId{7};
    reported.position.index = LogIndex{3};
    remember(known, reported);
    EXPECT_EQ(known.position.index, LogIndex{3}) << "another identity begins anew";
}

TEST(OwnReport, HasOnlyWhatRunsUnderTheRecordsIdentityAndIsSynced) {
    const State state = test::state(1);
    const MemberStatus serving = test::serving_status(1);
    EXPECT_EQ(own_report(state.facts, serving),
              (Remembered{Epoch{2}, test::member_id(1), Nonce{71}, {Term{3}, LogIndex{500}}}));
    MemberStatus other = serving;
    other.serves = false;
    EXPECT_EQ(own_report(state.facts, other), Remembered{}) << "the index may not be synced yet";
    other = serving;
    other.member_id = MemberId{5};
    EXPECT_EQ(own_report(state.facts, other), Remembered{});
    other = serving;
    other.cluster_id = ClusterId{5};
    EXPECT_EQ(own_report(state.facts, other), Remembered{});
    Facts asking = state.facts;
    asking.record->replicas[Ordinal{1}].claim = VolumeClaim::wants_admission;
    EXPECT_EQ(own_report(asking, serving), Remembered{});
}

}  // namespace
}  // namespace quorate
