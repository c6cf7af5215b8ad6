// Snapshots in a store. Each is a plain snapshot of etcd, compressed with zstd, and a manifest that
// is written last: without it there is no snapshot. Quorate is not needed to restore one:
//     zstd -d < NAME.db.zst > x.db && etcdutl snapshot restore x.db
//     age -d -i KEY < NAME.db.zst.age | zstd -d > x.db && ...
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/etcd/client.hpp"
#include "adapters/object_store/object_store.hpp"
#include "adapters/pki/signing_key.hpp"
#include "adapters/revisions/content.hpp"
#include "core/base/ids.hpp"
#include "core/base/instant.hpp"
#include "core/rules/backup/retention.hpp"

namespace quorate::backup {

// The cluster and the member that a snapshot was taken from.
struct Origin {
    Lineage lineage;
    Epoch epoch;
    std::string member;
    std::string etcd_version;
    ClusterId etcd_cluster = {};  // names the timeline (core/rules/backup/stored_backup.hpp)
    std::string name = {};        // of the cluster: NAMESPACE/NAME, HOST:DIRECTORY, or a URL
};

// How what is written to a store is protected.
struct Protection {
    // Public keys of age or SSH, any of which can read it later; none: it is not encrypted.
    std::vector<std::string> recipients = {};
    pki::SigningKey signing_key = {};
    // A person said that it need not be encrypted, although other snapshots in the store are.
    bool may_be_plain = false;
    // The text of a pki::ClusterIdentity, which is stored with each snapshot; empty: none. Needs
    // recipients.
    std::string identity = {};
    // The writer knows that its key has signed a snapshot in this store, whatever the store shows.
    bool has_endorsed = false;
};

// The member's own hash of its content, which the snapshot was found to have as well.
struct Proof {
    std::uint32_t hash = 0;
    Revision compacted;  // the other number that a comparison needs; -1: never compacted
};

// What a new key has said of a snapshot that an earlier key has signed (endorsement.hpp).
struct Endorsement {
    std::string written_by;                     // the public key that has signed the objects
    std::map<std::string, std::string> pieces;  // the SHA-256 of each object of its changes, in hex
};

struct Manifest {
    std::string name;  // time, revision and timeline: 20261221T224956.153Z-r5123-7c1f09aa
    Instant taken_at;  // since the Unix epoch
    Origin origin;
    revisions::Content content;
    std::optional<Proof> proof;        // nullopt: the member could not say, or it has no keys
    std::uint64_t db_size = 0;         // not compressed, in bytes
    std::uint64_t size = 0;            // in the store, in bytes
    std::string sha256;                // of what is in the store, in hex
    bool encrypted = false;            // with age, to the public keys that were given
    std::vector<Fork> ancestry = {};   // the parent first
    HistoryPosition behind = {};       // as in StoredBackup
    std::string signer = {};           // its public key; empty: it is not signed
    std::string signature = {};        // in base64
    std::string identity_sha256 = {};  // of Protection::identity, in hex; empty: it has none
    std::vector<std::string> replaced_keys = {};  // as in StoredBackup
    // Not stored in the manifest. With it, `signer` is the key that has endorsed the snapshot.
    std::optional<Endorsement> endorsement = {};

