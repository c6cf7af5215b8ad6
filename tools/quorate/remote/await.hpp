// Waits for a state of the whole cluster; shared by `wait` and `scale --wait`.
#pragma once

#include <chrono>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "adapters/places/machine/layout.hpp"
#include "core/base/instant.hpp"
#include "tools/cli/exit.hpp"

namespace quorate::cli {

// How often to ask the agents: they send no events.
inline constexpr std::chrono::milliseconds look_period{200};
inline constexpr std::chrono::milliseconds kubectl_period{1000};  // starts a kubectl for each pod

class Target;

struct Awaited {
    std::string state;  // steady, quorum-lost, parked, paused
    std::optional<std::uint32_t> replicas;
};

bool has_come(const Awaited& awaited, const nlohmann::json& status);

// Returns ok, timed_out (refused when the cluster is parked instead), or unreachable when the `up`
// of the directory has ended. After a few seconds it prints to stderr what it is waiting for.
Exit await(Target& target, const Awaited& awaited, Span timeout);
Exit await(const machine::Layout& layout, const Awaited& awaited, Span timeout);

}  // namespace quorate::cli
