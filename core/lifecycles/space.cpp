#include "core/lifecycles/space.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "core/facts/evidence.hpp"
#include "core/facts/sizes.hpp"
#include "core/lifecycles/table.hpp"
#include "core/rules/content.hpp"
#include "core/rules/quorum.hpp"
#include "core/rules/space.hpp"

namespace quorate {
namespace {

// The first compaction keeps these for watches that are behind. The second keeps none.
constexpr std::int64_t revisions_kept = 1000;
constexpr std::uint32_t compactions_max = 2;
// etcd may lose the keys that the revision of a compaction has deleted and put again
// (docs/etcd-facts.md#recreated-keys). So many earlier revisions are tried instead.
constexpr std::uint32_t steps_back_max = 15;

Revision newest_revision(const Facts& facts) {
    Revision newest;
    for (const auto& [ordinal, probe] : facts.probes)
        newest = std::max(newest, probe.status.revision);
    return newest;
}

// The next member to defragment: the followers by ordinal, then the leader; nullopt: all are done.
std::optional<Ordinal> next_to_defragment(const State& state) {
    const auto leader = leader_of(state.facts);
    std::optional<Ordinal> last;
    for (const auto& [ordinal, probe] : state.facts.probes) {
        if (!probe.status.serves || state.space.defragmented.contains(ordinal)) continue;
        if (leader != ordinal) return ordinal;
        last = ordinal;
    }
    return last;
}

bool space_runs_out(const State& state) { return space_is_short(state.facts); }
// A member reports no alarm while it is defragmented. If that ended the work in a cluster of one,
// the member's next answer would begin it again, and the alarm would never be disarmed.
bool alarm_is_gone(const State& state) {
    return !space_is_short(state.facts) && !only_member_is_being_defragmented(state);
}
bool lease_is_gone(const State& state) { return state.lease.phase != LeasePhase::holding; }

Revision revision_asked_for(const SpaceState& space) {
    return Revision{space.compacting_at.value - space.steps_back};
}
bool revision_is_unsafe(const State& state) {
    const Revision unsafe = state.facts.space.unsafe_revision;
    return unsafe != Revision{} && unsafe == revision_asked_for(state.space) &&
           !in_flight<Compact>(state);
}
bool earlier_revision_may_be_safe(const State& state) {
    return revision_is_unsafe(state) && state.space.steps_back < steps_back_max &&
           revision_asked_for(state.space) > Revision{1} && !is_adopting(state.facts.record) &&
           !content_is_doubted(state.facts);
}
bool search_has_just_failed(const State& state) {
    return revision_is_unsafe(state) && state.now < state.space.retry_at;
}

// An answer from before the last attempt says nothing of its effect. If it failed, there may be no
// newer answer for long.
bool history_threatens(const State& state) {
    const Facts& facts = state.facts;
    if (!revision_to_compact(facts) || leader_of(facts) != facts.settings.self) return false;
    if (in_flight<Compact>(state) || content_is_doubted(facts)) return false;
    // Members that are in the middle of a compaction cannot be compared.
    if (doubt_awaits_verdict(facts)) return false;
    return facts.probes.find(facts.settings.self)->at > state.space.since ||
           state.now >= state.space.retry_at;
}

// A member that restarts, or that another agent is defragmenting, answers again before this.
bool stays_away(const State& state, Ordinal replica) {
    const Facts& facts = state.facts;
    const ProbeFact* probe = facts.probes.find(replica);
    if (probe == nullptr || probe->status.answers) return false;
    const Span limit = facts.settings.policy.quorum_lost_after + time_for_data_within_quota(facts);
    return state.now >= std::max(probe->quiet_since, facts.slept_at) + limit;
}
// A member answers no client while it is defragmented. So that waits while a learner is being
// added, or another member may be about to return. But one that stays away must not keep writes
// refused for good: a member that is being defragmented still votes
// (docs/etcd-facts.md#full-database).
bool members_are_ready(const State& state) {
    const Facts& facts = state.facts;
    if (!list_is_evidence(state)) return false;
    std::size_t serving = 0;
    for (const ListedMember& member : facts.list->members) {
        const auto ordinal = ordinal_of(facts, member);
        if (member.learner || !ordinal) return false;
        if (serves(facts, *ordinal))
            ++serving;
        else if (!stays_away(state, *ordinal))
            return false;
    }
    return serving >= quorum(facts.list->members.size());
}
bool cluster_is_unsettled(const State& state) {
    return state.cluster.phase != ClusterPhase::steady || state.change.phase != ChangePhase::idle ||
           content_is_doubted(state.facts) || !members_are_ready(state) ||
           is_adopting(state.facts.record) || state.now < state.space.retry_at;
}
bool may_compact(const State& state) {
    return !lease_is_gone(state) && !cluster_is_unsettled(state);
}
bool compaction_is_under_way(const State& state) { return in_flight<Compact>(state); }
bool is_compacted(const State& state) {
    return state.facts.compacted >= revision_asked_for(state.space);
}
bool member_is_being_defragmented(const State& state) { return in_flight<Defragment>(state); }
bool member_is_left_to_defragment(const State& state) {
    return next_to_defragment(state).has_value();
}
// Sizes count only if they were reported after the member was defragmented.
bool sizes_are_outdated(const State& state) {
    const auto& done = state.space.defragmented;
    return std::any_of(done.begin(), done.end(), [&](const auto& entry) {
        const ProbeFact* probe = state.facts.probes.find(entry.first);
        return probe != nullptr && probe->at <= entry.second;
    });
}
bool there_is_room(const State& state) { return files_have_room(state.facts); }
bool may_compact_more(const State& state) { return state.space.compactions < compactions_max; }
bool nothing_helps(const State&) { return true; }
bool disarming_is_under_way(const State& state) { return in_flight<DisarmNospace>(state); }
// Writes that the first disarming let through may have filled the files again.
bool files_are_full_again(const State& state) { return !files_have_room(state.facts); }
// The alarm that still stands may be a new one, which the space that was freed for the first does
// not answer (S13). So it is disarmed only when every answer is newer than the last attempt.
bool answers_are_new(const State& state) {
    const auto& probes = state.facts.probes;
    return std::all_of(probes.begin(), probes.end(), [&](const auto& probe) {
        return !probe.second.status.answers || probe.second.at >= state.space.retry_at;
    });
}
// An attempt blocks each member for as long as its file needs. They serve for longer in between.
Span pause_between_attempts(const Facts& facts) {
    const Span for_size = time_for_data(facts) * static_cast<std::int64_t>(facts.probes.size());
    return std::min(minutes(1), std::max(facts.settings.policy.stability_window, for_size));
}
// Deleting keys raises the revision, and nothing else can while the alarm stands. How many pages
// that freed, etcd reports only after its next write, which may take long.
bool keys_were_deleted(const State& state) {
    return pages_have_room(state.facts) ||
           (newest_revision(state.facts) > state.space.compacting_at &&
            state.now >= state.space.since + pause_between_attempts(state.facts));
}

// Starts over: work for an earlier alarm, or under another agent's lease, no longer counts.
void begin(const State& state, Turn<SpaceState>& turn) {
    SpaceState anew;
    anew.phase = turn.next.phase;
    anew.since = state.now;
    turn.next = std::move(anew);
}
void go_on(const State& state, Turn<SpaceState>& turn) { turn.next.since = state.now; }
void ask(const State& state, Turn<SpaceState>& turn, CommandBody command) {
    go_on(state, turn);
    turn.next.retry_at = state.now + state.facts.settings.policy.retry_period;
    turn.commands.push_back(std::move(command));
}
Ordinal via(const State& state) { return best_via(state.facts).value_or(Ordinal{}); }
void compact(const State& state, Turn<SpaceState>& turn) {
    const std::int64_t kept = state.space.compactions == 0 ? revisions_kept : 0;
    const Revision at{std::max<std::int64_t>(1, newest_revision(state.facts).value - kept)};
    turn.next.compacting_at = at;
    turn.next.steps_back = 0;
    ask(state, turn, Compact{via(state), at, state.lease.fence});
}
std::string in_mib(Bytes bytes) { return std::to_string(bytes.value >> 20) + " MiB"; }
void compact_oldest(const State& state, Turn<SpaceState>& turn) {
    const Facts& facts = state.facts;
    go_on(state, turn);
    turn.next.retry_at = state.now + facts.settings.policy.command_deadline;
    turn.detail = in_mib(facts.probes.find(facts.settings.self)->status.db_size_in_use) + " of " +
                  in_mib(quota_of(facts.settings)) + " are in use";
    turn.next.compacting_at = *revision_to_compact(facts);
    turn.next.steps_back = 0;
    turn.commands.emplace_back(Compact{facts.settings.self, turn.next.compacting_at, Fence{}});
}
void compact_earlier(const State& state, Turn<SpaceState>& turn) {
    go_on(state, turn);
    ++turn.next.steps_back;
    const Fence fence = state.space.phase == SpacePhase::enough ? Fence{} : state.lease.fence;
    turn.commands.emplace_back(Compact{via(state), revision_asked_for(turn.next), fence});
}
void count_compaction(const State& state, Turn<SpaceState>& turn) {
    go_on(state, turn);
    ++turn.next.compactions;
    turn.next.defragmented.clear();
}
void defragment(const State& state, Turn<SpaceState>& turn) {
    turn.subject = next_to_defragment(state);
    ask(state, turn, Defragment{*turn.subject, state.lease.fence});
}
void disarm(const State& state, Turn<SpaceState>& turn) {
    ask(state, turn, DisarmNospace{via(state), state.lease.fence});
}
void park(const State& state, Turn<SpaceState>& turn) {
    Bytes largest;
    for (const auto& [ordinal, probe] : state.facts.probes)
        largest = std::max(largest, probe.status.db_size_in_use);
    go_on(state, turn);
    turn.detail = turn.next.reason = "the database is full: " + in_mib(largest) + " of " +
                                     in_mib(quota_of(state.facts.settings)) +
                                     " are in use after compaction";
    const Bytes doubled{(quota_of(state.facts.settings).value >> 20) * 2 << 20};
    turn.next.next_step = {
        "delete unneeded keys and compact (etcdctl del, etcdctl compaction), or, for a larger "
        "quota, run",
        StepAction{.kind = ActionKind::set_quota, .quota = doubled}};
}
void park_for_history(const State& state, Turn<SpaceState>& turn) {
    go_on(state, turn);
    turn.next.reason =
        "the database is full, and a compaction could lose keys: each of the last revisions "
        "deletes keys and puts them again";
    turn.next.next_step = {
        "delete any one key that you do not need (etcdctl del); Quorate then compacts at that "
        "revision"};
}

using namespace lifecycle;
using enum SpacePhase;
using enum RuleId;

// clang-format off
constexpr Rule<SpaceState> rules[] = {
    // id  while          when                          do                then           because
    {B01,  enough,        space_runs_out,               begin,            wanting,       "etcd refuses writes because it is out of space"},
    {B21,  enough,        earlier_revision_may_be_safe, compact_earlier,  enough,        "a compaction at this revision could lose keys that it deleted and put again; compacts one revision earlier"},
    {wait, enough,        search_has_just_failed},
    {B20,  enough,        history_threatens,            compact_oldest,   enough,        "the database nears its quota, and no client compacts enough; compacts the oldest history"},
    {B11,  wanting,       alarm_is_gone,                begin,            enough,        "no member reports the alarm any more"},
    {B02,  wanting,       may_compact,                  compact,          compacting,    "compacts the history; the first pass keeps the newest revisions"},
    {B12,  compacting,    alarm_is_gone,                begin,            enough,        "no member reports the alarm any more"},
    {B16,  compacting,    lease_is_gone,                begin,            wanting,       "the membership lease was lost; its next holder starts over"},
    {wait, compacting,    compaction_is_under_way},
    {B04,  compacting,    is_compacted,                 count_compaction, defragmenting, "compaction finished; defragments the members one by one, the leader last"},
    {B22,  compacting,    earlier_revision_may_be_safe, compact_earlier,  compacting,    "a compaction at this revision could lose keys that it deleted and put again; compacts one revision earlier"},
    {B23,  compacting,    revision_is_unsafe,           count_compaction, defragmenting, "no revision nearby can be compacted safely; defragments without a compaction"},
    {B03,  compacting,    may_compact,                  compact,          compacting,    "the compaction failed or its response was lost; compacts again"},
    {B13,  defragmenting, alarm_is_gone,                begin,            enough,        "no member reports the alarm any more"},
    {B17,  defragmenting, lease_is_gone,                begin,            wanting,       "the membership lease was lost; its next holder starts over"},
    {wait, defragmenting, member_is_being_defragmented},
    {wait, defragmenting, cluster_is_unsettled},
    {B05,  defragmenting, member_is_left_to_defragment, defragment,       defragmenting, "defragments one member; requests to that member block until it finishes"},
    {wait, defragmenting, sizes_are_outdated},
    {B06,  defragmenting, there_is_room,                disarm,           disarming,     "every member has free space again; disarms the alarm"},
    {B07,  defragmenting, may_compact_more,             go_on,            wanting,       "there is not enough free space yet; compacts up to the current revision"},
    {B24,  defragmenting, revision_is_unsafe,           park_for_history, parked,        "the history cannot be compacted safely; a key must be deleted manually"},
    {B08,  defragmenting, nothing_helps,                park,             parked,        "live data fills the quota; keys must be deleted manually"},
    {B14,  disarming,     alarm_is_gone,                begin,            enough,        "no member reports the alarm any more"},
    {B18,  disarming,     lease_is_gone,                begin,            wanting,       "the membership lease was lost; its next holder starts over"},
    {wait, disarming,     disarming_is_under_way},
    {wait, disarming,     cluster_is_unsettled},
    {B19,  disarming,     files_are_full_again,         begin,            wanting,       "a database file grew too large before the alarm cleared; starts over"},
    {B09,  disarming,     answers_are_new,              disarm,           disarming,     "the alarm is still active; disarms it again"},
    {B15,  parked,        alarm_is_gone,                begin,            enough,        "no member reports the alarm any more"},
    {B10,  parked,        keys_were_deleted,            begin,            wanting,       "keys were deleted; compacts and defragments again"}
};
// clang-format on

}  // namespace

std::optional<Turn<SpaceState>> turn_space(const State& state) {
    return lifecycle::first_matching_rule<rules>(state, state.space);
}

std::span<const RuleText> space_rules() { return lifecycle::texts<rules>; }

}  // namespace quorate
