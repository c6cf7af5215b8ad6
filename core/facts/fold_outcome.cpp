#include "core/facts/fold_outcome.hpp"

#include <algorithm>
#include <utility>

#include "core/base/limits.hpp"
#include "core/facts/acknowledged.hpp"
#include "core/facts/evidence.hpp"
#include "core/facts/fold_record.hpp"
#include "core/facts/history.hpp"
#include "core/facts/judging.hpp"
#include "core/facts/tie.hpp"

namespace quorate {
namespace {

// Each of these may have changed the member list, whatever its outcome says.
bool changes_members(const CommandBody& body) {
    return std::holds_alternative<AddLearner>(body) ||
           std::holds_alternative<PromoteMember>(body) ||
           std::holds_alternative<RemoveMember>(body);
}

// A learner was not compared as a voter, so removing it leaves the comparison valid.
bool changes_voters(const Facts& facts, const CommandBody& body) {
    if (std::holds_alternative<PromoteMember>(body)) return true;
    const auto* remove = std::get_if<RemoveMember>(&body);
    if (remove == nullptr) return false;
    const MemberList* list = newest_list(facts);
    const ListedMember* member = list != nullptr ? find_member(*list, remove->member_id) : nullptr;
    return member == nullptr || !member->learner;
}

bool same_voters(const std::optional<MemberList>& known, const MemberList& now) {
    return known && voters_of(*known) == voters_of(now);
}

// The comparison was issued before this agent slept. How old its result is cannot be known, and
// another agent may have compared since (S12).
bool was_slept_through(const Facts& facts, const Command& command) {
    const auto* comparison = std::get_if<CompareContent>(&command.body);
    const Span hashing = comparison != nullptr ? comparison->hashing : Span{};
    return command.deadline - hashing - facts.settings.policy.command_deadline < facts.slept_at;
}

// The comparison is of the learner that is being added with its leader, not of the voters.
bool of_a_learner(const State& state, const Command& command) {
    const auto* compare = std::get_if<CompareContent>(&command.body);
    if (compare == nullptr || state.change.phase != ChangePhase::catching_up) return false;
    const auto& replicas = compare->replicas;
    return std::find(replicas.begin(), replicas.end(), state.change.ordinal) != replicas.end();
}

void note_learner(LearnersDiffered& differed, HashVerdict verdict, MemberId id) {
    if (verdict == HashVerdict::equal) differed = {};
    if (verdict != HashVerdict::undecided || differed.last == id) return;
    differed.last = id;
    ++differed.count;
}

Reach reach_of(const DiskReport& disk, const Settings& settings) {
    if (disk.shape != DiskShape::whole || !disk.identity) return {};
    return {disk.identity->epoch, disk.last, disk.commit,
            settings.backs_up ? disk.revision : Revision{}};
}

struct FoldResult {
    State& state;
    const Command& command;
    bool done;

    void operator()(const Nothing&) const {}
    void operator()(const DiskReport& report) const {
        if (done) state.facts.reach = reach_of(report, state.facts.settings);
        if (done) add_voters(*state.facts.reach, report, state.facts);
        if (done) note_own_history(state.facts.history, report);
        if (done && (!state.facts.etcd_running || awaits_reattachment(state)))
            state.facts.disk = report;
        // A running etcd's volume is read only while quorum is lost. Once a member serves again,
        // the report is outdated (S7).
        if (done && state.facts.etcd_running && report.in_use && !some_member_serves(state.facts))
            state.facts.disk = report;
        vouch_for_record(state);
    }
    void operator()(const EtcdSpawned& spawned) const {
        state.facts.etcd_running = true;
        state.facts.etcd_pid = spawned.pid;
        state.facts.last_exit.reset();
    }
    void operator()(const LeaseGranted& granted) const {
        state.lease.fence = granted.fence;
        state.facts.list_current = false;  // the last holder may have changed it
    }
    void operator()(const MemberList& list) const {
        note_voters(state, list);
        state.facts.list = list;
        state.facts.list_current = list.freshness == Freshness::linearizable;
    }
    // The answer went through raft, so its list is linearizable (etcd v3.4 MemberAdd).
    void operator()(const LearnerAdded& added) const {
        if (done) (*this)(added.list);
    }
    void operator()(const ContentCompared& compared) const {
        if (was_slept_through(state.facts, command)) return forget_what_was_equal();
        if (of_a_learner(state, command)) {
            state.facts.content = compared;
            state.facts.content_at = state.now;
            note_learner(state.facts.learners_differed, learner_compared(state),
                         state.change.member_id);
        } else {
            judge_hashes(state.facts, of_voters_only(state.facts, compared), state.now);
        }
    }
    void operator()(const VersionLowered&) const {}  // note_operation_step() takes it
    void operator()(const TieBroken&) const {}       // note_tie() takes it
    void operator()(const BackupRead& read) const {
        if (done && !some_member_serves(state.facts)) state.facts.backup.read = read;
    }

