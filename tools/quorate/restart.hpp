// Restarting one replica of `quorate up` and waiting until it serves again.
#pragma once

#include <string>

#include "adapters/places/machine/layout.hpp"
#include "core/base/instant.hpp"
#include "tools/cli/exit.hpp"

namespace quorate::cli {

enum class Came { serves, awaits_quorum, parked, not_yet };
struct Outcome {
    Came came = Came::not_yet;
    std::string why;  // when it does not serve: the reason
};

// Waits until the cluster is steady and every replica has passed a health check that began after
// this call: a disk that has just begun to hang still looks steady. Prints why if that fails.
Exit await_safe_restart(const machine::Layout& layout, std::uint32_t replicas, Span timeout);

// The same for one replica. One that is not ready may be restarted at once, to repair it, unless
// the quorum depends on its etcd.
Exit await_safe_restart_of(const machine::Layout& layout, std::uint32_t replicas, Ordinal ordinal,
                           Span timeout);

// What ends the wait for a restarted replica. `it_runs` also accepts Came::awaits_quorum: no member
// served before or does now, and the new etcd has been running for some seconds.
enum class Until { it_serves, it_runs };

// Stops the agent, which moves leadership to another member and stops its etcd. `up` starts the
// agent again, which then reads its settings again.
Outcome restart(const machine::Layout& layout, Ordinal ordinal, Span timeout,
                Until until = Until::it_serves);

}  // namespace quorate::cli
