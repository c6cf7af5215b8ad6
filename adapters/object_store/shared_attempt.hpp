// Lets one thread at a time do what all threads of a store need, such as a login. If that fails
// after half a minute of retries, the threads that waited meanwhile get the same failure, instead
// of each taking as long in turn.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <optional>
#include <type_traits>

#include "adapters/base/result.hpp"

namespace quorate::store {

class SharedAttempt {
  public:
    // `work` returns a Result.
    template <class Work>
    std::invoke_result_t<Work> run(Work work) {
        const std::uint64_t failures_before = failures_;
        const std::scoped_lock lock(mutex_);
        if (failures_ != failures_before && failure_) return std::unexpected(*failure_);
        auto done = work();
        failure_.reset();
        if (!done) {
            failure_ = done.error();
            ++failures_;
        }
        return done;
    }

  private:
    std::mutex mutex_;
    std::atomic<std::uint64_t> failures_ = 0;
    std::optional<Failure> failure_;  // of the last attempt
};

}  // namespace quorate::store
