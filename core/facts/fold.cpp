#include "core/facts/fold.hpp"

#include <algorithm>
#include <utility>

#include "core/facts/acknowledged.hpp"
#include "core/facts/doubts.hpp"
#include "core/facts/evidence.hpp"
#include "core/facts/fold_outcome.hpp"
#include "core/facts/fold_record.hpp"
#include "core/facts/generation.hpp"
#include "core/facts/history.hpp"
#include "core/facts/judging.hpp"
#include "core/facts/memory.hpp"
#include "core/facts/sizes.hpp"
#include "core/facts/tie.hpp"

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
    // An etcd that outlives its agent runs on with the generation that it had.
    if (started.running && started.settings.generation != OperationId{} &&
        state.facts.settings.generation == unkept_generation)
        fresh.facts.settings.generation = unkept_generation;
    fresh.facts.entropy = started.entropy;
    fresh.facts.fresh_lineage = started.fresh_lineage;
    fresh.facts.started_at = state.now;
    fresh.facts.none_serves_since = state.now;
    fresh.facts.hashes_at = state.now;
    // The memory of other agents stays known, whichever of them runs now.
    fresh.facts.peers = std::move(state.facts.peers);
    fresh.facts.record_before = newest_record(state.facts);
    fresh.facts.space.live_sizes = std::move(state.facts.space.live_sizes);
    fresh.facts.space.defragments_at_start = state.restart.defragments && !started.running;
    fresh.facts.space.was_defragmented = state.restart.defragments;
    // An approved repair may begin with a planned restart of this agent (Y24).
    if (state.restart.phase == RestartPhase::ending)
        fresh.facts.repairs.approvals = std::move(state.facts.repairs.approvals);
    fresh.facts.found_etcd = started.running;
    if (started.running && started.running->pid == state.facts.etcd_pid) {
        fresh.facts.voters_reached = state.facts.voters_reached;
        fresh.facts.tie = std::move(state.facts.tie);
    }
    fresh.facts.etcd_running = started.running.has_value();
    fresh.facts.etcd_pid = started.running ? started.running->pid : 0;
    state = std::move(fresh);
}

