// Disturbs the same operation round after round. In each round its command and one agent are killed
// at random moments, while the replica count is set back to three, as the self-heal of Argo CD
// does. The agents must end the operation without help.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <random>

#include "tests/kube/support/cluster.hpp"
#include "tests/support/seed.hpp"

namespace quorate::kube_e2e {

class RandomKills {
  public:
    explicit RandomKills(const Cluster& cluster) : cluster_(cluster) {}

    // False after a failure, and after 20 rounds in which the agent died before the operation had
    // ended.
    bool needs_round() const;

    // For an operation that has begun and has no command. It has ended when `has_ended` is true and
    // three replicas are steady.
    void disturb(const std::function<bool()>& has_ended) { disturb(has_ended, Process()); }
    // For the operation that follows `former` in the record. Expects it to end as done.
    void disturb_operation_after(OperationId former, Process command = {});
    // For the operation that `kubectl quorate WORDS` requests. The command is usually killed once
    // before its request is in the record, and is then repeated.
    void disturb_command(const Words& words);

    // The operation that is in the record; 0: there is none.
    OperationId last_operation() const;

  private:
    using Seconds = std::chrono::duration<double>;

    void disturb(const std::function<bool()>& has_ended, Process command);
    Seconds random_moment();
    double random_part() { return std::uniform_real_distribution<>(0, 1)(random_); }

    const Cluster& cluster_;
    const TempDir dir_;
    std::mt19937 random_{test::seed()};
    std::optional<Seconds> shortest_round_;
    Seconds time_to_request_{1};  // that the last command needed
    int agents_killed_ = 0;
};

}  // namespace quorate::kube_e2e
