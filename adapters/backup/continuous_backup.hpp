// Carries out the tasks of a backup (core/model/backup_run.hpp) on a real member, spool and store.
// It decides nothing: the rules of core/lifecycles/backup_run.cpp say which task comes next.
#pragma once

#include <csignal>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/backup/drill.hpp"
#include "adapters/backup/local_store.hpp"
#include "adapters/backup/member.hpp"
#include "adapters/backup/merger.hpp"
#include "adapters/backup/retention.hpp"
#include "adapters/backup/run_reporter.hpp"
#include "adapters/backup/schedule.hpp"
#include "adapters/backup/spool.hpp"
#include "adapters/backup/store_task.hpp"
#include "adapters/backup/tail_writer.hpp"
#include "adapters/backup/unchecked_start.hpp"
#include "core/engine/backup_run.hpp"

namespace quorate::backup {

struct ContinuousBackupOptions {
    std::string store;
    std::function<Result<ServingMember>()> find_member;
    std::vector<std::string> recipients;  // the values of --encrypt-to
    Schedule schedule;
    std::optional<Retention> keep;
    std::filesystem::path workplace;  // for copies of the database; without room there, $TMPDIR
    BackupRunSettings rules;
    std::string identity = {};     // as in Protection
    bool keep_is_default = false;  // then `keep` counts only if default_retention_applies()
    std::shared_ptr<LocalStore> local = {};  // the store, if this is the local backup
};

class ContinuousBackup final : public BackupPorts {
  public:
    // The references outlive this object. A signal handler may set `stop_requested`.
    ContinuousBackup(ContinuousBackupOptions options, const Spool& spool, Drill& drill,
                     RunReporter& report, const volatile std::sig_atomic_t& stop_requested);

    // Returns after a request to stop.
    void back_up();

  private:
    using Tail = std::shared_ptr<TailWriter>;
    // Work uses no member of this class but `options_`, `spool_`, `store_`, `unfit_` and the
    // warnings of `report_`.
    using Work = StoreTask::Work;
    using Conclusion = StoreTask::Conclusion;

    struct Source {
        ServingMember member;
        Protection protection;
    };

    BackupEvent observe() override;
    void decided(const BackupRun& state, std::span<const RuleId> rules) override;
    BackupEvent run(BackupTask task) override;

    // nullopt: the task reports later.
    std::optional<BackupOutcome> carry_out(BackupTask task);
    std::nullopt_t start(BackupTask task, Work work);
    Conclusion failing(BackupTask task, Failure failure);
    Result<std::filesystem::path> room_for(std::uint64_t bytes) const;

    static Result<DrillKey> no_drill_key() {
        return unavailable("has no key for drills", "the snapshot");
    }
    bool needs_drill_keys() const;
    void use_drill_key(Result<DrillKey> key);
    bool needs_local_snapshot() const;
    Result<NewSnapshot> snapshot_of_member(const Source& source, HistoryPosition differs_at);

    BackupOutcome connect();
    BackupOutcome read_member();
    BackupOutcome confirm(const MemberStatus& status, bool was_cut_short);
    void note_position() const;
    BackupOutcome write_spool();
    BackupOutcome write_store();
    BackupOutcome compare();
    BackupOutcome resume();
    BackupOutcome follow(Tail tail);

    Result<HistoryPosition> difference_of(const Source& source, HistoryPosition known) const;
    Work send_spool();
    Work look_up();
    Work take_snapshot();
    Work read_back();
    Work check_chain();
    Work prune();
    Work find_drill();
    Work note_drill();

    const ContinuousBackupOptions options_;
    const Spool& spool_;
    Drill& drill_;
    RunReporter& report_;
    const volatile std::sig_atomic_t& stop_requested_;
    const std::optional<Position> former_;  // where the run before this one ended

    std::shared_ptr<store::ObjectStore> store_;  // the first send_spool that succeeds has opened it
    Source source_;
    std::string last_signer_;  // of a snapshot that this writer knows to have been in the store
    Tail tail_;                // null: no chain is followed
    Tail next_tail_;           // that waits for the switch
    Result<DrillKey> drill_key_ = no_drill_key();       // of `tail_`
    Result<DrillKey> next_drill_key_ = no_drill_key();  // of `next_tail_`
    std::optional<UncheckedStart> start_;  // of this run, until it is noted or a chain begins
    Revision stored_;                      // the store has taken the changes of `tail_` up to here
    bool is_resumed_ = false;          // `tail_` goes on from the spool, without the store's word
    bool spool_is_unchecked_ = false;  // it may hold changes of such a chain
    // The member has other changes than the store at this revision; zero: not known to.
    HistoryPosition differs_at_;
    Span read_pause_;             // for the next read
    bool was_overtaken_ = false;  // by a compaction, in this run

    // Only for the local backup.
    struct Unfit {
        Bytes database;  // in use, when its snapshot did not fit
        Bytes room;
        Failure why;
    };
    std::optional<Unfit> unfit_;
    bool lacks_room_for_changes_ = false;  // `tail_` gets no more, and waits for a new snapshot

    Merger merger_{[this](const std::string& line) { report_.warn(line); }};
    StoreTask store_task_;  // is the last member, because it waits for its thread
};

}  // namespace quorate::backup
