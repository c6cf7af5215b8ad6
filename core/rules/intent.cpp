#include "core/rules/intent.hpp"

#include <algorithm>

#include "core/facts/doubts.hpp"
#include "core/facts/evidence.hpp"
#include "core/facts/memory.hpp"
#include "core/facts/sizes.hpp"
#include "core/facts/tie.hpp"
#include "core/rules/content.hpp"
#include "core/rules/identity.hpp"
#include "core/rules/quorum.hpp"
#include "core/rules/record_edits.hpp"
#include "core/rules/repairs.hpp"
#include "core/rules/revision_jump.hpp"
#include "core/rules/sites.hpp"
#include "core/rules/space.hpp"
#include "core/rules/take_over.hpp"
#include "core/rules/tiebreak.hpp"

namespace quorate {
namespace {

bool entry_speaks_for_us(const ReplicaEntry& entry) {
    return may_run_etcd(entry.claim) || entry.claim == VolumeClaim::wants_admission;
}

// The record was lost, and another replica has put back its copy, which is from before this start.
bool record_predates_found_etcd(const Facts& facts) {
    if (!facts.found_etcd || !facts.found_etcd->identity) return false;
    const VolumeIdentity& volume = *facts.found_etcd->identity;
    return volume.lineage == facts.record->lineage && volume.epoch == facts.record->epoch &&
           record_is_before_start(*facts.record, volume);
}

MemberHealth health_of(const MemberState& member) {
    switch (member.phase) {
        case MemberPhase::learning:
        case MemberPhase::voting:
            return MemberHealth::serving;
        case MemberPhase::failed:
            return MemberHealth::failed;
        case MemberPhase::unknown:
        case MemberPhase::joining:
        case MemberPhase::suspect:
            return MemberHealth::quiet;
    }
    return MemberHealth::quiet;
}

bool is_stuck(const State& state, const ListedMember& member) {
    const ChangeState& change = state.change;
    if (!member.learner || change.member_id != member.id) return false;
    if (change.phase != ChangePhase::catching_up && change.phase != ChangePhase::promoting)
        return false;
    return state.now >= change.progress + learner_limit(state.facts);
}

// The member's own agent has written that the volume no longer holds its data.
bool asks_anew(const Facts& facts, const PlannedMember& member) {
    const ReplicaEntry* entry =
        member.ordinal ? facts.record->replicas.find(*member.ordinal) : nullptr;
    return entry != nullptr && entry->claim == VolumeClaim::wants_admission;
}

RepairHold hold_on(const State& state, const ListedMember& listed) {
    const auto ordinal = ordinal_of(state.facts, listed);
    if (listed.learner && ordinal) return RepairHold::none;
    return hold_on_member(state, ordinal.value_or(no_replica), listed.id);
}
bool removal_is_held(const State& state, MemberId id) {
    const MemberList* list = newest_list(state.facts);
    const ListedMember* listed = list == nullptr ? nullptr : find_member(*list, id);
    return listed != nullptr && hold_on(state, *listed) != RepairHold::none;
}

enum class Approvals : std::uint8_t { as_given, assumed };

PlannedMember planned(const State& state, const ListedMember& listed, Approvals approvals) {
    const Facts& facts = state.facts;
    PlannedMember member;
    member.id = listed.id;
    member.ordinal = ordinal_of(facts, listed);
    member.learner = listed.learner;
    if (const MemberState* known = state.members.find(listed.id)) member.health = health_of(*known);
    if (member.ordinal) {
        const ProbeFact* probe = facts.probes.find(*member.ordinal);
        member.leader = probe != nullptr && probe->status.serves &&
                        probe->status.leader == listed.id && probe->status.member_id == listed.id;
        const ReplicaEntry* entry = facts.record->replicas.find(*member.ordinal);
        member.recorded = entry != nullptr && entry->member_id == listed.id;
    }
    if (content_is_undecided(facts) && member.health == MemberHealth::failed &&
        !asks_anew(facts, member))
        member.health = MemberHealth::quiet;
    // A replica that has the turn may stop at any moment, so no change may count on it.
    if (member.health == MemberHealth::serving && member.ordinal &&
        facts.record->turn == member.ordinal)
        member.health = MemberHealth::quiet;
    const RepairHold hold = hold_on(state, listed);
    member.is_held = hold == RepairHold::maintenance ||
                     (hold == RepairHold::approval && approvals == Approvals::as_given);
    if (member.is_held && member.health == MemberHealth::failed)
        member.health = MemberHealth::quiet;
    member.stuck = is_stuck(state, listed) || (listed.learner && content_is_undecided(facts));
    return member;
}

Version oldest_answering(const Facts& facts) {
    Version oldest = facts.settings.etcd_version;
    for (const auto& [ordinal, probe] : facts.probes)
        if (probe.status.answers && probe.status.version != Version{})
            oldest = std::min(oldest, probe.status.version);
    return oldest;
}

bool asks(const ReplicaEntry& entry) { return entry.claim == VolumeClaim::wants_admission; }

// S27: the only work during an adoption is a replica that has no member, or only a learner.
bool is_rejoining(const Facts& facts, Ordinal ordinal, const ReplicaEntry& entry) {
    if (!facts.desired->includes(ordinal)) return false;
    if (asks(entry)) return entry.member_id.value == 0;
    if (entry.claim != VolumeClaim::holding || entry.initial_cluster.empty()) return false;
    const ProbeFact* probe = facts.probes.find(ordinal);
    const MemberList* list = newest_list(facts);
    const ListedMember* listed = list == nullptr ? nullptr : find_member(*list, entry.member_id);
    if (probe != nullptr && probe->status.answers) return probe->status.learner;
    return listed == nullptr ? entry.high_water == LogPosition{} : listed->learner;
}

// No voter counts as failed, and the entries of members without an agent are left alone. nullopt:
// the list has a member that only its owner can explain.
std::optional<PlanView> while_adopting(PlanView view, const ClusterRecord& record) {
    const auto is_foreign = [&](Ordinal ordinal) {
        const ReplicaEntry* entry = record.replicas.find(ordinal);
        return entry == nullptr || is_unadopted(entry->claim);
    };
    for (PlannedMember& member : view.members) {
        if (!member.ordinal || !view.desired.includes(*member.ordinal)) return std::nullopt;
        if (member.learner && is_foreign(*member.ordinal)) return std::nullopt;
        if (!member.learner && member.health == MemberHealth::failed)
            member.health = MemberHealth::quiet;
    }
    std::erase_if(view.expelling, is_foreign);
    return view;
}

bool founder_is_unrecorded(const ClusterRecord& record, Ordinal ordinal,
                           const ReplicaEntry& entry) {
    return entry.member_id.value == 0 && entry.claim == VolumeClaim::holding &&
           std::find(record.founders.begin(), record.founders.end(), ordinal) !=
               record.founders.end();
}

bool entry_needs_lease(const State& state, Ordinal ordinal, const ReplicaEntry& entry) {
    const Facts& facts = state.facts;
    if (asks(entry) && removal_is_held(state, entry.member_id)) return false;
    const bool desired = facts.desired->includes(ordinal);
    if (asks(entry))
        return (desired && !content_is_undecided(facts) && !return_is_delayed(state, ordinal)) ||
               entry.member_id.value != 0;
    if (entry.member_id.value == 0) return false;
    if (!desired) return true;
    // etcd no longer lists the member, but its replica still tries to start under that id.
    if (const MemberList* list = newest_list(facts))
        if (find_member(*list, entry.member_id) == nullptr) return true;
    const ProbeFact* probe = facts.probes.find(ordinal);
    if (probe == nullptr) return false;
    return healthy(probe->status) && probe->status.learner;
}

// The founders that are still desired are a quorum of all that were named. A founder that is no
// longer desired may still help: if it runs already, it stays until it is removed, and there is
// `quorum_lost_after` for that.
bool founders_suffice(const Facts& facts) {
    const std::vector<Ordinal>& founders = facts.record->founders;
    const auto staying = std::count_if(founders.begin(), founders.end(), [&](Ordinal ordinal) {
        const ReplicaEntry* entry = facts.record->replicas.find(ordinal);
        return entry != nullptr && entry->claim == VolumeClaim::holding &&
               facts.desired->includes(ordinal);
    });
    return static_cast<std::size_t>(staying) >= quorum(founders.size());
}

// The log of this volume shows that the founders have elected a leader and committed entries: their
// own entries have term 1. A record that was rolled back may still say that the cluster forms.
bool volume_saw_it_form(const Facts& facts) {
    return facts.reach && facts.reach->epoch == facts.record->epoch &&
           facts.reach->last.term > Term{1} &&
           facts.reach->commit.value > facts.record->founders.size();
}

// So many voters have lost their volumes, or were given up, that the others are no quorum. Waiting
// would show no more.
bool majority_is_known_lost(const Facts& facts) {
    const MemberList* list = newest_list(facts);
    if (list == nullptr || list->cluster_id != facts.record->cluster_id) return false;
    const std::vector<MemberId> voters = voters_of(*list);
    const auto lost = std::ranges::count_if(facts.record->replicas, [&](const auto& replica) {
        const auto& [ordinal, entry] = replica;
        return std::ranges::count(voters, entry.member_id) > 0 &&
               (asks(entry) || is_given_up(facts, ordinal));
    });
    return lost > 0 && voters.size() < static_cast<std::size_t>(lost) + quorum(voters.size());
}

// Later epochs begin with restored or rebuilt data. In the first there is none until etcd writes
// it.
bool founding_data_may_be_damaged(const Facts& facts) {
    const bool has_log = facts.reach && facts.reach->last != LogPosition{};
    return (facts.record->epoch > Epoch{1} || has_log) &&
           facts.repeated_exit.times >= exits_of_damage;
}

// From this instant on, the newest probe of each peer began after the admission was read, even if
// no result has been posted since. One probe may have been under way then, and the prober may have
// paused before the next.
Instant probed_since_record(const State& state) {
    return state.replica.written_at + state.facts.settings.policy.probe_period * 2;
}

// `initial_cluster`, a list of name=url, names this replica. Its member may have another URL.
bool names(const std::string& initial_cluster, const ReplicaAddress& address) {
    return ("," + initial_cluster).find("," + address.name + "=") != std::string::npos;
}

bool all_volumes_are_empty(const Facts& facts) {
    if (!facts.desired || facts.desired->is_paused()) return false;
    for (const Ordinal founder : facts.desired->founders()) {
        const ReplicaEntry* entry = facts.record->replicas.find(founder);
        if (entry == nullptr || entry->claim != VolumeClaim::empty) return false;
    }
    return true;
}
// An entry that answers this agent's nonce was written after this agent announced it. So that
// replica's agent has looked in this life and knows of no cluster. That is as good as a report, and
// also works while host names do not resolve yet.
bool all_have_answered(const State& state) {
    const std::vector<Ordinal> silent = silent_peers(state.facts);
    return std::all_of(silent.begin(), silent.end(), [&](Ordinal peer) {
        const ReplicaEntry* entry = state.facts.record->replicas.find(peer);
        return entry != nullptr && entry->claim == VolumeClaim::empty &&
               entry->answers == next_nonce(state);
    });
}

std::optional<PlanView> view_of(const State& state, const MemberList& list, Approvals approvals) {
    const Facts& facts = state.facts;
    if (!facts.desired || facts.desired->is_paused()) return std::nullopt;
    PlanView view;
    view.desired = *facts.desired;
    view.version = oldest_answering(facts);
    // A peer may still report its doubt about a member that has been removed.
    const auto is_doubted = [&](const ListedMember& one) { return peers_doubt(state, one.id); };
    view.content_is_disputed = facts.judged.verdict == HashVerdict::undecided ||
                               doubt_awaits_verdict(facts) ||
                               std::ranges::any_of(list.members, is_doubted);
    for (const ListedMember& member : list.members)
        view.members.push_back(planned(state, member, approvals));
    for (const auto& [ordinal, entry] : facts.record->replicas) {
        const bool listed =
            entry.member_id.value != 0 && find_member(list, entry.member_id) != nullptr;
        if (entry.member_id.value != 0 && !listed) view.expelling.push_back(ordinal);
        if (asks(entry) && entry.member_id.value == 0 && !content_is_undecided(facts) &&
            !return_is_delayed(state, ordinal))
            view.asking.push_back(ordinal);
    }
    if (is_adopting(facts.record)) return while_adopting(std::move(view), *facts.record);
    return view;
}

}  // namespace

bool departing(const Facts& facts) {
    return facts.desired && facts.desired->removes(facts.settings.self);
}

bool wants_etcd(const State& state) {
    const Facts& facts = state.facts;
    if (state.replica.phase != ReplicaPhase::serving || !facts.record) return false;
    if (facts.settings.given_up_by || facts.history.conflict || has_lost_the_tie(facts))
        return false;
    if (facts.record->rebuild && !rebuild_is_void(facts)) return false;
    if (restore_holds_etcd(facts)) return false;
    const ReplicaEntry* entry = own_entry(facts);
    if (entry == nullptr || !entry_speaks_for_us(*entry)) return false;
    if (entry->nonce != state.volume.nonce && !record_predates_found_etcd(facts)) return false;
    if (!facts.stop_requested) return true;
    // This may be a restart or a removal. To take a removal for a restart would cost the others a
    // voter, so etcd runs on.
    if (facts.desired_unread) return true;
    // To stop before the removal would cost the others a voter that still counts.
    return departing(facts) && facts.record->replicas.size() > 1;
}

bool may_name_founders(const State& state) {
    return state.replica.phase == ReplicaPhase::gathering &&
           state.facts.settings.self == Ordinal{0};
}

bool cluster_may_begin(const State& state) {
    const Facts& facts = state.facts;
    return may_name_founders(state) && facts.record && !is_founded(*facts.record) &&
           !knows_a_cluster(facts) && all_volumes_are_empty(facts) &&
           (all_have_answered(state) || all_have_reported(facts, state.now));
}

bool admission_is_known(const State& state) {
    const Facts& facts = state.facts;
    const ReplicaEntry* entry = own_entry(facts);
    if (entry == nullptr) return false;
    const bool all_anew = state.now >= probed_since_record(state);
    const auto& addresses = facts.settings.addresses;
    for (std::uint32_t i = 0; i < addresses.size(); ++i) {
        if (Ordinal{i} == facts.settings.self || !names(entry->initial_cluster, addresses[i]))
            continue;
        if (!serves(facts, Ordinal{i})) return false;
        // An answer that was posted after the record comes from a probe that began after it
        // (core/model/observation.hpp).
        if (!all_anew && facts.probes.find(Ordinal{i})->at <= state.replica.written_at)
            return false;
    }
    return true;
}

std::optional<PlanView> plan_view(const State& state) {
    if (!list_is_evidence(state)) return std::nullopt;
    return view_of(state, *state.facts.list, Approvals::as_given);
}

std::optional<PlanView> view_if_approved(const State& state) {
    const MemberList* list = newest_list(state.facts);
    if (list == nullptr || !state.facts.record) return std::nullopt;
    return view_of(state, *list, Approvals::assumed);
}

bool must_admit_itself(const Facts& facts) {
    const ReplicaEntry* entry = own_entry(facts);
    return is_adopting(facts.record) && entry != nullptr && facts.desired &&
           !is_unadopted(entry->claim) && some_member_serves(facts) &&
           (entry->member_id.value == 0 || !entry->initial_cluster.empty());
}

bool work_is_visible(const State& state) {
    const Facts& facts = state.facts;
    if (!facts.record || facts.record->stage != RecordStage::formed || facts.record->rebuild)
        return false;
    if (!facts.desired || facts.desired->is_paused() || !some_member_serves(facts)) return false;
    if (is_adopting(facts.record))
        return std::ranges::any_of(facts.record->replicas, [&](const auto& replica) {
            return is_rejoining(facts, replica.first, replica.second);
        });
    for (const auto& [ordinal, entry] : facts.record->replicas) {
        if (founder_is_unrecorded(*facts.record, ordinal, entry) && !asks(entry)) continue;
        if (entry_needs_lease(state, ordinal, entry)) return true;
    }
    // While it is undecided whose content is right, a silent member may hold the copy that decides,
    // so it is not removed.
    for (const auto& [id, member] : state.members)
        if (member.phase == MemberPhase::failed && !content_is_undecided(facts) &&
            !removal_is_held(state, id))
            return true;
    return doubt_is_work(state) || space_is_work(state);
}

bool keeps_its_vote(const State& state, const MemberState& member) {
    const Facts& facts = state.facts;
    const MemberList* list = newest_list(facts);
    const ProbeFact* probe = facts.probes.find(member.ordinal);
    if (list == nullptr || !facts.record || !facts.desired || probe == nullptr) return false;
    if (site_needs_vote(state, member)) return true;
    if (!probe->status.machine_is_away || !facts.desired->includes(member.ordinal)) return false;
    for (const auto& [ordinal, entry] : facts.record->replicas)
        if (asks(entry) && facts.desired->includes(ordinal)) return false;
    std::size_t voters = 0;
    std::size_t serving = 0;
    for (const ListedMember& listed : list->members) {
        if (listed.learner && ordinal_of(facts, listed) == member.ordinal) return false;
        const MemberState* known = state.members.find(listed.id);
        if (!listed.learner) ++voters;
        if (known != nullptr && known->phase == MemberPhase::voting) ++serving;
    }
    return quorum(voters) <= quorum(serving);
}

Span silence_limit(const Facts& facts, Ordinal ordinal) {
    const Policy& policy = facts.settings.policy;
    const bool surplus = facts.desired && ordinal != no_replica && facts.desired->removes(ordinal);
    return surplus ? std::min(policy.stability_window, policy.unresponsive_after)
                   : policy.unresponsive_after + time_for_data(facts);
}

bool quorum_is_lost(const State& state) {
    const Facts& facts = state.facts;
    if (!facts.record || facts.record->stage == RecordStage::gathering) return false;
    if (!facts.desired || facts.desired->is_paused() || restore_holds_etcd(facts)) return false;
    // A cluster that still forms has no quorum to lose, as long as it can form. A copy of the
    // record may be from before it formed.
    const bool only_founder_waits =
        (state.replica.phase == ReplicaPhase::parked || founding_data_may_be_damaged(facts)) &&
        is_sole_member(facts);
    if (facts.record->stage == RecordStage::forming && founders_suffice(facts) &&
        !only_founder_waits && !volume_saw_it_form(facts) && !facts.record->is_from_copy)
        return false;
    if (!facts.none_serves_since || only_member_is_being_defragmented(state)) return false;
    const Policy& policy = facts.settings.policy;
    // After two probe periods, every member has been asked since this agent started.
    const Span wait = majority_is_known_lost(facts) || halves_of(facts)
                          ? std::min(policy.probe_period * 2, policy.quorum_lost_after)
                          : policy.quorum_lost_after;
    return state.now >= *facts.none_serves_since + wait;
}

bool is_given_up(const Facts& facts, Ordinal replica) {
    if (std::ranges::count(facts.record->given_up, replica) == 0) return false;
    const ReplicaEntry* entry = facts.record->replicas.find(replica);
    const ProbeFact* probe = facts.probes.find(replica);
    return (entry == nullptr || !entry->surviving) && probe != nullptr && !probe->status.answers;
}

std::optional<RecoveryPlan> recovery_plan(const State& state) {
    return state.facts.record ? recovery_plan(state, *state.facts.record) : std::nullopt;
}

std::optional<RecoveryPlan> recovery_plan(const State& state, const ClusterRecord& record) {
    auto plan = plan_recovery(record);
    if (!plan) return plan;
    if (every_quorum_survives(state.facts, record, *plan) &&
        !other_half_may_have_won(state.facts, record)) {
        plan->every_quorum_survives = true;
        plan->may_lose = false;
        plan->bump = {};
        return plan;
    }
    // Also when every member has reported: the record or a volume may have gone back unnoticed.
    if (plan->bump != LogIndex{})
        plan->bump.value += static_cast<std::uint64_t>(revision_jump(state.now));
    // The backup may be of a later epoch, which began with a jump of its own.
    const Revision stored = backup_read(state.facts).value_or(BackupRead{}).newest;
    const Revision own = own_revision(state.facts).value_or(Revision{});
    if (stored > own) plan->bump.value += static_cast<std::uint64_t>(stored.value - own.value);
    return plan;
}

}  // namespace quorate
