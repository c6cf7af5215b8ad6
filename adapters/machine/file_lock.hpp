// Files that several processes share are changed under a lock.
#pragma once

#include <filesystem>
#include <utility>

#include "adapters/base/result.hpp"

namespace quorate::machine {

// Exclusive while it exists. `path`, a file or a directory, is itself never replaced, so that all
// processes lock the same one.
class FileLock {
  public:
    // Waits for the lock. Its holders keep it only for one small write. A holder that was stopped
    // (SIGSTOP) would block all others, so it is killed; its parent process starts it again. A
    // holder that is only slow is not killed.
    static Result<FileLock> wait(const std::filesystem::path& path);
    // Refused when another process holds the lock.
    static Result<FileLock> attempt(const std::filesystem::path& path);

    FileLock(FileLock&& other) noexcept;
    FileLock& operator=(FileLock&& other) noexcept;
    ~FileLock();

    int descriptor() const { return descriptor_; }

  private:
    explicit FileLock(int descriptor) : descriptor_(descriptor) {}
    static Result<FileLock> lock(const std::filesystem::path& path, int operation);

    int descriptor_ = -1;
};

}  // namespace quorate::machine
