#include "core/lifecycles/alarm.hpp"

#include <algorithm>

#include "core/facts/evidence.hpp"
#include "core/lifecycles/table.hpp"
#include "core/rules/content.hpp"
#include "core/rules/migration_mark.hpp"

namespace quorate {
namespace {

bool content_is_in_doubt(const State& state) { return content_is_doubted(state.facts); }
bool doubt_is_gone(const State& state) { return !content_is_doubted(state.facts); }
// Members that stall while they hash report no alarm. If that ended the doubt, their next answer
// would begin another comparison at once, and they would never serve.
bool alarms_are_unknown(const State& state) {
    const auto answers = [](const auto& probe) { return probe.second.status.answers; };
    return doubt_is_gone(state) && std::ranges::none_of(state.facts.probes, answers);
}
bool alarm_is_known_gone(const State& state) {
    return doubt_is_gone(state) && !alarms_are_unknown(state);
}
bool migration_has_closed_it(const State& state) {
    return has_migration_mark(accused(state.facts));
}
bool members_differ_without_majority(const State& state) {
    return judged_since_alarm(state) && state.facts.judged.verdict == HashVerdict::undecided;
}
bool majority_is_no_quorum(const State& state) {
    return agreeing_voters_are_no_quorum(state.facts);
}
bool new_learners_differ(const State& state) {
    return state.facts.learners_differed.count >= learners_differed_most;
}
bool membership_is_not_ours(const State& state) {
    return state.lease.phase != LeasePhase::holding || !list_is_evidence(state) ||
           state.change.phase != ChangePhase::idle || is_adopting(state.facts.record);
}
bool accused_member_is_left(const State& state) {
    const std::vector<MemberId> ids = accused(state.facts);
    return std::any_of(ids.begin(), ids.end(), [&](MemberId id) {
        return id.value != 0 && find_member(*state.facts.list, id) != nullptr;
    });
}
bool only_member_is_accused(const State& state) {
    return accused_member_is_left(state) && voters_of(*state.facts.list).size() == 1;
}
bool all_voters_agree(const State& state) {
    const Facts& facts = state.facts;
    const std::size_t voters = voters_of(*facts.list).size();
    if (accused_member_is_left(state) || voters != facts.list->members.size()) return false;
    return voters == 1 || (facts.judged.verdict == HashVerdict::equal &&
                           judged_since_alarm(state) && facts.judged.answered == voters);
}
bool disarming_had_time(const State& state) {
    return !in_flight<DisarmCorrupt>(state) && state.now >= state.alarm.retry_at;
}
bool members_can_be_judged(const State& state) {
    const HashVerdict verdict = state.facts.judged.verdict;
    return (verdict == HashVerdict::equal || verdict == HashVerdict::minority) &&
           !content_is_undecided(state.facts) && judged_since_alarm(state);
}

void begin(const State& state, Turn<AlarmState>& turn) {
    turn.next = AlarmState{turn.next.phase, state.now, {}, {}, {}};
}
// Disarms only the alarms that were looked into, not those that may have been raised since.
void disarm(const State& state, Turn<AlarmState>& turn) {
    turn.next.retry_at = state.now + state.facts.settings.policy.command_deadline;
    turn.commands.emplace_back(DisarmCorrupt{best_via(state.facts).value_or(Ordinal{}),
                                             state.lease.fence, accused(state.facts)});
}

using namespace lifecycle;
using enum AlarmPhase;
using enum RuleId;

// clang-format off
constexpr Rule<AlarmState> rules[] = {
    // id  while      when                   do      then       because
    {K01,  clear,     content_is_in_doubt,   begin,  raised,    "the members' content may differ; compares it immediately"},
    {wait, raised,    alarms_are_unknown},
    {K02,  raised,    doubt_is_gone,         begin,  clear,     "no member's content is suspect any more"},
    {K12,  raised,    migration_has_closed_it, parked,
          "a migration to another cluster has closed this one, so it refuses writes; its data is kept",
          {"once the migration is done, uninstall this cluster on all its machines. Only to use it again, without what was written to the new one, run", ActionKind::disarm_alarm}},
    {K04,  raised,    members_differ_without_majority, parked,
          "the members' content differs, and there is no majority to decide which is correct",
          "compare the members (etcdctl endpoint hashkv --cluster); first remove any member that is not serving, then the one with bad data: etcdctl member remove ID"},
    {K09,  raised,    majority_is_no_quorum, parked,
          "some members differ in content from the majority, but are needed for a quorum",
          "bring the unresponsive replicas back, or restore a snapshot of a member whose data is correct (compare them: etcdctl endpoint hashkv --cluster)"},
    {K10,  raised,    new_learners_differ, parked,
          "new learners differ from the leader at the same revision: the leader serves data that is not in its log",
          {"take a snapshot of the leader (etcdctl snapshot save) and restore that file", ActionKind::plan_restore}},
    {wait, raised,    membership_is_not_ours},
    {K11,  raised,    only_member_is_accused, parked,
          "the CORRUPT alarm is raised for the only member",
          {"restore a snapshot, or, if the member's data is correct, run", ActionKind::disarm_alarm}},
    {K03,  raised,    all_voters_agree,      disarm, disarming, "all voters have the same content and no suspect data is in use; disarms the alarm"},
    {K05,  disarming, alarm_is_known_gone,   begin,  clear,     "the alarm is disarmed"},
    {K06,  disarming, disarming_had_time,    begin,  raised,    "no member has reported that the alarm is disarmed; compares the members again once they serve"},
    {wait, parked,    alarms_are_unknown},
    {K07,  parked,    doubt_is_gone,         begin,  clear,     "no member's content is suspect any more"},
    {wait, parked,    migration_has_closed_it},
    {K08,  parked,    members_can_be_judged, begin,  raised,    "the members' content can be checked again"}
};
// clang-format on

}  // namespace

std::optional<Turn<AlarmState>> turn_alarm(const State& state) {
    return lifecycle::first_matching_rule<rules>(state, state.alarm);
}

std::span<const RuleText> alarm_rules() { return lifecycle::texts<rules>; }

}  // namespace quorate
