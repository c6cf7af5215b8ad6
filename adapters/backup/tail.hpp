// The changes that follow a snapshot, in pieces beside it: its continuous backup. A piece holds
// whole revisions, and its name says which, and until when it has everything:
//     SNAPSHOT.FIRST-LAST.20261222T140305.120Z.tail.zst     with .age at the end when it is
//     encrypted
// tail.cpp reads and writes pieces, and point.cpp finds and fetches the state at a moment.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "adapters/backup/entries.hpp"
#include "adapters/backup/snapshot.hpp"
#include "adapters/base/result.hpp"
#include "adapters/etcd/client.hpp"
#include "adapters/object_store/object_store.hpp"
#include "adapters/revisions/change.hpp"
#include "adapters/revisions/newest_changes.hpp"
#include "core/rules/backup/choice.hpp"
#include "core/rules/backup/partial_restore.hpp"

namespace quorate::backup {

struct Piece {
    std::string object;
    Revision first;
    Revision last;
    Instant complete_at;  // all changes up to then are in this piece and those before it
    bool encrypted = false;
    std::string signer = {};  // of its snapshot, which must have signed it too; empty: none
    std::string sha256 = {};  // as endorsed, in hex; empty: its snapshot is not endorsed
    std::uint64_t size = 0;   // in the store, in bytes
};

// A writer ends a piece at 4 MiB, but only between two answers of etcd. In bytes, packed or not.
inline constexpr std::uint64_t piece_size_max = 512 << 20;

struct WrittenPiece {
    Piece piece;             // with its SHA-256
    std::string compressed;  // its entries (entries.hpp), not encrypted
    std::vector<std::string> recipients;
};
using SeeWrittenPiece = std::function<void(WrittenPiece)>;

// Several may write at once: equal pieces do no harm. `changes`: not empty. Returns the size in the
// store, in bytes.
Result<std::uint64_t> write_piece(store::ObjectStore& store, const Manifest& snapshot,
                                  const std::vector<etcd::Change>& changes,
                                  const revisions::LeaseTimes& leases, Instant complete_at,
                                  const Protection& protection, const SeeWrittenPiece& see = {});

// The same for entries that are compressed already.
Result<WrittenPiece> put_piece(store::ObjectStore& store, const Manifest& snapshot, Revision first,
                               SavedChanges end, std::string compressed,
                               const Protection& protection);

// The fewest of this snapshot, in order; a piece that others cover is left out, and so is a plain
// one after an encrypted snapshot. It ends before the first revision that is missing.
std::vector<Piece> pieces_of(const std::vector<store::Object>& objects, const Manifest& snapshot);

// The same from a later revision on.
std::vector<Piece> pieces_after(Revision reached, const std::vector<store::Object>& objects,
                                const Manifest& snapshot);

// When the changes up to there were saved, as far as the names of all pieces show it.
std::vector<SavedChanges> times_of(const std::vector<store::Object>& objects,
                                   const Manifest& snapshot);
// The same for one piece: several if it is merged. Fails as read_piece().
Result<std::vector<SavedChanges>> times_in(store::ObjectStore& store, const Piece& piece,
                                           const std::filesystem::path& private_key);

// All in any order, with those that others cover and those after a hole.
std::vector<Piece> all_pieces_of(const std::vector<store::Object>& objects,
                                 const Manifest& snapshot);

// nullopt: the object is no piece of the snapshot with this name.
std::optional<Piece> piece_of(const std::string& object, const std::string& snapshot);

// Refused: it is damaged, or encrypted and `private_key` does not fit.
Result<void> read_piece(store::ObjectStore& store, const Piece& piece,
                        const std::filesystem::path& private_key,
                        const std::function<void(const etcd::Change&)>& see,
                        revisions::LeaseTimes& leases);

// Its two halves. The first returns the compressed entries, checked and decrypted.
Result<std::string> fetch_piece(store::ObjectStore& store, const Piece& piece,
                                const std::filesystem::path& private_key);
Result<void> read_entries(const Piece& piece, std::string_view compressed, const SeeEntries& see);

// Reads it and checks its signature; needs no private key. Returns its SHA-256, in hex. Refused: it
// is damaged or forged.
Result<std::string> verify_stored(store::ObjectStore& store, const Piece& piece);

// A moment to go back to; at most one of these. None: the newest.
struct Moment {
    Revision revision = {};
    Instant time = {};             // since the Unix epoch
    std::string deleted_key = {};  // or prefix: before its last deletion began (deletion.hpp)
    // What `deleted_key` names; nullopt: a key or a prefix, as the backup shows.
    std::optional<KeySelection::Kind> deleted_kind = {};
    std::string kube_root = std::string(default_kube_root);  // that a deleted namespace is in
    bool or_last_change = false;  // if a key was never deleted: before it was last overwritten
    bool operator==(const Moment&) const = default;
};

// What the store can bring back.
struct Point {
    Manifest snapshot;
    Revision revision;                // that its pieces reach, or in the history in the snapshot
    Instant complete_at;              // the time of that; 0: not known
    std::string note;                 // what is missing after it; empty: nothing is known to be
    std::vector<Piece> pieces = {};   // that lead from the snapshot to the revision
    std::vector<Fork> ancestry = {};  // of a timeline that begins here
    bool has_stale_users = false;     // users or roles changed between the snapshot and here
    Revision highest_related = {};    // highest_related_revision()
};

// The same snapshot with its changes up to an earlier revision.
Point point_at(const Point& stretch, Revision revision);

// Searches the whole past of the cluster that `request` means; a snapshot that it names, without a
// moment, is taken without its changes. Refused: a person must choose, or nothing in the store
// reaches this moment; the message names the candidates, or what is nearest.
// `workplace`: as in before_deletion.
Result<Point> find_point(store::ObjectStore& store, const Listed& listed, const Moment& moment,
                         const std::filesystem::path& private_key,
                         const std::filesystem::path& workplace = {},
                         const BackupRequest& request = {});

// The past of the cluster that `request` means, the newest stretch first. Each is a snapshot with
// its changes up to `Point::revision`, and no revision is in two. Refused: a person must choose.
Result<std::vector<Point>> find_past(store::ObjectStore& store, const Listed& listed,
                                     const std::filesystem::path& private_key,
                                     const BackupRequest& request);

// Whether no restore or rebuild lies between the two.
bool is_same_timeline(const Origin& one, const Origin& other);

// Writes the plain snapshot of etcd as it would have been taken at this revision. `changes`: a
// database for what came after the snapshot, which then stays as it is (compact.hpp takes both).
// There is no such file if the snapshot has all. After a few megabytes of changes, only the last
// one of each key is kept, unless `keep` asks for all. Returns a SHA-256 of snapshot and changes,
// in hex, which does not depend on how the changes were cut into pieces.
Result<std::string> fetch_point(store::ObjectStore& store, const Point& point,
                                const std::filesystem::path& to,
                                const std::filesystem::path& private_key,
                                const std::filesystem::path& changes = {},
                                revisions::Keep keep = revisions::Keep::newest);

// After the last of pieces_of(), such a piece shows a hole.
bool has_piece_after(Revision revision, const std::vector<store::Object>& objects,
                     const Manifest& snapshot);

}  // namespace quorate::backup
