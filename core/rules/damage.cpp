#include "core/rules/damage.hpp"

#include <algorithm>

#include "core/facts/evidence.hpp"
#include "core/rules/operations.hpp"

namespace quorate {

Span scrub_period(const Policy& policy, Bytes files) {
    constexpr std::uint64_t bytes_per_second = 256 << 10;
    constexpr std::uint64_t seconds_max = 6 * 3600;
    const auto for_size = std::min(files.value / bytes_per_second, seconds_max);
    return std::max(policy.hash_check_period * 2, seconds(static_cast<std::int64_t>(for_size)));
}

bool others_can_replace_own_member(const Facts& facts) {
    return facts.desired && facts.desired->size() >= 3;
}

bool damage_needs_a_restart(const State& state) {
    const Facts& facts = state.facts;
    const Ordinal self = facts.settings.self;
    return !facts.damage.empty() && others_can_replace_own_member(facts) &&
           facts.desired->includes(self) && serves(facts, self) && facts.record &&
           !is_adopting(facts.record) && running_operation(facts) == nullptr &&
           facts.halted_because.empty();
}

}  // namespace quorate
