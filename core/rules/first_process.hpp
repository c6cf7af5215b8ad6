// What the first process of a pod does when its agent has ended. etcd outlives an agent, so the
// container ends only when no etcd runs, and etcd is stopped without an agent only as a last
// resort.
#pragma once

#include <cstdint>

namespace quorate {

// Kept by the first process from one agent to the next.
struct AgentEnds {
    std::uint32_t failures = 0;     // in a row
    std::uint32_t last_agents = 0;  // that were started only to stop etcd
};

struct AgentEnd {
    int code = 0;               // as a shell has it: above 127 for a signal
    bool was_in_order = false;  // it had started, got SIGTERM, and has stopped its etcd
    bool ran_well = false;      // for long enough to reset the counts
    bool etcd_runs = false;
    bool pod_is_ending = false;
};

enum class AfterAgent : std::uint8_t {
    start_next_agent,
    start_last_agent,  // at once, to stop etcd in order
    stop_etcd,
    end_container,
};

AfterAgent after_agent_end(AgentEnds& ends, const AgentEnd& end);
// The pod gets SIGTERM while no agent runs.
AfterAgent after_stop_without_agent(AgentEnds& ends, bool etcd_runs);

}  // namespace quorate
