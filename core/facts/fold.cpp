#include "core/facts/fold.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/base/limits.hpp"
#include "core/facts/doubts.hpp"
#include "core/facts/evidence.hpp"
#include "core/facts/judging.hpp"
#include "core/facts/memory.hpp"

namespace quorate {
namespace {

// Begins a new life of the agent. It keeps the numbers that must not repeat, what peers reported
// and the newest record; all other facts are gone with the process. Commands that were in flight
// may have ended either way, so every rule checks the facts before it acts.
void begin_life(State& state, const AgentStarted& started) {
    State fresh;
    fresh.seq = state.seq;
    fresh.now = state.now;
    fresh.last_command = state.last_command;
    fresh.facts.settings = started.settings;
    fresh.facts.entropy = started.entropy;
    fresh.facts.fresh_lineage = started.fresh_lineage;
    fresh.facts.started_at = state.now;
    fresh.facts.none_serves_since = state.now;
    fresh.facts.hashes_at = state.now;
    // The memory of other agents stays known, whichever of them runs now.
    fresh.facts.peers = std::move(state.facts.peers);
    fresh.facts.record_before = newest_record(state.facts);
    fresh.facts.found_etcd = started.running;
    fresh.facts.etcd_running = started.running.has_value();
    fresh.facts.etcd_pid = started.running ? started.running->pid : 0;
    state = std::move(fresh);
}

// The report of the volume is needed to judge an etcd that was found running.
bool awaits_adoption(const State& state) {
    return state.facts.found_etcd && state.replica.phase != ReplicaPhase::serving;
}

void note_service(State& state) {
    Facts& facts = state.facts;
    if (some_member_serves(facts)) {
        facts.none_serves_since.reset();
        // How far the log of a running etcd reaches is only certain while no member can commit
        // (S7). Kept until the next loss of quorum, it would hide the writes that were acknowledged
        // in between.
        if (facts.etcd_running && facts.disk && facts.disk->in_use && !awaits_adoption(state))
            facts.disk.reset();
    } else if (!facts.none_serves_since) {
        facts.none_serves_since = state.now;
    }
}

// Indexes of another cluster or epoch are not comparable with these.
void note_commit(Facts& facts, const MemberStatus& status) {
    if (!facts.record || facts.record->cluster_id.value == 0) return;
    if (!status.answers || status.cluster_id != facts.record->cluster_id) return;
    CommitSeen& seen = facts.commit_seen;
    if (seen.epoch != facts.record->epoch) seen = CommitSeen{facts.record->epoch, LogIndex{}};
    seen.index = std::max(seen.index, status.index);
}

void fold_probe(State& state, const ReplicaProbed& seen) {
    ProbeFact& probe = state.facts.probes[seen.ordinal];
    const bool first = probe.at == Instant{};
    const bool was_healthy = !first && healthy(probe.status);
    const bool is_healthy = healthy(seen.status);
    if (is_healthy && !was_healthy) probe.healthy_since = state.now;
    // A replica that could not be asked may have served all the while, so its silence begins now.
    const bool was_asked = !probe.status.unresolved;
    if (!is_healthy && (was_healthy || first || !was_asked)) probe.quiet_since = state.now;
    probe.status = seen.status;
    probe.at = state.now;
    note_commit(state.facts, seen.status);
    note_service(state);
}

// `seen` is older than `known`, or missing. A record of replicas that gather for another cluster
// counts as older than that of a founded one: those replicas found no record and know of no
// cluster. A stage never returns within an epoch, whereas a revision can be reached again from an
// older record.
bool goes_back(const ClusterRecord& known, const std::optional<ClusterRecord>& seen) {
    if (!seen) return true;
    if (seen->lineage != known.lineage) return is_founded(known) && !is_founded(*seen);
    return std::tuple(seen->epoch, seen->stage, seen->revision) <
           std::tuple(known.epoch, known.stage, known.revision);
}

void note_behind(State& state, const std::optional<ClusterRecord>& there) {
    Facts& facts = state.facts;
    if (!facts.record_there) facts.record_behind_at = state.now;
    facts.record_there = there ? there->revision : RecordRevision{};
    facts.record_older = facts.record ? std::nullopt : there;
}

// The copy on a volume is from before its start was confirmed. An etcd that runs on the volume
// proves that the confirmation was written.
ClusterRecord copy_on(const VolumeIdentity& volume, const Facts& facts) {
    ClusterRecord copy = *volume.record;
    ReplicaEntry* entry = copy.replicas.find(volume.ordinal);
    if (!facts.found_etcd || entry == nullptr || entry->nonce_next != volume.nonce) return copy;
    entry->nonce = std::exchange(entry->nonce_next, Nonce{});
    entry->high_water_final = false;
    ++copy.revision.value;
    return copy;
}

// Uses the record that earlier lives of this agent, or the last start on this volume, have left. It
// counts only if the volume belongs to the same cluster: a journal may be left from another one.
void vouch_for_record(State& state) {
    Facts& facts = state.facts;
    if (!facts.disk || !facts.disk->identity) return;
    const VolumeIdentity& volume = *facts.disk->identity;
    auto& before = facts.record_before;
    // The copy on a volume without data does not count: it may be from before the first start, and
    // what ran since is lost.
    const bool copied = volume.record && facts.disk->shape != DiskShape::empty;
    if (copied) {
        ClusterRecord copy = copy_on(volume, facts);
        if (!before || before->lineage != volume.lineage || goes_back(copy, before))
            before = std::move(copy);
    }
    const bool ours = before && before->lineage == volume.lineage;
    if (!ours || !facts.record_known || !facts.record_unreadable.empty()) return;
    if (goes_back(*before, facts.record)) {
        if (!facts.record_there) note_behind(state, facts.record);
        facts.record = with_starts_since(std::move(*before), facts);
        facts.record_older.reset();
    }
    before.reset();
}

// The members that the older record names serve, and this volume holds nothing that could prove the
// newer one: the volumes that could are gone, so nothing will put it back.
void accept_older_record(Facts& facts) {
    const auto& older = facts.record_older;
    if (!older || older->stage != RecordStage::formed || !facts.disk ||
        facts.disk->shape != DiskShape::empty)
        return;
    const bool serves =
        std::any_of(facts.probes.begin(), facts.probes.end(), [&](const auto& probe) {
            const MemberStatus& status = probe.second.status;
            return status.serves && status.cluster_id == older->cluster_id;
        });
    if (!serves) return;
    facts.record = std::exchange(facts.record_older, std::nullopt);
    facts.record_before.reset();
    facts.record_there.reset();
    facts.record_behind_at = Instant{};
}

void take_record(State& state, const RecordSeen& seen) {
    Facts& facts = state.facts;
    const auto& newest = facts.record ? facts.record : facts.record_before;
    const bool gathers_anew =
        !facts.record && newest && seen.record && seen.record->lineage != newest->lineage;
    if (newest && goes_back(*newest, seen.record) && !gathers_anew)
        return note_behind(state, seen.record);
    facts.record_there.reset();
    facts.record_older.reset();
    facts.record_behind_at = Instant{};
    facts.record = seen.record;
    if (newest_record(facts) == facts.record) facts.record_before.reset();
    if (!facts.record || !facts.record->rebuild) {
        facts.rebuild_seen_at = Instant{};
        return;
    }
    if (facts.rebuild_seen_at == Instant{}) facts.rebuild_seen_at = state.now;
    // An approval is valid for one order. If that order is taken back, a new one needs a new
    // approval.
    facts.approved_token.reset();
}

void fold_record(State& state, const RecordSeen& seen) {
    state.facts.record_known = true;
    state.facts.record_unreadable = seen.unreadable;
    if (!seen.unreadable.empty()) return;
    take_record(state, seen);
    vouch_for_record(state);
}

// The parts of the record whose age the rules for operations measure.
struct Progress {
    OperationId operation;
    OperationStage stage = OperationStage::open;
    std::optional<Ordinal> turn;
    bool holds_etcd = false;
    Epoch epoch;
};
Progress progress_of(const Facts& facts) {
    Progress progress;
    if (!facts.record) return progress;
    progress.turn = facts.record->turn;
    progress.epoch = facts.record->epoch;
    progress.holds_etcd = restore_holds_etcd(facts);
    if (const auto& operation = facts.record->operation) {
        progress.operation = operation->id;
        progress.stage = operation->stage;
    }
    return progress;
}
void note_progress(State& state, const Progress& before) {
    Facts& facts = state.facts;
    const Progress now = progress_of(facts);
    // A change of the old cluster's members would take the seed of the new one for its target.
    if (now.epoch != before.epoch) state.change = ChangeState{};
    if (now.turn != before.turn) facts.operations.turn_seen_at = state.now;
    if (now.operation == before.operation && now.stage == before.stage) return;
    facts.operations.stage_seen_at = state.now;
    facts.operations.failure.clear();
    // A new stage is acted on at once; only a repeated command waits.
    state.restore.retry_at = state.rollout.retry_at = Instant{};
    // The members were stopped on purpose, so their silence until now is no loss of quorum.
    if (before.holds_etcd && !now.holds_etcd && facts.none_serves_since)
        facts.none_serves_since = state.now;
}

// A report that is older than the last one, or of another cluster, changes nothing. Until this
// agent has a founded cluster in its record, every report counts, because it says whether its
// sender knows of one.
// Another agent reports that this member's log has grown since its last report. So the member
// served meanwhile, and is only out of this agent's reach. Both reports must be from after it fell
// silent here: the first one may only catch up with what happened before.
void note_life_elsewhere(State& state, Ordinal ordinal, const PeerFact& before,
                         const Remembered& known, const Remembered& reported) {
    ProbeFact* probe = state.facts.probes.find(ordinal);
    if (probe == nullptr || healthy(probe->status) || before.at <= probe->quiet_since) return;
    if (known.member_id == reported.member_id && known.epoch == reported.epoch &&
        known.position < reported.position)
        probe->quiet_since = state.now;
}

void fold_report(State& state, const PeerReported& seen) {
    Facts& facts = state.facts;
    const std::size_t known = facts.settings.addressable();
    if (seen.from == facts.settings.self || seen.from.value >= known) return;
    const Lineage& lineage = seen.report.lineage;
    if (facts.record && is_founded(*facts.record) && lineage != facts.record->lineage) return;
    PeerFact fact;
    const PeerFact* before = facts.peers.find(seen.from);
    // A sender that does not know its cluster yet, after a restart, takes back nothing that it
    // reported before.
    if (before != nullptr && (before->report.lineage == lineage || lineage.value.empty()))
        fact = *before;
    PeerReport& known_report = fact.report;
    if (known_report.boot == seen.report.boot && seen.report.sequence <= known_report.sequence)
        return;
    if (!lineage.value.empty()) known_report.lineage = lineage;
    known_report.founded = seen.report.founded;
    known_report.record = seen.report.record;
    known_report.reach = seen.report.reach;
    known_report.boot = seen.report.boot;
    known_report.sequence = seen.report.sequence;
    note_life_elsewhere(state, seen.from, fact, known_report.self, seen.report.self);
    remember(known_report.self, seen.report.self);
    for (const auto& [ordinal, remembered] : seen.report.others) {
        if (ordinal.value >= known) continue;
        Remembered& so_far = known_report.others[ordinal];
        note_life_elsewhere(state, ordinal, fact, so_far, remembered);
        remember(so_far, remembered);
    }
    take_finding(facts, fact, seen.report.content, state.now);
    fact.at = state.now;
    facts.peers[seen.from] = std::move(fact);
}

// An examination that began while etcd ran says nothing about the volume after its exit, so its
// result is not awaited.
void forget_examination(State& state) {
    state.facts.disk.reset();
    state.facts.disk_unread = {};
    std::vector<CommandId> begun;
    for (const auto& [id, command] : state.in_flight)
        if (std::holds_alternative<ExamineDisk>(command.body)) begun.push_back(id);
    for (const CommandId id : begun)
        state.in_flight.erase(id);
}

void fold_exit(State& state, const EtcdExited& seen) {
    Facts& facts = state.facts;
    facts.not_set_aside = {};
    facts.etcd_running = false;
    facts.list_current = false;  // this replica's etcd no longer reports changes
    facts.etcd_pid = 0;
    facts.found_etcd.reset();
    facts.last_exit = seen.exit;
    facts.exited_at = state.now;
    ++facts.exits;
    forget_examination(state);
    // No other process answers on this replica's port, and the next probe may be some time away.
    if (ProbeFact* own = facts.probes.find(facts.settings.self); own && healthy(own->status)) {
        own->status = MemberStatus{};
        own->quiet_since = state.now;
        own->at = state.now;
        note_service(state);
    }
}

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

// When the voters change, what was found of the old ones no longer counts. Both lists, the
// linearizable one and that of this replica's etcd, report each change; the second report is
// ignored. No set of voters ever comes back.
void note_voters(State& state, const MemberList& now) {
    const Facts& facts = state.facts;
    const bool first = !facts.list && !facts.own_list;
    if (first || same_voters(facts.list, now) || same_voters(facts.own_list, now)) return;
    forget_judgement(state.facts, &now);
    state.facts.learners_differed = {};
    state.space.defragmented.clear();  // a new member has a database of its own
}

// The command was issued before this agent slept. How old its result is cannot be known, and
// another agent may have compared since (S12).
bool was_slept_through(const Facts& facts, const Command& command) {
    return command.deadline - facts.settings.policy.command_deadline < facts.slept_at;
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

Reach reach_of(const DiskReport& disk) {
    if (disk.shape != DiskShape::whole || !disk.identity) return {};
    return {disk.identity->epoch, disk.last, disk.commit};
}

struct FoldResult {
    State& state;
    const Command& command;
    bool done;

    void operator()(const Nothing&) const {}
    void operator()(const DiskReport& report) const {
        if (done) state.facts.reach = reach_of(report);
        if (done && (!state.facts.etcd_running || awaits_adoption(state)))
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
            judge_hashes(state.facts, without_removed(state.facts, compared), state.now);
        }
    }

  private:
    // Members that agreed before may differ by now, whatever the outdated result says. A doubt
    // stays.
    void forget_what_was_equal() const {
        if (!of_a_learner(state, command) && !judged_bad(state.facts))
            forget_judgement(state.facts);
    }
};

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
    if (changes_members(command.body)) facts.list_current = false;
    if (std::holds_alternative<ListMembers>(command.body)) {
        facts.list_at = state.now;
        facts.list_refused_at = done ? Instant{} : state.now;
    }
    if (std::holds_alternative<ExamineDisk>(command.body)) {
        facts.examined_at = state.now;
        if (done) facts.disk_unread = {};
    }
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

bool is_conflict(const CommandEnded& ended) {
    const auto* refused = std::get_if<Refused>(&ended.outcome);
    return refused != nullptr && refused->refusal == Refusal::conflict;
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
    if (const auto* keep = std::get_if<KeepGeneration>(&command.body)) {
        facts.failure = text_of(ended.outcome);
        if (done) facts.kept = keep->generation;
        if (done) state.rollout.retry_at = Instant{};
    }
    // The record is newer now, by this write or by another, so nothing needs to wait.
    if (std::holds_alternative<WriteRecord>(command.body) && (done || is_conflict(ended)))
        state.request.retry_at = state.restore.retry_at = state.rollout.retry_at =
            state.restart.retry_at = Instant{};
}

void fold_outcome(State& state, const CommandEnded& ended) {
    const Command* found = state.in_flight.find(ended.id);
    if (found == nullptr) return;  // of an earlier life, or given up before: not awaited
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
    // After a conflict there is a newer record to act on, so nothing waits.
    if (is_conflict(ended) && std::holds_alternative<WriteRecord>(command.body)) {
        state.replica.retry_at = state.now;
        state.volume.retry_at = state.now;
        state.cluster.retry_at = state.now;
        state.change.retry_at = state.now;
    }
    note_operation_step(state, command, ended);
    std::visit(FoldResult{state, command, done}, ended.result);
}

// An adapter must report an outcome by the deadline. Some time after that the core gives the
// command up.
void give_up_overdue(State& state) {
    std::vector<CommandId> overdue;
    for (const auto& [id, command] : state.in_flight)
        if (state.now >= command.deadline + limits::outcome_grace) overdue.push_back(id);
    for (CommandId id : overdue)
        fold_outcome(state, CommandEnded{id, Unknown{"timed out without a result"}, {}});
}

// After a sleep of the agent or its machine, the agent acts on nothing that it knew before (S12).
void note_sleep(State& state, Instant now) {
    Facts& facts = state.facts;
    if (!overslept(state, now)) return;
    facts.slept_at = now;
    facts.list_current = false;
    keep_findings(facts, state.now, now);
    // The answers to what was asked before the sleep are on their way, among them that etcd runs.
    for (auto& [id, command] : state.in_flight)
        command.deadline = std::max(command.deadline, now);
}

// Time in which this agent did not run does not count as silence of its peers.
void note_absence(State& state, const Event& event) {
    if (std::holds_alternative<AgentStarted>(event.observation))
        keep_findings(state.facts, state.now, event.at);
    else
        note_sleep(state, event.at);
}

struct Fold {
    State& state;