    const std::string& written_by() const { return endorsement ? endorsement->written_by : signer; }
};

BackupOwner owner_of(const Origin& origin, const std::string& signer);

// Whether a writer may add changes to a snapshot that another one took. It must be of the same
// cluster and timeline, be protected alike, and hold the same identity. `origin`: with its
// etcd_cluster.
bool can_continue(const Manifest& snapshot, const Origin& origin, const Protection& protection);

struct NewSnapshot {
    Manifest manifest;
    revisions::LogHash log;  // goes on with the changes after it
};

// Compares a copy with the member at revision `at`. `data`: the member's --data-dir, if it is on
// this machine; then the member need not stall for its hash, unless the two differ. nullopt: they
// cannot be compared. A failure: they differ.
Result<std::optional<Proof>> prove(etcd::Client& member, const std::filesystem::path& data,
                                   const revisions::LogHash& copy, Revision at);

// Takes one from a member that runs, and leaves out what was deleted and only waits in free pages.
// `workplace`: a directory with room for the whole database. Refused: the copy holds other data
// than the member says that it has, or it would be the plain one in a store of encrypted
// snapshots; nothing was kept. `differs_at`: as for later_state_of()
// (core/rules/backup/choice.hpp). `data`: as for prove().
Result<NewSnapshot> take_snapshot(etcd::Client& member, const Origin& origin,
                                  store::ObjectStore& store, const std::filesystem::path& workplace,
                                  const Protection& protection = {},
                                  HistoryPosition differs_at = {},
                                  const std::filesystem::path& data = {});

// The same from the file of a plain snapshot, without a member to compare it with.
Result<NewSnapshot> take_snapshot(const std::filesystem::path& db, const Origin& origin,
                                  store::ObjectStore& store, const Protection& protection);

struct Listed {
    std::vector<Manifest> snapshots;  // by name, so by the clocks of their writers
    std::vector<Failure> damaged;     // a manifest that cannot be read, or data that is not there
    // Objects with names of ours whose snapshot has no manifest: its creation or deletion was
    // interrupted, or still goes on.
    std::vector<std::string> unfinished;
    std::vector<store::Object> objects;  // everything in the store, sorted by name
};
// Lists the store once and reads each manifest. `trusted`: the public keys whose endorsements
// count.
Result<Listed> list_snapshots(store::ObjectStore& store,
                              const std::vector<std::string>& trusted = {});

// What the rules of the core read: one for each of `listed.snapshots`, in the same order.
std::vector<StoredBackup> stored_backups(const Listed& listed);

// The snapshot that an object belongs to, by its name. nullopt: Quorate gives no such name.
struct SnapshotName {
    std::string name;
    Leftover parts;
};
std::optional<SnapshotName> snapshot_of(std::string_view object);

// Writes the plain snapshot of etcd to a file, and does not sync it. Refused: it is damaged, or
// larger than its manifest says; then there is no file.
// `private_key`: the file of an age or SSH identity, for one that is encrypted.
Result<void> fetch_snapshot(store::ObjectStore& store, const Manifest& snapshot,
                            const std::filesystem::path& to,
                            const std::filesystem::path& private_key = {});

// The text of its identity, which it must have. Refused: it is damaged or forged.
Result<std::string> fetch_identity_text(store::ObjectStore& store, const Manifest& snapshot,
                                        const std::filesystem::path& private_key);

// Reads its data and compares it with the manifest; needs no private key. Refused: it is damaged.
Result<void> verify_stored(store::ObjectStore& store, const Manifest& snapshot);

// Those whose names begin with the snapshot's and a dot.
std::span<const store::Object> objects_of(const std::string& snapshot,
                                          const std::vector<store::Object>& sorted);

// Whether the store has the snapshot's manifest and data, by names and sizes.
bool is_stored(const std::vector<store::Object>& objects, const Manifest& snapshot);

// A drill has restored it. A small object beside it says so, since nothing in a store is ever
// replaced. `how`: for people.
Result<void> note_drill(store::ObjectStore& store, const std::string& snapshot, Instant at,
                        const std::string& how);
// When a drill last restored it, since the Unix epoch; 0: never.
Instant drilled_at(const std::vector<store::Object>& objects, const std::string& snapshot);

// A person accepts the loss of the history that ends with this snapshot (left_history()). Small
// objects say so, and nothing is deleted. May be repeated. Refused: there is no such loss.
Result<void> accept_loss_in(store::ObjectStore& store, const std::string& snapshot);

// Users, roles or the switch for authentication were found to have changed when the changes after
// this snapshot had reached `at`. The changes do not carry them, so a restore must say so.
Result<void> note_users_changed(store::ObjectStore& store, const std::string& snapshot,
                                Revision at);
// The earliest such revision; nullopt: nothing was noted.
std::optional<Revision> users_changed_at(const std::vector<store::Object>& objects,
                                         const std::string& snapshot);

// With the changes after it; also one that is damaged. `objects`: of the store.
Result<void> delete_snapshot(store::ObjectStore& store, const std::vector<store::Object>& objects,
                             const std::string& name);

// Whether a snapshot was begun before this time, by its name.
bool is_older(const std::string& object, Instant wall);

}  // namespace quorate::backup
