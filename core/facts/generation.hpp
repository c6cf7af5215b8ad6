// What an agent knows of its generation after the operation that brought it has left the record.
#pragma once

#include <cstdint>
#include <limits>

#include "core/base/ids.hpp"

namespace quorate {

// Takes the place of `Settings::generation` when another operation replaces a rollout that this
// agent did not see committed. The record no longer says that the replica must go back; this does.
inline constexpr OperationId unkept_generation{std::numeric_limits<std::uint64_t>::max()};

}  // namespace quorate
