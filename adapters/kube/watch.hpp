// Reports changes of the desired replicas and of the record to the agent. Each agent has one watch,
// on the record, because a joining replica waits for it. The StatefulSet is read every few seconds
// from the API server's cache, and directly where it matters.
//
// If the API server is down, slow or refuses, it is asked again at growing intervals. Meanwhile
// only the failure is reported.
#pragma once

#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <thread>

#include "adapters/base/loop.hpp"
#include "adapters/kube/client.hpp"
#include "adapters/kube/store.hpp"
#include "adapters/ports/record_store.hpp"

namespace quorate::kube {

class ObjectWatch final : public StoreWatch {
  public:
    // This agent's store gets each state of the record first.
    ObjectWatch(Loop& loop, std::shared_ptr<const Client> client, Names names,
                std::shared_ptr<ApiStore> store);
    ~ObjectWatch() override;  // returns within a second or so
    Result<void> start(StoreNews news) override;

  private:
    void follow_record();
    void look_at_desired();
    void deliver(Result<std::optional<Desired>> desired);
    void deliver(Result<std::optional<ClusterRecord>> record);
    // False: this object is destroyed.
    bool pause(Span span);
    Span with_jitter(Span span);

    Loop& loop_;
    const std::shared_ptr<const Client> client_;
    const Names names_;
    const std::shared_ptr<ApiStore> store_;
    // Shared, because a posted callback may run after this object is destroyed.
    std::shared_ptr<StoreNews> news_;
    std::atomic<bool> stop_ = false;
    std::mutex mutex_;
    std::condition_variable stopped_;
    std::uint64_t seed_;
    std::thread record_;
    std::thread desired_;
};

}  // namespace quorate::kube
