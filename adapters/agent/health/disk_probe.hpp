// Finds out whether etcd's disk still completes writes. Reads go on to succeed on one that hangs.
#pragma once

#include <filesystem>
#include <future>
#include <mutex>
#include <optional>

#include "core/base/instant.hpp"

namespace quorate::agent {

// Writes the folder's timestamp, which needs no space and leaves no file among etcd's. Returns the
// errno if the storage is at fault, else 0.
int try_to_write(const std::filesystem::path& folder);

// The check for a status request, whose answer must not rest on an earlier write.
// Thread-safe.
class DiskProbe {
  public:
    // More than etcd's election timeout, and less than a client waits for an agent's status.
    static constexpr Span patience = milliseconds(1500);

    // Begins a write unless one is under way, and waits until that write is
    // `patience` old. Returns its age if it has not ended by then.
    std::optional<Span> stalled_for(const std::filesystem::path& folder);

  private:
    std::mutex mutex_;
    Instant began_;                    // since boot
    std::shared_future<int> writing_;  // its error is left to Health
};

}  // namespace quorate::agent
