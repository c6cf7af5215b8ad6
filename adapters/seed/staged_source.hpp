// The source of a restore on the volume of its seed: a plain snapshot, the changes after it, and
// what the agent must know about them. It holds no key and no credential. A command stages it, and
// then requests the restore with the same id:
//
//     const auto staging = QUORATE_TRY(Staging::begin_upload(seed.volume, id));
//     QUORATE_TRY(write_snapshot(staging.snapshot()));
//     QUORATE_TRY(staging.commit(seed, {.title = "db.tar", .accepted_losses = consent}));
//
//     <workplace>/restore-uploads/<id>/snapshot.db, changes.db, source.json
//
// source.json is written last, so a source is either whole or not there. An upload that becomes no
// request is deleted by the next upload, or by the agent after a quarter of an hour.
#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/disk/volume.hpp"
#include "adapters/revisions/users.hpp"
#include "core/base/ids.hpp"
#include "core/rules/backup/authentication.hpp"
#include "core/rules/backup/choice.hpp"
#include "core/rules/backup/losses.hpp"

namespace quorate::agent {

// The replica that gets the data.
struct Seed {
    disk::Volume volume;
    Bytes quota;  // of etcd's database; see quota_in_force()
    bool tls = true;
    bool is_adopted = false;
};

struct SourceFacts {
    std::string title;  // names the source in messages
    // As Restore::keeps_revisions. Then the snapshot is a file of revisions::SnapshotWriter, with
    // or without its trailer, and there are no changes.
    bool keeps_revisions = false;
    Revision served = {};             // the newest revision that clients may have seen
    std::vector<Fork> ancestry = {};  // of the timeline that begins with this source
    Consent accepted_losses = {};     // the losses that a person has agreed to
};

// A source while it is written. Unless it was committed, it is deleted with this object.
class Staging {
  public:
    // Deletes all other uploads of this volume that no process is writing.
    static Result<Staging> begin_upload(const disk::Volume& volume, OperationId id);
    // In any folder, whose files are replaced. The folder itself always stays.
    static Result<Staging> begin_in(const std::filesystem::path& folder);

    // The caller writes these files. `changes` (backup::fetch_point) is optional.
    std::filesystem::path snapshot() const;
    std::filesystem::path changes() const;

    // Makes the source durable, and returns what the restore will do to etcd's authentication.
    // `losses`: those that the caller has found. Fails as check_source().
    Result<AuthStep> commit(const Seed& seed, const SourceFacts& facts,
                            const std::vector<Loss>& losses = {}) const;

  private:
    struct Folder;
    explicit Staging(std::shared_ptr<Folder> folder) : folder_(std::move(folder)) {}

    std::shared_ptr<Folder> folder_;
};

struct StagedSource {
    std::filesystem::path snapshot;
    std::filesystem::path changes;  // may be missing
    SourceFacts facts;
};

std::filesystem::path uploads_folder(const disk::Volume& volume);
// The name of an operation's folder: 16 hex digits.
std::string folder_name(OperationId id);

// Whether a source was committed in this folder.
bool is_staged(const std::filesystem::path& folder);
// Reads all of it. Refused: there is none, or it does not match its checksum.
Result<StagedSource> read_staged_source(const std::filesystem::path& folder);

// What a restore does to etcd's users.
struct AuthChange {
    AuthStep step = AuthStep::keep;
    std::optional<revisions::Users> kept;  // today's; nullopt: those of the source are taken
};

// Refused: a loss, also of authentication, has no consent (consent.hpp), or the data exceeds the
// quota. Unavailable: the volume has no room for the restored data.
Result<AuthChange> check_source(const Seed& seed, const StagedSource& source,
                                std::vector<Loss> losses = {});
// Only quota and room, for a plan. A snapshot above the quota is compacted first, as in a restore.
Result<void> check_size(const Seed& seed, const std::filesystem::path& snapshot);

// Those of the volume's database, whether or not etcd runs. Fails if it is missing or damaged.
Result<revisions::Users> users_on(const disk::Volume& volume);
// Of a migration of this plain snapshot or database into the seed's cluster.
Result<AuthFacts> auth_facts_at(const Seed& seed, const std::filesystem::path& snapshot);
// For the plan and the log of a restore that takes AuthStep::admit_agents; without a line end.
std::string admission_in_words();

// For a full volume, adds what can be deleted. Call it once for a failure.
Failure with_advice(Failure failure, const disk::Volume& volume);
// The same for any failure of an upload. One of a file in uploads_folder() gets the cause `volume`.
Failure as_failure_of_upload(Failure failure, const disk::Volume& volume);

}  // namespace quorate::agent
