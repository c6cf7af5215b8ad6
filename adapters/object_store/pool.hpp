// Keeps connections for reuse by several threads. A thread that finds none idle gets a new one, so
// no thread ever waits for another.
//
//     auto connection = pool.take();
//     if (!connection) connection = connect();
//     pool.put_back(std::move(connection));
#pragma once

#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "adapters/object_store/object_store.hpp"

namespace quorate::store {

template <class Connection>
class Pool {
  public:
    // Returns the one that was used last, which is the least likely to have been closed. Null: none
    // is idle.
    std::unique_ptr<Connection> take() {
        const std::scoped_lock lock(mutex_);
        if (idle_.empty()) return nullptr;
        auto last = std::move(idle_.back());
        idle_.pop_back();
        return last;
    }

    void put_back(std::unique_ptr<Connection> connection) {
        const std::scoped_lock lock(mutex_);
        if (idle_.size() < parallel_calls_max) idle_.push_back(std::move(connection));
    }

  private:
    std::mutex mutex_;
    std::vector<std::unique_ptr<Connection>> idle_;
};

}  // namespace quorate::store
