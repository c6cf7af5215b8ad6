// The one task of a backup that waits for the store. It runs on a thread of its own, so that new
// changes are read while the store is slow or hangs.
#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <optional>
#include <utility>
#include "core/model/backup_run.hpp"

namespace quorate::backup {

class StoreTask {
  public:
    // The work runs on the task's thread, and returns what the main thread is to do at its end.
    using Conclusion = std::function<BackupOutcome()>;
    using Work = std::function<Conclusion()>;

    // It has been started, and conclude() has not returned its result yet.
    bool is_open() const { return end_.valid(); }

    void start(BackupTask task, Work work) {
        task_ = task;
        end_ = std::async(std::launch::async, std::move(work));
    }

    // Of an open task. True: its work has ended.
    bool await(std::chrono::milliseconds patience) const {
        return end_.wait_for(patience) == std::future_status::ready;
    }

    // Runs the conclusion if the work has ended. Does not wait.
    std::optional<BackupResult> conclude() {
        if (!is_open() || !await({})) return std::nullopt;
        return BackupResult{task_, end_.get()()};
    }

  private:
    BackupTask task_ = BackupTask::send_spool;
    std::future<Conclusion> end_;  // its destructor waits for the thread
};

}  // namespace quorate::backup
