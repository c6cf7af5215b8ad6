// The files of a migration: on a machine in cluster/, in a pod on the volume of replica 0.
//
//     migration.json           plan, phase and journal; written under migration.lock
//     migration-request.json   what a command has asked for, until that has ended
//     migration-claim.json     on servers: which one keeps the migration; the only one they share
//     migration-unwatched      the old store need not be watched
//     credentials/             in a pod: of the old store (source_files.hpp)
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "core/base/ids.hpp"
#include "core/engine/migration.hpp"
#include "core/rules/backup/losses.hpp"

namespace quorate::migration {

// Where the content comes from. No password: these are in files or in the environment.
struct MigrationSource {
    std::string place;          // sqlite:PATH, postgres://..., mysql://..., https://...
    std::string keys;           // directory with the certificates of an etcd
    std::string password_file;  // of a database, or of `user`
    Consent accepted_losses = {};
    std::string user = {};  // of an etcd
};

struct MigrationEntry {
    MigrationRecord record;
    Instant at;          // by the wall clock
    std::string detail;  // why the task failed, or a warning; may be empty
};

// The journal of one process. A request has several if its process was killed.
struct MigrationRun {
    OperationId request;
    MigrationPhase began_in = MigrationPhase::planned;
    bool aborts = false;
    std::vector<MigrationEntry> entries = {};
};

// How a request ended.
struct MigrationResult {
    OperationId request;
    int exit = 0;  // of the command that watches it; a value of Exit
    std::string message;
};

struct MigrationState {
    MigrationSource source;
    std::string token;  // empty: see is_taken_over()
    MigrationPhase phase = MigrationPhase::planned;
    Revision revision;  // the migration has written no later one to the new cluster; 0: unknown
    std::vector<MigrationRun> runs;  // the last ones, oldest first
    std::string then;                // --then of the last `apply`
    MigrationResult result;          // of the last request that has ended
    std::string waits_for;           // what has kept the new cluster from being ready for long
    OperationId earlier_operation;   // in a pod: the record's operation when the copy was staged
};

// Of `migrate apply` or `migrate abort`. It may hold a password, so it is deleted when it has
// ended.
struct MigrationRequest {
    OperationId id;
    std::string token;  // of the plan; `abort` needs it only after the switch
    bool aborts = false;
    std::string then;  // only for people: the command runs it
    Consent accepted_losses;
    Span timeout;  // of each wait for the cluster
    // What the command would have opened the source with.
    std::string directory;
    std::vector<std::string> environment;  // NAME=value
};

// What all servers know of the migration that one of them keeps. It holds no credentials.
struct MigrationClaim {
    std::uint64_t server_id = 0;
    std::string server;     // its name
    std::string directory;  // its --dir
    std::string source;     // MigrationSource::place, without parameters
    std::string token;
    MigrationPhase phase = MigrationPhase::planned;  // see core/rules/shared_migration.hpp
    bool runs = false;                               // false: it is done, or has parked
    bool operator==(const MigrationClaim&) const = default;
};

// The content of its file. `file` names it in a refusal.
Result<MigrationClaim> parse_claim(const std::string& text, const std::filesystem::path& file);
std::string claim_text(const MigrationClaim& claim);

class MigrationFiles {
  public:
    explicit MigrationFiles(std::filesystem::path folder) : folder_(std::move(folder)) {}

    const std::filesystem::path& folder() const { return folder_; }
    std::filesystem::path state() const { return folder_ / "migration.json"; }
    std::filesystem::path request() const { return folder_ / "migration-request.json"; }
    std::filesystem::path claim() const { return folder_ / "migration-claim.json"; }
    std::filesystem::path lock() const { return folder_ / "migration.lock"; }
    std::filesystem::path unwatched() const { return folder_ / "migration-unwatched"; }
    std::filesystem::path credentials() const { return folder_ / "credentials"; }

    // `quorate migrate run` has a request to carry out, or may have an old store to watch.
    bool need_process() const;

    // nullopt: there is none.
    Result<std::optional<MigrationState>> read_state() const;
    Result<void> write_state(const MigrationState& state) const;

    Result<std::optional<MigrationRequest>> read_request() const;
    // Takes the place of an earlier request, which then stops after its current task.
    Result<void> submit(const MigrationRequest& request) const;
    // Deletes the request, unless another one has taken its place.
    Result<void> retire(OperationId request) const;

    Result<std::optional<MigrationClaim>> read_claim() const;

  private:
    std::filesystem::path folder_;
};

// From a lost server. It has no credentials, so it can only be aborted, and leaves the source
// alone.
inline bool is_taken_over(const MigrationState& state) { return state.token.empty(); }
// The source may refuse writes although the migration is not done.
bool may_be_closed(const MigrationState& state);
// It has begun to change the source or the new cluster, and is neither done nor aborted.
bool is_under_way(const MigrationState& state);

}  // namespace quorate::migration
