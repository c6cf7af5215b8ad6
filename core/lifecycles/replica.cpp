#include "core/lifecycles/replica.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/limits.hpp"
#include "core/facts/evidence.hpp"
#include "core/facts/history.hpp"
#include "core/facts/memory.hpp"
#include "core/lifecycles/table.hpp"
#include "core/model/lost_writes.hpp"
#include "core/rules/admission.hpp"
#include "core/rules/found_etcd.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/looking.hpp"
#include "core/rules/operations.hpp"
#include "core/rules/record_edits.hpp"
#include "core/rules/repairs.hpp"
#include "core/rules/take_over.hpp"
#include "core/rules/volume_table.hpp"

namespace quorate {
namespace {

// The verdict of the volume table, which is looked up once for all conditions.
struct View {
    const State& state;
    VolumeFinding volume;
    operator const State&() const { return state; }
};

// In several phases.

bool retry_is_due(const State& state) { return state.now >= state.replica.retry_at; }
bool may_write(const State& state) { return !record_is_busy(state) && retry_is_due(state); }
bool cannot_write(const State& state) { return !may_write(state); }
bool agent_is_to_stop(const State& state) { return state.facts.stop_requested; }
bool agent_may_stop(const State& state) { return may_stop(state.facts); }
bool record_is_missing(const State& state) { return !state.facts.record; }
// The first older record may be a stale read; a newer one may follow.
bool older_record_stays(const State& state) {
    const Facts& facts = state.facts;
    return facts.record_there &&
           state.now >= facts.record_behind_at + facts.settings.policy.retry_period;
}
// The replica goes back to examining, where X04 puts the newer record back. While serving, R27
// does.
bool store_stays_behind(const State& state) {
    return state.facts.record && older_record_stays(state);
}
bool rebuild_is_ordered(const State& state) {
    return state.facts.record && state.facts.record->rebuild;
}
bool another_is_rebuilt_from(const State& state) {
    return rebuild_is_ordered(state) &&
           state.facts.record->rebuild->survivor != state.facts.settings.self;
}

// While examining, with an etcd that an earlier life of this agent has started.

bool found_etcd_is_own(const State& state) {
    return reattachment_of(state) == Reattachment::reattach;
}
bool found_etcd_is_unconfirmed(const State& state) {
    return reattachment_of(state) == Reattachment::examine && !in_flight<ExamineDisk>(state) &&
           retry_is_due(state) && state.now >= may_examine_at(state);
}

// While gathering.

bool cluster_is_founded(const State& state) {
    return state.facts.record && state.facts.record->stage != RecordStage::gathering;
}
bool empty_volume_is_unrecorded(const State& state) {
    const ReplicaEntry* entry = own_entry(state.facts);
    return entry == nullptr || entry->claim != VolumeClaim::empty ||
           entry->nonce_next != next_nonce(state) || entry->answers != nonce_to_answer(state.facts);
}
bool empty_volume_cannot_be_recorded(const State& state) {
    return empty_volume_is_unrecorded(state) && !retry_is_due(state);
}
bool another_agent_knows_a_cluster(const State& state) {
    return knows_a_cluster(state.facts).has_value();
}
// A cluster that is to begin with data is never founded empty, also when its restore has failed.
bool founders_may_be_named(const State& state) {
    const Facts& facts = state.facts;
    return facts.settings.begins_with.empty() && facts.record && !facts.record->operation &&
           cluster_may_begin(state) && retry_is_due(state);
}

// While claiming.

bool volume_is_claimed(const State& state) { return state.volume.phase == VolumePhase::claimed; }
bool record_gives_no_identity(const State& state) {
    const ReplicaEntry* entry = own_entry(state.facts);
    return entry == nullptr || !may_run_etcd(entry->claim);
}
// A report that came after the volume was judged. Once etcd runs it is too late (S5).
bool others_know_more(const State& state) {
    const auto remembered = remembered_of_self(state.facts);
    const bool behind =
        remembered && state.facts.disk && state.facts.disk->last < remembered->what.position;
    // Once the start is confirmed, the record no longer says where a clean stop closed the log.
    const ReplicaEntry* entry = own_entry(state.facts);
    const bool confirmed = entry != nullptr && entry->nonce == state.volume.nonce;
    return behind || (!confirmed && lost_commit(state.facts));
}
// The store may get the record of another cluster at any step of a claim. Its entry for this
// replica knows nothing of the data, nor of the nonce that was announced.
bool record_was_exchanged(const State& state) {
    const Facts& facts = state.facts;
    const bool has_foreign_data = facts.disk && facts.disk->shape != DiskShape::empty &&
                                  facts.disk->identity &&
                                  facts.disk->identity->lineage != facts.record->lineage;
    const VolumeState& volume = state.volume;
    const ReplicaEntry& entry = *own_entry(facts);
    const bool has_announced =
        volume.phase == VolumePhase::stamping || volume.phase == VolumePhase::confirming;
    return has_foreign_data ||
           (has_announced && entry.nonce_next != volume.nonce && entry.nonce != volume.nonce);
}
// The volume may have been judged by a record from a stale cache. The write that announces the
// nonce succeeds only on the current record, so the volume must pass on that one too (S5).
bool newer_record_refutes_volume(const State& state) {
    const Facts& facts = state.facts;
    if (record_was_exchanged(state)) return true;
    if (state.volume.phase != VolumePhase::announcing || !facts.disk || !facts.desired ||
        own_entry(facts)->nonce_next == state.volume.nonce)
        return false;
    const RecoveryVerdict verdict = recovery_row(facts).verdict;
    return verdict == RecoveryVerdict::set_aside || verdict == RecoveryVerdict::ask_admission ||
           admission_is_in_doubt(facts);
}
bool start_is_pointless(const State& state) {
    return state.facts.stop_requested && !departing(state.facts) &&
           state.volume.phase != VolumePhase::stamping;
}

bool restore_stops_etcd(const State& state) { return restore_holds_etcd(state.facts); }

// While serving.

bool etcd_is_at_rest(const State& state) {
    const ProcessPhase phase = state.process.phase;
    return phase == ProcessPhase::stopped || phase == ProcessPhase::backing_off;
}
bool exited_etcd_is_at_rest(const State& state) {
    return state.facts.exits != state.replica.exits_seen && !state.facts.etcd_running &&
           etcd_is_at_rest(state);
}
// The name under which data is set aside that etcd refused; empty: this exit says nothing about the
// data, or the volume must be examined before its data is moved.
std::string condemned_by(ExitClass exit) {
    switch (exit) {
        case ExitClass::already_bootstrapped:
            return "already-bootstrapped";
        case ExitClass::log_lost:
            return "log-lost";
        case ExitClass::wal_damaged:
            return "wal-damaged";
        case ExitClass::db_damaged:
            return "db-damaged";
        case ExitClass::data_inconsistent:
            return "data-differs-from-peers";
        case ExitClass::removed:
        case ExitClass::stopped:
        case ExitClass::killed:
        case ExitClass::not_admitted:
        case ExitClass::peers_unreachable:
        case ExitClass::older_binary:
        case ExitClass::disk_full:
        case ExitClass::disk_refused:
        case ExitClass::address_in_use:
        case ExitClass::bad_arguments:
        case ExitClass::unknown:
            return {};
    }
    return {};
}
bool etcd_refused_its_data(const State& state) {
    const Facts& facts = state.facts;
    if (is_adopting(facts.record)) return false;
    return exited_etcd_is_at_rest(state) && another_served(facts) && facts.last_exit &&
           !condemned_by(facts.last_exit->exit_class).empty() && !is_sole_member(facts) &&
           !facts.stop_requested;
}
bool refused_data_may_be_moved(const State& state) {
    return etcd_refused_its_data(state) && others_serve(state);
}
// The cause could be a configuration or release that differs from what the serving members run.
bool runs_as_the_others(const Facts& facts) {
    return running_rollout(facts) == nullptr &&
           std::ranges::all_of(facts.probes, [&](const auto& probe) {
               const MemberStatus& status = probe.second.status;
               return !status.serves || status.version == facts.settings.etcd_version;
           });
}
// A cause that hits all members alike leaves none that serves. One that is not in the data stays
// when the data is replaced, so that is tried only once.
bool etcd_keeps_exiting(const State& state) {
    const Facts& facts = state.facts;
    const RepeatedExit& exit = facts.repeated_exit;
    if (is_adopting(facts.record)) return false;
    if (exit.times < exits_of_damage || exit.data_was_replaced || !exited_etcd_is_at_rest(state))
        return false;
    return facts.last_exit && facts.last_exit->exit_class == ExitClass::unknown &&
           facts.exited_at >= exit.since + facts.settings.policy.damaged_after && facts.reach &&
           facts.reach->last != LogPosition{} && another_served(facts) &&
           runs_as_the_others(facts) && !is_sole_member(facts) && !facts.stop_requested;
}
bool failing_data_may_be_moved(const State& state) {
    return etcd_keeps_exiting(state) && others_serve(state);
}
bool bad_data_is_held(const State& state) {
    return (refused_data_may_be_moved(state) || failing_data_may_be_moved(state)) &&
           hold_on_own_data(state) != RepairHold::none;
}
bool record_is_to_be_put_back(const State& state) {
    return older_record_stays(state) && !in_flight<WriteRecord>(state) && retry_is_due(state);
}
// Holds between two starts as well: if etcd is not wanted, the replica does not wait for the next
// start.
bool unwanted_etcd_is_at_rest(const State& state) {
    return etcd_is_at_rest(state) && !state.facts.etcd_running && !wants_etcd(state);
}
bool adopted_member_serves(const State& state) {
    return adoption_is_unrecorded(state.facts) && may_write(state);
}
bool own_state_is_unrecorded(const State& state) {
    return own_entry_is_outdated(state) && may_write(state);
}

// While its data is set aside, or it waits for an admission.

bool setting_aside_has_ended(const State& state) { return !in_flight<SetAsideData>(state); }
bool admission_is_granted(const State& state) {
    const ReplicaEntry* entry = own_entry(state.facts);
    return entry != nullptr && entry->claim == VolumeClaim::holding &&
           !entry->initial_cluster.empty() && entry->nonce.value == 0;
}
bool replica_is_undesired(const State& state) {
    const Facts& facts = state.facts;
    return facts.desired && (departing(facts) || facts.desired->is_paused());
}
bool data_has_appeared(const State& state) {
    return state.facts.disk && state.facts.disk->shape != DiskShape::empty;
}
bool record_lacks_request(const State& state) {
    const ReplicaEntry* entry = own_entry(state.facts);
    return entry == nullptr || entry->claim != VolumeClaim::wants_admission;
}
bool admission_is_unasked(const State& state) {
    return record_lacks_request(state) && may_write(state);
}
// A replica that is no longer desired asks all the same, so that the others know that its member is
// lost. While the store refuses that, it asks again, but not at once (S21).
bool last_request_is_pending(const State& state) {
    return replica_is_undesired(state) && record_lacks_request(state) && cannot_write(state);
}

// While idle, rebuilding or parked.

bool volume_is_to_be_read(const State& state) { return !state.facts.disk; }
bool desired_is_unknown(const State& state) { return !state.facts.desired; }
bool something_is_to_be_done(const State& state) {
    return recovery_row(state.facts).verdict != RecoveryVerdict::wait;
}
bool rebuild_is_under_way(const State& state) { return in_flight<RebuildEtcd>(state); }
bool order_is_gone(const State& state) { return !rebuild_is_ordered(state); }
bool volume_is_rebuilt(const State& state) {
    return state.facts.rebuilt.value == state.facts.record->epoch.value + 1;
}
bool rebuild_has_failed(const State& state) { return !volume_is_rebuilt(state); }
bool etcd_still_runs(const State& state) { return !etcd_is_at_rest(state); }
bool reason_is_gone(const View& view) {
    return view.volume.verdict != VolumeVerdict::wait && view.volume.verdict != VolumeVerdict::park;
}
// The reason of condemned data is not found again: it came with an exit of etcd.
bool reason_has_changed(const View& view) {
    const ReplicaState& replica = view.state.replica;
    return view.volume.verdict == VolumeVerdict::park && !replica.condemned &&
           view.volume.reason != replica.reason;
}

using ReplicaTurn = Turn<ReplicaState>;

void ask(const State& state, ReplicaTurn& turn, CommandBody command) {
    turn.next.retry_at = state.now + state.facts.settings.policy.retry_period;
    turn.commands.push_back(std::move(command));
}
void write(const State& state, ReplicaTurn& turn, ClusterRecord record) {
    ask(state, turn, proposed(state, std::move(record)));
}
void start_over(const State&, ReplicaTurn& turn) {
    turn.next.retry_at = Instant{};
    turn.next.reason.clear();
    turn.next.next_step = {};
}
void examine(const View& view, ReplicaTurn& turn) { ask(view.state, turn, ExamineDisk{}); }
void record_empty_volume(const State& state, ReplicaTurn& turn) {
    write(state, turn, with_empty_volume(state));
    turn.next.written_at = state.now;
}
void name_founders(const State& state, ReplicaTurn& turn) {
    write(state, turn, with_founders(state.facts));
}
void put_record_back(const State& state, ReplicaTurn& turn) { ask(state, turn, put_back(state)); }
void serve(const State& state, ReplicaTurn& turn) {
    start_over(state, turn);
    turn.next.exits_seen = state.facts.exits;
    turn.next.condemned = false;
    turn.next.written_at = state.now;
}
void record_own_state(const State& state, ReplicaTurn& turn) {
    write(state, turn, with_own_state(state));
    turn.next.written_at = state.now;
}
void record_adoption(const State& state, ReplicaTurn& turn) {
    write(state, turn, with_adopted_member(state));
    turn.next.written_at = state.now;
}
void note_exit(const State& state, ReplicaTurn& turn) {
    start_over(state, turn);
    turn.next.exits_seen = state.facts.exits;
    const bool is_news = state.facts.exits != state.replica.exits_seen;
    const bool removed = etcd_was_removed(state.facts) && !is_sole_member(state.facts);
    if (is_news && removed && !state.facts.stop_requested) turn.next.condemned = true;
}
// Whatever rule sets the data aside, the name of its folder shows a loss (S28).
void ask_to_set_aside(const State& state, ReplicaTurn& turn) {
    const bool is_loss = has_lost_writes(state.facts);
    ask(state, turn, SetAsideData{is_loss ? std::string(lost_writes_reason) : turn.next.reason});
}
void condemn_as(const State& state, ReplicaTurn& turn, std::string name) {
    turn.next.reason = turn.detail = std::move(name);
    turn.next.exits_seen = state.facts.exits;
    turn.next.condemned = true;
    ask_to_set_aside(state, turn);
}
void condemn(const State& state, ReplicaTurn& turn) {
    condemn_as(state, turn, condemned_by(state.facts.last_exit->exit_class));
}
void condemn_by_exits(const State& state, ReplicaTurn& turn) {
    condemn_as(state, turn, "etcd-keeps-exiting");
    turn.detail = state.facts.last_exit->last_line.substr(0, limits::detail_max);
}
void condemn_in_place(const State& state, ReplicaTurn& turn) {
    start_over(state, turn);
    turn.next.exits_seen = state.facts.exits;
    turn.next.condemned = true;
}
void set_aside(const View& view, ReplicaTurn& turn) {
    turn.next.reason = view.volume.reason;
    ask_to_set_aside(view.state, turn);
}
// Keeps the reason, because the replica asks for its admission with it.
void look_again(const State&, ReplicaTurn&) {}
void ask_admission(const View& view, ReplicaTurn& turn) {
    turn.next.reason = view.volume.reason;
    write(view.state, turn, with_admission_asked(view.state.facts, turn.next.reason));
}
void withdraw_request(const State& state, ReplicaTurn& turn) {
    write(state, turn, without_request(state.facts));
    turn.next.reason.clear();
}
void ask_admission_again(const State& state, ReplicaTurn& turn) {
    write(state, turn, with_admission_asked(state.facts, state.replica.reason));
}
// An admission gives the replica a new identity, so an earlier refusal of its data no longer
// counts.
void stop_waiting(const State& state, ReplicaTurn& turn) {
    start_over(state, turn);
    // If this was the answer to an earlier request, the replica asks again, but not at once (S21).
    turn.next.retry_at = state.replica.retry_at;
    const ReplicaEntry* entry = own_entry(state.facts);
    if (entry != nullptr && entry->claim == VolumeClaim::holding) turn.next.condemned = false;
    turn.next.written_at = state.now;
}
void rebuild(const State& state, ReplicaTurn& turn) {
    const ClusterRecord& record = *state.facts.record;
    const Settings& settings = state.facts.settings;
    const ReplicaAddress& address = settings.address_of(settings.self);
    const Epoch epoch{record.epoch.value + 1};
    ask(state, turn,
        RebuildEtcd{epoch, next_token(record), address.name, address.peer_url,
                    bump_of_rebuild(state)});
    turn.next.condemned = false;  // the rebuilt data belongs to a new member
}
void open_epoch(const State& state, ReplicaTurn& turn) {
    write(state, turn, with_new_epoch(state.facts));
}
void record_removal(const State& state, ReplicaTurn& turn) {
    write(state, turn, with_expelled(state.facts, state.facts.settings.self));
}
void take_order_back(const State& state, ReplicaTurn& turn) {
    write(state, turn, without_rebuild(state.facts));
}
void record_final_mark(const State& state, ReplicaTurn& turn) {
    write(state, turn, with_final_mark(state.facts));
}
void leave(const State& state, ReplicaTurn& turn) {
    ask(state, turn, ExitAgent{departing(state.facts) ? "no longer desired" : "asked to stop"});
}
void park(const View& view, ReplicaTurn& turn) {
    start_over(view.state, turn);
    turn.next.reason = view.volume.reason;
    turn.next.next_step = view.volume.next_step;
}

using namespace lifecycle;
using enum ReplicaPhase;
using enum RuleId;

// A rule that takes its id and its reason from the row of the volume table that answered.
template <VolumeVerdict Says>
bool volume_table_says(const View& view) {
    return view.volume.verdict == Says;
}
template <auto Do>
void as_found(const View& view, ReplicaTurn& turn) {
    turn.rule = view.volume.rule;
    turn.detail = view.volume.detail;
    Do(view, turn);
}
template <VolumeVerdict Says, auto Do>
constexpr Rule<ReplicaState, View> found(ReplicaPhase then) {
    return {RuleId{}, examining, volume_table_says<Says>, as_found<Do>, then, {}};
}

// clang-format off
constexpr Rule<ReplicaState, View> rules[] = {
    // id  while               when                           do                   then                because
    {J03,  examining,          found_etcd_is_own,             serve,               serving,            "etcd is already running, on the volume that the record confirms; reattaches it"},
    {J04,  examining,          found_etcd_is_unconfirmed,     examine,             examining,          "etcd is already running, but the record does not confirm its volume; reads the volume's copy of the record"},

    // Otherwise the volume table (core/rules/volume_table.cpp) decides. Its row, or the version gate
    // that refuses a start (core/rules/version_gate.cpp), gives the id and the reason.
    found<VolumeVerdict::examine,          examine>(examining),
    found<VolumeVerdict::put_record_back,  put_record_back>(examining),
    found<VolumeVerdict::write_final_mark, record_final_mark>(examining),
    found<VolumeVerdict::leave,            leave>(leaving),
    found<VolumeVerdict::park,             park>(parked),
    found<VolumeVerdict::stay_idle,        start_over>(idle),
    found<VolumeVerdict::report_empty,     record_empty_volume>(gathering),
    found<VolumeVerdict::claim,            start_over>(claiming),
    found<VolumeVerdict::rebuild,          rebuild>(rebuilding),
    found<VolumeVerdict::refuse_order,     take_order_back>(examining),
    found<VolumeVerdict::set_aside,        set_aside>(setting_aside),
    found<VolumeVerdict::ask_admission,    ask_admission>(awaiting_admission),
    found<VolumeVerdict::withdraw_request, withdraw_request>(examining),
    found<VolumeVerdict::open_epoch,       open_epoch>(examining),
    found<VolumeVerdict::record_removal,   record_removal>(examining),

    // id  while               when                           do                   then                because
    {R30,  gathering,          agent_is_to_stop,              start_over,          examining,          "the agent was asked to stop"},
    {R31,  gathering,          store_stays_behind,            start_over,          examining,          "the cluster record was rolled back"},
    {J19,  gathering,          restore_stops_etcd,            start_over,          examining,          "the cluster begins with a restore"},
    {R05,  gathering,          cluster_is_founded,            start_over,          examining,          "the initial members have been chosen"},
    {wait, gathering,          record_is_busy},
    {wait, gathering,          empty_volume_cannot_be_recorded},
    {R03,  gathering,          empty_volume_is_unrecorded,    record_empty_volume, gathering,          "the record does not list this volume as empty; retries the write"},
    {R32,  gathering,          another_agent_knows_a_cluster, start_over,          examining,          "another agent knows of an existing cluster"},
    {R04,  gathering,          founders_may_be_named,         name_founders,       gathering,          "all initial members have empty volumes; writes the initial member list to the record"},

    {R50,  claiming,           others_know_more,              start_over,          examining,          "other agents have seen newer data than this volume holds; cancels the etcd start"},
    {R07,  claiming,           volume_is_claimed,             serve,               serving,            "the volume's nonce is confirmed; etcd can start"},
    {R33,  claiming,           record_is_missing,             start_over,          examining,          "the cluster record is missing; cancels the etcd start"},
    {R34,  claiming,           rebuild_is_ordered,            start_over,          examining,          "a rebuild is pending; cancels the etcd start"},
    {J01,  claiming,           restore_stops_etcd,            start_over,          examining,          "a restore needs every member to stop; cancels the etcd start"},
    {R35,  claiming,           store_stays_behind,            start_over,          examining,          "the cluster record was rolled back; cancels the etcd start"},
    {R08,  claiming,           record_gives_no_identity,      start_over,          examining,          "the record no longer lists a member for this volume; cancels the etcd start"},
    {J05,  claiming,           newer_record_refutes_volume,   start_over,          examining,          "a newer record shows that this volume is out of date, or that its admission may be; cancels the etcd start"},
    {R36,  claiming,           start_is_pointless,            start_over,          examining,          "the agent is stopping; cancels the etcd start"},

    {J08,  serving,            bad_data_is_held,              condemn_in_place,    examining,          "etcd cannot run on its data, but the repair is held back; leaves the data in place"},
    {R11,  serving,            refused_data_may_be_moved,     condemn,             setting_aside,      "etcd rejects its own data; sets the data aside"},
    {wait, serving,            etcd_refused_its_data},
    {J06,  serving,            failing_data_may_be_moved,     condemn_by_exits,    setting_aside,      "etcd exits in the same way at every start while the other members serve, so its data is damaged; sets the data aside"},
    {wait, serving,            etcd_keeps_exiting},
    {R10,  serving,            exited_etcd_is_at_rest,        note_exit,           examining,          "etcd exited; examines the volume before the next start"},
    {R27,  serving,            record_is_to_be_put_back,      put_record_back,     serving,            "the cluster record was lost or rolled back; restores the newest version that this agent has"},
    {R48,  serving,            unwanted_etcd_is_at_rest,      note_exit,           examining,          "etcd should no longer run; examines the volume"},
    {J07,  serving,            adopted_member_serves,         record_adoption,     serving,            "the member serves under this agent; writes to the record that it is adopted"},
    {R09,  serving,            own_state_is_unrecorded,       record_own_state,    serving,            "writes the state of the local etcd to the record"},

    {R13,  setting_aside,      setting_aside_has_ended,       look_again,          examining,          "examines what is left on the volume"},

    {R37,  awaiting_admission, agent_is_to_stop,              stop_waiting,        examining,          "the agent was asked to stop"},
    {R38,  awaiting_admission, record_is_missing,             stop_waiting,        examining,          "the cluster record is missing"},
    {R39,  awaiting_admission, store_stays_behind,            stop_waiting,        examining,          "the cluster record was rolled back"},
    {R40,  awaiting_admission, another_is_rebuilt_from,       stop_waiting,        examining,          "the cluster is being rebuilt from another replica"},
    {J20,  awaiting_admission, restore_stops_etcd,            stop_waiting,        examining,          "a restore replaces the cluster that this replica asked to join"},
    {R16,  awaiting_admission, admission_is_granted,          stop_waiting,        examining,          "the replica was added as a learner"},
    {wait, awaiting_admission, last_request_is_pending},
    {R41,  awaiting_admission, replica_is_undesired,          stop_waiting,        examining,          "the replica is no longer desired"},
    {R49,  awaiting_admission, data_has_appeared,             start_over,          examining,          "the volume holds data again"},
    {R15,  awaiting_admission, admission_is_unasked,          ask_admission_again, awaiting_admission, "the request to join is missing from the record; writes it again"},

    {R42,  idle,               agent_may_stop,                start_over,          examining,          "the agent is stopping"},
    {R43,  idle,               volume_is_to_be_read,          start_over,          examining,          "the volume has changed"},
    {R44,  idle,               store_stays_behind,            start_over,          examining,          "the cluster record was rolled back"},
    {wait, idle,               another_is_rebuilt_from},
    {R45,  idle,               rebuild_is_ordered,            start_over,          examining,          "the cluster will be rebuilt from this replica"},
    {wait, idle,               desired_is_unknown},
    {R18,  idle,               something_is_to_be_done,       start_over,          examining,          "the replica is desired again, or its member must be replaced"},

    {wait, rebuilding,         rebuild_is_under_way},
    {R22,  rebuilding,         order_is_gone,                 start_over,          examining,          "the rebuild has finished or was cancelled"},
    {J02,  rebuilding,         restore_stops_etcd,            start_over,          examining,          "a restore takes the place of the rebuild"},
    {R46,  rebuilding,         store_stays_behind,            start_over,          examining,          "the cluster record was rolled back"},
    {wait, rebuilding,         cannot_write},
    {R21,  rebuilding,         volume_is_rebuilt,             open_epoch,          rebuilding,         "the volume was rebuilt; writes the new epoch to the record"},
    {R20,  rebuilding,         rebuild_has_failed,            rebuild,             rebuilding,         "the rebuild failed; resumes it from where it stopped"},

    {R47,  parked,             agent_may_stop,                start_over,          examining,          "the agent is stopping"},
    {wait, parked,             etcd_still_runs},
    // A record that is put back changes nothing about the volume, so the cause stays in the status.
    {RuleId{}, parked,         volume_table_says<VolumeVerdict::put_record_back>, as_found<put_record_back>, parked, {}},
    {R26,  parked,             reason_is_gone,                start_over,          examining,          "manual action is no longer required"},
    // A person has removed one cause, and needs to see the next.
    {RuleId{}, parked,         reason_has_changed,            as_found<park>,      parked,             {}},
};
// clang-format on

}  // namespace

std::optional<Turn<ReplicaState>> turn_replica(const State& state) {
    const bool judges = state.replica.phase == examining || state.replica.phase == parked;
    const View view{state, judges ? judge_volume(state) : VolumeFinding{}};
    return lifecycle::first_matching_rule<rules>(view, state.replica);
}

std::span<const RuleText> replica_rules() { return lifecycle::texts<rules>; }

}  // namespace quorate
