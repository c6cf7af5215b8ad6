#include "adapters/places/pod/migration.hpp"

#include <unistd.h>

#include <condition_variable>
#include <csignal>
#include <mutex>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/config/quota.hpp"
#include "adapters/disk/examine.hpp"
#include "adapters/log/log.hpp"
#include "adapters/migration/etcd_source.hpp"
#include "adapters/migration/open_source.hpp"
#include "adapters/migration/run.hpp"
#include "adapters/migration/survey.hpp"
#include "adapters/places/pod/external_database.hpp"
#include "adapters/places/pod/vcluster.hpp"
#include "adapters/revisions/import/kine.hpp"
#include "adapters/seed/consent.hpp"
#include "adapters/status/split_note.hpp"
#include "core/rules/record_edits.hpp"

namespace quorate::pod {
namespace {

namespace fs = std::filesystem;

// Where vCluster keeps kine's database: with its own distribution, and with k3s.
constexpr const char* kine_files[] = {"state.db", "server/db/state.db"};
constexpr const char* completed_note = "migrated";
constexpr const char* staged_copy = "migration-copy";

fs::path kine_folder(const disk::Volume& volume) { return vcluster_volume().value_or(volume.root); }

std::vector<fs::path> kine_databases(const disk::Volume& volume) {
    std::vector<fs::path> found;
    for (const char* name : kine_files)
        if (revisions::kine_database_is_present(kine_folder(volume) / name))
            found.push_back(kine_folder(volume) / name);
    return found;
}

// An upgrade of vCluster that lacks Quorate's values selects SQLite, its default.
Result<void> block_sqlite_of_vcluster() {
    if (!vcluster_volume()) return {};
    return revisions::block_kine(*vcluster_volume() / kine_files[0]);
}

// Reads the record until `is_final` says so. False: `stop` was requested first. The API server
// sends its events only to the agent.
bool await_record_that(RecordStore& store, const Warn& warn, const std::stop_token& stop,
                       const std::function<bool(const std::optional<ClusterRecord>&)>& is_final) {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any stopped;
    for (std::string printed; !stop.stop_requested();) {
        const auto record = store.record();
        if (record && is_final(*record)) return true;
        if (!record && std::exchange(printed, text_of(record.error())) != text_of(record.error()))
            warn(printed + "; retrying");
        stopped.wait_for(lock, stop, std::chrono::milliseconds(500), [] { return false; });
    }
    return false;
}

// Waits for the API server: without the record nothing can be decided.
ClusterRecord current_record(RecordStore& store, const Warn& warn) {
    ClusterRecord current;
    await_record_that(store, warn, {}, [&](const auto& record) {
        current = record.value_or(ClusterRecord{});
        return true;
    });
    return current;
}

bool has_failed_since(const ClusterRecord& record, OperationId earlier) {
    return !is_founded(record) && record.operation && has_ended(*record.operation) &&
           record.operation->id != earlier;
}

// No kine runs in this pod, so the file is only read, and there is nothing to close.
class KineFile final : public migration::Source {
  public:
    explicit KineFile(fs::path file) : file_(std::move(file)) {}

    std::string name() const override { return file_; }
    Result<Revision> copy(const fs::path& to) override {
        auto read = revisions::read_kine(file_, to);
        if (!read && read.error().where == file_)
            read.error().what +=
                "; replace the file with a backup, or rename it to state.db.abandoned to start "
                "without its data";
        QUORATE_TRY(read);
        return newest_ = QUORATE_TRY(revisions::read_content(to)).revision;
    }
    Result<migration::News> news(Span) override { return {}; }
    Result<Revision> close() override { return newest_; }
    Result<Revision> closed_at() override { return newest_; }
    Result<void> reopen() override { return {}; }
    Result<bool> is_closed() override { return false; }

