#include "core/rules/volume_table.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/names.hpp"
#include "core/facts/evidence.hpp"
#include "core/facts/history.hpp"
#include "core/facts/memory.hpp"
#include "core/facts/sizes.hpp"
#include "core/facts/tie.hpp"
#include "core/model/lost_writes.hpp"
#include "core/rules/admission.hpp"
#include "core/rules/identity.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/looking.hpp"
#include "core/rules/membership_repair.hpp"
#include "core/rules/readiness.hpp"
#include "core/rules/record_edits.hpp"
#include "core/rules/repairs.hpp"
#include "core/rules/take_over.hpp"
#include "core/rules/version_gate.hpp"

namespace quorate {
namespace {

using enum VolumeVerdict;
using enum RuleId;

// The state, and the row of the recovery table for it, which is looked up once for all conditions.
class Case {
  public:
    explicit Case(const State& state) : state_(state) {}
    operator const State&() const { return state_; }
    const State& state() const { return state_; }
    const RecoveryRow& recovery() const {
        if (row_ == nullptr) row_ = &recovery_row(state_.facts);
        return *row_;
    }

  private:
    const State& state_;
    mutable const RecoveryRow* row_ = nullptr;
};

bool retry_is_due(const State& state) { return state.now >= state.replica.retry_at; }
bool record_is_writable(const State& state) { return !record_is_busy(state); }
bool has_data(const Facts& facts) { return facts.disk->shape != DiskShape::empty; }

LogPosition remembered_position(const Facts& facts) {
    const auto remembered = remembered_of_self(facts);
    return remembered ? remembered->what.position : LogPosition{};
}
VolumeFacts volume_of(const Facts& facts) {
    return {facts.settings.self, *facts.disk, *facts.record, remembered_position(facts),
            facts.stamped};
}
std::string discontinuity_of(const Facts& facts) {
    return name_of(discontinuity(volume_of(facts)).value_or(Discontinuity::not_a_member));
}
std::string text_of(LogPosition position) {
    return "term " + std::to_string(position.term.value) + " index " +
           std::to_string(position.index.value);
}
// Which other agent remembers a higher position of this volume than it reaches; empty: none (S5).
std::string more_remembered(const Facts& facts) {
    const auto remembered = remembered_of_self(facts);
    if (!remembered || remembered->what.position <= facts.disk->last) return {};
    return "replica " + std::to_string(remembered->by.value) + " last saw this volume at " +
           text_of(remembered->what.position) + ", but its log ends at " +
           text_of(facts.disk->last);
}

// The agent itself.

bool agent_stopped_deciding(const State& state) {
    return !state.facts.halted_because.empty() && !state.facts.stop_requested;
}
bool volume_is_busy(const State& state) {
    const ProcessPhase phase = state.process.phase;
    return state.facts.etcd_running ||
           (phase != ProcessPhase::stopped && phase != ProcessPhase::backing_off) ||
           in_flight<ExamineDisk>(state) || in_flight<StartEtcd>(state) ||
           in_flight<InstallData>(state);
}
bool record_is_unreadable(const State& state) {
    return !state.facts.record_unreadable.empty() && !state.facts.stop_requested;
}
bool is_unexamined(const State& state) { return !state.facts.disk; }
bool examination_is_due(const State& state) {
    return is_unexamined(state) && retry_is_due(state) && state.now >= may_examine_at(state);
}
bool store_is_behind(const State& state) { return state.facts.record_there && state.facts.record; }
// This volume may have gone back together with its copy of the record, and would pass against that
// copy (S5). An agent that knows a newer record goes first. It may be unable to, so the wait ends.
bool another_agent_goes_first(const State& state) {
    const Facts& facts = state.facts;
    if (facts.stop_requested || state.replica.phase != ReplicaPhase::examining) return false;
    return (!peers_have_reported(state) || knows_a_newer_record(facts, state.now)) &&
           state.now < facts.record_behind_at + facts.settings.policy.quorum_lost_after;
}
// The first older record may be a stale read; a newer one may follow.
bool record_is_to_be_put_back(const State& state) {
    const Facts& facts = state.facts;
    return store_is_behind(state) && !another_agent_goes_first(state) &&
           state.now >= facts.record_behind_at + facts.settings.policy.retry_period &&
           !in_flight<WriteRecord>(state) && retry_is_due(state);
}

// The agent stops.

// This volume still counts as a voter that is to be removed. Until then its etcd is needed, even if
// it exited before the agent knew that fewer replicas are desired.
bool stays_until_removed(const Facts& facts) {
    if (!departing(facts) || !facts.disk || facts.disk->shape != DiskShape::whole || !facts.record)
        return false;
    const ReplicaEntry* entry = own_entry(facts);
    return entry != nullptr && entry->claim == VolumeClaim::holding &&
           entry->member_id.value != 0 && !facts.record->rebuild &&
           facts.record->replicas.size() > 1 && facts.halted_because.empty() &&
           !discontinuity(volume_of(facts));
}
bool agent_may_stop(const State& state) { return may_stop(state.facts); }
bool final_mark_is_unwritten(const Facts& facts) {
    if (!facts.halted_because.empty()) return false;  // this agent makes no more decisions
    if (facts.disk->shape != DiskShape::whole || !facts.record) return false;
    const ReplicaEntry* entry = own_entry(facts);
    const bool ours = entry != nullptr && entry->claim == VolumeClaim::holding &&
                      entry->member_id.value != 0 && !facts.record->rebuild &&
                      !discontinuity(volume_of(facts));
    return ours && !(entry->high_water_final && facts.disk->last <= entry->high_water);
}
bool agent_may_leave(const State& state) {
    return agent_may_stop(state) && !final_mark_is_unwritten(state.facts);
}
bool final_mark_is_due(const State& state) {
    return agent_may_stop(state) && record_is_writable(state) && retry_is_due(state);
}

// The volume, the record and the desired replicas together.

bool was_given_up(const State& state) { return state.facts.settings.given_up_by.has_value(); }
bool restore_has_the_volume(const State& state) { return restore_holds_etcd(state.facts); }
bool desired_or_record_is_unknown(const State& state) {
    return !state.facts.desired || !state.facts.record_known;
}
bool record_went_back(const State& state) {
    const Facts& facts = state.facts;
    return facts.record_there && !facts.record && *facts.record_there != RecordRevision{};
}
bool another_process_uses_it(const State& state) { return state.facts.disk->in_use; }
// The volume may be the last copy of that cluster's data. That the store now holds another
// cluster's record is no reason to move it (S6).
bool is_of_another_cluster(const State& state) {
    const Facts& facts = state.facts;
    return has_data(facts) && facts.disk->identity && facts.record && is_founded(*facts.record) &&
           facts.disk->identity->lineage != facts.record->lineage;
}

// A rebuild is ordered, and this replica is the survivor.

bool is_survivor(const State& state) {
    const Facts& facts = state.facts;
    return facts.record && facts.record->rebuild &&
           facts.record->rebuild->survivor == facts.settings.self;
}
// The volume is the one that was approved: as its agent reported it, or as the rebuild left it
// before a crash (S7). Any other volume would bring back less than the person agreed to.
bool is_as_approved(const State& state) {
    if (!is_survivor(state)) return false;
    const Facts& facts = state.facts;
    const DiskReport& disk = *facts.disk;
    const ClusterRecord& record = *facts.record;
    if (disk.shape == DiskShape::empty) return false;
    const auto why = discontinuity({facts.settings.self, disk, record, {}, facts.stamped});
    if (!why) return record.rebuild->position <= disk.last;
    const ReplicaEntry* entry = own_entry(facts);
    return *why == Discontinuity::other_epoch &&
           disk.identity->epoch.value == record.epoch.value + 1 && entry != nullptr &&
           (disk.identity->nonce == entry->nonce || disk.identity->nonce == entry->nonce_next);
}
// No other member of the old epoch answers: their agents have seen the order and stopped them, or
// are gone with them (S3).
bool old_epoch_is_silent(const Facts& facts) {
    return std::none_of(facts.probes.begin(), facts.probes.end(), [&](const auto& probe) {
        return probe.first != facts.settings.self && probe.second.status.answers;
    });
}
// The other replicas had time to object. Those that wrote how far they reach may have formed a
// quorum since, and those that wrote nothing may never have stopped. A quorum that serves takes the
// order back, which needs time (S3). A replica that a person has given up is not waited for,
// and neither is a survivor of a take-over that has stopped and has nothing to object.
bool others_had_time(const State& state) {
    const Facts& facts = state.facts;
    const Instant since = std::max(facts.rebuild_seen_at, facts.slept_at);
    if (state.now >= since + facts.settings.policy.survivors_wait) return true;
    const auto& replicas = facts.record->replicas;
    const bool loses_nothing =
        facts.record->rebuild->bump == LogIndex{} && facts.record->stage == RecordStage::formed;
    return std::none_of(replicas.begin(), replicas.end(), [&](const auto& other) {
        const ReplicaEntry& entry = other.second;
        if (loses_nothing && entry.surviving && has_stopped_for_rebuild(facts, other.first))
            return false;
        return other.first != facts.settings.self && entry.claim == VolumeClaim::holding &&
               !(entry.high_water_final && !entry.surviving) &&
               !(is_given_up(facts, other.first) && state.now >= awake_since(facts));
    });
}
// Revisions stay only if the other survivors report their stopped volumes, which they must read.
bool report_of_survivor_is_awaited(const State& state) {
    const Facts& facts = state.facts;
    const Policy& policy = facts.settings.policy;
    const Span limit = policy.stop_grace + policy.survivors_wait + time_for_data(facts);
    return bump_of_rebuild(state) != facts.record->rebuild->bump &&
           state.now < std::max(facts.rebuild_seen_at, facts.slept_at) + limit;
}
// With a tie-breaker no person has vouched that the other half is off. A survivor that still runs
// could be a quorum together with that half (S35).
bool other_survivor_may_run(const State& state) {
    const Facts& facts = state.facts;
    return !facts.settings.tiebreak.empty() && is_as_approved(state) &&
           facts.disk->identity->epoch == facts.record->epoch &&
           bump_of_rebuild(state) != facts.record->rebuild->bump;
}
bool other_survivor_has_not_stopped(const State& state) {
    return other_survivor_may_run(state) && !report_of_survivor_is_awaited(state) &&
           record_is_writable(state) && retry_is_due(state);
}
bool rebuild_is_due(const State& state) {
    return is_as_approved(state) && old_epoch_is_silent(state.facts) && others_had_time(state) &&
           !report_of_survivor_is_awaited(state);
}
// The order may have been taken back after that copy of the record was made, and the others may
// have served since. A volume that is rebuilt already can only go on.
bool order_may_be_outdated(const State& state) {
    const Facts& facts = state.facts;
    return is_as_approved(state) && facts.record->rebuild->is_from_copy && facts.disk->identity &&
           facts.disk->identity->epoch == facts.record->epoch;
}
bool outdated_order_is_to_be_refused(const State& state) {
    return order_may_be_outdated(state) && record_is_writable(state) && retry_is_due(state);
}
bool survivor_is_only_member(const State& state) {
    return is_survivor(state) && is_sole_member(state.facts);
}
// The survivor's own volume may be mounted at that other replica, already rebuilt.
bool survivor_has_a_volume_of_another_replica(const State& state) {
    const Facts& facts = state.facts;
    return is_survivor(state) && has_data(facts) && facts.disk->identity &&
           facts.disk->identity->lineage == facts.record->lineage &&
           facts.disk->identity->ordinal != facts.settings.self;
}
bool survivor_is_another_volume(const State& state) {
    return is_survivor(state) && has_data(state.facts) && record_is_writable(state) &&
           retry_is_due(state);
}
bool survivor_is_empty(const State& state) {
    return is_survivor(state) && !has_data(state.facts) && record_is_writable(state);
}

// A rebuild is ordered, and another replica is the survivor.

bool another_is_survivor(const State& state) {
    return state.facts.record && state.facts.record->rebuild;
}
// The order was approved with what the record said then. This volume continues its member and holds
// more: its etcd was cut off, and may have acknowledged writes until its agent saw the order. When
// the order is taken back, the cluster goes on with this volume, or a person decides again and
// knows of it (S4, S7). The half that has lost a tie may hold more too, but could commit none of
// it.
bool holds_more_than_ordered(const State& state) {
    const Facts& facts = state.facts;
    if (stage_of_tie(facts) == TieStage::lost && facts.record->rebuild &&
        facts.record->rebuild->bump == LogIndex{})
        return false;
    return another_is_survivor(state) && !state.replica.condemned && has_data(facts) &&
           !discontinuity(volume_of(facts)) && facts.record->rebuild->position < facts.disk->last;
}
bool order_is_to_be_refused(const State& state) {
    return holds_more_than_ordered(state) && record_is_writable(state) && retry_is_due(state);
}

bool belongs_elsewhere(const State& state) { return is_copy(state.facts); }

// etcd itself refused this data, or said that its member was removed.

// Repeated exits show damage only while other members serve, and their cause may have ended while
// the repair was held back. So etcd gets another start on such data when the quorum needs it.
bool data_gets_another_start(const State& state) {
    const Facts& facts = state.facts;
    return has_data(facts) && facts.last_exit &&
           facts.last_exit->exit_class == ExitClass::unknown && !another_served(facts);
}
bool etcd_has_refused(const State& state) {
    return state.replica.condemned && !data_gets_another_start(state);
}
bool is_condemned(const State& state) { return etcd_has_refused(state) && has_data(state.facts); }
bool only_copy_is_condemned(const State& state) {
    return is_condemned(state) && is_sole_member(state.facts);
}
// The hook of the former manager may take effect after the pod has read the member list. Only in
// Kubernetes, where a record has a home, can an agent then admit itself.
bool removal_is_unrecorded(const State& state) {
    const Facts& facts = state.facts;
    const ReplicaEntry* entry = own_entry(facts);
    return is_condemned(state) && etcd_was_removed(facts) && entry != nullptr &&
           is_unadopted(entry->claim) && !facts.record->home.empty();
}
// Its etcd said so, or the record no longer gives this replica an identity.
bool member_was_removed(const Case& volume) {
    if (is_condemned(volume)) return etcd_was_removed(volume.state().facts);
    return !etcd_has_refused(volume.state()) && volume.recovery().id == D12;
}
bool condemned_data_is_gone(const State& state) {
    const Facts& facts = state.facts;
    if (!etcd_has_refused(state) || is_sole_member(facts)) return false;
    const ReplicaEntry* entry = own_entry(facts);
    // A replica that is no longer desired asks once, so that the others know that its member is
    // lost.
    const bool desired = facts.desired->includes(facts.settings.self);
    return entry != nullptr && (desired || entry->claim != VolumeClaim::wants_admission);
}
bool condemned_data_is_to_be_replaced(const State& state) {
    return condemned_data_is_gone(state) && record_is_writable(state);
}

// Texts: the facts that decided a row, and the name under which data is kept.

struct Words {
    std::string name = {};    // set_aside and ask_admission
    std::string detail = {};  // empty: the reason of the row is enough
};
using Say = Words(const State&);

Words nothing_more(const State&) { return {}; }
Words read_error(const State& state) { return {.detail = state.facts.disk_unread.why}; }
Words unknown_event(const State& state) { return {.detail = state.facts.halted_because}; }
Words unreadable_record(const State& state) { return {.detail = state.facts.record_unreadable}; }
Words fault_of_volume(const State& state) { return {.detail = state.facts.disk->fault}; }
Words both_revisions(const State& state) {
    return {.detail = "it went from revision " +
                      std::to_string(state.facts.record_before->revision.value) + " to " +
                      std::to_string(state.facts.record_there->value)};
}
Words both_clusters(const State& state) {
    const Facts& facts = state.facts;
    return {.detail = facts.disk->identity->lineage.value + "; the record belongs to cluster " +
                      facts.record->lineage.value};
}
Words name_so_far(const State& state) {
    return {.name = state.replica.reason, .detail = state.replica.reason};
}
// A replica that was parked meanwhile no longer knows the class of the exit.
Words name_of_refusal(const State& state) {
    if (!state.replica.reason.empty()) return name_so_far(state);
    return {.name = "refused-by-etcd", .detail = "refused-by-etcd"};
}
Words name_so_far_or_empty(const State& state) {
    if (!state.replica.reason.empty()) return name_so_far(state);
    return {.name = "empty-volume", .detail = "empty-volume"};
}
Words discontinuity_alone(const State& state) {
    const std::string name = discontinuity_of(state.facts);
    return {.name = name, .detail = name};
}
Words with_memory(const std::string& name, const Facts& facts) {
    const std::string remembered = more_remembered(facts);
    return {.name = name, .detail = remembered.empty() ? name : name + ": " + remembered};
}
Words discontinuity_in_full(const State& state) {
    return with_memory(discontinuity_of(state.facts), state.facts);
}
Words both_homes(const State& state) {
    return {.detail = "the record was created for " + state.facts.record->home + ", but this is " +
                      state.facts.settings.home};
}
Words what_is_left(const State& state) {
    if (!state.replica.reason.empty()) return name_so_far(state);
    return with_memory("empty-volume", state.facts);
}
Words how_it_was_removed(const State& state) {
    if (!state.replica.condemned) return discontinuity_alone(state);
    return {.name = "removed-from-cluster", .detail = "removed-from-cluster"};
}
Words both_histories(const State& state) {
    const OwnHistory& own = state.facts.history;
    return {.name = std::string(lost_writes_reason),
            .detail = "other-history: replica " + std::to_string(own.conflict->by.value) +
                      " has committed " + text_of(own.conflict->entry) + ", but this volume " +
                      text_of(own.committed)};
}
Words why_kept(const State& state) {
    if (state.facts.history.conflict) return both_histories(state);
    const std::string why =
        state.replica.condemned ? state.replica.reason : discontinuity_of(state.facts);
    return {.detail = why + ", log ends at " + text_of(state.facts.disk->last)};
}
Words known_cluster(const State& state) {
    const Ordinal by = *knows_a_cluster(state.facts);
    return {.detail = "replica " + std::to_string(by.value) + " knows of cluster " +
                      state.facts.peers.find(by)->report.founded.value};
}

Words other_side(const State& state) {
    return {.detail = "replica " + std::to_string(state.facts.settings.given_up_by->value) +
                      " is on the other side"};
}
Words owner_of_volume(const State& state) {
    return {.detail = "the mounted volume belongs to replica " +
                      std::to_string(state.facts.disk->identity->ordinal.value)};
}
Words cluster_of_volume(const State& state) {
    return {.detail = state.facts.disk->identity->lineage.value};
}

Words what_is_missing(const State& state) {
    const auto lost = lost_commit(state.facts);
    return {.detail = "replica " + std::to_string(lost->by.value) + " has entries up to index " +
                      std::to_string(lost->commit.value) + ", but this volume's log ends at " +
                      text_of(state.facts.disk->last)};
}

Words what_the_backup_has(const State& state) {
    return {.detail = "the backup reaches revision " +
                      std::to_string(backup_read(state.facts)->newest.value) +
                      ", and this volume at most " +
                      std::to_string(own_revision(state.facts)->value)};
}

bool may_write(const State& state) { return record_is_writable(state) && retry_is_due(state); }

// The volume was empty, and now it holds its member's data again: it was mounted too late, or a
// person put the data back. The request to be added can be taken back until the member is removed.
bool data_is_back(const State& state) {
    const Facts& facts = state.facts;
    const ReplicaEntry* entry = own_entry(facts);
    if (entry == nullptr || entry->claim != VolumeClaim::wants_admission || !has_data(facts) ||
        state.replica.condemned)
        return false;
    // The record may not know the id of a founder that never served. It has the nonce of its start
    // until the member is removed.
    const bool founded = is_founder(*facts.record, facts.settings.self) && entry->nonce.value != 0;
    if (!founded && !is_member(*facts.record, facts.settings.self, *entry)) return false;
    const ClusterRecord record = without_request(facts);
    return !discontinuity(
        {facts.settings.self, *facts.disk, record, remembered_position(facts), facts.stamped});
}
bool withdrawal_cannot_be_recorded(const State& state) {
    return data_is_back(state) && !may_write(state);
}

// The store was restored from before this volume was rebuilt, and nothing else has the order. While
// another member may serve in the epoch of the record, a person decides.
bool was_rebuilt_since(const State& state) {
    const Facts& facts = state.facts;
    const ReplicaEntry* entry = own_entry(facts);
    if (!has_data(facts) || entry == nullptr || entry->claim != VolumeClaim::holding ||
        !is_member(*facts.record, facts.settings.self, *entry) || !no_other_holds_data(facts))
        return false;
    const ClusterRecord record = with_new_epoch(facts);
    return !discontinuity(
        {facts.settings.self, *facts.disk, record, remembered_position(facts), facts.stamped});
}
bool removal_cannot_be_recorded(const State& state) {
    return removal_is_unrecorded(state) && !may_write(state);
}
bool epoch_cannot_be_opened(const State& state) {
    return was_rebuilt_since(state) && !may_write(state);
}

// All other cases are decided by the recovery table.

bool cluster_may_be_founded(const Case& volume) {
    return volume.recovery().verdict == RecoveryVerdict::record_empty;
}
bool another_agent_knows_a_cluster(const Case& volume) {
    return cluster_may_be_founded(volume) && knows_a_cluster(volume.state().facts);
}
// The record was lost since its data was set aside, or since it was to join. The cluster may live
// on other replicas.
bool volume_belongs_to_a_cluster(const Case& volume) {
    const auto& identity = volume.state().facts.disk->identity;
    if (!cluster_may_be_founded(volume) || !identity) return false;
    const auto joined = [&](const auto& replica) {
        return replica.first != identity->ordinal && replica.second.member_id.value != 0;
    };
    return identity->data_seen ||
           (identity->record && std::any_of(identity->record->replicas.begin(),
                                            identity->record->replicas.end(), joined));
}
bool founding_cannot_be_recorded(const Case& volume) {
    return cluster_may_be_founded(volume) && !may_write(volume);
}
bool data_has_no_record(const Case& volume) {
    return volume.recovery().verdict == RecoveryVerdict::refuse_to_found;
}

bool etcd_may_start(const Case& volume) {
    return volume.recovery().verdict == RecoveryVerdict::start;
}
bool learner_may_start(const Case& volume) {
    return etcd_may_start(volume) && !own_entry(volume.state().facts)->initial_cluster.empty();
}
bool learner_is_condemned(const Case& volume) {
    return learner_may_start(volume) && etcd_has_refused(volume.state());
}
bool admission_is_not_applied(const Case& volume) {
    return learner_may_start(volume) && !has_data(volume.state().facts) &&
           !admission_is_known(volume);
}
// A parked replica does not wait here: it goes back to examining first, and asks the members and
// the other agents then.
bool member_list_is_awaited(const Case& volume) {
    const State& state = volume.state();
    return state.replica.phase == ReplicaPhase::examining && admission_is_in_doubt(state.facts);
}
bool memory_is_awaited(const Case& volume) {
    return etcd_may_start(volume) && volume.state().replica.phase == ReplicaPhase::examining &&
           !peers_have_reported(volume);
}

// An old record may be from before the first start, and then an empty volume seems unused.
bool record_may_be_old(const Case& volume) {
    return etcd_may_start(volume) && !has_data(volume.state().facts) &&
           knows_a_newer_record(volume.state().facts, volume.state().now);
}

bool data_does_not_continue(const Case& volume) {
    return volume.recovery().verdict == RecoveryVerdict::set_aside;
}
bool only_copy_does_not_continue(const Case& volume) {
    return data_does_not_continue(volume) && is_sole_member(volume.state().facts);
}
bool nothing_is_left(const Case& volume) {
    return volume.recovery().verdict == RecoveryVerdict::ask_admission;
}
bool only_copy_is_gone(const Case& volume) {
    return nothing_is_left(volume) && is_sole_member(volume.state().facts);
}
bool admission_cannot_be_asked(const Case& volume) {
    return (nothing_is_left(volume) || learner_is_condemned(volume)) && !may_write(volume);
}
bool replica_is_not_wanted(const Case& volume) {
    return volume.recovery().verdict == RecoveryVerdict::wait;
}
bool nothing_else_fits(const Case&) { return true; }

// The volume may be used alone, but not together with the others.
bool reach_is_awaited(const Case& volume) {
    const State& state = volume.state();
    return etcd_may_start(volume) && has_data(state.facts) &&
           state.replica.phase == ReplicaPhase::examining &&
           some_reach_is_awaited(state.facts, state.now);
}
bool other_half_has_won(const Case& volume) {
    return etcd_may_start(volume) && has_lost_the_tie(volume.state().facts);
}
bool has_another_history(const Case& volume) {
    return etcd_may_start(volume) && volume.state().facts.history.conflict;
}
bool marks_cannot_be_checked(const Case& volume) {
    const Facts& facts = volume.state().facts;
    return etcd_may_start(volume) && !facts.disk->stores &&
           membership_repair_need(facts.settings.etcd_version, database_members(*facts.disk)) ==
               RepairNeed::required;
}
bool majority_went_back(const Case& volume) {
    return etcd_may_start(volume) && lost_commit(volume.state().facts);
}
bool backup_is_unasked(const Case& volume) {
    const State& state = volume.state();
    return etcd_may_start(volume) && has_data(state.facts) &&
           state.replica.phase == ReplicaPhase::examining && backup_is_awaited(state.facts);
}
bool backup_is_ahead(const Case& volume) {
    return etcd_may_start(volume) && is_behind_backup(volume.state().facts);
}
bool backup_may_be_ahead(const Case& volume) {
    return etcd_may_start(volume) &&
           !silent_members_that_may_be_ahead(volume.state().facts).empty();
}
bool quorum_may_return(const State& state);
bool silent_members_may_return(const Case& volume) {
    return backup_may_be_ahead(volume) && quorum_may_return(volume.state());
}

struct Row {
    bool (*when)(const Case&);
    Say* say;
    FixedStep next_step;
    VolumeRowText text;
};
template <auto when>
constexpr Row row(RuleId id, VolumeVerdict verdict, const char* because, Say* say = nothing_more,
                  FixedStep next_step = "") {
    return {[](const Case& volume) { return when(volume); },
            say,
            next_step,
            {id, function_name<when>(), verdict, because}};
}
// Waits: this ends by itself, and the volume is judged again.
template <auto when>
constexpr Row waits(const char* because) {
    return row<when>(RuleId{}, wait, because);
}
// Only a person can decide.
template <auto when>
constexpr Row parks(RuleId id, const char* because, FixedStep next_step, Say* say = nothing_more) {
    return row<when>(id, park, because, say, next_step);
}

constexpr FixedStep restore_last_copy{"put this replica's latest data back on the volume, or",
                                      ActionKind::replace_lost_data};

// clang-format off
constexpr std::array table{
    parks<agent_stopped_deciding>          (X01, "this agent stopped making decisions after an unknown event or an internal error",
                                                 unknown_event_step, unknown_event),
    waits<volume_is_busy>                  ("etcd is running, or the volume is being read"),
    parks<record_is_unreadable>            (X02, "the cluster record cannot be read", unreadable_record_step, unreadable_record),
    row  <examination_is_due>              (X03, examine, "examines the volume before etcd starts", read_error),
    waits<is_unexamined>                   ("the volume could not be read; retries later"),
    row  <record_is_to_be_put_back>        (X04, put_record_back, "the cluster record was lost or rolled back; restores the newest version that this agent has"),
    waits<store_is_behind>                 ("a newer version of the record may still arrive"),
    row  <agent_may_leave>                 (X05, leave, "the agent exits"),
    row  <final_mark_is_due>               (X06, write_final_mark, "the agent is about to exit; writes this volume's last log position to the record"),
    waits<agent_may_stop>                  ("the record cannot be written right now"),
    parks<was_given_up>                    (X42, "this server was given up, and the other side has gone on without it; etcd stays stopped, and the data was left in place",
                                                 "take a snapshot of this data if you need its writes; then let this server leave alone, and join again", other_side),
    waits<restore_has_the_volume>          ("a restore needs every member to stay stopped"),
    waits<desired_or_record_is_unknown>    ("the desired replica count or the record has not been read yet"),
    parks<record_went_back>                (X07, "the cluster record was rolled back, and this agent cannot restore the newer version",
                                                 "wait for a replica with data to restore the newer record, or restore it manually", both_revisions),
    parks<another_process_uses_it>         (X08, "another process is using this volume's data", "stop that process", fault_of_volume),
    parks<is_of_another_cluster>           (X09, "this volume holds data from another cluster",
                                                 "restore the record of the cluster you want to keep, and move the other cluster's data away", both_clusters),

    row  <outdated_order_is_to_be_refused> (X41, refuse_order, "the approval of the rebuild is from an old copy of the record; cancels the rebuild"),
    waits<order_may_be_outdated>           ("the record cannot be written right now"),
    row  <other_survivor_has_not_stopped>  (X49, refuse_order, "another survivor has not reported that its etcd has stopped; cancels the rebuild"),
    waits<other_survivor_may_run>          ("another survivor has yet to report that its etcd has stopped"),
    row  <rebuild_is_due>                  (X10, rebuild, "a rebuild from this volume is approved; rebuilds the cluster"),
    waits<is_as_approved>                  ("other members from before the rebuild still answer, or may come back"),
    parks<survivor_is_only_member>         (X11, "this is the only member, and its volume is not the one approved for the rebuild; the data was left in place", restore_last_copy),
    parks<survivor_has_a_volume_of_another_replica>
                                           (X37, "another replica's volume is mounted here, but the pending rebuild needs this replica's own volume",
                                                 "mount this replica's own volume; if it is lost, move the data off the volume that is mounted here", owner_of_volume),
    row  <survivor_is_another_volume>      (X12, refuse_order, "the survivor's volume is not the one that was approved; cancels the rebuild", discontinuity_alone),
    row  <survivor_is_empty>               (X13, ask_admission, "the survivor's volume is lost; asks to join as a learner", name_so_far_or_empty),
    waits<is_survivor>                     ("the record cannot be written right now"),
    row  <order_is_to_be_refused>          (X14, refuse_order, "this volume has newer data than the approved rebuild would keep; cancels the rebuild"),
    waits<holds_more_than_ordered>         ("the record cannot be written right now"),
    row  <another_is_survivor>             (X15, stay_idle, "the cluster is being rebuilt from another replica; etcd stays stopped"),

    parks<belongs_elsewhere>               (X32, "this is a copy of a cluster that may still be running elsewhere; the copy's members are not started",
                                                 {"to turn the copy into a separate cluster, run", ActionKind::plan_recovery}, both_homes),

    waits<withdrawal_cannot_be_recorded>   ("the record cannot be written right now"),
    row  <data_is_back>                    (X31, withdraw_request, "the volume's data is back; withdraws the request to join"),
    waits<epoch_cannot_be_opened>          ("the record cannot be written right now"),
    row  <was_rebuilt_since>               (X34, open_epoch, "the record predates the rebuild of this volume; writes the new epoch to the record"),

    waits<removal_cannot_be_recorded>      ("the record cannot be written right now"),
    row  <removal_is_unrecorded>           (X40, record_removal, "the former manager has removed this member; writes that to the record"),
    parks<only_copy_is_condemned>          (X16, "etcd rejects the data on the only member's volume; the data was left in place", restore_last_copy, name_so_far),
    row  <member_was_removed>              (X17, set_aside, "the record lists no member for this data, or etcd reports that the member was removed; sets the data aside", how_it_was_removed),
    row  <is_condemned>                    (X19, set_aside, "etcd rejects this data; sets it aside", name_of_refusal),
    row  <condemned_data_is_to_be_replaced>(X20, ask_admission, "the data that etcd rejected was set aside; asks to join as a learner", name_so_far),
    waits<condemned_data_is_gone>          ("the record cannot be written right now"),

    parks<another_agent_knows_a_cluster>   (X21, "no cluster record found, but another agent knows of an existing cluster",
                                                 "wait for that replica to restore the record, or move its data away if you intend to create a new cluster", known_cluster),
    parks<volume_belongs_to_a_cluster>     (X36, "this volume belongs to a cluster whose record is missing",
                                                 {"wait for a replica with data to restore the record; if none has data,", ActionKind::replace_lost_data}, cluster_of_volume),
    waits<founding_cannot_be_recorded>     ("the record cannot be written right now"),
    row  <cluster_may_be_founded>          (X22, report_empty, "there is no cluster yet; writes to the record that this volume is empty"),
    parks<data_has_no_record>              (X23, "there is etcd data on this volume but no cluster record",
                                                 "restore the record; during an adoption, restart this agent instead. Move the data away only if you intend to create a new cluster"),
    parks<only_copy_does_not_continue>     (X24, "the only member's volume cannot be used; the data was left in place", restore_last_copy, discontinuity_alone),
    row  <data_does_not_continue>          (X25, set_aside, "the volume does not hold this replica's latest data; sets the data aside", discontinuity_in_full),
    parks<only_copy_is_gone>               (X26, "the only member's volume is empty", restore_last_copy),
    waits<admission_cannot_be_asked>       ("the record cannot be written right now"),
    row  <learner_is_condemned>            (X38, ask_admission, "etcd rejected this replica's data after it joined; asks to join again", name_so_far),
    row  <nothing_is_left>                 (X27, ask_admission, "there is no data to start from; asks to join as a learner", what_is_left),
    parks<other_half_has_won>              (X50, "the other half has won the tie, and goes on without this one; etcd stays stopped, so that no client reads old data",
                                                 {"repair the network, and this replica joins again by itself. Only if the other half is lost for good, run", ActionKind::plan_recovery}),
    row  <has_another_history>             (X44, set_aside, "the other members went back and have gone on without writes that this volume holds; sets the data aside", both_histories),
    waits<admission_is_not_applied>        ("a member has not yet applied the addition of this learner"),
    waits<member_list_is_awaited>          ("members may have restarted since this learner was added, and etcd has not listed it since"),
    waits<memory_is_awaited>               ("other agents may have seen newer data than this volume holds"),
    waits<reach_is_awaited>                ("other agents are still reading the last log positions of their volumes"),
    waits<backup_is_unasked>               ("the backup may have newer data than the volumes hold"),
    parks<backup_is_ahead>                 (X43, "the volumes went back to an earlier state than the backup has; starting etcd on them would lose acknowledged writes",
                                                 restore_backup_step, what_the_backup_has),
    parks<majority_went_back>              (X35, "this volume and others were rolled back; starting etcd on them would lose acknowledged writes",
                                                 quorum_is_needed_step, what_is_missing),
    waits<silent_members_may_return>       ("the backup has newer data than this volume, and a silent member may have it too"),
    parks<backup_may_be_ahead>             (X46, "this volume lacks writes that the backup has, and the agents of members that may have them do not answer",
                                                 "start the other replicas, and check the network and DNS between their agents", what_the_backup_has),
    waits<record_may_be_old>               ("another agent has a newer record and is restoring it"),
    parks<marks_cannot_be_checked>         (X45, "this release of etcd would shut out members that the database marks as removed, and the log does not show whether they are",
                                                 "let etcd 3.5 serve on this replica once more"),
    row  <etcd_may_start>                  (X28, claim, "the volume is usable; assigns it a new nonce"),
    row  <replica_is_not_wanted>           (X29, stay_idle, "this replica is beyond the desired replica count, or the cluster is paused; etcd stays stopped"),
    parks<nothing_else_fits>               (X30, "examining the volume gave contradictory results", "report a bug and attach the journal"),
};
// clang-format on

// Data is set aside only while a quorum serves without it. Otherwise it may be the last copy of
// what was acknowledged, whatever speaks against it (S6).
bool quorum_may_return(const State& state) {
    const Facts& facts = state.facts;
    return !facts.none_serves_since ||
           state.now < *facts.none_serves_since + facts.settings.policy.quorum_lost_after;
}
bool setting_aside_keeps_failing(const State& state) {
    return others_serve(state) && state.now < may_set_aside_at(state);
}
bool history_is_uncompared(const State& state) {
    return others_serve(state) && report_on_history_is_awaited(state.facts, state.now);
}
Words why_not_set_aside(const State& state) { return {.detail = state.facts.not_set_aside.why}; }
// A member that its former manager has removed can only join again.
bool adoption_is_unfinished(const State& state) {
    const ReplicaEntry* entry = own_entry(state.facts);
    const bool was_removed =
        entry != nullptr && !is_unadopted(entry->claim) && entry->member_id.value == 0;
    return is_adopting(state.facts.record) && !was_removed;
}
Words why_unusable(const State& state) {
    if (!has_data(state.facts)) return {.detail = "it is empty"};
    if (state.facts.history.conflict) return both_histories(state);
    if (!state.replica.condemned) return discontinuity_in_full(state);
    return {.detail = etcd_was_removed(state.facts) ? "removed-from-cluster" : "refused-by-etcd"};
}
bool maintenance_holds_data(const State& state) {
    return others_serve(state) && hold_on_own_data(state) == RepairHold::maintenance;
}
bool data_awaits_approval(const State& state) {
    return others_serve(state) && hold_on_own_data(state) == RepairHold::approval;
}
// clang-format off
constexpr std::array instead_of_setting_aside{
    parks<adoption_is_unfinished> (X39, "this volume does not hold its member's data, and no member is replaced before all are adopted; the data was left in place",
                                        {"to repair the member as before, undo its adoption", ActionKind::undo_adoption}, why_unusable),
    parks<setting_aside_keeps_failing> (X33, "this volume's data cannot be set aside",
                                             "fix the cause, or move the data away; the agent retries automatically", why_not_set_aside),
    waits<history_is_uncompared> ("other agents may show that this volume holds writes that the cluster has lost"),
    parks<maintenance_holds_data> (X47, "this volume cannot be used, and the replica is in maintenance; the data was left in place",
                                        "put this replica's latest data back, or end the maintenance", why_unusable),
    parks<data_awaits_approval> (X48, "this volume cannot be used, and its repair waits for an approval; the data was left in place",
                                      "put this replica's latest data back, or approve the repair", why_unusable),
    waits<quorum_may_return> ("waits for other members to serve again before setting the data aside"),
    parks<nothing_else_fits> (X18, "this volume cannot be used, and no other member is serving; the data was left in place",
                                   quorum_is_needed_step, why_kept),
};
// clang-format on

template <class Rows>
VolumeFinding first_of(const Rows& rows, const Case& volume) {
    const Row& row =
        *std::find_if(rows.begin(), rows.end(), [&](const Row& each) { return each.when(volume); });
    Words words = row.say(volume);
    VolumeFinding finding{.verdict = row.text.verdict, .rule = row.text.rule};
    finding.reason = std::move(words.name);
    finding.detail = std::move(words.detail);
    if (finding.verdict == park) {
        finding.reason = row.text.because;
        if (!finding.detail.empty()) finding.reason += ": " + finding.detail;
        finding.next_step = row.next_step.made();
    }
    return finding;
}

// The verdict leads to a start of etcd on this volume, so the version gate must agree.
bool leads_to_a_start(VolumeVerdict verdict) {
    return verdict == claim || verdict == rebuild || verdict == ask_admission ||
           verdict == report_empty;
}

RecoveryCase case_of(const Facts& facts) {
    RecoveryCase input;
    input.paused = facts.desired->is_paused();
    input.wanted = facts.desired->includes(facts.settings.self);
    input.data = has_data(facts);
    input.founded = facts.record && facts.record->stage != RecordStage::gathering;
    if (!input.founded) return input;
    const ReplicaEntry* entry = own_entry(facts);
    input.member =
        entry != nullptr &&
        (entry->member_id.value != 0 || is_founder(*facts.record, facts.settings.self)) &&
        may_run_etcd(entry->claim);
    const VolumeFacts volume = volume_of(facts);
    input.continues = input.data && input.member && !discontinuity(volume);
    input.unused = !input.data && input.member && start_unused(volume);
    return input;
}

constexpr auto texts = [] {
    std::array<VolumeRowText, table.size() + instead_of_setting_aside.size()> rows{};
    const auto text = [](const Row& row) { return row.text; };
    auto* end = std::transform(table.begin(), table.end(), rows.begin(), text);
    std::transform(instead_of_setting_aside.begin(), instead_of_setting_aside.end(), end, text);
    return rows;
}();

}  // namespace

VolumeFinding judge_volume(const State& state) {
    const Case volume(state);
    VolumeFinding finding = first_of(table, volume);
    const bool replaces = finding.verdict == set_aside || finding.verdict == ask_admission;
    if (replaces && adoption_is_unfinished(state))
        return first_of(instead_of_setting_aside, volume);
    if (finding.verdict == set_aside && !others_serve(state))
        return first_of(instead_of_setting_aside, volume);
    if (finding.verdict == set_aside &&
        (setting_aside_keeps_failing(state) || history_is_uncompared(state)))
        return first_of(instead_of_setting_aside, volume);
    if (finding.verdict == set_aside && hold_on_own_data(state) != RepairHold::none)
        return first_of(instead_of_setting_aside, volume);
    if (!leads_to_a_start(finding.verdict)) return finding;
    const auto gate = version_gate(version_case(state.facts));
    if (!gate) return finding;
    return {.verdict = park,
            .rule = gate->rule,
            .reason = gate->why,
            .next_step = {gate->next_step},
            .detail = gate->why};
}

bool own_data_is_held(const State& state) {
    if (state.replica.phase != ReplicaPhase::parked || hold_on_own_data(state) == RepairHold::none)
        return false;
    const RuleId rule = judge_volume(state).rule;
    return rule == X47 || rule == X48;
}

bool may_stop(const Facts& facts) { return facts.stop_requested && !stays_until_removed(facts); }

const RecoveryRow& recovery_row(const Facts& facts) { return recovery_rule(case_of(facts)); }

std::span<const VolumeRowText> volume_table() { return texts; }

}  // namespace quorate
