#include "core/facts/evidence.hpp"

#include <algorithm>

#include "core/facts/sizes.hpp"

namespace quorate {

bool healthy(const MemberStatus& status) {
    return status.answers && (status.learner || status.serves);
}

bool serves(const Facts& facts, Ordinal ordinal) {
    const ProbeFact* probe = facts.probes.find(ordinal);
    return probe != nullptr && probe->status.serves;
}

bool some_member_serves(const Facts& facts) {
    return std::any_of(facts.probes.begin(), facts.probes.end(),
                       [](const auto& entry) { return entry.second.status.serves; });
}

bool another_served(const Facts& facts) {
    return std::any_of(facts.probes.begin(), facts.probes.end(), [&](const auto& probe) {
        return probe.first != facts.settings.self && probe.second.status.serves;
    });
}

bool others_serve(const State& state) {
    const Facts& facts = state.facts;
    if (!another_served(facts) || state.now < awake_since(facts)) return false;
    // An answer from before this replica's etcd ended may come from a quorum that included it (S6).
    // A member that was removed had no part in it.
    return facts.exited_at == Instant{} || etcd_was_removed(facts) ||
           state.now >= facts.exited_at + facts.settings.policy.probe_period * 2;
}

bool record_is_busy(const State& state) {
    return in_flight<WriteRecord>(state) || (state.facts.record && state.facts.record_there);
}

bool rebuild_is_void(const Facts& facts) {
    return facts.record && facts.record->rebuild && some_member_serves(facts);
}

bool restore_holds_etcd(const Facts& facts) {
    if (!facts.record || !facts.record->operation) return false;
    const Operation& operation = *facts.record->operation;
    return std::holds_alternative<Restore>(operation.what) && !has_ended(operation) &&
           operation.stage != OperationStage::open;
}

Instant serves_since(const Facts& facts) {
    std::optional<Instant> since;
    for (const auto& [ordinal, probe] : facts.probes)
        if (probe.status.serves && (!since || probe.healthy_since < *since))
            since = probe.healthy_since;
    return since.value_or(Instant{});
}

std::optional<Ordinal> leader_of(const Facts& facts) {
    for (const auto& [ordinal, probe] : facts.probes) {
        const MemberStatus& status = probe.status;
        if (status.serves && status.member_id.value != 0 && status.leader == status.member_id)
            return ordinal;
    }
    return std::nullopt;
}

std::vector<MemberId> accused(const Facts& facts) {
    std::vector<MemberId> ids;
    for (const auto& [ordinal, probe] : facts.probes)
        for (const MemberId id : probe.status.accused)
            if (std::find(ids.begin(), ids.end(), id) == ids.end()) ids.push_back(id);
    std::sort(ids.begin(), ids.end());
    return ids;
}

std::optional<Ordinal> best_via(const Facts& facts) {
    if (auto leader = leader_of(facts)) return leader;
    for (const auto& [ordinal, probe] : facts.probes)
        if (probe.status.serves) return ordinal;
    return std::nullopt;
}

LogPosition position_of(const MemberStatus& status) {
    return {status.serves ? status.term : Term{}, status.index};
}

const std::optional<ClusterRecord>& newest_record(const Facts& facts) {
    const bool gathers = facts.record && !is_founded(*facts.record);
    const bool remembers = facts.record_before && is_founded(*facts.record_before);
    return !facts.record || (gathers && remembers) ? facts.record_before : facts.record;
}

const ReplicaEntry* own_entry(const Facts& facts) {
    return facts.record ? facts.record->replicas.find(facts.settings.self) : nullptr;
}

bool is_copy(const Facts& facts) {
    return facts.record && !facts.record->home.empty() && !facts.settings.home.empty() &&
           facts.record->home != facts.settings.home;
}

bool is_founder(const ClusterRecord& record, Ordinal ordinal) {
    return std::find(record.founders.begin(), record.founders.end(), ordinal) !=
           record.founders.end();
}

bool is_sole_member(const Facts& facts) {
    const ReplicaEntry* entry = own_entry(facts);
    if (entry == nullptr || entry->claim != VolumeClaim::holding) return false;
    if (entry->member_id.value == 0 && !is_founder(*facts.record, facts.settings.self))
        return false;
    return std::none_of(
        facts.record->replicas.begin(), facts.record->replicas.end(), [&](const auto& other) {
            return other.first != facts.settings.self &&
                   (other.second.member_id.value != 0 || is_founder(*facts.record, other.first));
        });
}

bool no_other_holds_data(const Facts& facts) {
    const ClusterRecord& record = *facts.record;
    return std::none_of(record.replicas.begin(), record.replicas.end(), [&](const auto& other) {
        return other.first != facts.settings.self && other.second.claim == VolumeClaim::holding &&
               is_member(record, other.first, other.second);
    });
}

bool awaits_reattachment(const State& state) {
    return state.facts.found_etcd && state.replica.phase != ReplicaPhase::serving;
}

bool etcd_was_removed(const Facts& facts) {
    return facts.last_exit && facts.last_exit->exit_class == ExitClass::removed;
}

namespace {

bool has_url_of(const Facts& facts, Ordinal replica, const ListedMember& member) {
    return std::ranges::count(member.peer_urls, facts.settings.address_of(replica).peer_url) > 0;
}

// The member that the record gives this replica is listed with other URLs, so the replica's own URL
// is free for a member that a person adds.
bool has_left_its_url(const Facts& facts, Ordinal replica) {
    const auto& record = newest_record(facts);
    const ReplicaEntry* entry = record ? record->replicas.find(replica) : nullptr;
    const MemberList* list = newest_list(facts);
    const ListedMember* listed =
        entry != nullptr && list != nullptr ? find_member(*list, entry->member_id) : nullptr;
    return listed != nullptr && !has_url_of(facts, replica, *listed);
}

}  // namespace

std::optional<Ordinal> ordinal_of(const Facts& facts, const ListedMember& member) {
    const std::uint32_t addressable = facts.settings.addressable();
    if (const auto& record = newest_record(facts); record && member.id != MemberId{})
        for (const auto& [replica, entry] : record->replicas)
            if (entry.member_id == member.id && replica.value < addressable) return replica;
    for (Ordinal replica{0}; replica.value < addressable; ++replica.value)
        if (has_url_of(facts, replica, member) && !has_left_its_url(facts, replica)) return replica;
    for (const auto& [replica, probe] : facts.probes)
        if (probe.status.answers && probe.status.member_id == member.id &&
            replica.value < addressable)
            return replica;
    return std::nullopt;
}

const ListedMember* find_member(const MemberList& list, MemberId id) {
    for (const ListedMember& member : list.members)
        if (member.id == id) return &member;
    return nullptr;
}

std::vector<MemberId> voters_of(const MemberList& list) {
    std::vector<MemberId> ids;
    for (const ListedMember& member : list.members)
        if (!member.learner) ids.push_back(member.id);
    return ids;
}

const MemberList* newest_list(const Facts& facts) {
    if (facts.list && (facts.list_current || !facts.own_list)) return &*facts.list;
    return facts.own_list ? &*facts.own_list : nullptr;
}

Instant awake_since(const Facts& facts) {
    if (facts.slept_at == Instant{}) return facts.slept_at;
    return facts.slept_at + facts.settings.policy.probe_period * 2;
}

Span asleep_at_most(const State& state) {
    const Span period = state.facts.settings.policy.probe_period;
    return state.wake_at && *state.wake_at <= awake_since(state.facts) ? Span{period.us / 2}
                                                                       : period;
}

bool overslept(const State& state, Instant now) {
    return state.wake_at && now > *state.wake_at + asleep_at_most(state);
}

bool list_is_evidence(const State& state) {
    const Facts& facts = state.facts;
    if (state.now < awake_since(facts)) return false;
    // This replica's etcd reports every change of the list while it serves. Otherwise the list is
    // good for as long as a probe is.
    const Instant aged = facts.list_at + facts.settings.policy.probe_period * 2;
    const ProbeFact* own = facts.probes.find(facts.settings.self);
    const bool own_etcd_reports =
        own != nullptr && own->status.serves && own->healthy_since <= facts.list_at;
    if (!own_etcd_reports && state.now > aged) return false;
    // Until the record of a new epoch names its cluster, a list may come from the former cluster.
    return facts.list && facts.list_current && facts.list->freshness == Freshness::linearizable &&
           facts.record && facts.list->cluster_id == facts.record->cluster_id;
}

namespace {

// `none`: not compared, or not comparable.
HashVerdict compared_with_leader(const ContentCompared& compared, Ordinal learner, MemberId id) {
    const ContentHash* mine = compared.hashes.find(learner);
    if (mine == nullptr || !mine->answered) return HashVerdict::none;
    if (mine->member_id.value != 0 && mine->member_id != id) return HashVerdict::none;
    HashVerdict verdict = HashVerdict::none;
    for (const auto& [ordinal, hash] : compared.hashes) {
        if (ordinal == learner) continue;
        if (!hash.answered || hash.compact_revision != mine->compact_revision)
            return HashVerdict::none;
        if (hash.hash != mine->hash) return HashVerdict::undecided;
        verdict = HashVerdict::equal;
    }
    return verdict;
}

// The hashes include every revision that the leader had when the comparison began. That spares a
// large database a second comparison.
// The probes may name no leader now: one that had to hash its own content answered none meanwhile.
bool covers_the_leader(const Facts& facts, Ordinal learner) {
    if (time_for_data(facts) == Span{}) return false;
    const auto leader = leader_of(facts);
    return std::ranges::any_of(facts.content->hashes, [&](const auto& hash) {
        return hash.first != learner && hash.first == leader.value_or(hash.first) &&
               facts.content->revision >= hash.second.revision;
    });
}

// A large member that has to hash its own content answers no probe meanwhile. The promotion must
// wait for their next answers, and another comparison would silence them again.
Span comparison_lasts(const Facts& facts) {
    const Policy& policy = facts.settings.policy;
    return policy.probe_period +
           std::min(Span{time_for_data(facts).us / 10}, policy.command_deadline);
}

}  // namespace

HashVerdict learner_compared(const State& state) {
    const Facts& facts = state.facts;
    const ChangeState& change = state.change;
    if (!facts.content || facts.content_at < change.since) return HashVerdict::none;
    // An older comparison is made again, because content may have changed since.
    if (state.now > facts.content_at + comparison_lasts(facts)) return HashVerdict::none;
    const HashVerdict verdict =
        compared_with_leader(*facts.content, change.ordinal, change.member_id);
    if (verdict != HashVerdict::equal) return verdict;
    if (change.goal == Revision{})
        return covers_the_leader(facts, change.ordinal) ? HashVerdict::equal : HashVerdict::none;
    const ContentHash& mine = *facts.content->hashes.find(change.ordinal);
    if (mine.revision >= change.goal) return HashVerdict::equal;
    const ProbeFact* probe = facts.probes.find(change.ordinal);
    const bool has_applied_all = change.goal_index != LogIndex{} && probe != nullptr &&
                                 probe->status.applied >= change.goal_index &&
                                 facts.content_at > probe->at;
    return has_applied_all ? HashVerdict::undecided : HashVerdict::none;
}

namespace {

// For each ordinal, whether the newest list has a member with its address.
std::vector<bool> listed_ordinals(const Facts& facts) {
    std::vector<bool> listed(facts.settings.addressable());
    const MemberList* list = newest_list(facts);
    if (list == nullptr) return listed;
    for (const ListedMember& member : list->members)
        if (const auto ordinal = ordinal_of(facts, member)) listed[ordinal->value] = true;
    return listed;
}

}  // namespace

std::vector<Ordinal> ordinals_of_interest(const Facts& facts) {
    std::vector<Ordinal> ordinals;
    ordinals.reserve(facts.settings.addressable());
    const std::vector<bool> listed = listed_ordinals(facts);
    // The store may have lost its record. The members that an earlier life of this agent knew may
    // hold the cluster's data, also when they are no longer desired (S3).
    const std::optional<ClusterRecord>& record = newest_record(facts);
    for (std::uint32_t i = 0; i < listed.size(); ++i) {
        const ReplicaEntry* entry = record ? record->replicas.find(Ordinal{i}) : nullptr;
        // A founder whose member id is not in the record yet counts as well, even if it is no
        // longer desired.
        const bool member = entry != nullptr &&
                            (entry->member_id.value != 0 || entry->claim == VolumeClaim::holding);
        const bool runs_here = facts.found_etcd && Ordinal{i} == facts.settings.self;
        const bool desired = facts.desired && facts.desired->includes(Ordinal{i});
        if (desired || member || listed[i] || runs_here) ordinals.push_back(Ordinal{i});
    }
    return ordinals;
}

}  // namespace quorate
