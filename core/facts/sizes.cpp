#include "core/facts/sizes.hpp"

#include <algorithm>
#include <utility>

namespace quorate {
namespace {

// A compaction hides the writes of the same period, so a former estimate fades instead of ending.
Bytes growth_since(const State& state, const ProbeFact& before, const MemberStatus& now) {
    if (before.at == state.now) return state.facts.space.growth;
    if (!before.status.storage) return {};
    const Span period = state.facts.settings.policy.probe_period;
    const auto periods = static_cast<std::uint64_t>(std::max<std::int64_t>(
        1, (state.now - before.at).us / std::max<std::int64_t>(1, period.us)));
    const Bytes was = std::min(before.status.db_size_in_use, now.db_size_in_use);
    const std::uint64_t added = now.db_size_in_use.value - was.value;
    return {std::max(added, state.facts.space.growth.value / 2) / periods};
}

// Samples that are close in time and in size would show noise.
void keep_live_size(Facts& facts, const SizeSample& live) {
    std::vector<SizeSample>& kept = facts.space.live_sizes;
    if (!kept.empty() && live.at < kept.back().at + hours(1) &&
        live.size.value < kept.back().size.value + quota_of(facts.settings).value / 20)
        return;
    if (kept.size() >= live_sizes_max) kept.erase(kept.begin());
    kept.push_back(live);
}

Span time_for(const Policy& policy, Bytes size) {
    constexpr std::uint64_t day = 86'400;  // a member may report any size
    if (policy.slowest_rate == Bytes{}) return {};
    return seconds(
        static_cast<std::int64_t>(std::min(size.value / policy.slowest_rate.value, day)));
}

}  // namespace

bool is_wasteful(const MemberStatus& status, const Settings& settings) {
    const std::uint64_t file = status.db_size.value;
    const std::uint64_t waste = file - std::min(file, status.db_size_in_use.value);
    return waste >= file / 5 * 2 && waste >= quota_of(settings).value / 10;
}

void note_sizes(State& state, const ProbeFact& before, const MemberStatus& now) {
    if (!now.storage) return;
    SpaceFacts& space = state.facts.space;
    space.own_etcd_defragments = false;
    space.growth = growth_since(state, before, now);
    if (now.storage->live) keep_live_size(state.facts, {state.now, *now.storage->live});
    if (space.compacted && *space.compacted != now.storage->compacted)
        space.floor = SizeSample{state.now, now.db_size_in_use};
    space.compacted = now.storage->compacted;
    // etcd reports the pages that a compaction has freed only after later writes.
    if (space.floor) space.floor->size = std::min(space.floor->size, now.db_size_in_use);
    if (!is_wasteful(now, state.facts.settings)) {
        space.wasteful_since.reset();
        space.was_defragmented = false;
    } else if (!space.wasteful_since) {
        space.wasteful_since = state.now;
    }
}

void note_defragmentation(State& state, Ordinal replica, const MemberStatus& before) {
    Facts& facts = state.facts;
    const Policy& policy = facts.settings.policy;
    if (policy.defragment_after == Span{} || !facts.record || facts.record->turn != replica ||
        !is_wasteful(before, facts.settings))
        return;
    facts.space.defragmenting = replica;
    facts.space.defragmenting_until =
        state.now + policy.stop_grace * 2 + time_for(policy, before.db_size);
}

void note_largest_file(Facts& facts) {
    if (facts.settings.policy.slowest_rate == Bytes{}) return;
    Bytes largest;
    for (const auto& [ordinal, probe] : facts.probes)
        if (probe.status.answers && !probe.status.learner)
            largest = std::max(largest, probe.status.db_size);
    if (largest != Bytes{}) facts.space.largest_file = largest;
}

Span time_for_data(const Facts& facts) {
    return time_for(facts.settings.policy, facts.space.largest_file);
}

Span time_for_data_within_quota(const Facts& facts) {
    return std::min(time_for_data(facts),
                    time_for(facts.settings.policy, quota_of(facts.settings)));
}

Span learner_limit(const Facts& facts) {
    return facts.settings.policy.learner_stuck_after + time_for_data(facts) * 2;
}

Span comparison_period(const Policy& policy, Bytes file) {
    return std::max(policy.hash_check_period, time_for(policy, file) * 40);
}

CompareContent comparison_of(const Facts& facts, std::vector<Ordinal> replicas) {
    const Span hashing = time_for_data(facts) * static_cast<std::int64_t>(replicas.size());
    return {std::move(replicas), hashing};
}

}  // namespace quorate
