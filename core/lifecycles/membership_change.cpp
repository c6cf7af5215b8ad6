#include "core/lifecycles/membership_change.hpp"

#include <algorithm>
#include <utility>

#include "core/facts/evidence.hpp"
#include "core/facts/sizes.hpp"
#include "core/lifecycles/table.hpp"
#include "core/rules/content.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/quorum.hpp"
#include "core/rules/record_edits.hpp"

namespace quorate {
namespace {

// A command is in flight whose result may change what comes next.
bool answer_is_awaited(const State& state) {
    return in_flight<AddLearner>(state) || in_flight<RemoveMember>(state) ||
           in_flight<PromoteMember>(state) || in_flight<MoveLeader>(state) ||
           record_is_busy(state) || in_flight<CompareContent>(state);
}
bool retry_is_due(const State& state) { return state.now >= state.change.retry_at; }
bool pause_lasts(const State& state) { return !retry_is_due(state); }
bool list_is_outdated(const State& state) { return !list_is_evidence(state); }

// The member that is changed, as the linearizable list has it; nullptr: it is not listed.
const ListedMember* target(const State& state) {
    const Facts& facts = state.facts;
    for (const ListedMember& member : facts.list->members) {
        if (state.change.member_id.value != 0) {
            if (member.id == state.change.member_id) return &member;
        } else if (ordinal_of(facts, member) == state.change.ordinal) {
            return &member;
        }
    }
    return nullptr;
}
bool is_unlisted(const State& state) { return target(state) == nullptr; }
// A member that belongs to no replica has no entry in the record, so there is nothing to expel.
bool foreign_member_is_gone(const State& state) {
    return is_unlisted(state) && state.change.ordinal == no_replica;
}
bool is_listed_as_learner(const State& state) {
    const ListedMember* member = target(state);
    return member != nullptr && member->learner;
}
bool is_listed_as_voter(const State& state) {
    const ListedMember* member = target(state);
    return member != nullptr && !member->learner;
}
bool is_unlisted_by_evidence(const State& state) {
    return list_is_evidence(state) && is_unlisted(state);
}
bool is_voter_by_evidence(const State& state) {
    return list_is_evidence(state) && is_listed_as_voter(state);
}

const ReplicaEntry* entry_of_target(const State& state) {
    return state.facts.record->replicas.find(state.change.ordinal);
}
bool volume_is_lost(const State& state) {
    const ReplicaEntry* entry = entry_of_target(state);
    return entry != nullptr && entry->claim == VolumeClaim::wants_admission;
}
// The replica has joined anew since: the record by which this removal began was outdated.
bool record_names_a_later_member(const State& state) {
    const ReplicaEntry* entry = entry_of_target(state);
    return entry != nullptr && entry->member_id.value != 0 &&
           entry->member_id != state.change.member_id;
}
bool record_expels_it(const State& state) {
    const ReplicaEntry* entry = entry_of_target(state);
    return entry == nullptr || entry->member_id.value == 0 || record_names_a_later_member(state);
}
bool record_admits_it(const State& state) {
    const ReplicaEntry* entry = entry_of_target(state);
    return entry != nullptr && entry->member_id == state.change.member_id;
}

// The plan that this agent may carry out now; nullopt: none.
std::optional<Plan> next_plan(const State& state) {
    const ClusterPhase phase = state.cluster.phase;
    const bool changes = phase == ClusterPhase::growing || phase == ClusterPhase::shrinking ||
                         phase == ClusterPhase::repairing;
    if (state.lease.phase != LeasePhase::holding || !changes) return std::nullopt;
    const auto view = plan_view(state);
    return view ? std::optional(plan_membership(*view)) : std::nullopt;
}
bool removal_is_planned(const State& state) {
    const auto plan = next_plan(state);
    if (!plan || (plan->kind != PlanKind::remove && plan->kind != PlanKind::expel)) return false;
    return !(plan->kind == PlanKind::remove && plan->lost && content_is_to_compare(state));
}
bool admission_is_planned(const State& state) {
    const auto plan = next_plan(state);
    return plan && (plan->kind == PlanKind::add || plan->kind == PlanKind::admit) &&
           !content_is_to_compare(state);
}

// Only the leader itself can hand leadership over. If the others follow a target that this agent
// cannot reach, the removal waits for a while, because it would cost an election.
bool target_leads_out_of_reach(const State& state) {
    const Facts& facts = state.facts;
    const ProbeFact* probed = facts.probes.find(state.change.ordinal);
    if (probed == nullptr || probed->status.answers || state.change.member_id.value == 0 ||
        state.now >= state.change.since + facts.settings.policy.unresponsive_after)
        return false;
    for (const auto& [ordinal, probe] : facts.probes)
        if (probe.status.serves && probe.status.leader == state.change.member_id) return true;
    return false;
}

// The leader may have changed since the last probes. An agent may sleep while none of its timers is
// due; then it notices neither the sleep nor an election during it. But the member list carries the
// term in which etcd answered (etcd v3.4 v3rpc/member.go, header). If no probe has shown that term
// yet, the new leader has two probe periods to answer. After that, the leader is still the same.
bool leader_may_be_another(const State& state) {
    const Facts& facts = state.facts;
    if (target_leads_out_of_reach(state)) return true;
    Term reported;
    for (const auto& [ordinal, probe] : facts.probes)
        if (probe.status.serves) reported = std::max(reported, probe.status.term);
    return reported < facts.list->term &&
           state.now < facts.list_at + facts.settings.policy.probe_period * 2;
}
bool removal_may_meet_another_leader(const State& state) {
    return !is_unlisted(state) && leader_may_be_another(state);
}

// The member that is to lead when the target is gone; nullopt: the target does not lead, or no
// other member can.
std::optional<MemberId> heir(const State& state) {
    const auto view = plan_view(state);
    if (!view) return std::nullopt;
    for (const PlannedMember& member : view->members)
        if (member.id == state.change.member_id && member.leader) return heir_of(*view, member.id);
    return std::nullopt;
}
bool leader_is_to_move(const State& state) { return heir(state).has_value(); }
bool no_leader_is_to_move(const State& state) {
    return plan_view(state).has_value() && !leader_is_to_move(state);
}

bool quorum_stays_without(MemberId leaving, const PlanView& view) {
    std::size_t voters = 0;
    std::size_t live_others = 0;
    for (const PlannedMember& member : view.members) {
        if (member.learner) continue;
        ++voters;
        if (member.id != leaving && member.health == MemberHealth::serving) ++live_others;
    }
    return removal_keeps_quorum(voters, live_others);
}

// The reason for a removal may disappear while etcd refuses it. If another removal has become more
// urgent, this one goes on as long as it is still allowed. A member that served again meanwhile is
// judged anew, also when it has just fallen silent once more (S12). The removal of a learner always
// goes on: otherwise the planner would only admit it again.
bool removal_is_obsolete(const State& state) {
    const ListedMember* member = target(state);
    if (member == nullptr || member->learner) return false;
    const auto view = plan_view(state);
    if (!view) return true;  // the cluster was paused meanwhile
    const Plan plan = plan_membership(*view);
    if (plan.kind != PlanKind::remove) return true;
    if (plan.member_id == member->id) return false;
    const bool is_to_stay =
        std::any_of(view->members.begin(), view->members.end(), [&](const PlannedMember& planned) {
            return planned.id == member->id && planned.health != MemberHealth::failed &&
                   planned.ordinal && view->desired.includes(*planned.ordinal);
        });
    return is_to_stay || !quorum_stays_without(member->id, *view);
}
// etcd may refuse a removal for so long that the target is elected leader. Then leadership must be
// moved first.
bool removal_must_begin_again(const State& state) {
    return removal_is_obsolete(state) || leader_is_to_move(state);
}
bool removal_waits(const State& state) { return !is_unlisted(state) && pause_lasts(state); }

bool addition_is_obsolete(const State& state) {
    if (const ListedMember* member = target(state)) return !member->learner;
    const auto view = plan_view(state);
    if (!view) return true;
    const Plan plan = plan_membership(*view);
    return plan.kind != PlanKind::add || plan.ordinal != state.change.ordinal;
}
bool addition_waits(const State& state) { return is_unlisted(state) && pause_lasts(state); }

// The learner holds the only learner slot, which is needed for something else before the limit.
// Either the learner is no longer desired (N03), or it has not started, and a lost voter cannot be
// removed while a learner is being added.
bool learner_is_in_the_way(const State& state) {
    const auto& desired = state.facts.desired;
    if (desired && desired->removes(state.change.ordinal)) return true;
    if (is_adopting(state.facts.record)) return false;  // no voter is removed then
    const MemberState* learner = state.members.find(state.change.member_id);
    if (learner == nullptr || learner->phase != MemberPhase::joining) return false;
    return std::any_of(state.members.begin(), state.members.end(), [&](const auto& member) {
        return member.first != state.change.member_id && member.second.phase == MemberPhase::failed;
    });
}
bool learner_is_to_go(const State& state) {
    const Span limit = learner_limit(state.facts);
    return volume_is_lost(state) || learner_is_in_the_way(state) ||
           state.now >= state.change.progress + limit;
}
bool learner_may_be_removed(const State& state) {
    return learner_is_to_go(state) && list_is_evidence(state);
}
bool learner_is_silent(const State& state) {
    const ProbeFact* probe = state.facts.probes.find(state.change.ordinal);
    return probe == nullptr || !probe->status.answers;
}
// S23: the voter with the turn has judged the quorum without this learner, and a promotion may
// enlarge the quorum just when that voter stops.
bool voter_is_about_to_stop(const State& state) {
    const auto& record = state.facts.record;
    return record && record->turn && record->turn != state.change.ordinal &&
           serves(state.facts, *record->turn);
}
// A member that joined by a snapshot refuses all requests until it has applied one more entry
// (docs/etcd-facts.md#learners). Clients may write nothing for hours.
bool learner_may_need_an_entry(const State& state) {
    const Instant last = std::max(state.change.progress, state.change.entry_at);
    return learner_is_silent(state) && !in_flight<Compact>(state) &&
           state.now >= last + state.facts.settings.policy.stability_window;
}
bool content_is_not_compared(const State& state) {
    return learner_compared(state) == HashVerdict::none;
}
bool content_differs(const State& state) { return learner_compared(state) != HashVerdict::equal; }
bool content_is_equal(const State& state) { return !content_differs(state); }

bool new_voter_serves(const State& state) {
    const ProbeFact* probe = state.facts.probes.find(state.change.ordinal);
    return probe != nullptr && probe->status.serves &&
           probe->status.member_id == state.change.member_id;
}
bool new_voter_is_silent(const State& state) {
    const Span limit = state.facts.settings.policy.unresponsive_after;
    return volume_is_lost(state) || state.now >= state.change.progress + limit;
}

// S1 is checked again just before the removal: the plan may be a few events old.
bool quorum_stays(const State& state) {
    const Facts& facts = state.facts;
    if (!list_is_evidence(state)) return false;
    std::size_t voters = 0;
    std::size_t live_others = 0;
    bool votes = false;  // a member that is not listed has no vote
    for (const ListedMember& member : facts.list->members) {
        if (member.learner) continue;
        ++voters;
        const bool is_target = member.id == state.change.member_id;
        const MemberState* known = state.members.find(member.id);
        votes |= is_target;
        if (!is_target && known != nullptr && known->phase == MemberPhase::voting) ++live_others;
    }
    return !votes || removal_keeps_quorum(voters, live_others);
}
// S9: the learner still answers under the id that was added. The record must also know that it has
// run: otherwise its agent might not notice that the new voter lost its volume, and it could vote
// twice (S5).
bool learner_has_run(const State& state) {
    const ProbeFact* probe = state.facts.probes.find(state.change.ordinal);
    const ReplicaEntry* entry = entry_of_target(state);
    return probe != nullptr && probe->status.answers &&
           probe->status.member_id == state.change.member_id && entry != nullptr &&
           entry->high_water != LogPosition{};
}

void begin(const State& state, Turn<ChangeState>& turn) {
    const Plan plan = *next_plan(state);
    ChangeState anew;
    anew.phase = turn.next.phase;
    anew.ordinal = plan.ordinal;
    anew.member_id = plan.kind == PlanKind::expel
                         ? state.facts.record->replicas.find(plan.ordinal)->member_id
                         : plan.member_id;
    anew.progress = state.now;
    turn.next = anew;
}
void end(const State&, Turn<ChangeState>& turn) { turn.next = ChangeState{}; }

void ask(const State& state, Turn<ChangeState>& turn, CommandBody command) {
    turn.next.retry_at = state.now + state.facts.settings.policy.retry_period;
    turn.commands.push_back(std::move(command));
}
Ordinal via(const State& state) {
    return best_via(state.facts).value_or(state.facts.settings.self);
}
// etcd judges an addition or a removal by the connections of the member that is asked, which may
// take a peer for inactive for ever (docs/etcd-facts.md#adding-a-member). So the leader is asked
// first, and then each other voter that stays, in turn.
Ordinal via_in_turn(const State& state) {
    constexpr Span first_turn = seconds(10);  // twice the time that etcd wants a peer connected
    const Span waited = state.now - state.change.since;
    if (waited < first_turn) return via(state);
    std::vector<Ordinal> voters{via(state)};
    const ProbeFact* first = state.facts.probes.find(voters.front());
    for (const auto& [ordinal, probe] : state.facts.probes)
        if (first != nullptr && probe.status.serves && !probe.status.learner &&
            ordinal != voters.front() && ordinal != state.change.ordinal &&
            probe.status.member_id != state.change.member_id &&
            probe.status.cluster_id == first->status.cluster_id)
            voters.push_back(ordinal);
    const Span later_turn = state.facts.settings.policy.retry_period * 4;
    const auto turns = static_cast<std::size_t>(1 + (waited.us - first_turn.us) / later_turn.us);
    return voters[turns % voters.size()];
}
void move_leader(const State& state, Turn<ChangeState>& turn) {
    ask(state, turn, MoveLeader{state.change.ordinal, *heir(state), state.lease.fence});
}
void remove(const State& state, Turn<ChangeState>& turn) {
    ask(state, turn, RemoveMember{via_in_turn(state), state.change.member_id, state.lease.fence});
}
void expel(const State& state, Turn<ChangeState>& turn) {
    if (record_names_a_later_member(state)) return;
    ask(state, turn, proposed(state, with_expelled(state.facts, state.change.ordinal)));
}
void add_learner(const State& state, Turn<ChangeState>& turn) {
    const Ordinal ordinal = state.change.ordinal;
    ask(state, turn,
        AddLearner{via_in_turn(state), ordinal, state.facts.settings.address_of(ordinal).peer_url,
                   state.lease.fence});
}
void admit(const State& state, Turn<ChangeState>& turn) {
    if (const ListedMember* member = target(state)) turn.next.member_id = member->id;
    ask(state, turn,
        proposed(state, with_admission(state.facts, state.change.ordinal, turn.next.member_id)));
}
void await(const State& state, Turn<ChangeState>& turn) {
    turn.next.progress = state.now;
    turn.next.retry_at = Instant{};
}
// Only progress towards the goal counts. A learner that has reached the goal and still cannot be
// promoted is removed after the limit. If every new revision counted, the writes of clients alone
// would keep it for ever.
void note_progress(const State& state, ChangeState& change) {
    if (!state.facts.content || change.reached >= change.goal) return;
    const ContentHash* own = state.facts.content->hashes.find(change.ordinal);
    if (own == nullptr || !own->answered || own->revision <= change.reached) return;
    change.reached = own->revision;
    change.progress = state.now;
}
// Notes the leader's revision when the learner is first compared, and then a log index that the
// leader reported after that. The leader's log up to this index contains that revision.
void note_goal(const State& state, ChangeState& change) {
    const Facts& facts = state.facts;
    const auto leader = leader_of(facts);
    if (!leader || !facts.content || facts.content_at < change.since) return;
    const ContentHash* theirs = facts.content->hashes.find(*leader);
    if (change.goal == Revision{} && theirs != nullptr && theirs->answered)
        change.goal = theirs->revision;
    const ProbeFact* probe = facts.probes.find(*leader);
    if (change.goal != Revision{} && change.goal_index == LogIndex{} &&
        probe->at > facts.content_at)
        change.goal_index = probe->status.index;
}
// Comparisons become rarer while the learner makes no progress, or while etcd refuses them (S21).
// A result counts for one probe period only, so the pause stays well below that.
Span pause_between_comparisons(const State& state) {
    const Policy& policy = state.facts.settings.policy;
    const Span idle = Instant(state.now) - state.change.progress;
    return std::max(policy.catch_up_period,
                    Span{std::min(idle.us / 20, policy.probe_period.us / 2)});
}
void compare(const State& state, Turn<ChangeState>& turn) {
    ask(state, turn, comparison_of(state.facts, {via(state), state.change.ordinal}));
    turn.next.retry_at = state.now + pause_between_comparisons(state);
    note_progress(state, turn.next);
    note_goal(state, turn.next);
}
// Revision 0 stands for an entry that changes nothing.
void add_entry(const State& state, Turn<ChangeState>& turn) {
    turn.next.entry_at = state.now;
    turn.commands.emplace_back(Compact{via(state), Revision{}, state.lease.fence});
}
void promote(const State& state, Turn<ChangeState>& turn) {
    ask(state, turn, PromoteMember{via(state), state.change.member_id, state.lease.fence});
}

using namespace lifecycle;
using enum ChangePhase;
using enum RuleId;

// clang-format off
constexpr Rule<ChangeState> rules[] = {
    // id  while          when                       provided         do           then           because
    {H01,  idle,          removal_is_planned,                         begin,       moving_leader, "starts removing a member; if it is the leader, moves leadership first"},
    {H09,  idle,          admission_is_planned,                       begin,       adding,        "starts adding a member"},

    {wait, moving_leader, list_is_outdated},
    {wait, moving_leader, pause_lasts},
    {H26,  moving_leader, removal_is_obsolete,                        end,         idle,          "the removal is no longer needed; cancels it"},
    {wait, moving_leader, leader_may_be_another},
    {H02,  moving_leader, leader_is_to_move,                          move_leader, moving_leader, "the member to remove is the leader; moves leadership first"},
    {H03,  moving_leader, no_leader_is_to_move,      quorum_stays,    remove,      removing,      "removes the member; quorum is preserved"},

    {wait, removing,      list_is_outdated},
    {wait, removing,      removal_waits},
    {H25,  removing,      removal_must_begin_again,                   end,         idle,          "the member has become the leader, or the removal is no longer needed; starts over"},
    {wait, removing,      removal_may_meet_another_leader},
    {H29,  removing,      foreign_member_is_gone,                     end,         idle,          "the member that belonged to no replica was removed"},
    {H06,  removing,      is_unlisted,                                expel,       expelling,     "the member was removed from etcd; removes it from the record"},
    {H05,  removing,      is_listed_as_learner,                       remove,      removing,      "removes the learner"},
    {H04,  removing,      is_listed_as_voter,        quorum_stays,    remove,      removing,      "the member is still a voter; retries the removal"},

    {H08,  expelling,     record_expels_it,                           end,         idle,          "the removal is complete"},
    {H07,  expelling,     retry_is_due,                               expel,       expelling,     "the record still lists the member; retries removing it"},

    {wait, adding,        list_is_outdated},
    {wait, adding,        addition_waits},
    {H12,  adding,        addition_is_obsolete,                       end,         idle,          "this replica is no longer the next to join; cancels adding it"},
    {H10,  adding,        is_unlisted,                                add_learner, adding,        "adds the replica as a learner"},
    {H11,  adding,        is_listed_as_learner,                       admit,       admitting,     "the learner was added; writes its join settings to the record"},

    {H14,  admitting,     record_admits_it,                           await,       catching_up,   "the record lists the learner; waits for the learner to catch up"},
    {wait, admitting,     list_is_outdated},
    {H13,  admitting,     retry_is_due,                               admit,       admitting,     "the record does not list the learner yet; retries the write"},

    {wait, catching_up,   pause_lasts},
    {H22,  catching_up,   is_unlisted_by_evidence,                    expel,       expelling,     "another etcd client removed the learner; removes it from the record"},
    {H24,  catching_up,   is_voter_by_evidence,                       await,       verifying,     "the learner is already a voter; waits until it is serving"},
    {H17,  catching_up,   learner_may_be_removed,    quorum_stays,    remove,      removing,      "the learner lost its volume, is making no progress, or blocks another change; removes it"},
    {wait, catching_up,   learner_is_to_go},
    {H30,  catching_up,   learner_may_need_an_entry,                  add_entry,   catching_up,   "the learner does not answer; commits a no-op entry, because a learner that joined from a snapshot does not serve until it applies a new entry"},
    {wait, catching_up,   learner_is_silent},
    {wait, catching_up,   voter_is_about_to_stop},
    {H15,  catching_up,   content_is_not_compared,                    compare,     catching_up,   "compares the learner's content with the leader's"},
    {wait, catching_up,   list_is_outdated},
    {H27,  catching_up,   content_differs,                            remove,      removing,      "the learner's content differs from the leader's, or the learner is stuck at an old revision; removes it"},
    {H16,  catching_up,   content_is_equal,          learner_has_run, promote,     promoting,     "the learner's content matches the leader's at the same revision; promotes the learner"},

    {wait, promoting,     list_is_outdated},
    {H23,  promoting,     is_unlisted,                                expel,       expelling,     "another etcd client removed the learner; removes it from the record"},
    {H18,  promoting,     is_listed_as_learner,                       compare,     catching_up,   "the learner has not been promoted yet; compares its content again"},
    {H19,  promoting,     is_listed_as_voter,                         await,       verifying,     "the learner was promoted; waits until it is serving"},

    {H20,  verifying,     new_voter_serves,                           end,         idle,          "the new voter is serving; the replica has joined"},
    {H28,  verifying,     is_unlisted_by_evidence,                    expel,       expelling,     "another etcd client removed the new voter; removes it from the record"},
    {H21,  verifying,     new_voter_is_silent,                        end,         idle,          "the new voter is unresponsive; monitors it like any other member"}
};
// clang-format on

}  // namespace

std::optional<Turn<ChangeState>> turn_membership_change(const State& state) {
    if (!state.facts.record || answer_is_awaited(state)) return std::nullopt;
    auto turn = lifecycle::first_matching_rule<rules>(state, state.change);
    if (!turn) return turn;
    const Ordinal about =
        state.change.phase == ChangePhase::idle ? turn->next.ordinal : state.change.ordinal;
    if (about != no_replica) turn->subject = about;
    return turn;
}

std::span<const RuleText> membership_change_rules() { return lifecycle::texts<rules>; }

}  // namespace quorate
