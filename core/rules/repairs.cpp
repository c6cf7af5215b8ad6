#include "core/rules/repairs.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/mix.hpp"
#include "core/facts/evidence.hpp"
#include "core/rules/damage.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/maintenance.hpp"
#include "core/rules/volume_table.hpp"

namespace quorate {
namespace {

// fold() forgets an approval when its member serves again.
const RepairApproved* approval_for(const State& state, Ordinal replica) {
    const Facts& facts = state.facts;
    const auto still_serves = [&](Ordinal keeper) { return serves(facts, keeper); };
    for (const auto& [approved, at] : facts.repairs.approvals)
        if (approved.replica == replica && approved.epoch == facts.record->epoch &&
            std::ranges::all_of(approved.keepers, still_serves) &&
            state.now < at + approval_limit(facts.settings.policy))
            return &approved;
    return nullptr;
}

bool is_scaled_away(const Facts& facts, Ordinal replica) {
    return replica != no_replica && facts.desired && facts.desired->removes(replica);
}

MemberId own_member(const Facts& facts) {
    const ReplicaEntry* entry = own_entry(facts);
    return entry == nullptr ? MemberId{} : entry->member_id;
}

// A restore or a rebuild has ended the member that this data belongs to.
bool own_data_is_of_an_earlier_epoch(const Facts& facts) {
    if (!facts.disk || !facts.disk->identity) return false;
    const VolumeIdentity& volume = *facts.disk->identity;
    return own_member(facts) == MemberId{} && volume.lineage == facts.record->lineage &&
           volume.epoch < facts.record->epoch;
}

// The high-water mark shows whether a member has run since an earlier plan. The mark of a member
// that still serves moves all the time, so it is left out.
std::string id_of_repair(const Facts& facts, const WaitingRepair& repair) {
    const RepairApproved& approval = repair.approval;
    std::uint64_t hash = mix_text(approval.epoch.value, facts.record->lineage.value);
    hash = mix(mix(hash, approval.replica.value), approval.member.value);
    hash = mix(hash, static_cast<std::uint64_t>(repair.cause));
    for (const Ordinal keeper : approval.keepers)
        hash = mix(hash, keeper.value);
    const ReplicaEntry* entry = facts.record->replicas.find(approval.replica);
    const bool runs =
        repair.cause == RepairCause::differs || repair.cause == RepairCause::damaged_files;
    if (entry != nullptr && !runs) hash = mix(hash, entry->high_water.index.value);
    constexpr std::size_t digits = 6;
    return hex(MemberId{hash | 1ULL << 63}).substr(1, digits);
}

WaitingRepair repair_of(const Facts& facts, Ordinal replica, MemberId member, RepairCause cause) {
    WaitingRepair repair{
        .id = {}, .approval = {facts.record->epoch, replica, member}, .cause = cause};
    for (const auto& [ordinal, probe] : facts.probes)
        if (ordinal == replica)
            repair.since = healthy(probe.status) ? Instant{} : probe.quiet_since;
        else if (probe.status.serves && !probe.status.learner)
            repair.approval.keepers.push_back(ordinal);
    repair.id = id_of_repair(facts, repair);
    return repair;
}

std::optional<WaitingRepair> waiting_own_repair(const State& state) {
    const Facts& facts = state.facts;
    if (hold_on_own_data(state) != RepairHold::approval) return std::nullopt;
    const auto with = [&](RepairCause cause, std::string detail) {
        WaitingRepair repair = repair_of(facts, facts.settings.self, own_member(facts), cause);
        repair.detail = std::move(detail);
        return repair;
    };
    if (damage_needs_a_restart(state)) return with(RepairCause::damaged_files, facts.damage);
    if (!own_data_is_held(state)) return std::nullopt;
    return with(RepairCause::unusable_data, judge_volume(state).detail);
}

RepairCause cause_of_removal(const Facts& facts, Ordinal replica) {
    if (replica == no_replica) return RepairCause::stranger;
    const ReplicaEntry* entry = facts.record->replicas.find(replica);
    if (entry != nullptr && entry->claim == VolumeClaim::wants_admission)
        return RepairCause::lost_data;
    return serves(facts, replica) ? RepairCause::differs : RepairCause::silent;
}

std::optional<WaitingRepair> waiting_removal(const State& state) {
    const Facts& facts = state.facts;
    const auto view = serves(facts, facts.settings.self) ? view_if_approved(state) : std::nullopt;
    if (!view) return std::nullopt;
    const Plan plan = plan_membership(*view);
    const bool is_repair = plan.lost || plan.ordinal == no_replica;
    if (plan.kind != PlanKind::remove || !is_repair ||
        hold_on_member(state, plan.ordinal, plan.member_id) != RepairHold::approval)
        return std::nullopt;
    return repair_of(facts, plan.ordinal, plan.member_id, cause_of_removal(facts, plan.ordinal));
}

}  // namespace

RepairHold hold_on_member(const State& state, Ordinal replica, MemberId member) {
    const Facts& facts = state.facts;
    if (!facts.record || is_scaled_away(facts, replica)) return RepairHold::none;
    if (is_in_maintenance(state, replica)) return RepairHold::maintenance;
    if (!facts.settings.policy.asks_first) return RepairHold::none;
    const RepairApproved* approved = approval_for(state, replica);
    return approved != nullptr && approved->member == member ? RepairHold::none
                                                             : RepairHold::approval;
}

RepairHold hold_on_own_data(const State& state) {
    const Facts& facts = state.facts;
    const RepairHold hold = hold_on_member(state, facts.settings.self, own_member(facts));
    if (hold != RepairHold::approval) return hold;
    // The approved removal of the member may have come first.
    const bool was_removed =
        own_member(facts) == MemberId{} && approval_for(state, facts.settings.self) != nullptr;
    return was_removed || own_data_is_of_an_earlier_epoch(facts) ? RepairHold::none : hold;
}

std::vector<WaitingRepair> waiting_repairs(const State& state) {
    const Facts& facts = state.facts;
    std::vector<WaitingRepair> repairs;
    if (!facts.settings.policy.asks_first || !facts.record || !facts.desired) return repairs;
    if (auto own = waiting_own_repair(state)) repairs.push_back(std::move(*own));
    if (auto removal = waiting_removal(state)) repairs.push_back(std::move(*removal));
    return repairs;
}

std::string cause_in_words(const WaitingRepair& repair) {
    switch (repair.cause) {
        case RepairCause::lost_data:
            return "has lost its data";
        case RepairCause::silent:
            return "has not served for too long";
        case RepairCause::differs:
            return "has other content than the majority";
        case RepairCause::unusable_data:
            return "has data that cannot be used (" + repair.detail + ")";
        case RepairCause::damaged_files:
            return "could not start again from its files (" + repair.detail + ")";
        case RepairCause::stranger:
            break;
    }
    return "belongs to no replica";
}

std::string steps_in_words(const WaitingRepair& repair) {
    const std::string joins = "add a learner, compare it and promote it";
    const std::string removes = repair.approval.member == MemberId{} ? "" : "remove its member, ";
    switch (repair.cause) {
        case RepairCause::lost_data:
            return removes + joins;
        case RepairCause::silent:
        case RepairCause::differs:
            return removes + "set its data aside, " + joins;
        case RepairCause::unusable_data:
            return "set that data aside, " + removes + joins;
        case RepairCause::damaged_files:
            return "stop its etcd, set its data aside, " + removes + joins;
        case RepairCause::stranger:
            break;
    }
    return "remove it";
}

}  // namespace quorate
