#include "adapters/backup/merger.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "adapters/backup/chain_reader.hpp"
#include "adapters/backup/endorsement.hpp"
#include "adapters/backup/entries.hpp"
#include "adapters/backup/parallel.hpp"
#include "adapters/base/memory.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/object_store/packing.hpp"

namespace quorate::backup {
namespace {

constexpr std::chrono::seconds first_merge_after(15);
constexpr std::chrono::minutes merge_period(5);
// In bytes. A merge begins early when half of this has been copied since the last one.
constexpr std::uint64_t copies_max = 16 << 20;
// A reader of one revision decompresses a whole piece, so no piece is added beyond this size.
constexpr std::uint64_t merged_unpacked_usual = 64 << 20;

// Builds the compressed content of a merged piece.
class MergedContent {
  public:
    Result<void> add(const Piece& piece, std::string_view compressed) {
        bool has_mark = false;
        const auto mark = [&](const SavedChanges& saved) {
            has_mark = true;
            times.push_back(saved);
            return write(mark_entry(saved));
        };
        const auto write_after_mark = [&](const std::string& entry) -> Result<void> {
            if (!has_mark) QUORATE_TRY(mark({piece.last, piece.complete_at}));
            return write(entry);
        };
        Revision reached{piece.first.value - 1};
        QUORATE_TRY(read_entries(
            piece, compressed,
            {.change =
                 [&](const etcd::Change& change) {
                     if (change.revision.value - 1 == reached.value) reached = change.revision;
                     return write_after_mark(change_entry(change));
                 },
             .lease = [&](std::int64_t id,
                          Span granted) { return write_after_mark(lease_entry(id, granted)); },
             .mark = mark}));
        if (reached != piece.last) return refused("lacks changes that its name has", piece.object);
        if (unpacked > piece_size_max) return refused("is too large to be merged", piece.object);
        return {};
    }

    Result<std::string> finish() {
        QUORATE_TRY(write(end_entry(entries_)));
        QUORATE_TRY(packer_.finish());
        return std::move(bytes_);
    }

    std::vector<SavedChanges> times;
    std::uint64_t unpacked = 0;  // in bytes

  private:
    Result<void> write(const std::string& entry) {
        ++entries_;
        unpacked += entry.size();
        return packer_.write(entry);
    }

