// Folding of the cluster record: which copy counts, and which evidence supports it.
#include <gtest/gtest.h>

#include "tests/unit/core/folding.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate {
namespace {

using test::after;
using test::pending;

TEST(FoldRecord, AnOlderCopyIsIgnored) {
    ClusterRecord older = test::record();
    older.revision = RecordRevision{39};
    older.token = "stale";
    EXPECT_EQ(test::record(), after(test::state(), RecordSeen{older, ""}).facts.record);
}

// The record at revision 50, in which these replicas have started again at `changed_in`.
ClusterRecord with_other_starts(std::initializer_list<std::uint32_t> replicas,
                                std::uint64_t changed_in) {
    ClusterRecord other = test::record();
    other.revision = RecordRevision{50};
    for (const std::uint32_t replica : replicas) {
        other.replicas[Ordinal{replica}].nonce = Nonce{90 + replica};
        other.replicas[Ordinal{replica}].changed_in = RecordRevision{changed_in};
    }
    return other;
}

TEST(FoldRecord, MembersThatServeKeepTheirStartsAgainstTheRecordOfALostHistory) {
    State serving = test::state();
    serving.facts.stamped = test::entry(0).nonce;
    for (const ClusterRecord& lost : {with_other_starts({0}, 38), with_other_starts({0, 1}, 45)}) {
        const Facts facts = after(serving, RecordSeen{lost, ""}).facts;
        EXPECT_EQ(facts.record->replicas.find(Ordinal{0})->nonce, serving.facts.stamped);
        EXPECT_EQ(facts.record->revision, RecordRevision{51});
        EXPECT_EQ(facts.record_there, RecordRevision{50});
    }
}

TEST(FoldRecord, TheOtherStartsOfALostHistoryMayBeEarlierOnes) {
    State serving = test::state();
    serving.facts.stamped = test::entry(0).nonce;
    serving.facts.record->replicas[Ordinal{1}].changed_in = RecordRevision{40};
    ClusterRecord lost = with_other_starts({0, 1}, 45);
    lost.replicas[Ordinal{1}].changed_in = RecordRevision{38};
    const Facts facts = after(serving, RecordSeen{lost, ""}).facts;
    EXPECT_EQ(facts.record->replicas.find(Ordinal{0})->nonce, serving.facts.stamped);
}

TEST(FoldRecord, ALaterStartOfThisReplicaAloneIsBelieved) {
    State serving = test::state();
    serving.facts.stamped = test::entry(0).nonce;
    const ClusterRecord later = with_other_starts({0}, 45);
    EXPECT_EQ(later, after(serving, RecordSeen{later, ""}).facts.record);
}

TEST(FoldRecord, AnotherLineageIsNewsAtAnyRevision) {
    ClusterRecord other = test::record();
    other.lineage = Lineage{"beef"};
    other.revision = RecordRevision{1};
    EXPECT_EQ(other, after(test::state(), RecordSeen{other, ""}).facts.record);
}

TEST(FoldRecord, AnUnreadableCopyDoesNotOverwriteWhatIsKnown) {
    const State state = after(test::state(), RecordSeen{std::nullopt, "bad bytes"});
    EXPECT_EQ(test::record(), state.facts.record);
    EXPECT_EQ("bad bytes", state.facts.record_unreadable);
    EXPECT_EQ("", after(state, RecordSeen{test::record(), ""}).facts.record_unreadable);
}

TEST(FoldRecord, AWriteThatIsDoneIsKnownAtOnce) {
    State state = test::state();
    ClusterRecord next = test::record();
    next.revision = RecordRevision{41};
    const CommandId id = pending(state, WriteRecord{RecordRevision{40}, next, Fence{}});
    EXPECT_EQ(next, after(state, CommandEnded{id, Done{}, {}}).facts.record);
    EXPECT_EQ(test::record(), after(state, CommandEnded{id, Unknown{}, {}}).facts.record);
    EXPECT_EQ(test::record(), after(state, CommandEnded{id, Refused{}, {}}).facts.record);
}

TEST(FoldRecord, AWriteThatMetNoStoreIsRememberedUntilOneIsAnswered) {
    State state = test::state();
    const auto write = [&state](std::variant<Done, Refused, Unknown> outcome) {
        const CommandId id =
            pending(state, WriteRecord{RecordRevision{40}, test::record(), Fence{}});
        state = after(state, CommandEnded{id, std::move(outcome), {}});
        return state.facts.record_unwritten;
    };
    EXPECT_TRUE(write(Refused{Refusal::not_reachable, ""}));
    EXPECT_FALSE(write(Refused{Refusal::conflict, ""}));
    EXPECT_TRUE(write(Unknown{}));
    EXPECT_FALSE(write(Done{}));
}

TEST(FoldRecord, AWriteThatIsDoneDoesNotUndoWhatOthersWroteSince) {
    State state = test::state();
    ClusterRecord ours = test::record();
    ours.revision = RecordRevision{41};
    const CommandId id = pending(state, WriteRecord{RecordRevision{40}, ours, Fence{}});
    ClusterRecord theirs = ours;
    theirs.revision = RecordRevision{42};
    theirs.replicas[Ordinal{1}].claim = VolumeClaim::wants_admission;
    state = after(state, RecordSeen{theirs, ""});
    EXPECT_EQ(theirs, after(state, CommandEnded{id, Done{}, {}}).facts.record);
}

TEST(FoldRecord, AnOlderOneOrNoneIsNotBelieved) {
    const State before = test::state();
    ClusterRecord older = *before.facts.record;
    older.revision.value -= 3;
    State state = after(before, RecordSeen{older, ""});
    EXPECT_EQ(before.facts.record, state.facts.record);
    EXPECT_EQ(older.revision, state.facts.record_there);
    EXPECT_EQ(state.now, state.facts.record_behind_at);
    const Instant first = state.now;
    state = after(state, RecordSeen{std::nullopt, ""});
    EXPECT_EQ(before.facts.record, state.facts.record);
    EXPECT_EQ(RecordRevision{}, state.facts.record_there) << "gone";
    EXPECT_EQ(first, state.facts.record_behind_at);
    state = after(state, RecordSeen{*before.facts.record, ""});
    EXPECT_EQ(std::nullopt, state.facts.record_there) << "it was late news";
    EXPECT_EQ(Instant{}, state.facts.record_behind_at);
}

TEST(FoldRecord, ANewLifeRemembersTheNewestOfTheOnesBefore) {
    const State before = test::state();
    const AgentStarted again{before.facts.settings, 1, Lineage{"fresh"}};
    State state = after(after(before, again), again);
    EXPECT_EQ(std::nullopt, state.facts.record);
    EXPECT_EQ(before.facts.record, state.facts.record_before);
    ClusterRecord older = *before.facts.record;
    older.revision.value -= 1;
    state = after(state, RecordSeen{older, ""});
    EXPECT_EQ(std::nullopt, state.facts.record) << "no basis for anything";
    EXPECT_EQ(older.revision, state.facts.record_there);
    state = after(state, RecordSeen{*before.facts.record, ""});
    EXPECT_EQ(before.facts.record, state.facts.record);
    EXPECT_EQ(std::nullopt, state.facts.record_before);
}

TEST(FoldRecord, ThatOfAnotherClusterIsBelieved) {
    State state = test::state();
    ClusterRecord other = *state.facts.record;
    other.lineage = Lineage{"other"};
    other.revision = RecordRevision{1};
    state = after(state, RecordSeen{other, ""});
    EXPECT_EQ(other, state.facts.record);
    EXPECT_EQ(std::nullopt, state.facts.record_there);
}

ClusterRecord gathering_anew() {
    ClusterRecord record;
    record.revision = RecordRevision{3};
    record.lineage = Lineage{"younger"};
    record.epoch = Epoch{1};
    return record;
}

TEST(FoldRecord, ReplicasThatGatherForAnotherClusterUndoNone) {
    const State before = test::state();
    State state = after(before, RecordSeen{gathering_anew(), ""});
    EXPECT_EQ(before.facts.record, state.facts.record);
    EXPECT_EQ(RecordRevision{3}, state.facts.record_there);
    ClusterRecord founded = gathering_anew();
    founded.stage = RecordStage::forming;
    state = after(state, RecordSeen{founded, ""});
    EXPECT_EQ(founded, state.facts.record) << "no agent may undo that either";
    EXPECT_EQ(std::nullopt, state.facts.record_there);
}

TEST(FoldRecord, ALaterEpochIsNewerWhateverItsRevision) {
    State state = test::state();
    ClusterRecord later = *state.facts.record;
    later.revision.value -= 10;
    later.epoch.value += 1;
    const ClusterRecord earlier = *state.facts.record;
    state = after(state, RecordSeen{later, ""});
    EXPECT_EQ(later, state.facts.record);
    state = after(state, RecordSeen{earlier, ""});
    EXPECT_EQ(later, state.facts.record);
    EXPECT_EQ(earlier.revision, state.facts.record_there);
}

// The founders' volumes hold a copy from before the cluster had formed. Agents that put it back
// count on from its revision.
TEST(FoldRecord, TheOneOfAFormedClusterIsNewerWhateverItsRevision) {
    const State before = test::state();
    ClusterRecord forming = *before.facts.record;
    forming.stage = RecordStage::forming;
    forming.revision.value += 10;
    const State state = after(before, RecordSeen{forming, ""});
    EXPECT_EQ(before.facts.record, state.facts.record);
    EXPECT_EQ(forming.revision, state.facts.record_there);
}

// A new life of an agent that knew `record`, and has seen `there` in the store.
State begun_again(const std::optional<ClusterRecord>& there) {
    const State before = test::state();
    const State state = after(before, AgentStarted{before.facts.settings, 1, Lineage{"fresh"}});
    return after(state, RecordSeen{there, ""});
}

State examined(State state, const DiskReport& disk) {
    const CommandId id = pending(state, ExamineDisk{});
    return after(state, CommandEnded{id, Done{}, disk});
}

TEST(FoldRecord, AVolumeVouchesForWhatEarlierLivesKnew) {
    const auto known = test::state().facts.record;
    for (const auto& there : {std::optional<ClusterRecord>(), std::optional(gathering_anew())}) {
        const State state = examined(begun_again(there), test::disk());
        EXPECT_EQ(known, state.facts.record);
        EXPECT_EQ(there ? there->revision : RecordRevision{}, state.facts.record_there);
    }
    State state = test::state();
    state = after(state, AgentStarted{state.facts.settings, 1, Lineage{"fresh"}});
    state = after(examined(state, test::disk()), RecordSeen{gathering_anew(), ""});
    EXPECT_EQ(known, state.facts.record) << "in whatever order they come";
}

TEST(FoldRecord, AJournalOfAnotherClusterVouchesForNothing) {
    DiskReport disk = test::disk();
    disk.identity->lineage = Lineage{"other"};
    State state = examined(begun_again(gathering_anew()), disk);
    EXPECT_EQ(gathering_anew(), state.facts.record);
    EXPECT_EQ(std::nullopt, state.facts.record_there);
    state = after(state, AgentStarted{state.facts.settings, 1, Lineage{"fresh"}});
    EXPECT_EQ(test::record(), state.facts.record_before) << "it is not forgotten for that";
}

TEST(FoldRecord, TheCopyOnTheVolumeIsAsGoodAsAJournal) {
    DiskReport disk = test::disk();
    disk.identity->record = test::record();
    State fresh;
    fresh = after(fresh, AgentStarted{test::settings(), 1, Lineage{"fresh"}});
    ClusterRecord older = test::record();
    older.revision.value -= 1;
    for (const auto& there : {std::optional<ClusterRecord>(), std::optional(older)}) {
        const State state = examined(after(fresh, RecordSeen{there, ""}), disk);
        EXPECT_EQ(test::record(), state.facts.record);
        EXPECT_EQ(there ? there->revision : RecordRevision{}, state.facts.record_there);
    }
    ClusterRecord newer = test::record();
    newer.revision.value += 1;
    const State state = examined(after(fresh, RecordSeen{newer, ""}), disk);
    EXPECT_EQ(newer, state.facts.record);
    EXPECT_EQ(std::nullopt, state.facts.record_there);
}

// The volumes that could prove the newer record are gone (swarm 24000061995).
TEST(FoldRecord, AnEmptyReplicaAcceptsTheOlderOneOfMembersThatServe) {
    State state = test::state();
    state.facts.record_before = std::exchange(state.facts.record, std::nullopt);
    state.facts.probes.clear();
    state.facts.disk = DiskReport{};
    ClusterRecord older = test::record();
    older.revision = RecordRevision{7};
    state = after(state, RecordSeen{older, ""});
    ASSERT_EQ(std::nullopt, state.facts.record);
    MemberStatus status = test::serving_status(1);
    EXPECT_EQ(older, after(state, ReplicaProbed{Ordinal{1}, status}).facts.record);
    State holding = state;
    holding.facts.disk->shape = DiskShape::whole;
    EXPECT_EQ(std::nullopt, after(holding, ReplicaProbed{Ordinal{1}, status}).facts.record)
        << "this volume may prove the newer one";
    status.cluster_id = ClusterId{5};
    EXPECT_EQ(std::nullopt, after(state, ReplicaProbed{Ordinal{1}, status}).facts.record);
}

TEST(FoldRecord, AnApprovalIsGoodForOneOrder) {
    State state = after(test::state(), RecoveryApproved{"token"});
    EXPECT_EQ("token", state.facts.approved_token);
    ClusterRecord record = *state.facts.record;
    record.revision.value += 1;
    state = after(state, RecordSeen{record, ""});
    EXPECT_EQ("token", state.facts.approved_token) << "no order yet";
    record.revision.value += 1;
    record.rebuild = Rebuild{Ordinal{1}, {}, {}, "token"};
    state = after(state, RecordSeen{record, ""});
    EXPECT_EQ(std::nullopt, state.facts.approved_token);
    EXPECT_EQ(state.now, state.facts.rebuild_seen_at);
    const Instant first = state.now;
    record.revision.value += 1;
    state = after(state, RecordSeen{record, ""});
    EXPECT_EQ(first, state.facts.rebuild_seen_at) << "it stands since then";
    record.revision.value += 1;
    record.rebuild.reset();
    state = after(state, RecordSeen{record, ""});
    EXPECT_EQ(Instant{}, state.facts.rebuild_seen_at);
}

// An old copy that was written to until revision 50. It lacks the last start of replica 1, and has
// a start of replica 2 that the agent does not know.
std::pair<State, ClusterRecord> overtaken_agent() {
    State state = test::state();
    state.facts.record->replicas[Ordinal{1}].changed_in = RecordRevision{40};
    ClusterRecord copy = test::record();
    copy.revision = copy.replicas[Ordinal{2}].changed_in = RecordRevision{50};
    copy.replicas[Ordinal{1}].nonce = Nonce{1};
    copy.replicas[Ordinal{2}].nonce = Nonce{2};
    return {state, copy};
}
void expect_both_starts_to_be_put_back(const Facts& facts) {
    EXPECT_EQ(Nonce{71}, facts.record->replicas.find(Ordinal{1})->nonce);
    EXPECT_EQ(Nonce{2}, facts.record->replicas.find(Ordinal{2})->nonce);
    EXPECT_EQ(RecordRevision{50}, facts.record_there);
}

TEST(FoldRecord, AnOldCopyWithAHigherRevisionGetsTheEntriesThatItLacks) {
    const auto [state, copy] = overtaken_agent();
    expect_both_starts_to_be_put_back(after(state, RecordSeen{copy, ""}).facts);
}

TEST(FoldRecord, TheEntriesOfAnEarlierLifeCountOnceTheVolumeIsOfThisCluster) {
    auto [state, copy] = overtaken_agent();
    state = after(after(state, AgentStarted{test::settings(), 1, {}}), RecordSeen{copy, ""});
    EXPECT_EQ(copy, state.facts.record);
    const CommandId id = pending(state, ExamineDisk{});
    expect_both_starts_to_be_put_back(after(state, CommandEnded{id, Done{}, test::disk()}).facts);
}

TEST(FoldRecord, AnotherTimelineOfTheSameEpochIsNeitherReplacedNorMerged) {
    auto [state, other] = overtaken_agent();
    other.cluster_id = ClusterId{10};
    other.revision = RecordRevision{30};
    EXPECT_EQ(other, after(state, RecordSeen{other, ""}).facts.record);
}

}  // namespace
}  // namespace quorate