  private:
    const fs::path file_;
    Revision newest_;
};

std::string title_of(const DeployedEtcd& deployed) {
    return deployed.database_values.empty() ? "the deployed etcd" : "the external database";
}

Result<std::unique_ptr<migration::Source>> open_deployed(const DeployedEtcd& deployed,
                                                         const fs::path& scratch,
                                                         Span patience = seconds(10)) {
    if (!deployed.database_values.empty()) return open_external_database(deployed.database_values);
    std::string asked;
    for (const std::string& url : deployed.members) {
        auto client = QUORATE_TRY(etcd::Client::create({url, ""}, deployed.tls));
        if (client->status(patience).serves)
            return migration::etcd_source(std::move(client), "etcd at " + url,
                                          migration::EtcdInUse{{url, deployed.tls}, scratch});
        asked += (asked.empty() ? "" : ", ") + url;
    }
    return unavailable("cannot migrate the deployed etcd: none of its members is serving", asked);
}

// For a deployed etcd that was closed. A restart must not depend on its answer.
Result<void> must_still_be_closed(const std::optional<DeployedEtcd>& deployed) {
    if (!deployed) return {};
    const auto source = open_deployed(*deployed, {});
    if (!source || (*source)->is_closed().value_or(true)) return {};
    return refused(
        "was migrated but is accepting writes again, so this cluster may be out of date. To keep "
        "this cluster, remove migrateFromDeployedEtcd; to migrate again, first delete this "
        "cluster's data: docs/kubernetes/operate.md#remove",
        (*source)->name());
}

// Only reports. To go back, a person disarms the deployed etcd while this pod may still run, and
// closing that etcd again would stop the rollback.
void watch_deployed(const DeployedEtcd& deployed, const fs::path& volume, const Warn& warn,
                    const std::stop_token& stop) {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any stopped;
    for (;;) {
        stopped.wait_for(lock, stop, std::chrono::seconds(5), [] { return false; });
        if (stop.stop_requested()) return;
        if (!present(volume / completed_note)) continue;
        // The pod's end waits for this call.
        const auto source = open_deployed(deployed, {}, seconds(1));
        if (!source || (*source)->is_closed().value_or(true)) continue;
        const auto noted = agent::write_split_note(
            volume, {title_of(deployed),
                     "to keep this cluster without the later writes of that store, remove "
                     "migrateFromDeployedEtcd from the values; to go back, roll the release back",
                     ""});
        if (noted) return;
        warn(text_of(noted.error()));
    }
}

// The snapshot that the cluster is to begin with. A file cannot follow changes, so it is written
// again if the source has changed by the time it is closed.
class StagedBeginning final : public migration::MigrationTarget {
  public:
    StagedBeginning(const agent::Seed& seed, RecordStore& store, migration::MigrationState& state,
                    const Warn& warn)
        : seed_(seed), store_(store), state_(state), warn_(warn) {}

  private:
    Result<Ended> check_empty() override {
        if (!is_founded(current_record(store_, warn_))) return Ended{};
        return refused("was not migrated, because the cluster has been founded meanwhile",
                       state_.source.place);
    }

    Result<Ended> copy(migration::Source& source) override {
        QUORATE_TRY(agreed_losses(source, state_.source.accepted_losses));
        staging_.reset();
        staging_.emplace(QUORATE_TRY(agent::Staging::begin_in(folder_)));
        state_.revision = QUORATE_TRY(source.copy(staging_->snapshot()));
        is_copy_of_closed_source_ = state_.phase == MigrationPhase::closing;
        return Ended{{TaskOutcome::done, state_.revision}};
    }

    Result<Ended> follow(migration::Source& source) override {
        if (state_.phase == MigrationPhase::closing) return copy(source);
        return Ended{{TaskOutcome::done, state_.revision}};
    }

    Result<Ended> compare(migration::Source& source) override {
        // A lease that was granted after the copy has made no revision.
        if (state_.phase == MigrationPhase::closing && !is_copy_of_closed_source_ &&
            !QUORATE_TRY(source.leases_except({})).empty())
            QUORATE_TRY(copy(source));
        const auto survey = QUORATE_TRY(migration::survey(staging_->snapshot()));
        if (survey.content.revision != state_.revision)
            return refused("differs from the old store", staging_->snapshot());
        const AuthStep auth =
            QUORATE_TRY(agent::check_source(seed_, {staging_->snapshot(), {}, facts()})).step;
        if (state_.phase != MigrationPhase::closing) return Ended{};
        if (auth == AuthStep::admit_agents) warn_(agent::admission_in_words());
        for (const std::string& key : survey.too_large)
            warn_(key + ": exceeds etcd's request size limit; it can be read, but not changed");
        state_.result.message =
            "the migration to etcd is complete: " + render_keys(survey.content.keys) +
            " at revision " + std::to_string(state_.revision.value) + " from " +
            state_.source.place;
        return Ended{};
    }

    Result<Ended> make_empty() override {
        QUORATE_TRY(remove_tree(folder_));
        return Ended{};
    }

    // It is called after a failed restore only while the agent does not run, which would try again.
    Result<Ended> hand_over() override {
        const ClusterRecord record = current_record(store_, warn_);
        if (staging_) {
            state_.earlier_operation = record.operation ? record.operation->id : OperationId{};
            QUORATE_TRY(migration::MigrationFiles(seed_.volume.root).write_state(state_));
            QUORATE_TRY(staging_->commit(seed_, facts()));
            return Ended{{TaskOutcome::pending}};
        }
        if (is_founded(record)) return Ended{};
        if (has_failed_since(record, state_.earlier_operation)) {
            // No later attempt uses the copy: the next start begins with a new one.
            static_cast<void>(make_empty());
            const std::string& why = record.operation->failure;
            return refused(why.empty() ? "was cancelled" : why, record.operation->title);
        }
        return Ended{{agent::is_staged(folder_) ? TaskOutcome::pending : TaskOutcome::needs_copy}};
    }

