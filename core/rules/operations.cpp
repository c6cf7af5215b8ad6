#include "core/rules/operations.hpp"

#include <algorithm>
#include <utility>

#include "core/base/limits.hpp"
#include "core/base/mix.hpp"
#include "core/facts/doubts.hpp"
#include "core/facts/evidence.hpp"
#include "core/facts/generation.hpp"
#include "core/facts/sizes.hpp"
#include "core/rules/adoption.hpp"
#include "core/rules/maintenance.hpp"
#include "core/rules/quorum.hpp"
#include "core/rules/record_edits.hpp"
#include "core/rules/sites.hpp"

namespace quorate {
namespace {

bool is_in_scope(const Rollout& rollout, Ordinal ordinal) {
    return !rollout.only || *rollout.only == ordinal;
}

bool is_withdrawn(const Operation& operation) {
    return operation.stage == OperationStage::reverting ||
           operation.stage == OperationStage::cancelled ||
           operation.stage == OperationStage::failed;
}

// The operation is a rollout whose generation this replica is to get.
bool is_meant_for(const Operation& operation, Ordinal replica) {
    const auto* rollout = std::get_if<Rollout>(&operation.what);
    return rollout != nullptr && !has_ended(operation) && !is_withdrawn(operation) &&
           is_in_scope(*rollout, replica);
}

// The replica has passed its health checks. One that waits to go back need not: the generation may
// be what fails them, on several replicas at once.
bool clears(const ReplicaEntry& entry, const Operation& rollout) {
    return entry.ready_for == rollout.id || entry.generation == unkept_generation ||
           (is_withdrawn(rollout) && entry.generation == rollout.id);
}

// The replica of a voter that serves, and is neither about to be removed nor in maintenance.
std::optional<Ordinal> reliable_replica_of(const State& state, const ListedMember& member,
                                           Ordinal except) {
    const Facts& facts = state.facts;
    const auto ordinal = ordinal_of(facts, member);
    if (member.learner || !ordinal || ordinal == except) return std::nullopt;
    if (!serves(facts, *ordinal) || facts.diverged.contains(member.id)) return std::nullopt;
    if (is_in_maintenance(state, *ordinal)) return std::nullopt;
    return facts.desired->includes(*ordinal) ? ordinal : std::nullopt;
}

// etcd or another agent has found this member's content wrong. Its removal may be under way, by an
// agent that has not seen the turn yet. A doubt that includes the own member removes no one.
bool content_was_found_wrong(const State& state, MemberId id) {
    const std::vector<MemberId> named = accused(state.facts);
    if (std::ranges::find(named, id) != named.end()) return true;
    const ReplicaEntry* own = own_entry(state.facts);
    return peers_doubt(state, id) && !(own != nullptr && peers_doubt(state, own->member_id));
}

}  // namespace

const Operation* running_operation(const Facts& facts) {
    if (!facts.record || !facts.record->operation) return nullptr;
    return has_ended(*facts.record->operation) ? nullptr : &*facts.record->operation;
}
const Restore* running_restore(const Facts& facts) {
    const Operation* operation = running_operation(facts);
    return operation == nullptr ? nullptr : std::get_if<Restore>(&operation->what);
}
const Rollout* running_rollout(const Facts& facts) {
    const Operation* operation = running_operation(facts);
    return operation == nullptr ? nullptr : std::get_if<Rollout>(&operation->what);
}
const Downgrade* running_downgrade(const Facts& facts) {
    const Operation* operation = running_operation(facts);
    return operation == nullptr ? nullptr : std::get_if<Downgrade>(&operation->what);
}
bool stage_is(const Facts& facts, OperationStage stage) {
    return facts.record && facts.record->operation && facts.record->operation->stage == stage;
}

bool is_lock_out(const Operation& operation) {
    const auto* rollout = std::get_if<Rollout>(&operation.what);
    return rollout != nullptr &&
           (rollout->next != OperationId{} || rollout->previous != OperationId{});
}

bool lock_out_is_overdue(const State& state) {
    const Facts& facts = state.facts;
    if (!stage_is(facts, OperationStage::open) || !is_lock_out(*facts.record->operation))
        return false;
    const Span limit =
        Span{facts.settings.policy.unresponsive_after.us / 2} + time_for_data_within_quota(facts);
    return state.now >= facts.operations.stage_seen_at + limit;
}

bool other_agents_have_reported(const Facts& facts) {
    return std::ranges::all_of(facts.desired->ordinals(), [&](Ordinal replica) {
        const ReplicaEntry* entry = facts.record->replicas.find(replica);
        const ProbeFact* probe = facts.probes.find(replica);
        return replica == facts.settings.self ||
               (entry != nullptr && entry->ready_for == facts.record->operation->id &&
                (probe == nullptr || !probe->status.machine_is_away));
    });
}

std::string refusal_of(const Operation& request, const Facts& facts) {
    if (!facts.record_unreadable.empty())
        return "the cluster record cannot be read: " + facts.record_unreadable;
    if (is_adopting(facts.record))
        return "only " + adoption_progress(*facts.record) + " members are adopted; adopt all first";
    // A rollout that cannot go back must not keep a person from repairing the cluster.
    if (const Operation* running = running_operation(facts))
        if (running->stage != OperationStage::reverting)
            return "another operation is under way: " + running->title;
    const auto* restore = std::get_if<Restore>(&request.what);
    const auto replica = replica_named_by(request);
    if (facts.desired->is_paused()) return "the cluster is paused";
    if (replica && !facts.desired->includes(*replica))
        return "replica " + std::to_string(replica->value) + " is beyond the desired replica count";
    // A rolling restart would wait for the replica, or restart it.
    if (const auto& maintenance = facts.record ? facts.record->maintenance : std::nullopt;
        maintenance && restore == nullptr && !is_lock_out(request))
        return "replica " + std::to_string(maintenance->replica.value) +
               " is in maintenance; end that first";
    if (restore == nullptr)
        return facts.record && is_founded(*facts.record)
                   ? ""
                   : "the cluster has not formed yet; wait until it serves, and ask again";
    if (request.epoch != Epoch{} && (!facts.record || request.epoch != facts.record->epoch))
        return "the cluster was restored or rebuilt after the plan was made";
    return {};
}

ClusterRecord with_request(const Facts& facts, Operation request) {
    ClusterRecord record = facts.record.value_or(ClusterRecord{});
    if (!facts.record) {
        record.lineage = facts.fresh_lineage;
        record.epoch = Epoch{1};
    }
    request.epoch = record.epoch;
    request.stage = OperationStage::open;
    request.title = request.title.substr(0, limits::detail_max);
    request.failure.clear();
    record.operation = std::move(request);
    return record;
}

ClusterRecord with_stage(const Facts& facts, OperationStage stage, std::string failure) {
    ClusterRecord record = *facts.record;
    record.operation->stage = stage;
    // A longer text would not fit into one line of `quorate status`, nor into a small record.
    failure.resize(std::min(failure.size(), 2 * limits::detail_max));
    record.operation->failure = std::move(failure);
    return record;
}

ClusterRecord with_restored_epoch(const Facts& facts) {
    ClusterRecord record = with_new_epoch(facts);
    record.operation = facts.record->operation;
    record.operation->stage = OperationStage::done;
    ReplicaEntry& seed = record.replicas[facts.settings.self];
    seed.nonce = restored_identity(facts).nonce;
    seed.nonce_next = Nonce{};
    return record;
}

VolumeIdentity restored_identity(const Facts& facts) {
    VolumeIdentity identity;
    identity.lineage = facts.record->lineage;
    identity.epoch = next_epoch(*facts.record);
    identity.ordinal = facts.settings.self;
    identity.nonce = Nonce{scramble(facts.record->operation->id.value) | 1};
    identity.data_seen = true;
    // If the store loses the record now, this copy lets the seed finish the restore.
    if (facts.settings.policy.record_copies) identity.record = without_maintenance(*facts.record);
    return identity;
}

bool generation_is_untried(const ClusterRecord& record) {
    return std::none_of(record.replicas.begin(), record.replicas.end(), [&](const auto& replica) {
        return replica.second.generation == record.operation->id;
    });
}

bool is_on_trial_elsewhere(const ClusterRecord& record, Ordinal self) {
    if (!record.operation || !is_meant_for(*record.operation, self)) return false;
    const bool needs_turn = std::get<Rollout>(record.operation->what).previous != OperationId{};
    return (record.turn || needs_turn) && record.turn != self && generation_is_untried(record);
}

OperationId generation_to_start(const ClusterRecord& record, Ordinal self) {
    const bool takes_it = record.operation && is_meant_for(*record.operation, self) &&
                          !is_on_trial_elsewhere(record, self);
    return takes_it ? record.operation->id : OperationId{};
}

bool runs_unwanted_generation(const Facts& facts) {
    if (!facts.record) return false;
    if (facts.settings.generation == unkept_generation) return true;
    if (!facts.record->operation) return false;
    const Operation& operation = *facts.record->operation;
    const bool runs_it = facts.settings.generation == operation.id;
    if (is_withdrawn(operation)) return runs_it && facts.settings.generation_failure.empty();
    return !runs_it && is_meant_for(operation, facts.settings.self);
}

std::vector<Ordinal> outdated_replicas(const Facts& facts) {
    std::vector<Ordinal> outdated;
    const Rollout* rollout = running_rollout(facts);
    if (rollout == nullptr || !facts.desired) return outdated;
    const Operation& operation = *facts.record->operation;
    for (const Ordinal replica : facts.desired->ordinals()) {
        const ReplicaEntry* entry = facts.record->replicas.find(replica);
        const bool runs_it = entry != nullptr && entry->generation == operation.id;
        if (is_in_scope(*rollout, replica) && runs_it == is_withdrawn(operation))
            outdated.push_back(replica);
    }
    return outdated;
}

std::optional<Ordinal> unready_replica(const Facts& facts, Ordinal except) {
    for (const Ordinal replica : facts.desired->ordinals()) {
        if (replica == except) continue;
        const ReplicaEntry* entry = facts.record->replicas.find(replica);
        const bool is_cleared = running_rollout(facts) == nullptr ||
                                (entry != nullptr && clears(*entry, *facts.record->operation));
        if (!is_cleared || !serves(facts, replica)) return replica;
    }
    return std::nullopt;
}

std::size_t reliable_voters_beside(const State& state, Ordinal replica) {
    const MemberList* list = newest_list(state.facts);
    if (list == nullptr || state.now < awake_since(state.facts)) return 0;
    return static_cast<std::size_t>(std::ranges::count_if(list->members, [&](const auto& member) {
        return reliable_replica_of(state, member, replica) &&
               !content_was_found_wrong(state, member.id);
    }));
}

bool quorum_can_spare_own_member(const State& state) {
    const Facts& facts = state.facts;
    const MemberList* list = newest_list(facts);
    if (list == nullptr || state.now < awake_since(facts)) return false;
    const std::size_t voters = voters_of(*list).size();
    const std::size_t reliable = reliable_voters_beside(state, facts.settings.self);
    if (facts.desired->size() < 3 && voters <= facts.desired->size()) return reliable + 1 >= voters;
    return reliable >= quorum(voters);
}

bool others_commit_without_own_member(const State& state) {
    const Facts& facts = state.facts;
    const MemberList* list = newest_list(facts);
    const ProbeFact* own = facts.probes.find(facts.settings.self);
    if (list == nullptr || own == nullptr) return false;
    const std::size_t voters = voters_of(*list).size();
    if (voters < 3) return true;
    const MemberId leader = own->status.leader;
    if (leader == MemberId{} || leader == own->status.member_id) return false;
    const auto follows = [&](const ListedMember& member) {
        const auto replica = reliable_replica_of(state, member, facts.settings.self);
        return replica && facts.probes.find(*replica)->status.leader == leader;
    };
    return static_cast<std::size_t>(std::ranges::count_if(list->members, follows)) >=
           quorum(voters);
}

MemberId successor_of_own_member(const State& state) {
    const Facts& facts = state.facts;
    const MemberList* list = newest_list(facts);
    if (list == nullptr || !facts.desired) return {};
    MemberId successor;
    std::pair<bool, Instant> best;
    for (const ListedMember& member : list->members) {
        const auto ordinal = reliable_replica_of(state, member, facts.settings.self);
        if (!ordinal) continue;
        const std::pair rank(is_in_leader_site(facts, *ordinal),
                             facts.probes.find(*ordinal)->healthy_since);
        if (rank <= best) continue;
        best = rank;
        successor = member.id;
    }
    return successor;
}

bool turn_has_expired(const State& state) {
    const Facts& facts = state.facts;
    const Policy& policy = facts.settings.policy;
    const Instant since = std::max(facts.operations.turn_seen_at, facts.slept_at);
    const Span limit = policy.stop_grace + policy.unresponsive_after + time_for_data(facts);
    return facts.record->turn && state.now >= since + limit;
}

namespace {

Instant rollout_excuses_until(const Facts& facts, Ordinal replica) {
    if (!facts.record || !facts.record->operation || !facts.desired) return {};
    const Operation& operation = *facts.record->operation;
    const auto* rollout = std::get_if<Rollout>(&operation.what);
    if (rollout == nullptr || !is_in_scope(*rollout, replica) || !facts.desired->includes(replica))
        return {};
    if (is_withdrawn(operation)) return facts.operations.stage_seen_at;
    if (has_ended(operation) || facts.record->turn != replica) return {};
    return facts.operations.turn_seen_at + facts.settings.policy.stop_grace * 2;
}

}  // namespace

Instant silence_is_excused_until(const Facts& facts, Ordinal replica) {
    const SpaceFacts& space = facts.space;
    return std::max(rollout_excuses_until(facts, replica),
                    space.defragmenting == replica ? space.defragmenting_until : Instant{});
}

bool may_write_record(const State& state, Instant retry_at) {
    return !record_is_busy(state) && state.now >= retry_at;
}

}  // namespace quorate
