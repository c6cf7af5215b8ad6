// Several requests to a store at once, since each mostly waits for its answer.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/object_store/object_store.hpp"

namespace quorate::backup {

// One more thread may fetch a snapshot meanwhile.
inline constexpr std::size_t requests_at_once = store::parallel_calls_max - 1;

// Calls `request` for each number below `count`, and begins no call after one has failed. Returns
// that failure. `progress` runs on the caller's thread, with the number of calls that have begun.
inline Result<void> in_parallel(std::size_t count,
                                const std::function<Result<void>(std::size_t)>& request,
                                const std::function<void(std::size_t)>& progress = {}) {
    std::atomic<std::size_t> next = 0;
    std::mutex mutex;
    Result<void> result;
    const auto work = [&](bool is_caller) {
        for (std::size_t i = next++; i < count; i = next++) {
            if (is_caller && progress) progress(i);
            if (auto done = request(i); !done) {
                next = count;
                const std::lock_guard lock(mutex);
                if (result) result = std::move(done);
            }
        }
    };
    {
        std::vector<std::jthread> others;
        for (std::size_t i = 1; i < std::min(count, requests_at_once); ++i)
            others.emplace_back(work, false);
        work(true);
    }
    return result;
}

}  // namespace quorate::backup
