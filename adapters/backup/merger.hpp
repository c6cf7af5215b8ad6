// Merges the small pieces of a backup into large ones, as core/rules/backup/merging.hpp decides.
//
// A merged piece is an ordinary piece, signed and encrypted like those that it replaces. They are
// deleted only after it was read back, so a merge may be killed at any point. Where the store lets
// nothing be deleted they stay, and readers still use the merged piece.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <thread>
#include <vector>

#include "adapters/backup/tail.hpp"
#include "adapters/base/warn.hpp"
#include "core/rules/backup/merging.hpp"

namespace quorate::backup {

class Merger {
  public:
    explicit Merger(Warn warn, MergeRules rules = {}) : warn_(std::move(warn)), rules_(rules) {}

    // From now on a thread of this object merges in the store at `place`, every few minutes. It
    // merges the pieces of each snapshot that this writer could continue.
    void run(const std::string& place, const Origin& origin, const Protection& protection);

    // A writer cannot read back what it has encrypted, so it leaves a copy of each such piece here.
    // The newest copies stay in memory until they are merged. Any thread may call this.
    void keep_copy(WrittenPiece written);

    // What that thread does each time. `now`: since the Unix epoch.
    Result<void> merge(store::ObjectStore& store, const Origin& origin,
                       const Protection& protection, Instant now);

  private:
    struct Writer {
        std::string place;
        Origin origin;
        Protection protection;
    };
    // What is known of a piece that covers others.
    struct Merged {
        Instant seen_at;
        std::string sha256 = {};               // if this object wrote it
        std::vector<SavedChanges> times = {};  // the same
    };

    void merge_periodically(const std::stop_token& stop);
    std::optional<WrittenPiece> copy_of(const Piece& piece);
    bool has_copy_of(const Piece& piece);
    void drop_copies(std::span<const Piece> pieces);

    Result<void> merge_chain(store::ObjectStore& store, const Manifest& snapshot,
                             const std::vector<Piece>& chain, const Protection& protection,
                             Instant now);
    Result<void> merge_pieces(store::ObjectStore& store, const Manifest& snapshot,
                              std::span<const Piece> pieces, Protection protection, Instant now);
    Result<void> delete_replaced(store::ObjectStore& store, const Piece& merged,
                                 std::span<const Piece> covered, Instant now);
    Result<std::vector<SavedChanges>> verified_times(store::ObjectStore& store,
                                                     const Piece& merged) const;

    const Warn warn_;
    const MergeRules rules_;

    std::mutex mutex_;  // for the next five members
    std::condition_variable_any wakes_;
    std::optional<Writer> writer_;
    std::deque<WrittenPiece> copies_;  // the oldest first
    std::uint64_t copied_bytes_ = 0;
    std::uint64_t copied_since_merge_ = 0;

    // By the names of the pieces. Only merge() uses these.
    std::map<std::string, Merged> merged_;
    std::set<std::string> unmergeable_;  // they are damaged, or unpack to too much
    std::set<std::string> settled_;      // what they still cover is not in them

    std::stop_token stop_;
    std::jthread thread_;  // is the last member, because it waits for its thread
};

}  // namespace quorate::backup
