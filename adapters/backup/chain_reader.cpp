#include "adapters/backup/chain_reader.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "adapters/backup/entries.hpp"
#include "adapters/backup/parallel.hpp"
#include "adapters/base/transfer.hpp"
#include "adapters/revisions/change.hpp"

namespace quorate::backup {
namespace {

// In bytes: three merged pieces of the largest size, or 1,500 small ones.
constexpr std::uint64_t read_ahead_max = 12 << 20;
constexpr std::uint64_t piece_weight_min = 8 << 10;

std::uint64_t weight_of(const Piece& piece) { return std::max(piece.size, piece_weight_min); }

class ChainReader {
  public:
    ChainReader(store::ObjectStore& store, const Point& point, Revision after,
                const std::filesystem::path& private_key, const SeeChanges& see)
        : store_(store),
          point_(point),
          private_key_(private_key),
          see_(see),
          after_(after),
          last_{after.value, INT64_MAX} {}

    Result<void> read() {
        std::vector<Piece> pieces = needed_of(point_.pieces);
        while (!QUORATE_TRY(read_until_unfetched(pieces))) {
            pieces = other_pieces();
            if (pieces.empty() || pieces.back().last < point_.revision)
                return std::unexpected(unfetched_);
        }
        return last_.main < point_.revision.value ? missing(point_.snapshot.name) : Result<void>();
    }

  private:
    std::vector<Piece> needed_of(std::vector<Piece> pieces) const {
        std::erase_if(pieces, [&](const Piece& one) { return one.last.value <= last_.main; });
        const auto final_one = std::ranges::lower_bound(pieces, point_.revision, {}, &Piece::last);
        if (final_one != pieces.end()) pieces.erase(final_one + 1, pieces.end());
        return pieces;
    }

    std::vector<Piece> other_pieces() const {
        auto objects = store_.objects().value_or(std::vector<store::Object>());
        std::erase_if(objects, [&](const auto& one) { return unfetchable_.contains(one.name); });
        return needed_of(pieces_after(Revision{last_.main}, objects, point_.snapshot));
    }

    // False: a piece could not be fetched, and nothing of it was given.
    Result<bool> read_until_unfetched(const std::vector<Piece>& pieces) {
        ReadAhead ahead(store_, pieces, private_key_);
        for (const Piece& piece : pieces) {
            const auto bytes = ahead.next();
            if (!bytes && (bytes.error().kind != FailureKind::refused ||
                           bytes.error().cause == FailureCause::needs_key))
                return std::unexpected(bytes.error());
            if (!bytes) {
                if (unfetchable_.empty()) unfetched_ = bytes.error();
                unfetchable_.insert(piece.object);
                return false;
            }
            QUORATE_TRY(give(piece, *bytes));
            if (last_.main < std::min(piece.last, point_.revision).value)
                return missing(piece.object);
            show_progress();
        }
        return true;
    }

    Result<void> give(const Piece& piece, std::string_view bytes) {
        SavedChanges part{piece.last, piece.complete_at};
        // A lease may be granted again with another time, so those of a part of a merged piece
        // count only if a reader of the former pieces would have read that part.
        bool is_part_needed = true;
        return read_entries(piece, bytes,
                            {.change = [&](const etcd::Change& change) -> Result<void> {
                                 const revisions::Place place = revisions::key_of(change).place;
                                 if (place <= last_ || change.revision > point_.revision) return {};
                                 // Over all keys revisions are dense, so a missing number is a lost
                                 // change.
                                 if (place.main - 1 > last_.main) return missing(piece.object);
                                 last_ = place;
                                 return see_.change(change, part.at);
                             },
                             .lease =
                                 [&](std::int64_t id, Span granted) {
                                     if (see_.leases != nullptr && is_part_needed)
                                         (*see_.leases)[id] = granted;
                                     return Result<void>();
                                 },
                             .mark =
                                 [&](const SavedChanges& next) {
                                     is_part_needed = last_.main < point_.revision.value &&
                                                      next.until.value > last_.main;
                                     part = next;
                                     return Result<void>();
                                 }});
    }

    std::unexpected<Failure> missing(const std::string& where) const {
        return refused("changes after revision " + std::to_string(last_.main) + " are missing",
                       where);
    }

    void show_progress() {
        if (see_.may_show_progress && !see_.may_show_progress()) return;
        transfer_.add(static_cast<std::uint64_t>(last_.main - after_.value) - transfer_.done(),
                      static_cast<std::uint64_t>(point_.revision.value - after_.value));
    }

    store::ObjectStore& store_;
    const Point& point_;
    const std::filesystem::path& private_key_;
    const SeeChanges& see_;
    const Revision after_;
    revisions::Place last_;  // of the last change that was given
    std::set<std::string> unfetchable_;
    Failure unfetched_;  // of the first of them
    Transfer transfer_{"reading the changes"};
};

}  // namespace

ReadAhead::ReadAhead(store::ObjectStore& store, std::span<const Piece> pieces,
                     std::filesystem::path private_key)
    : store_(store), pieces_(pieces), private_key_(std::move(private_key)) {
    for (std::size_t i = 0; i < std::min(pieces.size(), requests_at_once); ++i)
        threads_.emplace_back([this] { fetch_pieces(); });
}

ReadAhead::~ReadAhead() {
    const std::lock_guard lock(mutex_);
    ends_ = true;
    has_room_.notify_all();
}

Result<std::string> ReadAhead::next() {
    std::unique_lock lock(mutex_);
    has_fetched_.wait(lock, [&] { return fetched_.contains(handed_out_); });
    auto fetched = fetched_.extract(handed_out_);
    held_ -= weight_of(pieces_[handed_out_++]);
    has_room_.notify_one();
    return std::move(fetched.mapped());
}

void ReadAhead::fetch_pieces() {
    std::unique_lock lock(mutex_);
    const auto is_done = [&] { return ends_ || begun_ == pieces_.size(); };
    for (;;) {
        has_room_.wait(lock, [&] {
            return is_done() || held_ == 0 || held_ + weight_of(pieces_[begun_]) <= read_ahead_max;
        });
        has_room_.notify_one();  // a large piece may have left room for several
        if (is_done()) return;
        const std::size_t own = begun_++;
        held_ += weight_of(pieces_[own]);
        lock.unlock();
        auto bytes = fetch_piece(store_, pieces_[own], private_key_);
        lock.lock();
        fetched_.emplace(own, std::move(bytes));
        if (own == handed_out_) has_fetched_.notify_one();
    }
}

Result<void> read_changes(store::ObjectStore& store, const Point& point, Revision after,
                          const std::filesystem::path& private_key, const SeeChanges& see) {
    if (after >= point.revision) return {};
    return ChainReader(store, point, after, private_key, see).read();
}

}  // namespace quorate::backup
