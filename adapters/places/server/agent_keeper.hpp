// Keeps the agent of a server running, and watches whether its member serves. An agent exits for
// each rolling restart, and its etcd outlives a crash of it.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "adapters/base/loop.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/process/child.hpp"

namespace quorate::servers {

class AgentKeeper {
  public:
    struct Service {
        MemberId voter;  // the own member, while it serves as a voter; otherwise 0
        std::uint32_t voters = 0;
        bool leads_from_a_slow_disk = false;
        std::string trouble = {};   // of a replica that is not ready; empty: none is known
        bool denies_agent = false;  // and serves its other clients
    };
    // The last Service is no older than this: a pause, a probe that times out, and a margin.
    static constexpr Span service_age_max = seconds(4);
    struct Hooks {
        std::function<void(const Service&)> probed;  // about once a second
        std::function<void(const std::string& line)> print_line;
    };

    AgentKeeper(Loop& loop, machine::Layout layout, Ordinal self, Hooks hooks);

    void start();  // does nothing after the first time
    // Replaces an agent that runs. Its etcd keeps running.
    void restart();
    // Lets the agent stop its etcd, and kills it after the grace period, or at the second call.
    void stop(std::function<void()> then);
    // Ends the agent at once. Its etcd keeps running.
    void kill();

  private:
    void spawn();
    void exited(const ChildExit& exit);
    void probe();
    void tune();

    Loop& loop_;
    const machine::Layout layout_;
    const Ordinal self_;
    const Hooks hooks_;
    std::unique_ptr<process::Child> agent_;
    std::unique_ptr<process::Child> tuner_;  // quorate server tune
    Instant tunes_again_at_;
    bool has_started_ = false;
    bool is_restarting_ = false;
    std::function<void()> stopped_;  // set once it is to stop
    Instant spawned_at_;
    Span backoff_;
    Timer timer_;
    Timer probe_timer_;
    Tasks tasks_;
};

}  // namespace quorate::servers