    void operator()(const AgentStarted& seen) const { begin_life(state, seen); }
    // Replicas without an address are left out: they can be neither probed nor added.
    void operator()(const DesiredSeen& seen) const {
        state.facts.desired = seen.desired;
        state.facts.desired_unread = false;
        state.facts.desired->replicas =
            std::min(seen.desired.size(), state.facts.settings.addressable());
    }
    void operator()(const RecordSeen& seen) const { fold_record(state, seen); }
    void operator()(const ReplicaProbed& seen) const { fold_probe(state, seen); }
    void operator()(const MembersSeen& seen) const {
        note_voters(state, seen.list);
        state.facts.own_list = seen.list;
        state.facts.list_current = false;
    }
    void operator()(const EtcdExited& seen) const { fold_exit(state, seen); }
    void operator()(const LeaseLost& seen) const {
        if (seen.fence == state.lease.fence) state.lease.fence = Fence{};
    }
    void operator()(const TimerFired&) const { state.wake_at.reset(); }
    void operator()(const StopRequested& seen) const {
        const bool defers = seen.may_wait && !seen.desired_unread && !state.facts.stop_requested;
        state.facts.stop_is_deferred = defers;
        state.facts.stop_requested = !defers;
        state.facts.desired_unread = seen.desired_unread;
    }
    void operator()(const RecoveryApproved& seen) const { state.facts.approved_token = seen.token; }
    void operator()(const OperationRequested& seen) const {
        state.facts.operations.request = seen.operation;
        state.facts.operations.requested_at = state.now;
    }
    void operator()(const CancelRequested& seen) const {
        state.facts.operations.cancel = seen.operation;
        state.facts.operations.cancel_at = state.now;
    }
    void operator()(const HealthChecked& seen) const { state.facts.health_problem = seen.problem; }
    void operator()(const CommandEnded& seen) const { fold_outcome(state, seen); }
    void operator()(const PeerReported& seen) const { fold_report(state, seen); }
    void operator()(const UnknownObservation& seen) const {
        state.facts.halted_because = "event type " + std::to_string(seen.tag);
    }
};

}  // namespace

void forget_unprobed(State& state) {
    std::vector<Ordinal> unprobed;
    for (const auto& [ordinal, probe] : state.facts.probes)
        if (std::find(state.probed.begin(), state.probed.end(), ordinal) == state.probed.end())
            unprobed.push_back(ordinal);
    for (const Ordinal ordinal : unprobed)
        state.facts.probes.erase(ordinal);
    note_service(state);
}

void fold(State& state, const Event& event) {
    note_absence(state, event);
    state.seq = event.seq;
    state.now = event.at;
    const bool begins_life = std::holds_alternative<AgentStarted>(event.observation);
    const Progress before = begins_life ? Progress{} : progress_of(state.facts);
    std::visit(Fold{state}, event.observation);
    give_up_overdue(state);
    accept_older_record(state.facts);
    note_progress(state, before);
}

}  // namespace quorate
