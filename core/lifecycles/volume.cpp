#include "core/lifecycles/volume.hpp"

#include <utility>

#include "core/base/limits.hpp"
#include "core/facts/evidence.hpp"
#include "core/lifecycles/table.hpp"
#include "core/rules/found_etcd.hpp"
#include "core/rules/maintenance.hpp"
#include "core/rules/membership_repair.hpp"
#include "core/rules/record_edits.hpp"

namespace quorate {
namespace {

bool claim_is_unwanted(const State& state) {
    const bool wanted = state.replica.phase == ReplicaPhase::claiming ||
                        (state.replica.phase == ReplicaPhase::serving &&
                         state.volume.phase == VolumePhase::claimed);
    return !wanted || own_entry(state.facts) == nullptr;
}
bool claim_is_wanted(const State& state) { return !claim_is_unwanted(state); }
bool claim_is_inherited(const State& state) {
    return etcd_is_reattached(state) && own_entry(state.facts) != nullptr;
}
bool retry_is_due(const State& state) { return state.now >= state.volume.retry_at; }
// When a founder wrote that its volume is empty, it announced the nonce as well.
bool next_nonce_is_announced(const State& state) {
    return own_entry(state.facts)->nonce_next == next_nonce(state);
}
bool nonce_is_announced(const State& state) {
    return own_entry(state.facts)->nonce_next == state.volume.nonce;
}
bool nonce_is_confirmed(const State& state) {
    return own_entry(state.facts)->nonce == state.volume.nonce;
}
bool stamp_is_under_way(const State& state) { return in_flight<StampVolume>(state); }
bool volume_is_stamped(const State& state) { return state.facts.stamped == state.volume.nonce; }
bool stamp_has_failed(const State& state) {
    return !volume_is_stamped(state) && retry_is_due(state);
}
// The repair follows the stamp, with which the adapter copies the data before an upgrade.
MembershipRepair wanted_repair(const Facts& facts) {
    if (!facts.disk || !facts.disk->stores) return {};
    const Version binary = facts.settings.etcd_version;
    const DatabaseMembers database = database_members(*facts.disk);
    if (facts.repair_has_ended && membership_repair_need(binary, database) != RepairNeed::required)
        return {};
    return plan_membership_repair(binary, database, facts.disk->stores->v2);
}
bool members_need_repair(const State& state) {
    return volume_is_stamped(state) && wanted_repair(state.facts) != MembershipRepair{};
}
bool repair_is_due(const State& state) {
    return members_need_repair(state) && !in_flight<RepairMembers>(state) && retry_is_due(state);
}
// The claim of the last start still holds: this agent made it, and record and volume still show it.
// Any other claim would have changed one of them. So etcd can start again although the record
// cannot be written.
bool last_claim_holds(const State& state) {
    const Facts& facts = state.facts;
    const ReplicaEntry* entry = own_entry(facts);
    return facts.record_unwritten && facts.stamped.value != 0 && entry->nonce == facts.stamped &&
           facts.disk && facts.disk->identity && facts.disk->identity->nonce == facts.stamped;
}

void ask(const State& state, Turn<VolumeState>& turn, CommandBody command) {
    turn.next.retry_at = state.now + state.facts.settings.policy.retry_period;
    turn.commands.push_back(std::move(command));
}
void draw_nonce(const State& state, Turn<VolumeState>& turn) {
    turn.next.nonce = next_nonce(state);
    ++turn.next.nonces;
}
void announce_again(const State& state, Turn<VolumeState>& turn) {
    ask(state, turn, proposed(state, with_announced(state.facts, turn.next.nonce)));
}
void announce(const State& state, Turn<VolumeState>& turn) {
    draw_nonce(state, turn);
    announce_again(state, turn);
}
// The nonces of all starts on this volume that it remembers, including the last start.
std::vector<Nonce> nonces_so_far(const VolumeIdentity& last) {
    std::vector<Nonce> nonces = last.former;
    if (last.nonce.value != 0) nonces.push_back(last.nonce);
    if (nonces.size() > limits::former_nonces_max) nonces.erase(nonces.begin());
    return nonces;
}
void stamp(const State& state, Turn<VolumeState>& turn) {
    const Facts& facts = state.facts;
    VolumeIdentity identity;
    identity.lineage = facts.record->lineage;
    identity.epoch = facts.record->epoch;
    identity.ordinal = facts.settings.self;
    identity.nonce = turn.next.nonce;
    if (facts.disk) {
        identity.data_seen = facts.disk->shape != DiskShape::empty;
        identity.high_water = facts.disk->last;
        const auto& last = facts.disk->identity;
        if (last && last->lineage == identity.lineage && last->ordinal == identity.ordinal)
            identity.former = nonces_so_far(*last);
    }
    // The copy outlasts a maintenance, and an older build could not read it.
    if (facts.settings.policy.record_copies && facts.record)
        identity.record = without_maintenance(*facts.record);
    ask(state, turn, StampVolume{identity});
}
void stamp_next(const State& state, Turn<VolumeState>& turn) {
    draw_nonce(state, turn);
    stamp(state, turn);
}
void repair_members(const State& state, Turn<VolumeState>& turn) {
    const MembershipRepair repair = wanted_repair(state.facts);
    ask(state, turn,
        RepairMembers{state.facts.disk->consistent_index, repair.unlist, repair.unmark});
}
void confirm(const State& state, Turn<VolumeState>& turn) {
    ask(state, turn, proposed(state, with_confirmed(state.facts, state.volume.nonce)));
}
void rest(const State&, Turn<VolumeState>& turn) { turn.next.retry_at = Instant{}; }
void keep_last_claim(const State& state, Turn<VolumeState>& turn) {
    rest(state, turn);
    turn.next.nonce = state.facts.stamped;
}
void inherit_claim(const State& state, Turn<VolumeState>& turn) {
    turn.next.nonce = state.facts.found_etcd->identity->nonce;
}

using namespace lifecycle;
using enum VolumePhase;
using enum RuleId;

// clang-format off
constexpr Rule<VolumeState> rules[] = {
    // id  while       when                     do               then        because
    {V14,  open,       claim_is_inherited,      inherit_claim,   claimed,    "the nonce of the reattached etcd stays valid until etcd exits"},
    {wait, open,       claim_is_unwanted},
    {wait, open,       record_is_busy},
    {V12,  open,       next_nonce_is_announced, stamp_next,      stamping,   "the record already has a nonce for this start; writes the nonce to the volume"},
    {V01,  open,       claim_is_wanted,         announce,        announcing, "writes a new nonce to the record before etcd starts"},
    {V08,  announcing, claim_is_unwanted,       rest,            open,       "etcd should no longer start; stops preparing the volume"},
    {V03,  announcing, nonce_is_announced,      stamp,           stamping,   "the nonce is in the record; writes it to the volume"},
    {wait, announcing, record_is_busy},
    {V13,  announcing, last_claim_holds,        keep_last_claim, claimed,    "the record cannot be written; reuses the nonce of the previous start, which is still valid"},
    {V02,  announcing, retry_is_due,            announce_again,  announcing, "the record does not have the nonce yet; retries the write"},
    {V09,  stamping,   claim_is_unwanted,       rest,            open,       "etcd should no longer start; stops preparing the volume"},
    {wait, stamping,   stamp_is_under_way},
    {V04,  stamping,   stamp_has_failed,        stamp,           stamping,   "the nonce could not be written to the volume; retries"},
    {V15,  stamping,   repair_is_due,           repair_members,  stamping,   "etcd's database has records of members that would mislead this release; takes them out, and changes no key"},
    {wait, stamping,   members_need_repair},
    {wait, stamping,   record_is_busy},
    {V05,  stamping,   volume_is_stamped,       confirm,         confirming, "the nonce was written to the volume; marks the nonce as confirmed in the record"},
    {V10,  confirming, claim_is_unwanted,       rest,            open,       "etcd should no longer start; stops preparing the volume"},
    {V07,  confirming, nonce_is_confirmed,      rest,            claimed,    "the nonce is confirmed and stays valid until etcd exits"},
    {wait, confirming, record_is_busy},
    {V06,  confirming, retry_is_due,            confirm,         confirming, "the nonce is not confirmed in the record yet; retries the write"},
    {V11,  claimed,    claim_is_unwanted,       rest,            open,       "etcd has exited; the volume must be prepared again before the next start"}
};
// clang-format on

}  // namespace

std::optional<Turn<VolumeState>> turn_volume(const State& state) {
    return lifecycle::first_matching_rule<rules>(state, state.volume);
}

std::span<const RuleText> volume_rules() { return lifecycle::texts<rules>; }

}  // namespace quorate
