// The source of a restore, which is a store with backups or a file, and how it is read into a plain
// snapshot. `warn` gets a line for each damaged object that is skipped.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "adapters/backup/candidates.hpp"
#include "adapters/backup/tail.hpp"
#include "adapters/base/result.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/seed/staged_source.hpp"

namespace quorate::agent {

struct RestoreSource {
    std::string place;                 // a store, or the file of a plain snapshot of etcd
    std::string name;                  // of a snapshot in the store; empty: the newest
    std::string private_key = {};      // file, for one that is encrypted
    backup::Moment moment = {};        // of a continuous backup; none and no name: the newest
    std::string sha256 = {};           // Fetched::sha256 of the plan; empty: any
    BackupOwner asker = {};            // the cluster that is restored, if it still knows itself
    std::filesystem::path spool = {};  // with changes that have not reached the store; empty: none
    Consent accepted_losses = {};      // the losses that a person has agreed to
    std::string cluster = {};          // these two as in BackupRequest
    std::string timeline = {};
    std::vector<std::string> signers = {};  // public keys, or files that hold some
    std::vector<Fork> ancestry = {};        // for a file that was fetched from a store
    std::filesystem::path workplace = {};   // has room for the database; empty: $TMPDIR
    // Of the cluster that gets the data; see machine::source_for().
    std::string etcd = {};  // the program that replays the log of a database; empty: from PATH
    Bytes quota = {};
    bool tls = true;
    bool is_adopted = false;
    revisions::Keep keep = revisions::Keep::newest;  // as in backup::fetch_point
};

bool is_a_file(const RestoreSource& source);  // and not a store

struct Fetched {
    std::string title;                // for people
    std::string snapshot;             // its name in the store; empty: the source is a file
    Revision revision;                // that was fetched, by the changes after the snapshot
    std::string sha256 = {};          // of the content, in hex
    Lineage cluster = {};             // that a snapshot in a store was taken from
    Instant at = {};                  // when it was taken, or the last change written; 0: not known
    std::vector<Loss> losses = {};    // what the source has, or had, and the fetched file lacks
    std::vector<Fork> ancestry = {};  // of the timeline that begins with it
    Revision highest_related = {};    // as in backup::Point; 0 for a file
};

// Writes the plain snapshot of etcd to a file. `changes`: as in backup::fetch_point.
Result<Fetched> fetch_source(const RestoreSource& source, const std::filesystem::path& to,
                             const Warn& warn, const std::filesystem::path& changes = {});

// Options for a moment of a continuous backup.
struct MomentArguments {
    std::optional<std::string> time;
    std::optional<std::int64_t> revision;
    std::optional<std::string> deleted_key;
};
// Refused: a value is empty or not possible, such as a time in the future.
Result<backup::Moment> moment_of(const MomentArguments& arguments);

// The store's snapshots, with the endorsements of the keys that `source` trusts.
Result<backup::Listed> list_for(store::ObjectStore& store, const RestoreSource& source);

// The public keys of `source.signers`. Refused: one is neither a key nor a file with some.
Result<std::vector<std::string>> signers_of(const RestoreSource& source);

// How far the backup that `snapshot` belongs to went on, also in objects that are damaged now.
Revision newest_written(const backup::Listed& listed, const backup::Manifest& snapshot);

// The state in a store that `source` means. Refused: there is none, or a person must choose.
Result<backup::Point> find_in_store(store::ObjectStore& store, const backup::Listed& listed,
                                    const RestoreSource& source);

// A new, empty cluster is about to use this store for its backups. Refused: the store holds the
// data of another cluster, which this one may be meant to get, or it cannot be listed; the message
// lists the candidates and ends with `next_step`. A store that has a backup of the lineage `own` is
// accepted.
Result<void> check_new_cluster_beside(const std::string& store, const std::string& next_step,
                                      const std::optional<Lineage>& own = {},
                                      const backup::CommandFor& command_for = {});

// Refused: a person must choose among the backups of the store; the message has a command for each.
Result<void> check_is_chosen(const RestoreSource& source, const backup::CommandFor& command_for);

// The size of its database. Refused: there is no such snapshot, or a person must choose.
Result<Bytes> check_source(const RestoreSource& source, const Warn& warn);

// Fetches the source and commits it for the replica with this volume. `served`: the newest revision
// that clients may have seen. Returns its title.
Result<std::string> stage_source(const Staging& staging, const disk::Volume& volume,
                                 const RestoreSource& source, Revision served, const Warn& warn);

}  // namespace quorate::agent
