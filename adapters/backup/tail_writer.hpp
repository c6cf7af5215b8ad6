// Follows a snapshot: takes the changes after it from a member, writes them to the store in pieces,
// and compares all of it with what the member has.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "adapters/backup/snapshot.hpp"
#include "adapters/backup/tail.hpp"
#include "adapters/base/result.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/etcd/client.hpp"
#include "adapters/object_store/object_store.hpp"
#include "adapters/revisions/last_revision.hpp"
#include "adapters/revisions/log_hash.hpp"
#include "core/rules/backup/kube_keys.hpp"

namespace quorate::backup {

// Where a program that ended has stopped, for the next one.
struct Position {
    Manifest snapshot;
    Revision reached;
    std::string last;        // the digest of LastRevision
    Instant stored_until;    // the store has all changes before it
    std::string store = {};  // as the backup's settings name it
};

class TailWriter {
  public:
    TailWriter(NewSnapshot snapshot, Protection protection);

    // Goes on after what another writer has left in the store, not encrypted. Refused: its last
    // changes are damaged.
    static Result<TailWriter> go_on(store::ObjectStore& store, const Point& newest,
                                    Protection protection = {});
    // The same without the store, and without what prove() needs until join().
    static TailWriter go_on(const Position& position, Protection protection);

    // For one that went on from a position: takes what prove() needs from the newest point in the
    // store. False: that is of another snapshot, or ends before the position.
    bool join(const Point& newest);

    const Manifest& snapshot() const { return snapshot_; }
    Revision reached() const { return reached_; }  // the newest that was taken
    Revision written() const;                      // the newest that was written
    Position position(Instant stored_until) const {
        return {snapshot_, reached_, last_.digest(), stored_until};
    }
    // So much waits to be written that no more may be taken.
    bool is_full() const { return pending_size_ > pending_max; }
    bool has_unwritten() const { return !pending_.empty() || must_note_users_; }
    Instant read_until() const { return pending_until_; }     // all changes before it were taken
    Instant written_until() const { return written_until_; }  // all changes before it were written

    // `changes`: from `reached` on. False: the member has other changes at that revision.
    bool is_continued_by(const std::vector<etcd::Change>& changes) const;
    // `changes`: from `reached` on; none was made after `until`, and none is missing that was made
    // before `complete_until`, by default the same time. False: the cluster's history is not the
    // one that was written here, as after a restore.
    bool take(etcd::Client& member, std::vector<etcd::Change> changes,
              Instant until = clock::wall(), std::optional<Instant> complete_until = {});
    // To be asked after take(): whether the member's users, roles and switch for authentication are
    // still those of the snapshot. Once they are not, write() leaves a note of it.
    Result<bool> has_users_of(etcd::Client& member);

    // Objects of Kubernetes are due at once, and after a minute also what its control plane renews
    // all the time. These would cost an object each few seconds.
    bool is_due() const;
    // From now on `see` gets each piece that write() has written.
    void show_pieces(SeeWrittenPiece see) { see_piece_ = std::move(see); }
    // Writes what was taken, and returns its size there, in bytes.
    Result<std::uint64_t> write(store::ObjectStore& to);

    // Whether the store has the snapshot and all changes up to `until`, by names and sizes.
    // During this and read_back(), another thread may take and write changes.
    Result<bool> is_whole(store::ObjectStore& store, Revision until) const;

    // Reads back what another writer has left, which prove() needs, for about as long as `during`:
    // new changes must not wait for it. False: there is more. Refused: it is damaged. `workplace`:
    // a directory with room for the whole database.
    Result<bool> read_back(store::ObjectStore& store, const std::filesystem::path& workplace,
                           Span during);

    // Compares the snapshot and all changes after it with the member's own hash. False: it gave
    // none. Refused: they differ. Only after read_back() has returned true. `data`: as for
    // backup::prove().
    Result<bool> prove(etcd::Client& member, const std::filesystem::path& data = {});

  private:
    static constexpr std::size_t pending_max = 4 << 20;  // bytes

    // Of another writer, as far as it was not read back.
    struct Unread {
        revisions::LogHash log;  // of what was read
        Revision reached;
        std::deque<Piece> pieces;
        Revision last;  // the changes after it were taken here
    };

    bool is_renewed_all_the_time(etcd::Client& member, std::string_view key);
    void ask_for_leases(etcd::Client& member, const std::set<std::int64_t>& ids);
    Result<void> note_users(store::ObjectStore& to) const;

    Manifest snapshot_;
    Protection protection_;
    revisions::LogHash log_;  // without what is unread
    std::optional<Unread> unread_;
    Revision began_;  // this writer has taken the changes after it
    Revision reached_;
    revisions::LastRevision last_;
    std::vector<etcd::Change> pending_;         // taken and not written yet
    std::size_t pending_size_ = 0;              // in bytes
    Instant pending_until_;                     // all changes before it were taken
    Instant piece_time_;                        // no change that was taken is later
    revisions::LeaseTimes leases_;              // for the next piece
    std::set<std::int64_t> known_leases_;       // some piece has, or gets, their true time
    std::set<std::int64_t> unanswered_leases_;  // are asked for again
    etcd::AuthStatus users_;                    // of the snapshot
    Revision users_same_at_;                    // the member still had them at this revision
    bool users_changed_ = false;
    bool must_note_users_ = false;
    Instant written_until_;
    Instant written_at_;  // since boot
    bool is_urgent_ = false;
    SeeWrittenPiece see_piece_;
    KubeRoots roots_;  // those that were looked up
};

}  // namespace quorate::backup
