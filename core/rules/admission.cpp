#include "core/rules/admission.hpp"

#include <algorithm>

#include "core/facts/evidence.hpp"
#include "core/rules/volume_table.hpp"

namespace quorate {
namespace {

bool joins_on_an_empty_volume(const Facts& facts) {
    const ReplicaEntry* entry = own_entry(facts);
    return entry != nullptr && !entry->initial_cluster.empty() && facts.desired && facts.disk &&
           facts.disk->shape == DiskShape::empty &&
           recovery_row(facts).verdict == RecoveryVerdict::start;
}

// Only then is `changed_in` the revision of the admission.
bool is_unchanged_since_admission(const ReplicaEntry& entry) {
    ReplicaEntry admitted;
    admitted.member_id = entry.member_id;
    admitted.claim = VolumeClaim::holding;
    admitted.initial_cluster = entry.initial_cluster;
    admitted.changed_in = entry.changed_in;
    return entry == admitted;
}

// A member forgets a committed entry only by starting on an older volume. Its agent writes a nonce
// to the record before each start, but a member that is not adopted yet starts without one.
bool members_may_have_restarted(const Facts& facts, const ReplicaEntry& admitted) {
    if (!is_unchanged_since_admission(admitted) || is_adopting(facts.record)) return true;
    return std::ranges::any_of(facts.record->replicas, [&](const auto& replica) {
        return may_run_etcd(replica.second.claim) &&
               replica.second.changed_in > admitted.changed_in;
    });
}

bool is_listed_since_members_serve(const Facts& facts, MemberId id) {
    if (!facts.list || !facts.list_current || facts.list_at < awake_since(facts)) return false;
    const auto came_back_later = [&](const auto& probe) {
        return probe.second.status.serves && probe.second.healthy_since > facts.list_at;
    };
    return find_member(*facts.list, id) != nullptr &&
           std::ranges::none_of(facts.probes, came_back_later);
}

}  // namespace

bool admission_is_in_doubt(const Facts& facts) {
    if (!joins_on_an_empty_volume(facts)) return false;
    const ReplicaEntry& entry = *own_entry(facts);
    return members_may_have_restarted(facts, entry) &&
           !is_listed_since_members_serve(facts, entry.member_id);
}

}  // namespace quorate
