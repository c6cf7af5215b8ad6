// A process that a pid file records and that is not a child of the caller, such as an etcd whose
// agent has ended. It is held by a pidfd, so no other process that gets its pid is ever signalled.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>

#include "adapters/base/files.hpp"
#include "core/base/instant.hpp"

namespace quorate::process {

class RecordedProcess {
  public:
    // nullopt: the file is missing or a copy, or its process has ended. A failure: it is not known.
    static Result<std::optional<RecordedProcess>> find(const std::filesystem::path& pid_file);

    pid_t pid() const { return pid_; }
    int pidfd() const { return pidfd_->get(); }  // readable once the process has ended

    // False: see errno. A process that has ended counts as signalled.
    bool signal(int number) const;
    bool ends_within(Span patience) const;

    // Whether it has this very file or directory open. nullopt: /proc does not tell.
    std::optional<bool> has_open(const std::filesystem::path& path) const;

  private:
    RecordedProcess(pid_t pid, std::shared_ptr<FileDescriptor> pidfd)
        : pid_(pid), pidfd_(std::move(pidfd)) {}

    pid_t pid_;
    std::shared_ptr<FileDescriptor> pidfd_;
};

// The process of this pid file, if it is known to run.
std::optional<RecordedProcess> running_process(const std::filesystem::path& pid_file);

// Ends the process of `pid_file` and removes the file. It gets SIGTERM and `grace` to end by
// itself, unless that is zero, and then SIGKILL. True: there was such a process.
Result<bool> stop_leftover(const std::filesystem::path& pid_file, Span grace);

}  // namespace quorate::process
