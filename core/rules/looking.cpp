#include "core/rules/looking.hpp"

#include <algorithm>

#include "core/facts/doubts.hpp"
#include "core/facts/evidence.hpp"
#include "core/facts/memory.hpp"
#include "core/facts/sizes.hpp"
#include "core/rules/admission.hpp"
#include "core/rules/backoff.hpp"
#include "core/rules/content.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/tiebreak.hpp"

namespace quorate {
namespace {

bool membership_moves(const State& state) {
    return in_flight<AddLearner>(state) || in_flight<RemoveMember>(state) ||
           in_flight<PromoteMember>(state) || in_flight<ListMembers>(state);
}

// The list counts only if it is read after the last member has come back.
bool learner_needs_list(const State& state) {
    return state.replica.phase == ReplicaPhase::examining && admission_is_in_doubt(state.facts) &&
           admission_is_known(state) && state.now >= awake_since(state.facts);
}

bool wants_list(const State& state) {
    const bool holder_needs_list =
        state.lease.phase == LeasePhase::holding && !list_is_evidence(state);
    if (!holder_needs_list && !learner_needs_list(state)) return false;
    if (membership_moves(state) || !best_via(state.facts)) return false;
    // A list of another cluster is no evidence, however often it is read, and a member may refuse
    // at once. So the next request waits (S21).
    const Facts& facts = state.facts;
    const bool in_vain = facts.list_current || facts.list_refused_at != Instant{};
    return !in_vain || state.now >= facts.list_at + facts.settings.policy.retry_period;
}

// A replica that is being admitted is compared with its leader only, even if another agent has
// promoted it already. That comparison says nothing about the voters.
std::vector<Ordinal> voters_to_compare(const State& state) {
    const bool learns = state.change.phase == ChangePhase::catching_up;
    std::vector<Ordinal> ordinals;
    for (const auto& [ordinal, probe] : state.facts.probes)
        if (probe.status.serves && !(learns && ordinal == state.change.ordinal))
            ordinals.push_back(ordinal);
    return ordinals;
}

// Members come to differ when they start on damaged or older data. A member that has lost a write,
// or applied one twice, has another revision than the others at the same index.
bool may_differ_by_now(const Facts& facts) {
    const MemberStatus& own = facts.probes.find(facts.settings.self)->status;
    return std::ranges::any_of(facts.probes, [&](const auto& entry) {
        const ProbeFact& probe = entry.second;
        const MemberStatus& status = probe.status;
        if (!status.serves) return false;
        return std::ranges::count(facts.compared, status.member_id) == 0 ||
               probe.quiet_since > facts.hashes_at ||
               (status.applied == own.applied && status.revision != own.revision);
    });
}

// The doubt of a peer may be old or false, and only a later comparison ends it (N14).
bool scale_down_waits_for_hearsay(const State& state) {
    if (state.lease.phase != LeasePhase::holding || !peers_doubt_some_member(state)) return false;
    if (state.facts.judged.verdict == HashVerdict::undecided) return false;
    const auto view = plan_view(state);
    return view && plan_membership(*view).rule == RuleId::N14;
}

bool wants_hashes(const State& state) {
    const Facts& facts = state.facts;
    if (in_flight<CompareContent>(state)) return false;
    const Policy& policy = facts.settings.policy;
    const bool idle = state.change.phase == ChangePhase::idle;
    const bool changing = state.cluster.phase == ClusterPhase::growing ||
                          state.cluster.phase == ClusterPhase::repairing;
    if (idle && changing)
        return content_is_to_compare(state) && state.now >= facts.hashes_at + policy.retry_period;
    if (idle && scale_down_waits_for_hearsay(state))
        return state.now >= facts.hashes_at + policy.stability_window + time_for_data(facts);
    if (leader_of(facts) != facts.settings.self) return false;
    // A learner that is slow to catch up, a change that is refused again and again, or a stop that
    // waits for the quorum must not delay the comparison of the voters for long (L4, S14).
    const Span period = may_differ_by_now(facts)
                            ? policy.hash_check_period
                            : comparison_period(policy, facts.space.largest_file);
    const bool overdue = state.now >= facts.hashes_at + period * 2;
    if (facts.stop_requested && !overdue) return false;
    if (!idle && state.change.phase != ChangePhase::catching_up && !overdue) return false;
    if (doubt_is_work(state)) {
        // The first comparison is made at once. Later ones wait, because repairs and late members
        // may change the result.
        if (facts.judged.at <= state.alarm.since && facts.hashes_at <= state.alarm.since)
            return true;
        return state.now >= facts.hashes_at + policy.stability_window + time_for_data(facts);
    }
    const Span again = policy.retry_period + time_for_data(facts);
    return state.now >= facts.hashes_at + (doubt_awaits_verdict(facts) ? again : period);
}

// Members can commit while no agent sees one of them serve. A log that was read before that would
// count as one that went back (X35), and keep the other members from starting. An etcd that starts
// slowly may have written no log at all.
bool log_may_have_grown(const Facts& facts) {
    const LogIndex read = facts.disk->last.index;
    return read == LogIndex{} || facts.commit_seen.index > read ||
           std::ranges::any_of(facts.peers, [&](const auto& peer) {
               const auto& reach = peer.second.report.reach;
               return reach && reach->commit > read;
           });
}

bool wants_position(const State& state) {
    const Facts& facts = state.facts;
    if (state.cluster.phase != ClusterPhase::quorum_lost &&
        state.cluster.phase != ClusterPhase::parked)
        return false;
    if (!facts.etcd_running || in_flight<ExamineDisk>(state)) return false;
    if (facts.disk && !log_may_have_grown(facts)) return false;
    const Policy& policy = facts.settings.policy;
    const Span pause = facts.disk ? policy.restart_backoff_max : policy.retry_period;
    return state.now >= std::max(facts.examined_at + pause, may_examine_at(state));
}

bool examines_again(const State& state) {
    const auto at = examines_again_at(state);
    return at && state.now >= *at && !in_flight<ExamineDisk>(state);
}

bool wants_memory(const State& state) {
    const Facts& facts = state.facts;
    if (may_name_founders(state))
        return facts.peers_asked_at == Instant{} && !all_have_reported(facts, state.now);
    return state.replica.phase == ReplicaPhase::examining && facts.desired && facts.disk &&
           !facts.etcd_running && facts.peers_asked_at == Instant{} && !peers_have_reported(state);
}

// A cluster that is parked asks again: the store may be back, or a person has turned the backup
// off.
bool wants_backup(const State& state) {
    const Facts& facts = state.facts;
    if (!question_for_backup(facts) || in_flight<AskBackup>(state)) return false;
    const bool is_parked = state.cluster.phase == ClusterPhase::parked;
    const bool may_start = state.replica.phase == ReplicaPhase::examining && facts.disk &&
                           facts.disk->shape != DiskShape::empty && !facts.etcd_running;
    if (backup_is_awaited(facts))
        return may_start || is_parked || state.cluster.phase == ClusterPhase::quorum_lost;
    const auto read = backup_read(facts);
    return is_parked && (!read || read->newest > own_revision(facts).value_or(read->newest)) &&
           state.now >= facts.backup.at + facts.settings.policy.restart_backoff_max;
}

}  // namespace

Instant may_examine_at(const State& state) {
    const Facts& facts = state.facts;
    const Policy& policy = facts.settings.policy;
    if (facts.disk_unread.times == 0) return Instant{};
    return facts.examined_at +
           backoff({policy.retry_period, policy.restart_backoff_max}, facts.disk_unread.times);
}

Instant may_set_aside_at(const State& state) {
    const Facts& facts = state.facts;
    const Policy& policy = facts.settings.policy;
    if (facts.not_set_aside.times < 2) return Instant{};
    return facts.examined_at +
           backoff({policy.retry_period, policy.restart_backoff_max}, facts.not_set_aside.times);
}

std::optional<Instant> examines_again_at(const State& state) {
    const Facts& facts = state.facts;
    const ReplicaPhase phase = state.replica.phase;
    const bool waits = phase == ReplicaPhase::parked || phase == ReplicaPhase::awaiting_admission;
    if (!waits || facts.etcd_running || !facts.disk) return std::nullopt;
    if (!facts.disk->in_use && facts.disk->shape != DiskShape::empty) return std::nullopt;
    return facts.examined_at + facts.settings.policy.restart_backoff_max;
}

const char* because_of_look(RuleId rule) {
    struct Reason {
        RuleId rule;
        const char* text;
    };
    constexpr Reason reasons[] = {
        {RuleId::E01, "requests a linearizable member list"},
        {RuleId::E02, "compares the voters' content at the same revision"},
        {RuleId::E03, "reads this volume's last log position"},
        {RuleId::E04, "chooses the replicas to probe"},
        {RuleId::E05, "asks the other agents for the last log position they saw on this volume"},
        {RuleId::E06, "no member serves; asks the store of the backup for its newest revision"},
        {RuleId::E07, "half of the voters are away; asks the tie-breaker whether they have won"},
    };
    for (const Reason& reason : reasons)
        if (reason.rule == rule) return reason.text;
    return "";
}

std::vector<Look> wanted_looks(const State& state) {
    std::vector<Look> looks;
    const Facts& facts = state.facts;
    if (facts.started_at == Instant{} || state.exiting) return looks;
    if (wants_list(state)) looks.push_back({RuleId::E01, ListMembers{*best_via(facts)}});
    if (wants_hashes(state)) {
        const auto replicas = voters_to_compare(state);
        if (replicas.size() >= 2) looks.push_back({RuleId::E02, comparison_of(facts, replicas)});
    }
    if (wants_position(state) || examines_again(state))
        looks.push_back({RuleId::E03, ExamineDisk{}});
    if (wants_memory(state)) looks.push_back({RuleId::E05, AskPeers{silent_peers(facts)}});
    if (wants_backup(state)) looks.push_back({RuleId::E06, *question_for_backup(facts)});
    if (const auto look = look_at_tie(state)) looks.push_back({RuleId::E07, *look});
    auto interest = ordinals_of_interest(facts);
    if (interest != state.probed) looks.push_back({RuleId::E04, ProbeReplicas{interest}});
    return looks;
}

}  // namespace quorate
