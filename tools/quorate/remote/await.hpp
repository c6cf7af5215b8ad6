// Waits for a state of the whole cluster; shared by `wait` and `scale --wait`.
#pragma once

#include <optional>
#include <ostream>
#include <set>
#include <string>

#include "adapters/machine/layout.hpp"
#include "adapters/status/merge.hpp"
#include "core/base/instant.hpp"
#include "tools/cli/exit.hpp"

namespace quorate::cli {

class Remote;

// Paces a loop that asks the agents until a deadline.
//
//     for (Polling polling(target, timeout); polling.next();) ...
class Polling {
  public:
    Polling(const Remote& target, Span timeout);
    // True at once the first time, and later after a pause. False: the time is over, or
    // cluster_has_stopped().
    bool next();
    void restart_timeout();
    bool cluster_has_stopped() const;  // the `up` of the directory has ended

  private:
    const Remote& target_;
    Span timeout_;
    std::optional<Instant> began_;
};

// Prints what the cluster does during a wait, whenever that changes.
class Progress {
  public:
    explicit Progress(std::ostream& steps);
    void show_step(const agent::OperationReport& report);
    // To stderr, and only after a few seconds: most problems pass sooner.
    void show_problems(const agent::ClusterStatus& status);

  private:
    std::ostream& steps_;
    std::string last_step_;
    Instant quiet_until_;
    std::set<std::string> shown_;
};

void print_problems(const agent::ClusterStatus& status);  // to stderr

struct Awaited {
    std::string state;  // steady, quorum-lost, parked, paused
    std::optional<std::uint32_t> replicas;
};

bool has_come(const Awaited& awaited, const agent::ClusterStatus& status);

// Returns ok, timed_out (refused when the cluster is parked instead), or unreachable when the `up`
// of the directory has ended. After a few seconds it prints to stderr what it is waiting for.
Exit await(Remote& target, const Awaited& awaited, Span timeout);
Exit await(const machine::Layout& layout, const Awaited& awaited, Span timeout);

}  // namespace quorate::cli
