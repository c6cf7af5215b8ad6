// Reports changes of the desired replicas and of the record to the agent, from a watch on each.
// What must be current is read from the store itself (store.hpp).
#pragma once

#include <memory>
#include <optional>

#include "adapters/base/loop.hpp"
#include "adapters/kube/follower.hpp"
#include "adapters/kube/store.hpp"
#include "adapters/ports/record_store.hpp"

namespace quorate::kube {

class ObjectWatch final : public StoreWatch {
  public:
    // This agent's store gets each state of the record first.
    ObjectWatch(Loop& loop, std::shared_ptr<const Client> client, Names names,
                std::shared_ptr<ApiStore> store);
    Result<void> start(StoreNews news) override;

  private:
    void saw_statefulset(const Json& object);
    void deliver_desired(Result<std::optional<Desired>> desired);
    void deliver_record(Result<std::optional<ClusterRecord>> record);

    Loop& loop_;
    const std::shared_ptr<const Client> client_;
    const Names names_;
    const std::shared_ptr<ApiStore> store_;
    // Shared, because a posted callback may run after this object is destroyed.
    std::shared_ptr<StoreNews> news_;
    Json delivered_;  // only the thread of `statefulset_` uses it
    std::optional<Follower> record_;
    std::optional<Follower> statefulset_;
};

}  // namespace quorate::kube
