#include "core/lifecycles/cluster.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "core/facts/evidence.hpp"
#include "core/facts/memory.hpp"
#include "core/facts/tie.hpp"
#include "core/lifecycles/table.hpp"
#include "core/rules/approval.hpp"
#include "core/rules/backup/witness.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/quorum.hpp"
#include "core/rules/readiness.hpp"
#include "core/rules/record_edits.hpp"
#include "core/rules/tiebreak.hpp"

namespace quorate {
namespace {

bool has_lease(const State& state) { return state.lease.phase == LeasePhase::holding; }
bool lease_is_gone(const State& state) { return !has_lease(state); }

// The next change of membership.
bool next_change_is(const State& state, ClusterPhase phase) {
    if (in_flight<Defragment>(state) || state.change.phase != ChangePhase::idle) return false;
    const auto view = plan_view(state);
    if (!view) return false;
    const Plan plan = plan_membership(*view);
    switch (plan.kind) {
        case PlanKind::nothing:
        case PlanKind::wait:
            return false;
        case PlanKind::add:
        case PlanKind::admit:
            return phase == ClusterPhase::growing;
        case PlanKind::expel:
            return phase == ClusterPhase::repairing;
        case PlanKind::remove:
            return phase == (plan.lost ? ClusterPhase::repairing : ClusterPhase::shrinking);
    }
    return false;
}
bool replica_is_missing(const State& state) { return next_change_is(state, ClusterPhase::growing); }
bool replica_is_surplus(const State& state) {
    return next_change_is(state, ClusterPhase::shrinking);
}
bool member_is_lost(const State& state) { return next_change_is(state, ClusterPhase::repairing); }
bool change_or_list_is_awaited(const State& state) {
    return state.change.phase != ChangePhase::idle || !list_is_evidence(state);
}
bool no_such_change_is_next(const State& state) {
    return !next_change_is(state, state.cluster.phase);
}

bool quorum_is_back(const State& state) { return !quorum_is_lost(state); }
bool rebuild_is_ordered(const State& state) { return state.facts.record->rebuild.has_value(); }
bool order_is_gone(const State& state) { return !rebuild_is_ordered(state); }
bool retry_is_due(const State& state) { return state.now >= state.cluster.retry_at; }
// Each member has written how far it reaches, has lost its volume, or was given up. And the first
// kind is no majority, which might yet form a quorum by itself.
bool no_survivor_is_awaited(const Facts& facts) {
    const auto plan = plan_recovery(*facts.record);
    const auto was_given_up = [&](Ordinal replica) { return is_given_up(facts, replica); };
    const MemberList* list = newest_list(facts);
    if (list == nullptr || list->cluster_id != facts.record->cluster_id) return false;
    return plan && std::ranges::all_of(plan->silent, was_given_up) &&
           plan->survivors.size() < quorum(voters_of(*list).size());
}
bool survivors_had_time(const State& state) {
    return no_survivor_is_awaited(state.facts) ||
           state.now >= state.cluster.since + state.facts.settings.policy.survivors_wait;
}
bool survivors_may_return(const State& state) { return !survivors_had_time(state); }

// The record does not say, or no longer says, how far this volume reaches.
bool survivor_is_unrecorded(const State& state) {
    const Facts& facts = state.facts;
    const ReplicaEntry* entry = own_entry(facts);
    if (entry == nullptr || entry->claim != VolumeClaim::holding || !facts.disk) return false;
    // R09 would erase the position again at once: a learner is healthy also without a quorum.
    const ProbeFact* own = facts.probes.find(facts.settings.self);
    if (own != nullptr && healthy(own->status)) return false;
    const auto surviving = surviving_position(facts);
    // If the volume was lost since, the record must not offer it for a rebuild.
    if (!surviving) return entry->surviving.has_value();
    if (!entry->has_other_history &&
        with_survivor(facts).replicas[facts.settings.self].has_other_history)
        return true;
    return !entry->surviving || *entry->surviving < *surviving;
}
bool survivor_cannot_be_recorded(const State& state) {
    return survivor_is_unrecorded(state) && !retry_is_due(state);
}
bool survivor_may_be_recorded(const State& state) {
    return survivor_is_unrecorded(state) && retry_is_due(state);
}

// A replica whose member runs and has reached further than the best survivor in the record. Either
// its agent will write that to the record, or the member will serve again. A plan that is approved
// without it would lose what it holds (S4).
std::optional<Ordinal> replica_beyond(const Facts& facts, const Survivor& best) {
    for (const auto& [ordinal, entry] : facts.record->replicas) {
        const ProbeFact* probe = facts.probes.find(ordinal);
        if (probe == nullptr || !probe->status.answers || entry.member_id.value == 0) continue;
        if (probe->status.member_id == entry.member_id && probe->status.index > best.position.index)
            return ordinal;
    }
    return std::nullopt;
}

// The only voter is a quorum by itself. While its etcd starts slowly or is killed again and again,
// a rebuild repairs nothing, and ends all watches.
bool sole_voter_is_starting(const State& state) {
    const Facts& facts = state.facts;
    const ProbeFact* own = facts.probes.find(facts.settings.self);
    const MemberList* list = newest_list(facts);
    const auto votes = [](const ListedMember& member) { return !member.learner; };
    return is_sole_member(facts) && state.replica.phase != ReplicaPhase::parked &&
           (own == nullptr || !own->status.answers) &&
           std::ranges::count_if(facts.disk->members, votes) <= 1 &&
           (list == nullptr || voters_of(*list).size() == 1);
}

// Of a rebuild from this volume. The record may have gone back together with it.
RebuildLoss loss_by_backup(const Facts& facts) {
    const auto read = backup_read(facts);
    return loss_of_rebuild({.record_allows_loss = false,
                            .survivor = own_revision(facts),
                            .has_backup = question_for_backup(facts) && !(read && read->is_off),
                            .backup = read ? std::optional(read->newest) : std::nullopt});
}

// By the record alone: a take-over needs an approval even if it loses nothing, because the other
// side may take over too. The record must have a survivor.
bool needs_no_approval(const Facts& facts) {
    return rebuild_is_free(*plan_recovery(*facts.record), *facts.desired);
}

bool is_approved(const Facts& facts) {
    return facts.approved_token && approves_recovery(*facts.approved_token, *facts.record);
}
// The rebuild that a person approved, or one that loses no acknowledged write and so needs no
// approval: that of an only replica, or of the half that has won the tie.
std::optional<Rebuild> approved_rebuild(const State& state) {
    const Facts& facts = state.facts;
    const auto plan = recovery_plan(state);
    if (!plan || facts.record->rebuild) return std::nullopt;
    if (survivor_is_scaled_away(*plan, *facts.desired)) return std::nullopt;
    const Survivor& best = plan->survivors.front();
    const bool by_token = is_approved(facts);
    const bool free = needs_no_approval(facts) && !is_copy(facts) &&
                      best.ordinal == facts.settings.self && facts.disk &&
                      facts.disk->last >= best.position && !sole_voter_is_starting(state);
    if (!by_token && facts.settings.policy.asks_first) return std::nullopt;
    if (replica_beyond(facts, best)) return std::nullopt;
    // The store of the backup may be lost with the other half, which has taken no write.
    if (stage_of_tie(facts) == TieStage::taken_over && plan->every_quorum_survives &&
        allows_take_over(facts, *plan))
        return Rebuild{best.ordinal, best.position, plan->bump, plan->token};
    if (!by_token && !free) return std::nullopt;
    if (backup_is_awaited(facts)) return std::nullopt;  // the bump must lead past it
    if (!by_token && loss_by_backup(facts) != RebuildLoss::none) return std::nullopt;
    return Rebuild{best.ordinal, best.position, plan->bump, plan->token};
}
bool rebuild_may_be_ordered(const State& state) {
    return survivors_had_time(state) && retry_is_due(state) && approved_rebuild(state);
}

bool tie_may_be_won(const State& state) { return bid_for_tie(state).has_value(); }
bool tie_is_won(const State& state) { return give_up_of_half(state).has_value(); }
// The other agents of the half have yet to write their positions, and no person is needed for that.
bool take_over_is_under_way(const State& state) {
    return stage_of_tie(state.facts) == TieStage::taken_over &&
           state.now < state.cluster.since + state.facts.settings.policy.quorum_lost_after;
}

// The rebuild of this survivor may have begun already, so no other replica takes its place.
bool ordered_survivor_is_scaled_away(const State& state) {
    const Facts& facts = state.facts;
    return rebuild_is_ordered(state) && facts.desired->removes(facts.record->rebuild->survivor);
}

// The highest replica that was scaled down while it was still a member. Its volume may be kept.
std::optional<Ordinal> member_scaled_away(const Facts& facts) {
    std::optional<Ordinal> highest;
    for (const auto& [ordinal, entry] : facts.record->replicas)
        if (facts.desired->removes(ordinal) && entry.member_id != MemberId{} &&
            entry.claim != VolumeClaim::wants_admission)
            highest = ordinal;
    return highest;
}

struct Cause {
    std::string reason;
    NextStep next_step;
};
Cause cause_of_loss(const State& state) {
    if (is_adopting(state.facts.record))
        return {"quorum is lost, and no cluster is rebuilt before all its members are adopted",
                {"bring the lost members back; or, to repair etcd as before, undo each adoption",
                 StepAction{ActionKind::undo_adoption}}};
    const auto plan = recovery_plan(state);
    if (const auto member = plan ? std::nullopt : member_scaled_away(state.facts))
        return {"quorum is lost; replica " + std::to_string(member->value) +
                    " was scaled down while it was a member, and its volume may have the data",
                {"bring that replica back first; run", scale_to(member->value + 1)}};
    if (!plan)
        return {"quorum is lost and no replica has reported a usable volume",
                {"bring back a replica that was part of the last quorum, or",
                 StepAction{ActionKind::replace_lost_data}}};
    const Survivor& best = plan->survivors.front();
    const std::string why = "quorum is lost; best survivor is replica " +
                            std::to_string(best.ordinal.value) + " at term " +
                            std::to_string(best.position.term.value) + " index " +
                            std::to_string(best.position.index.value);
    if (survivor_is_scaled_away(*plan, *state.facts.desired))
        return {why + "; that replica was removed by a scale-down",
                {"bring that replica back first; run", scale_to(best.ordinal.value + 1)}};
    if (const auto further = replica_beyond(state.facts, best))
        return {why + "; replica " + std::to_string(further->value) +
                    " has a longer log and is running, but not serving",
                {"wait for the agent of the replica with the longer log, or stop that replica"}};
    const StepAction recover{ActionKind::plan_recovery};
    if (is_copy(state.facts))
        return {why + "; this cluster is a copy of " + state.facts.record->home,
                {"to turn the copy into a separate cluster, run", recover}};
    if (state.facts.approved_token && !is_approved(state.facts))
        return {why + "; the current recovery plan is not the one that was approved",
                {"review the new plan; run", recover}};
    const Facts& facts = state.facts;
    const bool would_be_free = needs_no_approval(facts) && best.ordinal == facts.settings.self;
    const RebuildLoss loss = would_be_free ? loss_by_backup(facts) : RebuildLoss::none;
    // Each volume has reported, so none can come back with more.
    const bool all_are_there = plan->silent.empty() && plan->gone.empty();
    const bool went_back =
        all_are_there && std::ranges::any_of(plan->survivors, [&](const Survivor& one) {
            return facts.record->replicas.find(one.ordinal)->has_other_history;
        });
    if (is_behind_backup(facts) || loss == RebuildLoss::certain ||
        (went_back && best.ordinal == facts.settings.self &&
         loss_by_backup(facts) == RebuildLoss::certain))
        return {why + "; the backup has later writes, up to revision " +
                    std::to_string(backup_read(facts)->newest.value),
                restore_backup_step.made()};
    if (loss == RebuildLoss::unknown)
        return {why + "; the backup may have later writes, and could not be compared",
                {"make the store of the backup answer, or run", recover}};
    if (went_back)
        return {why + "; volumes went back to earlier states",
                {"put their latest data back, or run", recover}};
    return {why, {"bring the lost replicas' volumes back, or run", recover}};
}
Cause cause_of_order(const State& state) {
    const Ordinal survivor = state.facts.record->rebuild->survivor;
    return {"a rebuild from replica " + std::to_string(survivor.value) +
                " is pending, but that replica was scaled down",
            {"bring that replica back; run", scale_to(survivor.value + 1)}};
}
Cause cause_to_park(const State& state) {
    return rebuild_is_ordered(state) ? cause_of_order(state) : cause_of_loss(state);
}
bool notice_is_outdated(const State& state) {
    return cause_to_park(state).reason != state.cluster.reason;
}
bool order_waits_for_survivor(const State& state) {
    return ordered_survivor_is_scaled_away(state) && !notice_is_outdated(state);
}

void enter(const State& state, Turn<ClusterState>& turn) {
    if (turn.next.phase != state.cluster.phase) turn.next.since = state.now;
    turn.next.reason.clear();
    turn.next.next_step = {};
}
// A store that cannot be reached may refuse at once, so the next write waits (S21).
void write(const State& state, Turn<ClusterState>& turn, ClusterRecord record) {
    turn.next.retry_at = state.now + state.facts.settings.policy.retry_period;
    turn.commands.emplace_back(proposed(state, std::move(record)));
}
void record_survivor(const State& state, Turn<ClusterState>& turn) {
    write(state, turn, with_survivor(state.facts));
}
void order_rebuild(const State& state, Turn<ClusterState>& turn) {
    write(state, turn, with_rebuild(state.facts, *approved_rebuild(state)));
}
void break_tie(const State& state, Turn<ClusterState>& turn) {
    turn.commands.emplace_back(*bid_for_tie(state));
}
void give_up_half(const State& state, Turn<ClusterState>& turn) {
    turn.commands.emplace_back(*give_up_of_half(state));
}
void park(const State& state, Turn<ClusterState>& turn) {
    enter(state, turn);
    Cause why = cause_to_park(state);
    turn.next.reason = std::move(why.reason);
    turn.next.next_step = std::move(why.next_step);
}

using namespace lifecycle;
using enum ClusterPhase;
using enum RuleId;

// clang-format off
constexpr Rule<ClusterState> rules[] = {
    // id  while        when                             do               then         because
    {C12,  following,   quorum_is_lost,                  enter,           quorum_lost, "no serving member was reachable within the time limit; quorum may be lost"},
    {C01,  following,   has_lease,                       enter,           steady,      "this agent now holds the membership lease"},

    {C13,  steady,      quorum_is_lost,                  enter,           quorum_lost, "no serving member was reachable within the time limit; quorum may be lost"},
    {C08,  steady,      lease_is_gone,                   enter,           following,   "this agent no longer holds the membership lease"},
    {C02,  steady,      replica_is_missing,              enter,           growing,     "adds one replica"},
    {C03,  steady,      replica_is_surplus,              enter,           shrinking,   "removes one replica"},
    {C04,  steady,      member_is_lost,                  enter,           repairing,   "removes one member that is lost, or that is listed only in the record"},

    {C14,  growing,     quorum_is_lost,                  enter,           quorum_lost, "no serving member was reachable within the time limit; quorum may be lost"},
    {C09,  growing,     lease_is_gone,                   enter,           following,   "the membership lease was lost; its next holder continues the change"},
    {wait, growing,     change_or_list_is_awaited},
    {C05,  growing,     no_such_change_is_next,          enter,           steady,      "there is no replica to add right now"},

    {C15,  shrinking,   quorum_is_lost,                  enter,           quorum_lost, "no serving member was reachable within the time limit; quorum may be lost"},
    {C10,  shrinking,   lease_is_gone,                   enter,           following,   "the membership lease was lost; its next holder continues the change"},
    {wait, shrinking,   change_or_list_is_awaited},
    {C06,  shrinking,   no_such_change_is_next,          enter,           steady,      "there is no replica to remove right now"},

    {C16,  repairing,   quorum_is_lost,                  enter,           quorum_lost, "no serving member was reachable within the time limit; quorum may be lost"},
    {C11,  repairing,   lease_is_gone,                   enter,           following,   "the membership lease was lost; its next holder continues the change"},
    {wait, repairing,   change_or_list_is_awaited},
    {C07,  repairing,   no_such_change_is_next,          enter,           steady,      "there is no lost member to remove right now"},

    {C23,  quorum_lost, rebuild_is_ordered,              enter,           rebuilding,  "a rebuild is pending"},
    {C17,  quorum_lost, quorum_is_back,                  enter,           following,   "a member is serving again, or the cluster is paused"},
    {C30,  quorum_lost, tie_may_be_won,                  break_tie,       quorum_lost, "half of the voters are away, and the others have every acknowledged write; tries to win the tie"},
    {C31,  quorum_lost, tie_is_won,                      give_up_half,    quorum_lost, "this half has won the tie; gives the servers of the other half up"},
    {wait, quorum_lost, record_is_busy},
    {wait, quorum_lost, survivor_cannot_be_recorded},
    {C18,  quorum_lost, survivor_is_unrecorded,          record_survivor, quorum_lost, "writes this volume's last log position to the record"},
    {C21,  quorum_lost, rebuild_may_be_ordered,          order_rebuild,   quorum_lost, "the rebuild is approved, or is lossless and needs no approval; writes the rebuild request to the record"},
    {wait, quorum_lost, take_over_is_under_way},
    {C19,  quorum_lost, survivors_had_time,              park,            parked,      "the other replicas did not return in time, and a rebuild cannot start automatically; waits for a person"},

    {wait, parked,      order_waits_for_survivor},
    {C28,  parked,      ordered_survivor_is_scaled_away, park,            parked,      "the pending rebuild needs a replica that was scaled down; waits for that replica"},
    {C24,  parked,      rebuild_is_ordered,              enter,           rebuilding,  "a rebuild is pending"},
    {C20,  parked,      quorum_is_back,                  enter,           following,   "a member is serving again, or the cluster is paused"},
    {C32,  parked,      tie_may_be_won,                  break_tie,       parked,      "half of the voters are away, and the others have every acknowledged write; tries to win the tie"},
    {C33,  parked,      tie_is_won,                      give_up_half,    parked,      "this half has won the tie; gives the servers of the other half up"},
    {wait, parked,      record_is_busy},
    {C29,  parked,      survivor_may_be_recorded,        record_survivor, parked,      "this volume was examined late, or the record lacks its last log position; writes that position to the record"},
    {C22,  parked,      rebuild_may_be_ordered,          order_rebuild,   parked,      "the rebuild is approved, or is lossless and needs no approval; writes the rebuild request to the record"},
    {wait, parked,      survivors_may_return},
    {C26,  parked,      notice_is_outdated,              park,            parked,      "the reason for waiting has changed"},

    {C25,  rebuilding,  order_is_gone,                   enter,           following,   "the rebuild has finished or was cancelled"},
    {C27,  rebuilding,  ordered_survivor_is_scaled_away, park,            parked,      "the replica to rebuild from was scaled down; waits for it"}
};
// clang-format on

// The planner's reason, whichever rule answers.
std::string reason_of_plan(const State& state) {
    const auto view = has_lease(state) ? plan_view(state) : std::nullopt;
    return view ? because(plan_membership(*view).rule) : "";
}

}  // namespace

std::optional<Turn<ClusterState>> turn_cluster(const State& state) {
    if (!state.facts.record || !state.facts.desired) return std::nullopt;
    auto turn = lifecycle::first_matching_rule<rules>(state, state.cluster);
    if (turn) turn->detail = reason_of_plan(state);
    return turn;
}

std::span<const RuleText> cluster_rules() { return lifecycle::texts<rules>; }

}  // namespace quorate
