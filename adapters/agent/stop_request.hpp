// Turns SIGTERM and SIGINT into StopRequested for the core. It asks the agent's place what the
// signal means, and asks again as long as the stop waits for the quorum. It also ends a stop that
// makes no progress.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "adapters/base/loop.hpp"
#include "adapters/log/log.hpp"
#include "adapters/places/place.hpp"
#include "core/model/observation.hpp"
#include "core/model/state.hpp"

namespace quorate::agent {

class StopRequest {
  public:
    struct Hooks {
        std::function<void(Observation)> post;
        std::function<void(const Desired&)> desired_is;
        std::function<void(std::string reason)> leave;  // ends the agent in order
    };

    // `desired_wait`: how long a stop waits for a place that does not answer.
    StopRequest(Loop& loop, Place& place, Span desired_wait, log::Log& log, Hooks hooks);

    void listen();
    // To be called every second.
    void tick(const State& state, bool etcd_runs);

  private:
    void ask();
    void answered(const StopTerms& terms);
    void unanswered(const Failure& failure);
    void defer(Span at_most);
    void begin_stop();
    void exit_after(Span limit);

    Loop& loop_;
    Place& place_;
    const Span desired_wait_;
    log::Log& log_;
    const Hooks hooks_;
    Signals signals_;
    Timer ask_again_;
    Timer limit_;
    // All since boot.
    std::optional<Instant> signalled_at_;
    std::optional<Instant> exit_at_;
    Instant idle_since_;
    std::optional<StopRequested> posted_;
    std::optional<Tasks> tasks_;  // from the signal on
};

}  // namespace quorate::agent
