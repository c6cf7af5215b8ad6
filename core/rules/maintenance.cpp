#include "core/rules/maintenance.hpp"

#include <algorithm>

#include "core/facts/evidence.hpp"
#include "core/rules/operations.hpp"
#include "core/rules/quorum.hpp"

namespace quorate {
namespace {

std::string replica_in_words(Ordinal replica) { return "replica " + std::to_string(replica.value); }

// An older agent would ignore the maintenance, and repair the replica.
std::string refusal_by_builds(const Facts& facts) {
    for (const Ordinal replica : facts.desired->ordinals()) {
        if (replica == facts.settings.self) continue;
        const PeerFact* peer = facts.peers.find(replica);
        if (peer == nullptr)
            return "the agent of " + replica_in_words(replica) + " has not reported yet";
        if (peer->report.feature_level < level_of_repairs)
            return replica_in_words(replica) +
                   " runs a build of Quorate that knows no maintenance; upgrade Quorate there";
    }
    return {};
}

std::string refusal_by_quorum(const State& state, Ordinal replica) {
    const Facts& facts = state.facts;
    const MemberList* list = newest_list(facts);
    if (list == nullptr || !some_member_serves(facts)) return "no serving member can be reached";
    const std::size_t voters = voters_of(*list).size();
    if (voters != list->members.size() || voters > facts.desired->size())
        return "a member is being added or removed";
    if (reliable_voters_beside(state, replica) >= quorum(voters)) return {};
    const std::string needs = "the quorum needs " + replica_in_words(replica);
    if (voters < 3) return needs + ", since there are fewer than three voters";
    for (const Ordinal other : facts.desired->ordinals())
        if (other != replica && !serves(facts, other))
            return needs + " while " + replica_in_words(other) + " does not serve";
    return needs + " until the other members have been checked";
}

}  // namespace

const Maintenance* running_maintenance(const State& state) {
    const Facts& facts = state.facts;
    if (!facts.record || !facts.record->maintenance) return nullptr;
    const Maintenance& maintenance = *facts.record->maintenance;
    const Instant latest = facts.repairs.maintenance_seen_at + maintenance.lasts;
    return state.now < std::min(maintenance.ends_at, latest) ? &maintenance : nullptr;
}

bool is_in_maintenance(const State& state, Ordinal replica) {
    const Maintenance* running = running_maintenance(state);
    return running != nullptr && running->replica == replica;
}

std::string refusal_of(const MaintenanceRequested& request, const State& state) {
    const Facts& facts = state.facts;
    const ClusterRecord& record = *facts.record;
    if (!facts.desired->includes(request.replica))
        return replica_in_words(request.replica) + " is not part of the cluster";
    if (const Maintenance* running = running_maintenance(state))
        return running->replica == request.replica
                   ? ""
                   : replica_in_words(running->replica) + " is in maintenance";
    if (is_adopting(facts.record)) return "not all members are adopted";
    if (record.stage != RecordStage::formed || record.rebuild) return "the cluster is not formed";
    if (const Operation* running = running_operation(facts))
        return "an operation is under way: " + running->title;
    if (record.turn && record.turn != request.replica)
        return replica_in_words(*record.turn) + " is stopping or restarting";
    if (std::string why = refusal_by_quorum(state, request.replica); !why.empty()) return why;
    return refusal_by_builds(facts);
}

ClusterRecord with_maintenance(ClusterRecord record, const Maintenance& maintenance) {
    record.maintenance = maintenance;
    record.feature_level = std::max(record.feature_level, level_of_repairs);
    return record;
}

ClusterRecord without_maintenance(ClusterRecord record) {
    record.maintenance.reset();
    if (record.feature_level == level_of_repairs) record.feature_level = {};
    return record;
}

}  // namespace quorate
