// The way into the core. Observations wait here until the loop is free, and then go through the
// engine as one batch with one sync of the journal. Their commands leave through the outbox.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "adapters/agent/journaling.hpp"
#include "adapters/agent/outbox.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/log/log.hpp"
#include "core/engine/engine.hpp"

namespace quorate::agent {

class Inbox {
  public:
    struct Hooks {
        std::function<void(const Record&)> decided;  // for each event, once it is in the journal
        std::function<void()> taken;                 // after each batch
        // Nothing was decided, and nothing will be: the agent must end.
        std::function<void(const std::string& why)> journal_failed;
    };
    // `state`: as the journal has it.
    Inbox(Loop& loop, std::unique_ptr<Journaling> journal, State state, Outbox& outbox,
          log::Log& log, Hooks hooks);

    const State& state() const { return engine_.state(); }
    Instant now() { return clock_.now(); }
    // False until AgentStarted is in the journal. Until then state() is from before the restart.
    bool has_started() const { return state().facts.started_at != former_start_; }

    void post(Observation observation);
    void wake(Instant at);  // posts TimerFired then, instead of at the time given before

  private:
    void take();

    Loop& loop_;
    log::Log& log_;
    const Hooks hooks_;
    const std::unique_ptr<Journaling> journal_;
    const Instant former_start_;
    clock::EventClock clock_;
    Engine engine_;
    Timer wake_timer_;
    std::vector<Observation> waiting_;
};

}  // namespace quorate::agent
