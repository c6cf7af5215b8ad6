#include "core/parked.hpp"

#include <utility>

#include "core/facts/evidence.hpp"
#include "core/rules/closed_cluster.hpp"
#include "core/rules/content.hpp"
#include "core/rules/readiness.hpp"
#include "core/rules/record_edits.hpp"
#include "core/rules/volume_table.hpp"

namespace quorate {
namespace {

// A volume that cannot be used may still hold more than the newest snapshot.
void choose_last_resort(NextStep& step, const Facts& facts) {
    if (!step.is(ActionKind::replace_lost_data)) return;
    if (!facts.disk || facts.disk->shape != DiskShape::empty) {
        step.advice += " see what can be salvaged; run";
        step.action->kind = ActionKind::plan_salvage;
        return;
    }
    step.advice += " restore a snapshot";
    step.action->kind = facts.record ? ActionKind::plan_restore : ActionKind::begin_from_snapshot;
}

}  // namespace

std::vector<Parked> parked_causes(const State& state) {
    const Facts& facts = state.facts;
    const Ordinal self = facts.settings.self;
    std::vector<Parked> causes;
    if (state.restore.phase == RestorePhase::parked)
        causes.push_back(
            {ParkedBy::operation, std::nullopt, state.restore.reason, state.restore.next_step});
    // While no member answers, an alarm may or may not stand, and no step for it can be taken.
    if (state.alarm.phase == AlarmPhase::parked && content_is_doubted(facts)) {
        const Closure why = closure_named_by(accused(facts))
                                .value_or(Closure{state.alarm.reason, state.alarm.next_step});
        causes.push_back({ParkedBy::content, std::nullopt, why.reason, why.next_step});
    }
    // A repair that is held back has a finding of its own, and ends without a step of this kind.
    if (state.replica.phase == ReplicaPhase::parked && !own_data_is_held(state))
        causes.push_back({ParkedBy::replica, self, state.replica.reason, state.replica.next_step});
    // When the replica itself can start again, the quorum may be back, so its cause comes first.
    if (state.cluster.phase == ClusterPhase::parked) {
        const bool first =
            !causes.empty() && causes.back().next_step.advice == quorum_is_needed_step;
        causes.insert(
            causes.end() - (first ? 1 : 0),
            {ParkedBy::quorum, std::nullopt, state.cluster.reason, state.cluster.next_step});
    }
    // Neither a deletion nor a larger quota is possible without a quorum.
    if (state.space.phase == SpacePhase::parked)
        causes.push_back(
            {ParkedBy::space, std::nullopt, state.space.reason, state.space.next_step});
    if (state.replica.phase == ReplicaPhase::rebuilding && !state.replica.reason.empty())
        causes.push_back({ParkedBy::rebuild,
                          self,
                          state.replica.reason,
                          {"fix the cause; the rebuild is retried automatically"}});
    if (state.rollout.phase == RolloutPhase::parked)
        causes.push_back(
            {ParkedBy::operation, std::nullopt, state.rollout.reason, state.rollout.next_step});
    if (is_unread(state))
        causes.push_back({ParkedBy::volume, self, why_unread(state), {unread_disk_step}});
    // The members go on serving, but no agent changes the membership.
    if (!facts.record_unreadable.empty())
        causes.push_back({ParkedBy::record,
                          std::nullopt,
                          "the cluster record cannot be read: " + facts.record_unreadable,
                          {unreadable_record_step}});
    if (!facts.halted_because.empty())
        causes.push_back({ParkedBy::release,
                          self,
                          "this agent stopped making decisions: " + facts.halted_because,
                          {unknown_event_step}});
    for (Parked& cause : causes)
        choose_last_resort(cause.next_step, facts);
    return causes;
}

std::optional<Parked> parked(const State& state) {
    std::vector<Parked> causes = parked_causes(state);
    if (causes.empty()) return std::nullopt;
    return std::move(causes.front());
}

}  // namespace quorate
