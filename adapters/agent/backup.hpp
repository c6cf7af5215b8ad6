// The backup as one agent sees it. Every agent reads the backup's settings again each second. The
// agent that the core chooses (core/lifecycles/backup.cpp) runs `quorate backup follow` with
// them, starts it again when they change, and judges its reports (core/rules/backup/health.hpp).
// Any other agent sends what is left in its own queue (core/rules/backup/queue.hpp).
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/last_parsed.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/config/agent_config.hpp"
#include "adapters/config/backup_settings.hpp"
#include "adapters/log/log.hpp"
#include "adapters/process/child.hpp"
#include "adapters/process/keeper.hpp"
#include "adapters/status/agent_status.hpp"
#include "adapters/status/backup_report.hpp"
#include "core/model/command.hpp"
#include "core/model/observation.hpp"

namespace quorate::agent {

// The pod that BackupSettings::pod names serves its program's report here.
inline constexpr std::uint16_t backup_pod_port = 2390;
inline constexpr const char* backup_pod_page = "/report";

class Backup {
  public:
    using LogLine = std::function<void(log::Level, const std::string&)>;
    struct Question {
        CommandId id;
        AskBackup about;
        Span within;
        std::function<void(Observation)> post;  // gets the outcome
    };

    // To be used on the thread that runs the loop. `tasks` must be stopped before this ends.
    Backup(Loop& loop, Tasks& tasks, BackupSpec spec, LogLine log_line);

    // Whether this agent is the one that runs the backup, if there is one.
    void run(bool wanted);
    // Ends the program for good, and calls `then` when it has written its last changes.
    void leave(std::function<void()> then);
    // Reads the settings and the program's report on a worker, and acts on them later.
    void refresh();
    BackupReport report() const;
    std::optional<Revision> read_up_to() const;  // StorageStatus::backed_up
    // Call it every second with what this replica's own readings of the store have found. The
    // program looks for damage only every five minutes and at its start, so this restarts it once.
    void follow_readings(const ReplicaEvidence& evidence);
    // A program of its own lists the store, which may hang.
    void ask(Question question);

    // How a program of this replica reaches the store.
    struct Access {
        std::string store;
        bool continuous = true;
        bool is_encrypted = false;
        bool is_of_another_pod = false;  // then no replica reaches it
        std::string signing_key;         // the public one
        std::filesystem::path signing_key_file;
        std::vector<std::string> environment;
    };
    // The same object until something in it changes. Null: the backup is off, or not known yet.
    std::shared_ptr<const Access> access() const { return access_; }
    bool is_enabled() const { return settings_ && settings_->enabled; }

  private:
    struct Request;
    struct Reading;
    static Reading read(const BackupSpec& spec, const Request& request);
    Result<std::optional<BackupSettings>> settings_in(const Reading& reading);
    void take(const Request& request, const Reading& reading);
    void take_identity(const Result<std::string>& identity);
    void update_access();
    void follow_queue();
    void start();
    void stop();
    void note_progress(BackupProgress progress);
    void list_store();
    void listing_exited(const ChildExit& exit);
    void answer(std::variant<Done, Refused, Unknown> outcome, CommandResult result = Nothing{});
    bool awaits_signing_key() const { return spec_.create_signing_key && signing_key_.empty(); }
    bool awaits_identity() const {
        return is_responsible() && settings_->with_identity && identity_.empty();
    }
    bool is_responsible() const { return wanted_ && settings_ && settings_->enabled; }
    bool runs_elsewhere() const { return !settings_->pod.empty() && !spec_.is_backup_pod; }
    Finding problem_of(BackupHealth health) const;

    enum class ProgramPhase { stopped, started, stopping };

    Loop& loop_;
    Tasks& tasks_;
    const BackupSpec spec_;
    const LogLine log_line_;
    process::Keeper program_;
    process::Keeper sender_;                       // of the queue that `program_` has left
    std::shared_ptr<const Access> sender_access_;  // null: the sender is not wanted
    Bytes left_in_queue_;
    LastParsed<Result<BackupSettings>> parsed_settings_;
    LastParsed<BackupProgress> parsed_report_;
    ProgramPhase phase_ = ProgramPhase::stopped;
    bool wanted_ = false;
    bool is_reading_ = false;
    bool has_restarted_for_damage_ = false;     // since the last reading that passed
    std::optional<BackupSettings> settings_;    // the last ones that could be read
    std::string settings_trouble_;              // empty: the file could be read the last time
    std::optional<Variables> store_variables_;  // as they were read last
    Variables variables_;                       // that the program was started with
    std::string signing_key_;
    std::shared_ptr<const Access> access_;
    bool has_secrets_ = false;      // for these settings
    std::string secrets_trouble_;   // of the last attempt to fetch them
    std::string identity_;          // that the program has; empty: it is read before the next start
    std::string identity_trouble_;  // of the last attempt to read it
    BackupProgress progress_;
    std::uint32_t exits_seen_ = 0;
    // The times below are since boot.
    std::optional<Instant> fetched_at_;
    std::optional<Instant> responsible_since_;
    std::optional<Instant> failing_since_;
    std::optional<Instant> exited_at_;
    Instant snapshot_since_;  // when `progress_` first had its snapshot

    std::optional<Question> question_;  // until it is answered
    std::unique_ptr<process::Child> listing_;
    Timer question_timer_;
};

}  // namespace quorate::agent
