#include "core/rules/found_etcd.hpp"

#include "core/facts/evidence.hpp"
#include "core/rules/identity.hpp"
#include "core/rules/intent.hpp"

namespace quorate {
namespace {

// The last start that the record confirms for this replica is the one that stamped this volume. Or
// the record is from before that start, and the volume was read, so no newer copy will replace it.
bool record_confirms(const Facts& facts, const VolumeIdentity& volume) {
    const ReplicaEntry* entry = own_entry(facts);
    return entry != nullptr && volume.lineage == facts.record->lineage &&
           volume.epoch == facts.record->epoch && volume.ordinal == facts.settings.self &&
           volume.nonce.value != 0 &&
           (volume.nonce == entry->nonce ||
            (facts.disk && record_is_before_start(*facts.record, volume)));
}

}  // namespace

Reattachment reattachment_of(const State& state) {
    const Facts& facts = state.facts;
    if (!facts.found_etcd || etcd_is_reattached(state) ||
        state.process.phase != ProcessPhase::stopped)
        return Reattachment::none;
    const auto& volume = facts.found_etcd->identity;
    if (!volume) return Reattachment::stop;
    const bool can_judge = facts.desired && facts.record_known && facts.record_unreadable.empty() &&
                           facts.halted_because.empty();
    if (can_judge && record_confirms(facts, *volume)) return Reattachment::reattach;
    // As in wants_etcd(): a voter that is to be removed keeps running until then.
    if (facts.stop_requested && !facts.desired_unread && !departing(facts))
        return Reattachment::stop;
    if (!can_judge) return Reattachment::wait;
    return facts.disk ? Reattachment::stop : Reattachment::examine;
}

}  // namespace quorate
