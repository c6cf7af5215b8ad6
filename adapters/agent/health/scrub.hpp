// Reads what the next start of etcd needs, now and then, while this replica's member serves. It
// decides nothing: core/rules/damage.hpp says what follows from damage.
#pragma once

#include <sys/types.h>

#include <stop_token>
#include <string>

#include "adapters/base/loop.hpp"
#include "adapters/config/agent_config.hpp"
#include "core/model/members.hpp"

namespace quorate::agent {

class Scrub {
  public:
    Scrub(Loop& loop, const AgentConfig& config) : config_(config), tasks_(loop, 1) {}
    ~Scrub() { stop_.request_stop(); }

    // Call it every second. `etcd`: 0 while none runs.
    void tick(pid_t etcd, const MemberStatus& own);

    // As HealthChecked::damage.
    const std::string& damage() const { return damage_; }

  private:
    void ended(const Result<std::string>& fault, Bytes size);

    const AgentConfig& config_;
    pid_t etcd_ = 0;
    Instant next_at_;  // since boot
    bool is_under_way_ = false;
    std::string last_fault_;
    std::string damage_;
    std::stop_source stop_;
    Tasks tasks_;  // its own thread, which may hang with the disk
};

}  // namespace quorate::agent
