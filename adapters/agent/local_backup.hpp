// The local backup as one agent sees it (core/rules/backup/local_backup.hpp). The agent that the
// core chooses for the backup runs the backup program with its own volume as the store. Every agent
// copies what the others have, answers their requests, and gives room back to etcd.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "adapters/backup/local_copy.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/config/agent_config.hpp"
#include "adapters/log/log.hpp"
#include "adapters/process/keeper.hpp"
#include "adapters/status/backup_report.hpp"
#include "core/model/state.hpp"

namespace quorate::agent {

class LocalBackup {
  public:
    using LogLine = std::function<void(log::Level, const std::string&)>;

    // To be used on the thread that runs the loop. `config` must have a backup, and outlive this.
    LocalBackup(Loop& loop, const AgentConfig& config, Bytes quota, const LogLine& log_line);
    LocalBackup(const LocalBackup&) = delete;
    LocalBackup& operator=(const LocalBackup&) = delete;
    ~LocalBackup();

    // Whether this agent is the one that runs the backup program.
    void run(bool wanted);
    void follow(const State& state, const MemberStatus& own);
    // Call it every second. A worker trims the store, copies, and reads the program's report.
    void refresh();

    // For the request of another agent; on any thread.
    Result<std::string> answer(std::string_view request);

    LocalCopy report() const;
    // Only while the cluster has no other backup is a trouble of this one a problem.
    std::optional<Finding> problem() const;
    // As StorageStatus::backed_up. A backup that fails holds no compaction back.
    std::optional<Revision> read_up_to() const;

  private:
    struct Round;
    struct Found;
    Found work(const Round& round);
    void take(const Found& found);
    void follow_program();

    const AgentConfig& config_;
    const std::filesystem::path report_file_;
    backup::LocalStore store_;
    process::Keeper program_;
    std::map<Ordinal, backup::AskReplica> lines_;  // only for the worker
    std::atomic<bool> is_ending_ = false;

    bool wanted_ = false;
    bool is_started_ = false;  // the program
    bool is_working_ = false;
    bool serves_ = false;  // the member of this replica, as a voter
    bool has_room_ = false;
    std::vector<Ordinal> others_;
    std::optional<Ordinal> leader_;
    std::uint64_t rounds_ = 0;
    LocalCopy copy_;
    BackupProgress progress_;
    std::optional<Instant> failing_since_;  // since boot

    std::mutex mutex_;  // guards what answer() uses
    Lineage lineage_;
    std::string written_;

    Tasks worker_;  // its own, because copying a snapshot takes minutes
};

}  // namespace quorate::agent
