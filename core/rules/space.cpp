#include "core/rules/space.hpp"

#include <algorithm>

#include "core/facts/evidence.hpp"
#include "core/facts/sizes.hpp"
#include "core/rules/content.hpp"
#include "core/rules/etcd_versions.hpp"
#include "core/rules/operations.hpp"

namespace quorate {
namespace {

template <class SizeOf>
bool all_below(const Facts& facts, SizeOf size_of) {
    const std::uint64_t most = quota_of(facts.settings).value / 5 * 4;
    return std::all_of(facts.probes.begin(), facts.probes.end(), [&](const auto& probe) {
        return !probe.second.status.answers || size_of(probe.second.status).value <= most;
    });
}

// In percent of the quota.
struct CompactionLimits {
    std::int64_t compacts_from;
    std::int64_t would_keep_all_at;
};
constexpr CompactionLimits as_only_compactor{60, 50};
constexpr CompactionLimits after_another_compactor{80, 75};
constexpr std::int64_t overtakes_backup_from = 85;
constexpr std::int64_t keeps_nothing_from = 90;

// nullptr: it does not serve, or its storage could not be read.
const MemberStatus* own_serving_member(const Facts& facts) {
    const ProbeFact* own = facts.probes.find(facts.settings.self);
    return own != nullptr && own->status.serves && own->status.storage ? &own->status : nullptr;
}

// The copy of the live pages, and as much again for the log and for a snapshot from the leader.
bool disk_takes_a_copy(const MemberStatus& own) {
    return own.storage->disk_free && own.storage->disk_free->value / 2 >= own.db_size_in_use.value;
}

bool another_is_wasteful(const Facts& facts) {
    return std::ranges::any_of(facts.probes, [&](const auto& probe) {
        return probe.first != facts.settings.self &&
               is_wasteful(probe.second.status, facts.settings);
    });
}

// What a compaction cannot free, as far as is known: what the last one left, or the live data. A
// compaction that frees nothing is not harmless: it can grow the file past the quota
// (docs/etcd-facts.md#full-database). Live data beyond the pages in use was measured too long ago.
std::optional<Bytes> size_that_stays(const Facts& facts, const MemberStatus& own) {
    std::optional<Bytes> stays;
    if (facts.space.floor) stays = facts.space.floor->size;
    if (own.storage->live <= own.db_size_in_use) stays = std::max(stays, own.storage->live);
    return stays;
}

// In bytes a day; 0: it has not grown.
std::uint64_t daily_growth(const SizeSample& from, const SizeSample& to) {
    if (to.size <= from.size) return 0;
    const std::int64_t took = (to.at - from.at).us / 1'000'000;
    return (to.size.value - from.size.value) * 86'400 /
           static_cast<std::uint64_t>(std::max<std::int64_t>(1, took));
}

}  // namespace

bool space_is_short(const Facts& facts) {
    return std::any_of(facts.probes.begin(), facts.probes.end(),
                       [](const auto& probe) { return probe.second.status.alarm_nospace; });
}

bool files_have_room(const Facts& facts) {
    return all_below(facts, [](const MemberStatus& status) { return status.db_size; });
}

bool pages_have_room(const Facts& facts) {
    return all_below(facts, [](const MemberStatus& status) { return status.db_size_in_use; });
}

bool space_is_work(const State& state) {
    // While content is in doubt nothing is done about space. Authority must go to the agent that
    // can end the doubt: the one beside the leader.
    if (content_is_doubted(state.facts)) return false;
    switch (state.space.phase) {
        case SpacePhase::enough:
        case SpacePhase::parked:
            return false;
        case SpacePhase::wanting:
            return leader_of(state.facts) == state.facts.settings.self;
        case SpacePhase::compacting:
        case SpacePhase::defragmenting:
        case SpacePhase::disarming:
            return true;
    }
    return false;
}

bool only_member_is_being_defragmented(const State& state) {
    const Facts& facts = state.facts;
    if (state.space.phase != SpacePhase::defragmenting || !facts.etcd_running ||
        some_member_serves(facts) || !facts.list || facts.list->members.size() != 1)
        return false;
    const Instant* ended = state.space.defragmented.find(facts.settings.self);
    return in_flight<Defragment>(state) ||
           (ended != nullptr && state.now < *ended + facts.settings.policy.command_deadline);
}

Compactor compactor_of(const Facts& facts) {
    if (facts.settings.etcd_compacts) return Compactor::etcd;
    const MemberStatus* own = own_serving_member(facts);
    if (own == nullptr) return Compactor::unknown;
    if (own->storage->has_kube_apiserver) return Compactor::kube_apiserver;
    return facts.settings.policy.compacts ? Compactor::quorate : Compactor::none;
}

std::optional<Revision> revision_to_compact(const Facts& facts) {
    if (!facts.settings.policy.compacts || own_serving_member(facts) == nullptr ||
        is_adopting(facts.record))
        return std::nullopt;
    const MemberStatus& own = *own_serving_member(facts);
    const auto [compacts_from, would_keep_all_at] =
        compactor_of(facts) == Compactor::quorate ? as_only_compactor : after_another_compactor;
    const std::uint64_t quota = quota_of(facts.settings).value;
    const std::uint64_t expected = own.db_size_in_use.value + 2 * facts.space.growth.value;
    const auto percent = static_cast<std::int64_t>(std::min(expected, quota) /
                                                   std::max<std::uint64_t>(1, quota / 100));
    if (percent < compacts_from) return std::nullopt;
    if (const auto floor = size_that_stays(facts, own)) {
        const std::uint64_t room = quota - std::min(quota, floor->value);
        if (expected <= floor->value + room / 4) return std::nullopt;
    }
    // The newest revision stays, because equal members give different hashes of the revision of a
    // compaction (docs/etcd-facts.md#content-hashes).
    const std::int64_t first = own.storage->compacted.value;
    const std::int64_t revisions = own.revision.value - 1 - first;
    const std::int64_t dropped = std::min(percent, keeps_nothing_from) - would_keep_all_at;
    const std::int64_t all = keeps_nothing_from - would_keep_all_at;
    std::int64_t at = first + revisions / all * dropped + revisions % all * dropped / all;
    // The backup reads on from its last revision, not from the one after it.
    if (own.storage->backed_up && percent < overtakes_backup_from)
        at = std::min(at, own.storage->backed_up->value - 1);
    return at > first ? std::optional(Revision{at}) : std::nullopt;
}

bool defragmentation_is_due(const State& state) {
    const Facts& facts = state.facts;
    const Span wait = facts.settings.policy.defragment_after;
    if (!facts.space.wasteful_since || wait == Span{} || is_adopting(facts.record)) return false;
    const MemberStatus* own = own_serving_member(facts);
    if (own == nullptr || !disk_takes_a_copy(*own) ||
        defragmenting_flag_for(facts.settings.etcd_version).empty())
        return false;
    if (!facts.record || running_operation(facts) != nullptr || !facts.desired ||
        facts.desired->size() < 3 || !facts.desired->includes(facts.settings.self))
        return false;
    if (space_is_short(facts) || content_is_doubted(facts) || !facts.health_problem.empty() ||
        !facts.halted_because.empty())
        return false;
    // The leader goes last, so that leadership moves once. But another member may never go.
    const bool goes_last = leader_of(facts) == facts.settings.self && another_is_wasteful(facts);
    // An attempt that did not help is not repeated for a day, by default.
    const std::int64_t waits = facts.space.was_defragmented ? 96 : goes_last ? 3 : 1;
    return state.now >= *facts.space.wasteful_since + wait * waits;
}

// Without the turn the agent was away for long, and the cluster may be waiting for this member.
bool start_defragments(const Facts& facts) {
    return facts.space.defragments_at_start && has_own_turn(facts) &&
           !defragmenting_flag_for(facts.settings.etcd_version).empty();
}

std::optional<SpaceForecast> space_forecast(const State& state) {
    const Facts& facts = state.facts;
    const std::vector<SizeSample>& kept = facts.space.live_sizes;
    const MemberStatus* own = own_serving_member(facts);
    if (own == nullptr || own->alarm_nospace || !own->storage->live || kept.size() < live_sizes_max)
        return std::nullopt;
    const Bytes live = *own->storage->live;
    if (live > own->db_size_in_use) return std::nullopt;  // measured before keys were deleted
    // The newest sample may be a moment old, which is too short for a rate.
    const std::uint64_t per_day =
        std::min(daily_growth(kept[0], kept[1]), daily_growth(kept[1], {state.now, live}));
    if (per_day == 0) return std::nullopt;
    const std::uint64_t quota = quota_of(facts.settings).value;
    const auto& free = own->storage->disk_free;
    const std::uint64_t limit = free ? std::min(quota, own->db_size.value + free->value) : quota;
    const std::uint64_t room = limit - std::min(limit, live.value);
    constexpr std::uint64_t year = 365 * 86'400;
    const std::uint64_t left = room * 86'400 / per_day;
    if (left > year) return std::nullopt;
    return SpaceForecast{seconds(static_cast<std::int64_t>(left)), {per_day}, limit < quota};
}

}  // namespace quorate