  private:
    // Members that agreed before may differ by now, whatever the outdated result says. A doubt
    // stays.
    void forget_what_was_equal() const {
        if (!of_a_learner(state, command) && !judged_bad(state.facts))
            forget_judgement(state.facts);
    }
};

// What the store has shown once stays known when it does not answer again.
void note_backup_asked(State& state, const AskBackup& question) {
    BackupWitness& backup = state.facts.backup;
    if (some_member_serves(state.facts)) return;
    if (backup.question != question) backup = {question, {}, {}};
    backup.at = state.now;
}

void note_outcome(State& state, const Command& command, bool done) {
    Facts& facts = state.facts;
    if (const auto* write = std::get_if<WriteRecord>(&command.body); write && done)
        fold_record(state, RecordSeen{write->record, ""});  // other agents may have written since
    if (const auto* stamp = std::get_if<StampVolume>(&command.body); stamp && done) {
        facts.stamped = stamp->identity.nonce;
        if (facts.disk) facts.disk->identity = stamp->identity;
    }
    if (const auto* rebuild = std::get_if<RebuildEtcd>(&command.body); rebuild && done)
        facts.rebuilt = rebuild->epoch;
    if (std::holds_alternative<SetAsideData>(command.body) ||
        std::holds_alternative<StartEtcd>(command.body) ||
        std::holds_alternative<RebuildEtcd>(command.body) ||
        std::holds_alternative<InstallData>(command.body))
        facts.disk.reset();
    if (std::holds_alternative<StartEtcd>(command.body))
        facts.space.own_etcd_defragments =
            std::exchange(facts.space.defragments_at_start, false) && done && has_own_turn(facts);
    if (std::holds_alternative<SetAsideData>(command.body) && done && facts.repeated_exit.times > 0)
        facts.repeated_exit.data_was_replaced = true;
    if (std::holds_alternative<DeleteFormerData>(command.body)) {
        facts.former_data.clear();
        if (done) state.retention.retry_at = Instant{};
    }
    if (const auto* prepare = std::get_if<PrepareGeneration>(&command.body))
        facts.prepared_generation = done ? std::optional(*prepare) : std::nullopt;
    if (changes_members(command.body)) facts.list_current = false;
    if (std::holds_alternative<ListMembers>(command.body)) {
        facts.list_at = state.now;
        facts.list_refused_at = done ? Instant{} : state.now;
        // Otherwise the former list would count as one of this moment (S12).
        if (!done) facts.list_current = false;
    }
    if (std::holds_alternative<ExamineDisk>(command.body)) {
        facts.examined_at = state.now;
        if (done) facts.disk_unread = {};
        facts.repair_has_ended = false;
    }
    if (const auto* ask = std::get_if<AskBackup>(&command.body)) note_backup_asked(state, *ask);
    if (const auto* compact = std::get_if<Compact>(&command.body); compact && done)
        facts.compacted = std::max(facts.compacted, compact->at);
    if (const auto* defragment = std::get_if<Defragment>(&command.body); defragment && done)
        state.space.defragmented[defragment->replica] = state.now;
    if (std::holds_alternative<CompareContent>(command.body) && !of_a_learner(state, command) &&
        !was_slept_through(facts, command))
        facts.hashes_at = state.now;
}

std::string text_of(const std::variant<Done, Refused, Unknown>& outcome) {
    if (const auto* refused = std::get_if<Refused>(&outcome)) return refused->text;
    if (const auto* unknown = std::get_if<Unknown>(&outcome)) return unknown->text;
    return {};
}

// Another client has compacted further, so the goal is reached.
bool is_compacted_already(const Command& command, const CommandEnded& ended) {
    const auto* refused = std::get_if<Refused>(&ended.outcome);
    return std::holds_alternative<Compact>(command.body) && refused != nullptr &&
           refused->refusal == Refusal::compacted;
}

void note_unsafe_revision(Facts& facts, const Command& command, const CommandEnded& ended) {
    const auto* compact = std::get_if<Compact>(&command.body);
    if (compact == nullptr || compact->at == Revision{}) return;
    const auto* refused = std::get_if<Refused>(&ended.outcome);
    const bool is_unsafe = refused != nullptr && refused->refusal == Refusal::recreated_keys;
    facts.space.unsafe_revision = is_unsafe ? compact->at : Revision{};
}

bool is_conflict(const CommandEnded& ended) {
    const auto* refused = std::get_if<Refused>(&ended.outcome);
    return refused != nullptr && refused->refusal == Refusal::conflict;
}

// A write is also refused when another agent has taken the lease. Then the record is as it was, and
// the same write would be refused again as fast as the store answers (S21).
bool met_a_newer_record(const State& state, const Command& command, const CommandEnded& ended) {
    const auto* write = std::get_if<WriteRecord>(&command.body);
    if (write == nullptr || !is_conflict(ended)) return false;
    const auto& record = state.facts.record;
    return write->fence == Fence{} || !record || record->revision != write->expected;
}

// Restored data belongs to a new member. The last answer of the old one must not get into the
// record as its identity.
void forget_former_member(State& state) {
    state.replica.condemned = false;
    if (ProbeFact* own = state.facts.probes.find(state.facts.settings.self)) own->status = {};
}

void note_operation_step(State& state, const Command& command, const CommandEnded& ended) {
    OperationFacts& facts = state.facts.operations;
    const bool done = std::holds_alternative<Done>(ended.outcome);
    const auto note = [&](OperationId operation, OperationId& succeeded, Instant& retry_at) {
        const auto* refused = std::get_if<Refused>(&ended.outcome);
        if (refused != nullptr && refused->refusal == Refusal::not_possible)
            facts.impossible = operation;
        facts.failure = text_of(ended.outcome);
        if (done) succeeded = operation;
        if (done || facts.impossible == operation) retry_at = Instant{};
    };
    if (const auto* prepare = std::get_if<PrepareData>(&command.body))
        note(prepare->operation, facts.prepared, state.restore.retry_at);
    if (const auto* install = std::get_if<InstallData>(&command.body)) {
        note(install->operation, facts.installed, state.restore.retry_at);
        if (done) forget_former_member(state);
    }
    if (const auto* set = std::get_if<SetDowngrade>(&command.body)) {
        const auto* lowered = std::get_if<VersionLowered>(&ended.result);
        if (lowered != nullptr && facts.downgrade_set != *set)
            facts.version_lowered = lowered->index;
        facts.downgrade_set = done ? std::optional(*set) : std::nullopt;
        facts.failure = text_of(ended.outcome);
    }
    if (const auto* keep = std::get_if<KeepGeneration>(&command.body)) {
        facts.failure = text_of(ended.outcome);
        if (done) facts.kept = keep->generation;
        if (done) state.rollout.retry_at = Instant{};
    }
    if (const auto* refused = std::get_if<Refused>(&ended.outcome);
        std::holds_alternative<HandOver>(command.body) && refused != nullptr &&
        refused->refusal == Refusal::not_possible)
        facts.hand_over_denied_at = state.now;
    // The record is newer now, by this write or by another, so nothing needs to wait.
    if ((std::holds_alternative<WriteRecord>(command.body) && done) ||
        met_a_newer_record(state, command, ended))
        state.request.retry_at = state.restore.retry_at = state.rollout.retry_at =
            state.restart.retry_at = Instant{};
}

}  // namespace

void note_voters(State& state, const MemberList& now) {
    const Facts& facts = state.facts;
    const bool first = !facts.list && !facts.own_list;
    if (first || same_voters(facts.list, now) || same_voters(facts.own_list, now)) return;
    forget_judgement(state.facts, &now);
    state.facts.learners_differed = {};
    state.space.defragmented.clear();  // a new member has a database of its own
}

void fold_outcome(State& state, const CommandEnded& ended) {
    const Command* found = state.in_flight.find(ended.id);
    if (found == nullptr) {
        // The command was given up. But a lease that it brings is renewed until it is released.
        if (const auto* granted = std::get_if<LeaseGranted>(&ended.result))
            state.lease.fence = granted->fence;
        return;
    }
    const Command command = *found;
    state.in_flight.erase(ended.id);
    const bool done = std::holds_alternative<Done>(ended.outcome);
    // After a refusal the voters are still those that were compared.
    if (changes_voters(state.facts, command.body) &&
        !std::holds_alternative<Refused>(ended.outcome))
        forget_judgement(state.facts);
    note_outcome(state, command, done || is_compacted_already(command, ended));
    if (std::holds_alternative<WriteRecord>(command.body))
        state.facts.record_unwritten = !done && !is_conflict(ended);
    if (std::holds_alternative<RepairMembers>(command.body)) {
        // Without an outcome the database may still be replaced, so etcd must not open it.
        state.facts.repair_has_ended = !std::holds_alternative<Unknown>(ended.outcome);
        if (done && state.facts.disk) state.facts.disk->marked_as_removed.clear();
    }
    note_unsafe_revision(state.facts, command, ended);
    if (std::holds_alternative<RebuildEtcd>(command.body))
        state.replica.reason = done ? "" : "the rebuild failed: " + text_of(ended.outcome);
    if (std::holds_alternative<ExamineDisk>(command.body) && !done)
        state.facts.disk_unread = {text_of(ended.outcome), state.facts.disk_unread.times + 1};
    if (std::holds_alternative<SetAsideData>(command.body))
        state.facts.not_set_aside =
            done ? NotSetAside{}
                 : NotSetAside{text_of(ended.outcome), state.facts.not_set_aside.times + 1};
    // New facts are acted on at once; only a repeated command waits.
    const bool recorded = std::holds_alternative<WriteRecord>(command.body) &&
                          state.replica.phase == ReplicaPhase::gathering;
    if (done && (recorded || std::holds_alternative<ExamineDisk>(command.body) ||
                 std::holds_alternative<SetAsideData>(command.body)))
        state.replica.retry_at = state.now;
    // Clients wait for the order that follows the position of this survivor.
    if (done && std::holds_alternative<WriteRecord>(command.body) &&
        stage_of_tie(state.facts) == TieStage::taken_over)
        state.cluster.retry_at = state.now;
    if (met_a_newer_record(state, command, ended)) {
        state.replica.retry_at = state.now;
        state.volume.retry_at = state.now;
        state.cluster.retry_at = state.now;
        state.change.retry_at = state.now;
    }
    note_operation_step(state, command, ended);
    note_tie(state, command, ended, text_of(ended.outcome));
    std::visit(FoldResult{state, command, done}, ended.result);
}

void give_up_overdue(State& state) {
    std::vector<CommandId> overdue;
    for (const auto& [id, command] : state.in_flight)
        if (state.now >= command.deadline + limits::outcome_grace) overdue.push_back(id);
    for (CommandId id : overdue)
        fold_outcome(state, CommandEnded{id, Unknown{"timed out without a result"}, {}});
}

}  // namespace quorate
