// The tie-breaker as one agent sees it. The agent follows the settings, carries out BreakTie, and
// checks at each heartbeat that it can read the bucket. A program of its own does both, because a
// store may hang, and needs variables of its own.
//
// To be used on the thread that runs the loop.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/loop.hpp"
#include "adapters/config/agent_config.hpp"
#include "adapters/process/child.hpp"
#include "adapters/status/agent_status.hpp"
#include "core/model/state.hpp"

namespace quorate::agent {

class Tiebreaker {
  public:
    // `config` must have a TiebreakSpec, and outlive this object.
    Tiebreaker(Loop& loop, const AgentConfig& config, std::function<void(Observation)> post);

    void tick(const State& state);  // every second
    void break_tie(CommandId id, const BreakTie& command, Span within);
    // nullopt: there is no tie-breaker.
    std::optional<TiebreakReport> report(const State& state) const;

  private:
    using Ended = std::function<void(const Result<std::string>& last_line)>;
    struct Run {
        std::unique_ptr<process::Child> program;  // null: none runs
        Timer deadline;
    };
    void start(Run& run, const std::vector<std::string>& arguments, Span within,
               const Ended& ended);
    void check();

    Loop& loop_;
    const AgentConfig& config_;
    const std::function<void(Observation)> post_;
    TiebreakSettings settings_;
    std::optional<std::string> trouble_;  // of the last check; absent: none has ended
    Instant checks_at_;
    Run check_;
    Run tie_;
};

}  // namespace quorate::agent
