// Space in the database. While there is enough, the agent beside the leader compacts history that
// no client compacts. That needs no lease: a compaction that comes twice or late changes nothing.
//
// After a NOSPACE alarm the order is: compact, defragment one member at a time with the leader
// last, check the sizes, disarm. Nothing is done while a CORRUPT alarm stands: up to etcd 3.5,
// disarming NOSPACE would let writes through in spite of it (docs/etcd-facts.md#full-database).
#pragma once

#include <optional>
#include <span>

#include "core/lifecycles/turn.hpp"
#include "core/model/state.hpp"

namespace quorate {

std::optional<Turn<SpaceState>> turn_space(const State& state);

std::span<const RuleText> space_rules();

}  // namespace quorate
