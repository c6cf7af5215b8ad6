// Writes the conditions of the agent's own pod, for `kubectl wait` and `kubectl describe pod`. Each
// type has the domain `quorate/` before it (core/v1 PodCondition; the kubelet leaves this part of
// the status to others). Only conditions that changed are written. Without a change, one is written
// again every ten minutes: else nothing would distinguish an idle agent from one that cannot write.
#pragma once

#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "adapters/kube/client.hpp"
#include "adapters/ports/conditions.hpp"
#include "core/base/instant.hpp"

namespace quorate::kube {

// The conditions of a pod that Quorate writes, without their domain.
std::vector<Condition> conditions_in(const Json& pod);
// When the pod's agent last wrote one of them, by the agent's wall clock. All were right then.
std::optional<Instant> conditions_written_at(const Json& pod);

inline constexpr Span condition_renewal = minutes(10);

// Conditions that change often must not fill the host's etcd.
struct ConditionPace {
    // Shorter states are not written: a change of the leader, the first moments of an agent.
    Span settle = seconds(3);
    Span period = seconds(10);  // from one write to the next
    // After a failed call. The pause doubles with each failure in a row.
    Span retry_min = seconds(5);
    Span retry_max = minutes(2);
    Span renewal = condition_renewal;
};

class PodConditions final : public Conditions {
  public:
    // Every call names `uid`, so that a later pod of the same name is never changed.
    struct Pod {
        std::string space;
        std::string name;
        std::string uid;  // not empty
    };
    PodConditions(std::shared_ptr<const Client> client, Pod pod, ConditionPace pace = {});
    // Waits at most two seconds for a running call. Conditions that still wait are dropped.
    ~PodConditions() override;

    void are(std::vector<Condition> now) override;
    bool published() const;          // the pod has all present conditions
    std::uint32_t failures() const;  // failed calls in a row

  private:
    void run();
    bool pause(std::unique_lock<std::mutex>& lock, Span span);
    bool write(const std::vector<Condition>& wanted);
    bool patch(const std::vector<Condition>& conditions);
    void complain(const Failure& failure);

    const std::shared_ptr<const Client> client_;
    const Pod pod_;
    const ConditionPace pace_;
    // Used only by the writing thread.
    std::optional<std::vector<Condition>> there_;  // in the pod, according to the last answer
    Instant written_at_;                           // since boot; zero: not written yet
    Instant renew_at_;                             // since boot
    std::string complained_;

    mutable std::mutex mutex_;
    std::condition_variable changed_;
    std::vector<Condition> wanted_;
    std::vector<Condition> published_;
    std::uint32_t failures_ = 0;
    bool stopping_ = false;
    std::thread thread_;
};

}  // namespace quorate::kube