    agent::SourceFacts facts() const {
        return {.title = state_.source.place,
                .keeps_revisions = true,
                .accepted_losses = state_.source.accepted_losses};
    }

    const agent::Seed& seed_;
    RecordStore& store_;
    migration::MigrationState& state_;
    const Warn& warn_;
    const fs::path folder_ = seed_.volume.root / staged_copy;
    std::optional<agent::Staging> staging_;
    bool is_copy_of_closed_source_ = false;
};

class WithMigrated final : public Conditions {
  public:
    WithMigrated(std::shared_ptr<Conditions> next, const disk::Volume& volume)
        : next_(std::move(next)), volume_(volume) {}

    void are(std::vector<Condition> now) override {
        // The migration begins after this object is made, and before the agent's first call.
        if (!line_ && may_come_) {
            may_come_ = present(migration::MigrationFiles(volume_.root).state());
            line_ = read_file(volume_.root / completed_note).value_or(std::nullopt);
        }
        if (line_) now.push_back({"Migrated", Condition::Status::yes, "Complete", *line_});
        next_->are(std::move(now));
    }

  private:
    const std::shared_ptr<Conditions> next_;
    const disk::Volume volume_;
    bool may_come_ = true;
    std::optional<std::string> line_;
};

// The agent has not opened its log yet, or has it on another thread.
void log_progress(const std::string& line) {
    if (const auto log = log::Log::to_stderr()) (*log)->line(log::Level::info, line);
}

}  // namespace

PodMigration::PodMigration(std::optional<DeployedEtcd> deployed, std::shared_ptr<RecordStore> store,
                           std::shared_ptr<Notices> notices, Warn warn)
    : deployed_(std::move(deployed)),
      store_(std::move(store)),
      notices_(std::move(notices)),
      warn_(std::move(warn)) {}

Result<void> PodMigration::begin(agent::AgentConfig& agent) {
    seed_ = {{agent.paths.volume}, agent::quota_in_force(agent.extra_arguments), agent.tls};
    if (agent.self != Ordinal{0}) {
        if (!deployed_ || QUORATE_TRY(disk::examine(seed_.volume)).shape == DiskShape::empty)
            return {};
        return must_still_be_closed(deployed_);
    }
    if (deployed_)
        watching_ = std::jthread([this](const std::stop_token& stop) {
            watch_deployed(*deployed_, seed_.volume.root, warn_, stop);
        });
    else if (present(seed_.volume.root / completed_note))
        static_cast<void>(agent::remove_split_note(seed_.volume.root));
    const migration::MigrationFiles files(seed_.volume.root);
    migration::MigrationState state =
        QUORATE_TRY(files.read_state()).value_or(migration::MigrationState{});
    if (state.phase == MigrationPhase::done && !present(seed_.volume.root / completed_note))
        QUORATE_TRY(finish());
    // A full disk must not keep etcd from starting.
    if (const auto blocked = block_sqlite_of_vcluster(); !blocked) warn_(text_of(blocked.error()));
    if (!QUORATE_TRY(is_needed(may_be_closed(state)))) return {};
    if (state.phase == MigrationPhase::switching &&
        agent::is_staged(seed_.volume.root / staged_copy))
        QUORATE_TRY(must_still_be_closed(deployed_));
    if (!may_be_closed(state)) {
        state.phase = MigrationPhase::planned;
        state.source.place =
            deployed_ ? title_of(*deployed_) : kine_databases(seed_.volume).front().string();
    }
    state.source.accepted_losses = deployed_ ? deployed_->accepted_losses : Consent{};
    QUORATE_TRY(files.write_state(state));
    QUORATE_TRY(remove_tree(seed_.volume.root / completed_note));
    log_progress("migrating " + state.source.place + " to etcd");
    if (!QUORATE_TRY(advance())) return {};
    agent.restore.begins_with = "migration: restore of a copy of " + state.source.place;
    agent.restore.beginning = seed_.volume.root / staged_copy;
    awaiting_ = std::jthread([this](const std::stop_token& stop) { await_restore(stop); });
    return {};
}

Result<bool> PodMigration::is_needed(bool is_interrupted) {
    const std::vector<fs::path> files = kine_databases(seed_.volume);
    if (files.empty() && !deployed_) {
        if (!is_interrupted) return false;
        return refused(
            "was left by an interrupted migration, and the old store is now missing; bring the old "
            "store back, or delete this file to continue without its data",
            migration::MigrationFiles(seed_.volume.root).state());
    }
    if (!is_interrupted) {
        const auto report = QUORATE_TRY(disk::examine(seed_.volume));
        if (report.shape != DiskShape::empty || report.identity ||
            is_founded(current_record(*store_, warn_))) {
            // vCluster may have run on that file since, so either store may be the newer one.
            if (vcluster_volume() && !files.empty())
                return refused(
                    "exists beside data in etcd, and either may be the newer one; go back with "
                    "helm rollback, and see "
                    "docs/kubernetes/vcluster.md#go-back",
                    files.front());
            for (const fs::path& file : files)
                warn_(file.string() +
                      ": was not migrated, because this cluster already has data in etcd. If the "
                      "file is no longer needed, rename it to state.db.abandoned");
            QUORATE_TRY(must_still_be_closed(deployed_));
            return false;
        }
    }
    if (files.size() + (deployed_ ? 1 : 0) > 1)
        return refused(
            "exists alongside " +
                (deployed_ ? (deployed_->database_values.empty() ? "a deployed etcd"
                                                                 : "an external database")
                           : files.back().string()) +
                ", and only one of them can be migrated; rename the outdated file to "
                "state.db.abandoned",
            files.front());
    if (!files.empty() && present(files.front().string() + ".migrated"))
        return refused(
            "exists alongside state.db.migrated, which was left by an earlier migration; move "
            "state.db.migrated elsewhere",
            files.front());
    return true;
}

Result<bool> PodMigration::advance() {
    const migration::MigrationFiles files(seed_.volume.root);
    migration::MigrationState state =
        QUORATE_TRY(files.read_state()).value_or(migration::MigrationState{});
    const Scratch scratch(seed_.volume.root / "migration-scratch");
    std::unique_ptr<migration::Source> source;
    const migration::OpenSource open = [&]() -> Result<migration::Source*> {
        if (!source && deployed_) source = QUORATE_TRY(open_deployed(*deployed_, scratch.path()));
        if (!source) source = std::make_unique<KineFile>(state.source.place);
        return source.get();
    };
    StagedBeginning target(seed_, *store_, state, warn_);
    if (auto ended = run_migration_tasks(files, state, {{}, state.phase}, open, target); !ended)
        return std::unexpected(with_chart_value(ended.error(), "quorate.deployedEtcd.acceptLoss"));
    if (state.phase != MigrationPhase::done) return true;
    QUORATE_TRY(finish());
    return false;
}

Result<void> PodMigration::finish() {
    const auto state = QUORATE_TRY(migration::MigrationFiles(seed_.volume.root).read_state());
    const std::string line =
        state.value_or(migration::MigrationState{}).result.message +
        (deployed_ ? ", which refuses writes from now on" : ", which is now state.db.migrated");
    for (const char* name : kine_files)
        QUORATE_TRY(revisions::rename_migrated_kine(kine_folder(seed_.volume) / name));
    QUORATE_TRY(block_sqlite_of_vcluster());
    QUORATE_TRY(remove_tree(seed_.volume.root / staged_copy));
    log_progress(line);
    notices_->report({Notice::Kind::normal, Notice::About::replica, "Migrated", line});
    return replace_file(seed_.volume.root / completed_note, line);
}

void PodMigration::await_restore(const std::stop_token& stop) {
    const auto state =
        migration::MigrationFiles(seed_.volume.root).read_state().value_or(std::nullopt);
    const OperationId earlier = state ? state->earlier_operation : OperationId{};
    const bool has_ended = await_record_that(*store_, warn_, stop, [&](const auto& record) {
        restore_has_failed_ = record && has_failed_since(*record, earlier);
        return restore_has_failed_ || (record && is_founded(*record));
    });
    if (restore_has_failed_) {
        ::kill(::getpid(), SIGTERM);
    } else if (has_ended) {
        // The cluster serves, so it is not stopped for this. The next start tries again.
        if (const auto advanced = advance(); !advanced) warn_(text_of(advanced.error()));
    }
}

Result<void> PodMigration::end() {
    watching_ = {};
    awaiting_ = {};
    if (!restore_has_failed_) return {};
    if (QUORATE_TRY(advance()))
        return unavailable(
            "the restore of the old store's copy has failed; the next start tries "
            "again",
            "migration");
    return {};
}

std::shared_ptr<Conditions> with_migrated(std::shared_ptr<Conditions> conditions,
                                          const disk::Volume& volume) {
    return std::make_shared<WithMigrated>(std::move(conditions), volume);
}

}  // namespace quorate::pod
