#include "core/rules/waking.hpp"

#include <algorithm>

#include "core/base/limits.hpp"
#include "core/facts/doubts.hpp"
#include "core/facts/evidence.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/operations.hpp"

namespace quorate {
namespace {

bool silence_is_measured(const State& state) {
    const Facts& facts = state.facts;
    return std::any_of(facts.probes.begin(), facts.probes.end(), [&](const auto& entry) {
        const auto& [ordinal, probe] = entry;
        if (healthy(probe.status) || probe.status.unresolved) return false;
        const Instant since = std::max({probe.quiet_since, facts.slept_at, serves_since(facts),
                                        silence_is_excused_until(facts, ordinal)});
        return state.now < since + silence_limit(facts, ordinal);
    });
}

// Until it is removed, a failed member may serve again while this agent sleeps. A learner that has
// not started is given more time than a voter that is silent.
bool some_member_may_be_removed(const State& state) {
    return std::any_of(state.members.begin(), state.members.end(), [](const auto& member) {
        return member.second.phase == MemberPhase::failed ||
               member.second.phase == MemberPhase::joining;
    });
}

bool own_content_is_doubted(const State& state) {
    const ProbeFact* own = state.facts.probes.find(state.facts.settings.self);
    return own != nullptr && peers_doubt(state, own->status.member_id);
}

// If the write of the turn fails, the probes alone decide the stop (Y08), so they must be fresh.
bool may_stop_without_a_turn(const State& state) {
    return state.facts.stop_is_deferred && (state.restart.phase == RestartPhase::waiting ||
                                            state.restart.phase == RestartPhase::checking);
}

// Time in which this agent slept must not count as silence of the others, and the agent must notice
// that it may have lost the lease. A sleep shows only when a timer is late, so a timer must be
// near.
bool must_notice_a_sleep(const State& state) {
    return state.lease.phase == LeasePhase::holding || silence_is_measured(state) ||
           some_member_may_be_removed(state) || own_content_is_doubted(state) ||
           may_stop_without_a_turn(state);
}

}  // namespace

std::optional<Instant> next_wake(const State& state) {
    const Instant now = state.now;
    std::optional<Instant> earliest;
    const auto consider = [&](Instant at) {
        if (at > now && (!earliest || at < *earliest)) earliest = at;
    };
    if (must_notice_a_sleep(state)) consider(now + state.facts.settings.policy.probe_period);
    if (state.now < awake_since(state.facts)) consider(now + asleep_at_most(state));
    for (const auto& [id, command] : state.in_flight)
        consider(command.deadline + limits::outcome_grace);
    consider(state.now.next());
    return earliest;
}

Span time_allowed(const CommandBody& body, const Settings& settings) {
    const Policy& policy = settings.policy;
    const auto scale = static_cast<std::int64_t>(
        std::clamp<std::uint64_t>(settings.quota.value / default_quota.value, 1, 64));
    if (const auto* comparison = std::get_if<CompareContent>(&body))
        return policy.command_deadline + comparison->hashing;
    if (std::holds_alternative<PrepareData>(body)) return preparation_limit(policy);
    if (std::holds_alternative<RebuildEtcd>(body) || std::holds_alternative<InstallData>(body) ||
        std::holds_alternative<Compact>(body) || std::holds_alternative<Defragment>(body) ||
        std::holds_alternative<RepairMembers>(body))
        return policy.command_deadline * 30 * scale;
    if (std::holds_alternative<StopEtcd>(body)) return policy.stop_grace * 2;
    // Before a start, the db is compared with the other members.
    if (std::holds_alternative<StampVolume>(body)) return policy.command_deadline * scale;
    if (std::holds_alternative<ExamineDisk>(body)) return policy.command_deadline * 6 * scale;
    return policy.command_deadline;
}

}  // namespace quorate