    std::string bytes_;
    std::size_t entries_ = 0;
    store::Packer packer_{[this](std::string_view part) {
        bytes_ += part;
        return Result<void>();
    }};
};

// Another writer may have left a piece with the same revisions, which was not merged. Such a piece
// has another time or other bounds.
bool was_merged_into(const Piece& piece, const Piece& merged, std::span<const SavedChanges> times) {
    const auto saved_until = [&](Revision last) {
        const auto found = std::ranges::lower_bound(times, last, {}, &SavedChanges::until);
        return found != times.end() && found->until == last ? &*found : nullptr;
    };
    const SavedChanges* end = saved_until(piece.last);
    return end != nullptr && end->at == piece.complete_at &&
           (piece.first == merged.first || saved_until(Revision{piece.first.value - 1}) != nullptr);
}

// After a lock-out only the pieces count that the new key has listed, so those must stay.
bool is_endorsed(const Manifest& snapshot, const Listed& listed) {
    return std::ranges::any_of(objects_of(snapshot.name, listed.objects), [](const auto& object) {
        return object.name.ends_with(endorsement_suffix);
    });
}

// `by_first`: sorted by their first revisions.
std::vector<Piece> covered_by(const Piece& merged, const std::vector<Piece>& by_first) {
    std::vector<Piece> covered;
    for (auto one = std::ranges::lower_bound(by_first, merged.first, {}, &Piece::first);
         one != by_first.end() && one->first <= merged.last; ++one)
        if (one->last <= merged.last && one->object != merged.object) covered.push_back(*one);
    return covered;
}

}  // namespace

void Merger::run(const std::string& place, const Origin& origin, const Protection& protection) {
    const std::lock_guard lock(mutex_);
    writer_ = Writer{place, origin, protection};
    if (!thread_.joinable())
        thread_ = std::jthread([this](const std::stop_token& stop) { merge_periodically(stop); });
}

void Merger::merge_periodically(const std::stop_token& stop) {
    stop_ = stop;
    bool has_warned = false;
    for (std::chrono::seconds pause = first_merge_after;; pause = merge_period) {
        std::unique_lock lock(mutex_);
        wakes_.wait_for(lock, stop, pause, [&] { return copied_since_merge_ > copies_max / 2; });
        if (stop.stop_requested()) return;
        copied_since_merge_ = 0;
        const Writer writer = *writer_;
        lock.unlock();
        const auto store = store::open_store(writer.place);
        if (!store) continue;
        // The backup itself reports a store that is away.
        const auto merged = merge(**store, writer.origin, writer.protection, clock::wall());
        if (!merged && merged.error().kind == FailureKind::refused &&
            !std::exchange(has_warned, true))
            warn_(text_of(merged.error()) + "; small files of changes stay, and nothing is lost");
        release_free_memory();
    }
}

void Merger::keep_copy(WrittenPiece written) {
    if (!written.piece.encrypted || written.piece.size > rules_.size_max.value / 2) return;
    const std::lock_guard lock(mutex_);
    copied_bytes_ += written.compressed.size();
    copied_since_merge_ += written.compressed.size();
    copies_.push_back(std::move(written));
    for (; copied_bytes_ > copies_max; copies_.pop_front())
        copied_bytes_ -= copies_.front().compressed.size();
    wakes_.notify_one();
}

std::optional<WrittenPiece> Merger::copy_of(const Piece& piece) {
    const std::lock_guard lock(mutex_);
    for (const WrittenPiece& copy : copies_)
        if (copy.piece.object == piece.object) return copy;
    return std::nullopt;
}

bool Merger::has_copy_of(const Piece& piece) {
    const std::lock_guard lock(mutex_);
    return std::ranges::any_of(copies_, [&](const WrittenPiece& copy) {
        return copy.piece.last == piece.last && copy.piece.object == piece.object &&
               copy.piece.size == piece.size;
    });
}

void Merger::drop_copies(std::span<const Piece> pieces) {
    const std::lock_guard lock(mutex_);
    std::erase_if(copies_, [&](const WrittenPiece& copy) {
        const bool is_merged = std::ranges::contains(pieces, copy.piece.object, &Piece::object);
        if (is_merged) copied_bytes_ -= copy.compressed.size();
        return is_merged;
    });
}

Result<void> Merger::merge(store::ObjectStore& store, const Origin& origin,
                           const Protection& protection, Instant now) {
    const auto listed = list_snapshots(store);
    // Credentials that may only write are enough for a backup, and then nothing is merged.
    if (!listed) return unavailable(listed.error().what, listed.error().where);
    const auto is_gone = [&](const std::string& name) {
        return !std::ranges::binary_search(listed->objects, name, {}, &store::Object::name);
    };
    std::erase_if(merged_, [&](const auto& entry) { return is_gone(entry.first); });
    std::erase_if(unmergeable_, is_gone);
    std::erase_if(settled_, is_gone);
    Result<void> deleted;
    for (const Manifest& snapshot : listed->snapshots) {
        if (!can_continue(snapshot, origin, protection) || is_endorsed(snapshot, *listed)) continue;
        const std::vector<Piece> chain = pieces_of(listed->objects, snapshot);
        QUORATE_TRY(merge_chain(store, snapshot, chain, protection, now));
        std::vector<Piece> all = all_pieces_of(listed->objects, snapshot);
        std::ranges::sort(all, {}, &Piece::first);
        for (const Piece& piece : chain)
            if (deleted && !stop_.stop_requested())
                deleted = delete_replaced(store, piece, covered_by(piece, all), now);
    }
    return deleted;
}

Result<void> Merger::merge_chain(store::ObjectStore& store, const Manifest& snapshot,
                                 const std::vector<Piece>& chain, const Protection& protection,
                                 Instant now) {
    std::vector<ChangeFile> files;
    for (const Piece& piece : chain)
        files.push_back(
            {piece.first, piece.last, piece.complete_at, Bytes{piece.size},
             !unmergeable_.contains(piece.object) && (!piece.encrypted || has_copy_of(piece))});
    for (const auto [begin, end] : plan_merges(files, now, rules_))
        if (!stop_.stop_requested())
            QUORATE_TRY(merge_pieces(store, snapshot, std::span(chain).subspan(begin, end - begin),
                                     protection, now));
    return {};
}

// The pieces that this leaves out are planned again the next time.
Result<void> Merger::merge_pieces(store::ObjectStore& store, const Manifest& snapshot,
                                  std::span<const Piece> pieces, Protection protection,
                                  Instant now) {
    ReadAhead stored(store, snapshot.encrypted ? std::span<const Piece>() : pieces, {});
    MergedContent content;
    std::size_t count = 0;
    for (; count < pieces.size() && content.unpacked < merged_unpacked_usual; ++count) {
        const Piece& piece = pieces[count];
        const auto copy = piece.encrypted ? copy_of(piece) : std::nullopt;
        if (stop_.stop_requested() || (piece.encrypted && !copy)) return {};
        // Each snapshot may have a key of its own for drills.
        if (copy) protection.recipients = copy->recipients;
        const auto bytes = copy ? Result<std::string>(copy->compressed) : stored.next();
        const auto added = bytes ? content.add(piece, *bytes) : std::unexpected(bytes.error());
        if (added) continue;
        if (added.error().kind != FailureKind::refused) return added;
        unmergeable_.insert(piece.object);
        return {};
    }
    if (count == 1) {
        unmergeable_.insert(pieces.front().object);
        return {};
    }
    pieces = pieces.first(count);
    std::string compressed = QUORATE_TRY(content.finish());
    WrittenPiece written = QUORATE_TRY(put_piece(store, snapshot, pieces.front().first,
                                                 {pieces.back().last, pieces.back().complete_at},
                                                 std::move(compressed), protection));
    if (content.unpacked >= merged_unpacked_usual) unmergeable_.insert(written.piece.object);
    merged_[written.piece.object] = {now, written.piece.sha256, std::move(content.times)};
    drop_copies(pieces);
    keep_copy(std::move(written));
    return {};
}

Result<void> Merger::delete_replaced(store::ObjectStore& store, const Piece& merged,
                                     std::span<const Piece> covered, Instant now) {
    if (covered.empty()) merged_.erase(merged.object);
    if (covered.empty() || settled_.contains(merged.object)) return {};
    const Instant seen_at = merged_.try_emplace(merged.object, now).first->second.seen_at;
    if (now < seen_at + rules_.deletion_delay) return {};
    const auto times = verified_times(store, merged);
    if (!times && times.error().kind == FailureKind::refused) settled_.insert(merged.object);
    if (!times) return std::unexpected(times.error());
    QUORATE_TRY(in_parallel(covered.size(), [&](std::size_t i) {
        return was_merged_into(covered[i], merged, *times) ? store.remove(covered[i].object)
                                                           : Result<void>();
    }));
    if (std::ranges::none_of(
            covered, [&](const Piece& one) { return was_merged_into(one, merged, *times); }))
        settled_.insert(merged.object);
    return {};
}

// None: the piece is encrypted, and an earlier run has written it.
Result<std::vector<SavedChanges>> Merger::verified_times(store::ObjectStore& store,
                                                         const Piece& merged) const {
    if (!merged.encrypted) return times_in(store, merged, {});
    const Merged& own = merged_.at(merged.object);
    if (own.sha256.empty()) return {};
    if (QUORATE_TRY(verify_stored(store, merged)) != own.sha256)
        return refused("is damaged: it differs from what was written", merged.object);
    return own.times;
}

}  // namespace quorate::backup
