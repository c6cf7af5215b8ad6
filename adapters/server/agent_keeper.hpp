// Keeps the agent of a server running, and watches whether its member serves. An agent exits for
// each rolling restart, and its etcd outlives a crash of it.
#pragma once

#include <functional>
#include <string>

#include "adapters/base/loop.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/process/keeper.hpp"
#include "adapters/questions/questions.hpp"

namespace quorate::servers {

// `quorate VERB... --dir D` as a child of a server or of `quorate up`, with the cluster's settings
// for a stop and a restart.
process::KeptProgram own_child(std::string name, std::vector<std::string> verb,
                               const machine::Layout& layout);

class AgentKeeper {
  public:
    // The last answer is no older than this: a pause, a probe that times out, and a margin.
    static constexpr Span service_age_max = seconds(4);
    struct Hooks {
        std::function<void(const questions::MemberService&)> probed;  // about once a second
        std::function<void(const std::string& line)> print_line;
    };

    AgentKeeper(Loop& loop, machine::Layout layout, Ordinal self, Hooks hooks);

    process::Keeper& agent() { return agent_; }
    void read_settings();  // after they have changed
    // Ends the probes, and waits for the one under way.
    void stop_watching() { tasks_.stop(); }

  private:
    void probe();

    const machine::Layout layout_;
    const Ordinal self_;
    const Hooks hooks_;
    process::Keeper agent_;
    Timer probe_timer_;
    Tasks tasks_;
};

// The error with which the agent has last ended, for `status` on any server. An empty one is noted
// when the agent runs. A disk that takes no writes leaves the former text.
void note_agent_failure(const machine::Layout& layout, const std::string& error);
std::string last_agent_failure(const machine::Layout& layout);

}  // namespace quorate::servers
