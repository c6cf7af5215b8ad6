// Findings (core/findings.hpp) on their way to people: with their commands spelled for the reader,
// and as one line in an agent's log, in Events and in conditions.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "adapters/ports/notices.hpp"
#include "adapters/status/prompt.hpp"
#include "core/findings.hpp"

namespace quorate::agent {

// `latest`: the newest answers, by ordinal. Without DNS nothing can be said about the quorum.
Diagnosis diagnosis_of(const State& state, const std::map<std::uint32_t, MemberStatus>& latest);

// "replica 1, since 2026-11-21T07:46:57Z: etcd runs but does not answer"
std::string headline_of(const Finding& finding);
std::string headline_of(const Finding& finding, const std::string& subject);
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