void note_service(State& state) {
    Facts& facts = state.facts;
    if (some_member_serves(facts)) {
        facts.none_serves_since.reset();
        facts.backup = {};
        facts.tie.stage = TieStage::open;
        facts.tie.failure.clear();
        // How far the log of a running etcd reaches is only certain while no member can commit
        // (S7). Kept until the next loss of quorum, it would hide the writes that were acknowledged
        // in between.
        if (facts.etcd_running && facts.disk && facts.disk->in_use && !awaits_reattachment(state))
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

void forget_approval(Facts& facts, Ordinal replica) {
    std::erase_if(facts.repairs.approvals,
                  [&](const RepairApproval& one) { return one.of.replica == replica; });
}

void fold_probe(State& state, const ReplicaProbed& seen) {
    ProbeFact& probe = state.facts.probes[seen.ordinal];
    const bool first = probe.at == Instant{};
    const bool was_healthy = !first && healthy(probe.status);
    const bool is_healthy = healthy(seen.status);
    if (is_healthy && !was_healthy) probe.healthy_since = state.now;
    if (is_healthy && !was_healthy) forget_approval(state.facts, seen.ordinal);
    // A replica that could not be asked may have served all the while, so its silence begins now.
    const bool was_asked = !probe.status.unresolved;
    if (!is_healthy && (was_healthy || first || !was_asked)) probe.quiet_since = state.now;
    // A voter that has kept its vote while it was away needs time to serve again.
    if (probe.status.machine_is_away && !seen.status.machine_is_away) probe.quiet_since = state.now;
    if (seen.ordinal == state.facts.settings.self) {
        if (is_healthy) state.facts.repeated_exit = {};
        if (is_healthy && state.facts.reach) state.facts.reach->revision = {};
        if (state.facts.etcd_running) note_own_history(state.facts.history, seen.status);
        note_sizes(state, probe, seen.status);
    } else if (!seen.status.answers) {
        note_defragmentation(state, seen.ordinal, probe.status);
    }
    probe.status = seen.status;
    probe.at = state.now;
    note_commit(state.facts, seen.status);
    note_voters_reached(state.facts);
    correct_memories_of(state, seen.ordinal);
    note_largest_file(state.facts);
    note_service(state);
}

// The parts of the record whose age the rules for operations measure.
struct Progress {
    OperationId operation;
    OperationStage stage = OperationStage::open;
    std::optional<Ordinal> turn;
    bool holds_etcd = false;
    Epoch epoch;
    std::optional<Maintenance> maintenance;
};
Progress progress_of(const Facts& facts) {
    Progress progress;
    if (!facts.record) return progress;
    progress.turn = facts.record->turn;
    progress.epoch = facts.record->epoch;
    progress.maintenance = facts.record->maintenance;
    progress.holds_etcd = restore_holds_etcd(facts);
    if (const auto& operation = facts.record->operation) {
        progress.operation = operation->id;
        progress.stage = operation->stage;
    }
    return progress;
}
// Of the newest record, which may be one of an earlier life.
struct KnownOperation {
    OperationId id;
    OperationStage stage = OperationStage::open;
};
KnownOperation known_operation(const Facts& facts) {
    const auto& record = newest_record(facts);
    if (!record || !record->operation) return {};
    return {record->operation->id, record->operation->stage};
}
// A record that went back may have no operation at all.
bool record_lacks(const Facts& facts, OperationId operation) {
    return newest_record(facts) && known_operation(facts).id != operation;
}
void note_replaced_rollout(Facts& facts, const KnownOperation& before) {
    const bool was_kept =
        before.stage == OperationStage::committed || before.stage == OperationStage::done;
    Settings& settings = facts.settings;
    if (record_lacks(facts, before.id) && !was_kept && before.id != OperationId{} &&
        settings.generation == before.id && settings.generation_failure.empty())
        settings.generation = unkept_generation;
}
// The agent chose its generation before it began, perhaps by a record that had gone back.
void check_first_generation(Facts& facts) {
    Settings& settings = facts.settings;
    if (!facts.found_etcd && settings.generation != OperationId{} &&
        record_lacks(facts, settings.generation) && settings.generation_failure.empty())
        settings.generation = unkept_generation;
}
void note_progress(State& state, const Progress& before) {
    Facts& facts = state.facts;
    const Progress now = progress_of(facts);
    // A change of the old cluster's members would take the seed of the new one for its target.
    if (now.epoch != before.epoch) {
        state.change = ChangeState{};
        facts.list_current = false;
    }
    if (before.epoch != Epoch{} && before.epoch < now.epoch) note_new_epoch(state);
    if (now.turn != before.turn) facts.operations.turn_seen_at = state.now;
    if (now.maintenance != before.maintenance) facts.repairs.maintenance_seen_at = state.now;
    if (now.operation == before.operation && now.stage == before.stage) return;
    facts.operations.stage_seen_at = state.now;
    facts.operations.failure.clear();
    // A new stage is acted on at once; only a repeated command waits.
    state.restore.retry_at = state.rollout.retry_at = Instant{};
    // The members were stopped on purpose, so their silence until now is no loss of quorum.
    if (before.holds_etcd && !now.holds_etcd && facts.none_serves_since)
        facts.none_serves_since = state.now;
}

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

// A voter that has kept its vote for its site needs time to serve after its agent has returned. An
// agent with a site is posted within two heartbeats, unless it was away.
void note_return_to_site(State& state, const PeerReported& seen, const PeerFact& before) {
    ProbeFact* probe = state.facts.probes.find(seen.from);
    if (seen.report.site.empty() || probe == nullptr || healthy(probe->status)) return;
    const Policy& policy = state.facts.settings.policy;
    const Span gap = state.now - before.at;
    if (gap > policy.heartbeat_period * 3 ||
        (before.report.boot != seen.report.boot && gap >= policy.unresponsive_after))
        probe->quiet_since = state.now;
}

bool remembers_less(const PeerReport& report, const PeerReport& earlier, Ordinal replica) {
    const Remembered* now = report.others.find(replica);
    const Remembered* then = earlier.others.find(replica);
    return now != nullptr && then != nullptr && now->epoch == then->epoch &&
           now->member_id == then->member_id && now->position < then->position;
}

// A report that is older than the last one, or of another cluster, changes nothing. Until this
// agent has a founded cluster in its record, every report counts, because it says whether its
// sender knows of one.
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
    note_return_of_peer(state, seen, fact);
    note_return_to_site(state, seen, fact);
    // Within one life an agent forgets nothing, so a lower position is one that it has corrected.
    const bool is_same_life = known_report.boot == seen.report.boot;
    if (!lineage.value.empty()) known_report.lineage = lineage;
    known_report.founded = seen.report.founded;
    known_report.record = seen.report.record;
    known_report.reach = seen.report.reach;
    known_report.sync_time = seen.report.sync_time;
    known_report.feature_level = seen.report.feature_level;
    known_report.site = seen.report.site;
    known_report.first_served = seen.report.first_served;
    // A later life cannot correct what it never knew. So `boot` stays that of the life which gave
    // the evidence about this volume, until the later life knows as much.
    if (is_same_life || !remembers_less(seen.report, known_report, facts.settings.self)) {
        known_report.boot = seen.report.boot;
        known_report.sequence = seen.report.sequence;
    }
    note_life_elsewhere(state, seen.from, fact, known_report.self, seen.report.self);
    remember(known_report.self, seen.report.self);
    if (serves_beside(facts, seen.from)) correct(known_report.self, seen.report.self);
    for (const auto& [ordinal, remembered] : seen.report.others) {
        if (ordinal.value >= known) continue;
        Remembered& so_far = known_report.others[ordinal];
        note_life_elsewhere(state, ordinal, fact, so_far, remembered);
        remember(so_far, remembered);
        if (is_same_life) correct(so_far, remembered);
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

void note_repeated_exit(State& state, const ChildExit& exit) {
    if (exit.exit_class != ExitClass::unknown) return;
    if (state.facts.settings.policy.damaged_after == Span{}) return;
    std::string text = exit.last_line;
    std::erase_if(text, [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); });
    RepeatedExit& repeated = state.facts.repeated_exit;
    if (repeated.times == 0 || repeated.text != text) repeated = {std::move(text), 0, state.now};
    ++repeated.times;
}

void fold_exit(State& state, const EtcdExited& seen) {
    Facts& facts = state.facts;
    facts.not_set_aside = {};
    facts.etcd_running = false;
    facts.list_current = false;  // this replica's etcd no longer reports changes
    facts.etcd_pid = 0;
    facts.found_etcd.reset();
    facts.voters_reached = {};
    facts.last_exit = seen.exit;
    facts.exited_at = state.now;
    ++facts.exits;
    facts.damage.clear();
    facts.space.wasteful_since.reset();
    note_repeated_exit(state, seen.exit);
    forget_examination(state);
    // No other process answers on this replica's port, and the next probe may be some time away.
    if (ProbeFact* own = facts.probes.find(facts.settings.self); own && healthy(own->status)) {
        own->status = MemberStatus{};
        own->quiet_since = state.now;
        own->at = state.now;
        note_service(state);
    }
}

// After a sleep of the agent or its machine, the agent acts on nothing that it knew before (S12).
void note_sleep(State& state, Instant now) {
    Facts& facts = state.facts;
    if (!overslept(state, now)) return;
    facts.slept_at = now;
    facts.list_current = false;
    // What an earlier life received is about to look new, and must then end no doubt.
    for (auto& [ordinal, peer] : facts.peers)
        if (peer.report.content && peer.content_at <= facts.started_at)
            peer.report.content->agreed.clear();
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
            std::min(seen.desired.replicas, state.facts.settings.addressable());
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
        if (defers && seen.waits_at_most != Span{} && !state.facts.stop_limit)
            state.facts.stop_limit = {state.now, seen.waits_at_most};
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
    void operator()(const HealthChecked& seen) const {
        Facts& facts = state.facts;
        facts.health_problem = seen.problem;
        facts.damage = facts.etcd_running ? seen.damage : "";
        if (!seen.storage_fails)
            facts.storage_fails_since.reset();
        else if (!facts.storage_fails_since)
            facts.storage_fails_since = state.now;
    }
    void operator()(const FormerDataSeen& seen) const { state.facts.former_data = seen.folders; }
    void operator()(const SyncsTimed& seen) const { state.facts.syncs = seen; }
    void operator()(const RepairsSet& seen) const {
        state.facts.settings.policy.asks_first = seen.asks_first;
    }
    void operator()(const LeaderSiteSet& seen) const {
        state.facts.settings.leader_site = seen.site;
    }
    void operator()(const TiebreakSet& seen) const {
        state.facts.settings.tiebreak = seen.tiebreak;
    }
    void operator()(const RepairApproved& seen) const {
        forget_approval(state.facts, seen.replica);
        state.facts.repairs.approvals.push_back({seen, state.now});
    }
    void operator()(const MaintenanceRequested& seen) const {
        state.facts.repairs.request = seen;
        state.facts.repairs.requested_at = state.now;
    }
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
    const KnownOperation operation = known_operation(state.facts);
    const bool knew_record = state.facts.record_known;
    std::visit(Fold{state}, event.observation);
    give_up_overdue(state);
    accept_older_record(state.facts);
    look_for_history_conflict(state.facts);
    note_progress(state, before);
    note_replaced_rollout(state.facts, operation);
    if (!knew_record && state.facts.record_known) check_first_generation(state.facts);
}

}  // namespace quorate
