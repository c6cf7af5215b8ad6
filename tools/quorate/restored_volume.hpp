// Begins a cluster, or continues one, with the content of a snapshot: replica 0 gets a volume that
// is made from it while no agent runs; the others join it as learners, as after a rebuild.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/backup/tail.hpp"
#include "adapters/base/record_store.hpp"
#include "adapters/base/result.hpp"
#include "adapters/disk/volume.hpp"
#include "core/model/policy.hpp"
#include "core/rules/authentication.hpp"
#include "core/rules/losses.hpp"

namespace quorate::cli {

struct Source {
    std::string place;                 // a store, or the file of a plain snapshot of etcd
    std::string name;                  // of a snapshot in the store; empty: the newest
    std::string private_key = {};      // file, for one that is encrypted
    revisions::Moment moment = {};     // of a continuous backup; none and no name: the newest
    std::string sha256 = {};           // Fetched::sha256 of the plan; empty: any
    BackupOwner asker = {};            // the cluster that is restored, if it still knows itself
    std::filesystem::path spool = {};  // with changes that have not reached the store; empty: none
    Consent give_up = {};              // the losses that a person has agreed to
    std::string cluster = {};          // these two as in BackupRequest
    std::string timeline = {};
    std::vector<std::string> signers = {};  // public keys, or files that hold some
    std::vector<Fork> ancestry = {};        // for a file that was fetched from a store
    std::filesystem::path workplace = {};   // has room for the database; empty: $TMPDIR
    // Of the cluster that gets the data; see source_at().
    std::string etcd = {};  // the program that replays the log of a database; empty: from PATH
    Bytes quota = {};
    bool tls = true;
};

inline constexpr const char* identity_help =
    "private key file (age or SSH), for an encrypted snapshot";

struct Fetched {
    std::string title;                // for people
    std::string snapshot;             // its name in the store; empty: the source is a file
    Revision revision;                // that was fetched, by the changes after the snapshot
    std::string sha256 = {};          // of the content, in hex
    Lineage cluster = {};             // that a snapshot in a store was taken from
    Instant at = {};                  // when it was taken, or the last change written; 0: not known
    std::vector<Loss> losses = {};    // what the source has, or had, and the fetched file lacks
    std::vector<Fork> ancestry = {};  // of the timeline that begins with it
};

// Writes the plain snapshot of etcd to a file. `changes`: as in revisions::fetch_point.
Result<Fetched> fetch(const Source& source, const std::filesystem::path& to,
                      const std::filesystem::path& changes = {});

// Of replica 0.
struct RestorePlace {
    std::shared_ptr<RecordStore> store;
    disk::Volume volume;
    std::filesystem::path mark;  // exists while the data is being replaced
    std::filesystem::path log;
    std::filesystem::path etcd;
    Version etcd_version;
    std::optional<std::filesystem::path> pki;  // nullopt: no TLS
    ReplicaAddress own;                        // as the others know it
    std::string home = {};                     // ClusterRecord::home
    Bytes quota = {};                          // of etcd's database
    // The data is put in place only while the record has this revision; nullopt: any.
    std::optional<RecordRevision> only_at = {};
};

// With what a fetch must know of the cluster.
Source source_at(const RestorePlace& place, Source source);

// Of this plain snapshot or database in that cluster, whose data today is on the volume.
Result<AuthFacts> auth_facts_at(const RestorePlace& place, const std::filesystem::path& snapshot);

// For the plan and the log of a restore that takes AuthStep::admit_agents; without a line end.
std::string admission_in_words();

// A restore begins so far after all revisions that clients may have seen. It grows with the time,
// so that a snapshot that is restored again does not begin where the last time did.
std::int64_t revision_jump();

// Names what can be deleted on a full volume.
Failure with_advice(Failure failure, const disk::Volume& volume);

// Refused, or unavailable for a full disk: etcd could not go on with this plain snapshot. If it is
// larger than the quota, it is compacted first, as for a restore.
Result<void> check_size(const RestorePlace& place, const std::filesystem::path& snapshot);

class RestoredVolume {
  public:
    explicit RestoredVolume(RestorePlace place);
    ~RestoredVolume();  // removes what was prepared and not put in place

    // Makes the data directory beside the volume, also while a cluster runs. `served`: the newest
    // revision that clients may have seen; the restored store begins after it. Returns the
    // snapshot's name. Refused: something would be lost that `source.give_up` does not name.
    Result<std::string> prepare(const Source& source, Revision served);

    // The same from a file that `write` makes with revisions::SnapshotWriter. Its clients go on
    // with the new cluster, so all its revisions stay as they are.
    using Write = std::function<Result<void>(const std::filesystem::path& to)>;
    Result<void> prepare_unchanged(const Write& write, const Consent& consent = {});

    // Sets today's data aside for this reason, and opens the cluster's next epoch with the prepared
    // data. No agent may run. If it is interrupted, all can be repeated.
    Result<void> put_in_place(const std::string& why);

  private:
    struct Parts;
    std::unique_ptr<Parts> parts_;
};

}  // namespace quorate::cli
