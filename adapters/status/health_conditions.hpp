// The two conditions of a pod from which `kubectl quorate status --all-namespaces` is made. Pure.
//
//     Problem   True: the problem to take first, with its topic as the reason
//               False: this agent sees a steady cluster, and its share of each claim holds
//               Unknown: it knows of no problem, but has no evidence for False
//     Summary   "etcd=3.6.16 quorate=0.2.0 space=40% backup=ok"; only for people to read
//
// Neither changes while a cluster is idle, so neither has an age or an exact size.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "adapters/ports/conditions.hpp"
#include "adapters/status/agent_status.hpp"
#include "adapters/status/prompt.hpp"

namespace quorate::agent {

inline constexpr const char* problem_condition_type = "Problem";
inline constexpr const char* summary_condition_type = "Summary";

// Before the agent has judged for the first time. It replaces what an earlier agent has written.
Condition unjudged_problem_condition();
// `findings`: all that this agent knows of.
Condition problem_condition(const AgentStatus& own, const std::vector<Finding>& findings,
                            const Prompt& prompt);
// nullopt: the reason is that of a newer release.
std::optional<Topic> topic_in(const Condition& problem);

// From the best to the worst.
enum class BackupState : std::uint8_t { off, ok, unknown, failing };

struct ReplicaSummary {
    std::string etcd = {};                            // empty: not known, as in the next one
    std::string quorate = {};                         // without its commit
    std::optional<std::uint32_t> space_percent = {};  // of the quota, rounded down to tens
    BackupState backup = BackupState::unknown;
    bool operator==(const ReplicaSummary&) const = default;
};
// `release`: of this program, as in AgentConfig.
ReplicaSummary summary_of(const AgentStatus& own, const std::string& release);
Condition summary_condition(const ReplicaSummary& summary);
// Leaves out what it does not understand.
ReplicaSummary summary_in(const Condition& condition);

// The message of a problem may have a number that changes all the time, and each change is a write
// to the host's etcd. While status and reason stay, this lets the message change once a minute.
class SlowMessage {
  public:
    static constexpr Span period = minutes(1);
    void update(Condition next, Instant now);
    const Condition& condition() const { return condition_; }

  private:
    Condition condition_ = unjudged_problem_condition();
    Instant changed_at_;
};

}  // namespace quorate::agent
