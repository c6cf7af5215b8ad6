#include "core/rules/tiebreak.hpp"

#include <algorithm>

#include "core/facts/evidence.hpp"
#include "core/facts/tie.hpp"
#include "core/rules/take_over.hpp"

namespace quorate {
namespace {

// The delay of a return doubles with each take-over, this often at most.
constexpr std::uint32_t delay_doublings_max = 3;

// Only servers that have never gone on apart agree on which tie is the current one.
bool record_names_a_tie(const Facts& facts) {
    return !facts.record->is_from_copy && facts.record->given_up.empty() && !facts.record_there &&
           !facts.record->rebuild;
}

bool tie_is_busy(const State& state) {
    return in_flight<BreakTie>(state) || in_flight<GiveUpHalf>(state);
}

bool pause_after_failure_lasts(const State& state) {
    const Facts& facts = state.facts;
    return !facts.tie.failure.empty() &&
           state.now < facts.tie.ended_at + facts.settings.policy.probe_period;
}

// nullopt: this agent may not take over now.
std::optional<Halves> halves_to_take_over(const State& state) {
    const Facts& facts = state.facts;
    auto halves = halves_of(facts);
    if (!halves || halves->own.front() != facts.settings.self || !record_names_a_tie(facts) ||
        tie_is_busy(state) || facts.stop_requested || state.now < awake_since(facts))
        return std::nullopt;
    // A person has asked that no member be replaced unasked.
    if (facts.settings.policy.asks_first || facts.record->maintenance) return std::nullopt;
    const auto stays = [&](Ordinal replica) { return facts.desired->includes(replica); };
    if (!std::ranges::all_of(halves->own, stays) || !facts.disk || own_entry(facts) == nullptr)
        return std::nullopt;
    const ClusterRecord foreseen = with_reported_survivors(facts);
    const auto plan = plan_recovery(foreseen);
    if (!plan || !allows_take_over(facts, *plan) || !every_quorum_survives(facts, foreseen, *plan))
        return std::nullopt;
    return halves;
}

Tie tie_of(const Facts& facts, RecordRevision revision) {
    return {facts.settings.tiebreak, facts.record->epoch, revision};
}

}  // namespace

std::optional<BreakTie> bid_for_tie(const State& state) {
    const Facts& facts = state.facts;
    const TieStage stage = stage_of_tie(facts);
    if (stage != TieStage::open && stage != TieStage::outdated) return std::nullopt;
    const auto halves = halves_to_take_over(state);
    if (!halves || pause_after_failure_lasts(state)) return std::nullopt;
    RecordRevision revision = facts.record->revision;
    if (stage == TieStage::outdated) revision.value = facts.tie.tie.revision.value + 1;
    if (revision.value >= facts.record->revision.value + ties_per_take_over_max)
        return std::nullopt;
    // A half that shares a replica with this one has won. The answer would stay the same.
    if (facts.tie.failure.empty() && facts.tie.asked == tie_of(facts, revision) &&
        state.now < facts.tie.ended_at + facts.settings.policy.stability_window)
        return std::nullopt;
    return BreakTie{tie_of(facts, revision), halves->own};
}

std::optional<GiveUpHalf> give_up_of_half(const State& state) {
    const Facts& facts = state.facts;
    if (stage_of_tie(facts) != TieStage::won) return std::nullopt;
    const auto halves = halves_to_take_over(state);
    if (!halves || pause_after_failure_lasts(state)) return std::nullopt;
    return GiveUpHalf{halves->away, facts.record->revision, facts.tie.tie};
}

std::optional<BreakTie> look_at_tie(const State& state) {
    const Facts& facts = state.facts;
    const ClusterPhase phase = state.cluster.phase;
    if ((phase != ClusterPhase::quorum_lost && phase != ClusterPhase::parked) ||
        !facts.etcd_running || !halves_of(facts) || stage_of_tie(facts) != TieStage::open ||
        !record_names_a_tie(facts) || tie_is_busy(state))
        return std::nullopt;
    const Instant last = std::max(state.cluster.since, facts.tie.ended_at);
    if (state.now < last + facts.settings.policy.stability_window) return std::nullopt;
    return BreakTie{tie_of(facts, facts.record->revision), {}};
}

bool other_half_may_have_won(const Facts& facts, const ClusterRecord& record) {
    return !facts.settings.tiebreak.empty() && record.is_from_copy;
}

bool allows_take_over(const Facts& facts, const RecoveryPlan& plan) {
    const auto halves = halves_of(facts);
    return halves && std::ranges::all_of(plan.survivors, [&](const Survivor& survivor) {
               return std::ranges::contains(halves->own, survivor.ordinal);
           });
}

bool return_is_delayed(const State& state, Ordinal replica) {
    const Facts& facts = state.facts;
    if (facts.settings.tiebreak.empty() || facts.tie.new_epochs < 2) return false;
    const MemberList* list = newest_list(facts);
    const ProbeFact* probe = facts.probes.find(replica);
    if (list == nullptr || probe == nullptr || facts.desired->size() % 2 != 0 ||
        voters_of(*list).size() + 1 != facts.desired->size())
        return false;
    const Policy& policy = facts.settings.policy;
    const Span delay =
        policy.quorum_lost_after * (1 << std::min(facts.tie.new_epochs - 2, delay_doublings_max));
    return state.now < facts.tie.new_epoch_at + flapping_window(policy) &&
           (probe->status.machine_is_away ||
            state.now < std::max(probe->quiet_since, facts.tie.new_epoch_at) + delay);
}

}  // namespace quorate
