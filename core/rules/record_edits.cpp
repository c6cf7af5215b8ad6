#include "core/rules/record_edits.hpp"

#include <algorithm>
#include <utility>

#include "core/base/check.hpp"
#include "core/base/mix.hpp"
#include "core/facts/evidence.hpp"
#include "core/facts/memory.hpp"
#include "core/facts/tie.hpp"
#include "core/rules/identity.hpp"
#include "core/rules/maintenance.hpp"

namespace quorate {
namespace {

ReplicaEntry& own(ClusterRecord& record, const Facts& facts) {
    return record.replicas[facts.settings.self];
}

ClusterRecord known(const Facts& facts) {
    QUORATE_REQUIRE(facts.record.has_value());
    return *facts.record;
}

const MemberStatus* own_status(const Facts& facts) {
    const ProbeFact* probe = facts.probes.find(facts.settings.self);
    return probe != nullptr && probe->status.answers ? &probe->status : nullptr;
}

bool names_release(const MemberStatus& status) {
    return healthy(status) && status.version != Version{};
}

bool continues(const Facts& facts, const ClusterRecord& record) {
    const bool whole = facts.disk->shape != DiskShape::empty;
    return whole && !discontinuity({facts.settings.self, *facts.disk, record, {}, facts.stamped});
}

bool has_running_restore(const ClusterRecord& record) {
    return record.operation && !has_ended(*record.operation) &&
           std::holds_alternative<Restore>(record.operation->what);
}

void fail_restore(ClusterRecord& record, const char* why) {
    record.operation->stage = OperationStage::failed;
    record.operation->failure = why;
}

void join(std::string& text, const std::string& name, const std::string& url) {
    if (!text.empty()) text += ",";
    text += name + "=" + url;
}

}  // namespace

ClusterRecord as_revision_after(const std::optional<ClusterRecord>& before, ClusterRecord next) {
    next.revision = RecordRevision{before ? before->revision.value + 1 : 1};
    for (auto& [ordinal, entry] : next.replicas) {
        const ReplicaEntry* was = before ? before->replicas.find(ordinal) : nullptr;
        if (was == nullptr || *was != entry) entry.changed_in = next.revision;
    }
    return next;
}

WriteRecord proposed(const State& state, ClusterRecord next) {
    const Facts& facts = state.facts;
    const RecordRevision now = facts.record ? facts.record->revision : RecordRevision{};
    next = as_revision_after(facts.record, std::move(next));
    if (next.home.empty()) next.home = facts.settings.home;
    const bool holding = state.lease.phase == LeasePhase::holding;
    if (holding) next.fence = state.lease.fence;
    return WriteRecord{now, std::move(next), holding ? state.lease.fence : Fence{}};
}

void mark_as_copy(ClusterRecord& record) {
    record.is_from_copy = is_founded(record);
    record.given_up.clear();  // they may have come back after the copy was made
    if (record.rebuild) record.rebuild->is_from_copy = true;
    if (is_founded(record) && has_running_restore(record)) {
        std::get<Restore>(record.operation->what).is_from_copy = true;
        if (record.operation->stage == OperationStage::open)
            fail_restore(record, restore_is_outdated);
    }
}

WriteRecord put_back(const State& state) {
    const Facts& facts = state.facts;
    QUORATE_REQUIRE(facts.record_there.has_value());
    ClusterRecord record = known(facts);
    // The new revision is higher than any that readers have seen from this agent. An agent that
    // knows a newer record puts that back itself. The store may hold the record of replicas that
    // gather for another cluster, and its revision may be even higher.
    const auto newest = std::max(record.revision, *facts.record_there);
    record.revision = RecordRevision{newest.value + 1};
    // The stage is raised only here. Any earlier, the current record would count as older than this
    // copy when it follows a stale read.
    if (record.stage == RecordStage::forming && volume_shows_an_election(facts, record))
        record.stage = RecordStage::formed;
    mark_as_copy(record);
    return WriteRecord{*facts.record_there, std::move(record), Fence{}};
}

Nonce next_nonce(const State& state) {
    return Nonce{mix(state.facts.entropy, state.volume.nonces + 1) | 1};
}

Nonce nonce_to_answer(const Facts& facts) {
    if (!facts.record || facts.settings.self == Ordinal{0}) return Nonce{};
    const ReplicaEntry* first = facts.record->replicas.find(Ordinal{0});
    return first != nullptr && first->claim == VolumeClaim::empty ? first->nonce_next : Nonce{};
}

ClusterRecord with_empty_volume(const State& state) {
    const Facts& facts = state.facts;
    ClusterRecord record = facts.record.value_or(ClusterRecord{});
    if (!facts.record) {
        record.lineage = facts.fresh_lineage;
        record.epoch = Epoch{1};
        record.stage = RecordStage::gathering;
    }
    ReplicaEntry& entry = own(record, facts);
    entry.claim = VolumeClaim::empty;
    entry.nonce_next = next_nonce(state);
    entry.answers = nonce_to_answer(facts);
    return record;
}

ClusterRecord with_founders(const Facts& facts) {
    ClusterRecord record = known(facts);
    record.stage = RecordStage::forming;
    // Each founding gives the cluster a new lineage. The record may have gone back to before an
    // earlier founding. With the same lineage the new members would get the ids of the old ones,
    // and etcd would take the two clusters for one.
    record.lineage = facts.fresh_lineage;
    record.token = record.lineage.value + "-" + std::to_string(record.epoch.value);
    record.founders.clear();
    for (auto& [ordinal, entry] : record.replicas)
        entry.answers = Nonce{};
    for (const Ordinal founder : facts.desired->founders()) {
        record.founders.push_back(founder);
        record.replicas[founder].claim = VolumeClaim::holding;
    }
    return record;
}

ClusterRecord with_announced(const Facts& facts, Nonce next) {
    ClusterRecord record = known(facts);
    ReplicaEntry& entry = own(record, facts);
    // The nonce on the volume may be one that the record does not confirm: after a crash between
    // stamping and confirming, or when the record went back. It is the current one from here on.
    if (facts.disk && facts.disk->identity) {
        const Nonce stamped = facts.disk->identity->nonce;
        const bool announced = stamped.value != 0 && stamped == entry.nonce_next;
        if (announced || continues(facts, record)) entry.nonce = stamped;
    }
    entry.nonce_next = next;
    std::erase(record.given_up, facts.settings.self);  // it is back
    if (!is_unadopted(entry.claim)) entry.claim = VolumeClaim::holding;
    return record;
}

ClusterRecord with_confirmed(const Facts& facts, Nonce nonce) {
    ClusterRecord record = known(facts);
    ReplicaEntry& entry = own(record, facts);
    entry.nonce = nonce;
    entry.nonce_next = Nonce{};
    entry.high_water_final = false;  // etcd writes to the volume from here on
    // An older release counts from its start on, because it may write before it serves.
    entry.etcd_version = std::min(entry.etcd_version, facts.settings.etcd_version);
    return record;
}

ClusterRecord with_own_state(const State& state) {
    const Facts& facts = state.facts;
    ClusterRecord record = known(facts);
    ReplicaEntry& entry = own(record, facts);
    entry.surviving.reset();
    entry.seen = LogIndex{};
    const MemberStatus* status = own_status(facts);
    if (status == nullptr) return record;
    if (entry.member_id.value == 0 && entry.claim == VolumeClaim::holding)
        entry.member_id = status->member_id;
    if (record.cluster_id.value == 0) record.cluster_id = status->cluster_id;
    entry.high_water = std::max(entry.high_water, position_of(*status));
    if (names_release(*status)) entry.etcd_version = status->version;
    if (status->serves && record.stage == RecordStage::forming) record.stage = RecordStage::formed;
    if (status->serves) {
        record.rebuild.reset();
        record.is_from_copy = false;
        record.given_up.clear();
        // A final mark of a member that runs is from an old copy of the record.
        entry.high_water_final = false;
    }
    return record;
}

bool own_entry_is_outdated(const State& state) {
    const Facts& facts = state.facts;
    const ReplicaEntry* entry = own_entry(facts);
    const MemberStatus* status = own_status(facts);
    if (entry == nullptr || status == nullptr || entry->claim != VolumeClaim::holding) return false;
    // If the entry names another member, the agent with the lease has replaced this one, whose etcd
    // is about to end.
    if (entry->member_id.value != 0 && entry->member_id != status->member_id) return false;
    if (entry->member_id.value == 0) return true;
    if (facts.record->cluster_id.value == 0) return true;
    if (status->serves && facts.record->stage == RecordStage::forming) return true;
    if (status->serves && (facts.record->rebuild || record_has_no_open_tie(facts))) return true;
    if (healthy(*status) && entry->surviving) return true;
    if (names_release(*status) && entry->etcd_version != status->version) return true;
    // The first high-water mark is written at once. From then on, an empty volume means that data
    // was lost (S5).
    if (entry->high_water == LogPosition{} && status->index.value != 0) return true;
    return entry->high_water < position_of(*status) &&
           state.now >= state.replica.written_at + facts.settings.policy.high_water_period;
}

// On a machine, `foreign` means that this member is given back. In Kubernetes, where a record has a
// home, it means that the record went back to before this pod's takeover.
bool adoption_is_unrecorded(const Facts& facts) {
    const ReplicaEntry* entry = own_entry(facts);
    const MemberStatus* status = own_status(facts);
    if (entry == nullptr || !facts.etcd_running || status == nullptr) return false;
    const bool is_due = entry->claim == VolumeClaim::adopting ||
                        (entry->claim == VolumeClaim::foreign && !facts.record->home.empty());
    return is_due && status->serves && status->member_id == entry->member_id;
}

ClusterRecord with_adopted_member(const State& state) {
    ClusterRecord record = with_own_state(state);
    own(record, state.facts).claim = VolumeClaim::holding;
    return record;
}

ClusterRecord with_final_mark(const Facts& facts) {
    ClusterRecord record = known(facts);
    ReplicaEntry& entry = own(record, facts);
    entry.high_water = std::max(entry.high_water, facts.disk->last);
    entry.high_water_final = true;
    return record;
}

ClusterRecord with_admission_asked(const Facts& facts, const std::string& reason) {
    ClusterRecord record = known(facts);
    ReplicaEntry& entry = own(record, facts);
    entry.claim = VolumeClaim::wants_admission;
    entry.reason = reason;
    entry.surviving.reset();
    entry.seen = LogIndex{};
    // An order to rebuild from this volume is void without it. The remaining survivors make a new
    // plan.
    if (record.rebuild && record.rebuild->survivor == facts.settings.self) record.rebuild.reset();
    return record;
}

ClusterRecord without_request(const Facts& facts) {
    ClusterRecord record = known(facts);
    ReplicaEntry& entry = own(record, facts);
    entry.claim = VolumeClaim::holding;
    entry.reason.clear();
    return record;
}

ClusterRecord with_admission(const Facts& facts, Ordinal ordinal, MemberId id) {
    ClusterRecord record = known(facts);
    // An agent that had the lease before has already written this admission. The learner may have
    // run since, and what the record knows of it must be kept (S5).
    const ReplicaEntry* before = record.replicas.find(ordinal);
    if (before != nullptr && before->member_id == id) return record;
    ReplicaEntry entry;
    entry.member_id = id;
    entry.claim = VolumeClaim::holding;
    entry.initial_cluster = initial_cluster(facts, *facts.list);
    record.replicas[ordinal] = entry;
    return record;
}

ClusterRecord with_expelled(const Facts& facts, Ordinal ordinal) {
    ClusterRecord record = known(facts);
    const ReplicaEntry* before = record.replicas.find(ordinal);
    ReplicaEntry entry;
    const bool asking = before != nullptr && before->claim == VolumeClaim::wants_admission;
    entry.claim = asking ? VolumeClaim::wants_admission : VolumeClaim::expelled;
    if (asking) entry.reason = before->reason;
    record.replicas[ordinal] = entry;
    return record;
}

std::optional<LogPosition> surviving_position(const Facts& facts) {
    const ReplicaEntry* entry = own_entry(facts);
    const DiskReport& disk = *facts.disk;
    // A member without any log entry holds nothing to rebuild from.
    if (disk.member_id.value == 0 || disk.last == LogPosition{}) return std::nullopt;
    if (entry->member_id.value != 0 && entry->member_id != disk.member_id) return std::nullopt;
    if (!disk.in_use &&
        discontinuity({facts.settings.self, disk, *facts.record, {}, facts.stamped}))
        return std::nullopt;
    return disk.last;
}

ClusterRecord with_survivor(const Facts& facts) {
    ClusterRecord record = known(facts);
    ReplicaEntry& entry = own(record, facts);
    entry.surviving = surviving_position(facts);
    // An old volume may still be the best that is left, but no plan may call it whole.
    const auto remembered = remembered_of_self(facts);
    const bool went_back =
        !facts.disk->in_use && remembered && facts.disk->last < remembered->what.position;
    // The side that gave this server up has taken writes that no entry of this record counts.
    entry.has_other_history = entry.surviving && (facts.history.conflict || went_back ||
                                                  lost_commit(facts) || facts.settings.given_up_by);
    if (!entry.surviving) return record;
    entry.high_water = std::max(entry.high_water, *entry.surviving);
    if (facts.commit_seen.epoch == record.epoch) entry.seen = facts.commit_seen.index;
    return record;
}

ClusterRecord with_rebuild(const Facts& facts, const Rebuild& rebuild) {
    ClusterRecord record = known(facts);
    record.rebuild = rebuild;
    return record;
}

ClusterRecord without_rebuild(const Facts& facts) {
    ClusterRecord record = known(facts);
    record.rebuild.reset();
    return record;
}

ClusterRecord with_feature_level(ClusterRecord record, FeatureLevel level) {
    record.feature_level = level;
    if (level < level_of_repairs) record.maintenance.reset();
    return record;
}

Epoch next_epoch(const ClusterRecord& record) {
    return is_founded(record) ? Epoch{record.epoch.value + 1} : Epoch{1};
}

std::string next_token(const ClusterRecord& record) {
    const std::uint64_t order =
        record.rebuild ? mix_text(record.rebuild->bump.value, record.rebuild->token) : 0;
    const std::uint64_t cause = has_running_restore(record) ? record.operation->id.value : order;
    return record.lineage.value + "-" + std::to_string(next_epoch(record).value) + "-" +
           std::to_string(mix(record.cluster_id.value, cause));
}

ClusterRecord with_new_epoch(const Facts& facts) {
    ClusterRecord record = without_maintenance(known(facts));
    record.token = next_token(record);
    record.rebuild.reset();
    record.turn.reset();
    record.is_from_copy = false;
    record.given_up.clear();
    if (has_running_restore(record))
        fail_restore(record, "the cluster was rebuilt in the meantime");
    record.epoch = next_epoch(record);
    record.home = facts.settings.home;
    record.stage = RecordStage::forming;
    record.cluster_id = ClusterId{};
    record.founders = {facts.settings.self};
    // After a crash between stamping and confirming, the volume may have either nonce, so the entry
    // keeps both. Copies of the volume differ by the epoch that the rebuild stamps on it.
    const ReplicaEntry before = own(record, facts);
    for (auto& [ordinal, entry] : record.replicas) {
        const bool asking = entry.claim == VolumeClaim::wants_admission;
        entry = ReplicaEntry{};
        entry.claim = asking ? VolumeClaim::wants_admission : VolumeClaim::expelled;
    }
    ReplicaEntry& entry = own(record, facts);
    entry.claim = VolumeClaim::holding;
    entry.nonce = before.nonce;
    entry.nonce_next = before.nonce_next;
    entry.etcd_version = before.etcd_version;
    return record;
}

std::string initial_cluster(const Facts& facts, const std::vector<Ordinal>& founders) {
    std::string text;
    for (const Ordinal ordinal : founders) {
        if (ordinal.value >= facts.settings.addressable()) continue;  // a record edited by hand
        const ReplicaAddress& address = facts.settings.address_of(ordinal);
        join(text, address.name, address.peer_url);
    }
    return text;
}

std::string initial_cluster(const Facts& facts, const MemberList& list) {
    std::string text;
    for (const ListedMember& member : list.members) {
        const auto ordinal = ordinal_of(facts, member);
        const std::string& name = ordinal ? facts.settings.address_of(*ordinal).name : member.name;
        for (const std::string& url : member.peer_urls)
            join(text, name, url);
    }
    return text;
}

}  // namespace quorate
