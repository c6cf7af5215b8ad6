// Findings (core/findings.hpp) on their way to people: with their commands spelled for the reader,
// and as one line in an agent's log, in Events and in conditions.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "adapters/base/notices.hpp"
#include "adapters/status/problem.hpp"
#include "core/findings.hpp"

namespace quorate::agent {

// `latest`: the newest answers, by ordinal. Without DNS nothing can be said about the quorum.
Diagnosis diagnosis_of(const State& state, const std::map<std::uint32_t, MemberStatus>& latest);

Finding finding_of(const Problem& problem, Ordinal self);

// Where a person types commands.
struct Prompt {
    std::string statefulset = {};  // empty: beside the agents, not through kubectl
    std::string flags = {};        // " --dir D" or " --namespace N"
};
// For the people that read this agent's log, Events and conditions. `dir`: on one machine.
Prompt prompt_of(const Settings& settings, const std::string& dir = "");

// The command as it is typed there.
std::string typed_at(const Prompt& prompt, const std::vector<std::string>& command);
// The same for each command that the text has in `backquotes`.
std::string with_commands_for(const Prompt& prompt, const std::string& text);

// "replica 1, since 2026-11-21T07:46:57Z: etcd runs but does not answer"
std::string headline_of(const Finding& finding);
std::string headline_of(const Finding& finding, const std::string& subject);
// The step, and the command that carries it out.
std::string next_step_of(const Finding& finding, const Prompt& prompt);
// All of it in one line.
std::string one_line_of(const Finding& finding, const Prompt& prompt);

// Announces each finding once it has lasted longer than an ordinary restart, and again when its
// step changes.
class Announcer {
  public:
    static constexpr Span patience = seconds(10);
    std::vector<Notice> news(const std::vector<Finding>& findings, const Prompt& prompt,
                             Instant now);

  private:
    struct Lasting {
        Instant since;
        bool announced = false;
    };
    std::map<std::string, Lasting> lasting_;
};

}  // namespace quorate::agent
