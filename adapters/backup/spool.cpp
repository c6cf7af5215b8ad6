#include "adapters/backup/spool.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "adapters/backup/manifest.hpp"
#include "adapters/backup/tail.hpp"
#include "adapters/base/file_writer.hpp"
#include "adapters/base/files.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/json/codec.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/json/text.hpp"
#include "core/rules/backup/queue.hpp"

namespace quorate::backup {
namespace {

struct WrittenPosition {
    Position position;
    std::string manifest;  // of its snapshot
};

}  // namespace
}  // namespace quorate::backup

template <>
struct quorate::JsonFields<quorate::backup::WrittenPosition> {
    static void of(auto& field, auto& x) {
        field("snapshot", x.manifest);
        field("revision", x.position.reached);
        field("last", x.position.last);
        field("stored_until_us", x.position.stored_until);
        field("store", x.position.store, may_be_missing);
    }
};

namespace quorate::backup {
namespace {

namespace fs = std::filesystem;

constexpr Span patience = hours(24 * 14);  // with a store that lacks a snapshot

Result<void> ignore(std::string_view) { return {}; }

// Before changes are held back or deleted, the list has to confirm that the object is missing.
Result<bool> has(store::ObjectStore& store, const std::string& name) {
    const auto read = store.read(name, ignore);
    if (read) return true;
    if (read.error().kind != FailureKind::refused) return std::unexpected(read.error());
    const auto all = QUORATE_TRY(store.objects());
    return std::any_of(all.begin(), all.end(), [&](const auto& one) { return one.name == name; });
}

Result<std::uint64_t> copy(store::ObjectStore& from, const std::string& name,
                           store::ObjectStore& to) {
    auto upload = to.create(name);
    if (!upload) {
        const auto there = has(to, name);  // perhaps only an earlier answer was lost
        if (there && *there) return 0;
        return std::unexpected(upload.error());
    }
    std::uint64_t size = 0;
    auto copied = from.read(name, [&](std::string_view bytes) {
        size += bytes.size();
        return (*upload)->write(bytes);
    });
    if (copied) copied = (*upload)->finish();
    if (!copied) return std::unexpected(copied.error());
    return size;
}

// An encrypted one cannot be looked into, and a note is text.
Result<void> check(store::ObjectStore& files, const Piece& piece) {
    revisions::LeaseTimes ignored;
    if (piece.encrypted || piece.first == Revision{}) return files.read(piece.object, ignore);
    return read_piece(
        files, piece, {}, [](const etcd::Change&) {}, ignored);
}

// The name of a snapshot has one dot: 20261221T232049.909Z-r7.
std::string snapshot_before(const std::string& piece) {
    return piece.substr(0, piece.find('.', piece.find('.') + 1));
}

// A note that users have changed travels as a piece without revisions, so it is sent first.
std::optional<Piece> spooled_piece(const store::Object& object, const std::string& snapshot) {
    if (users_changed_at({object}, snapshot)) return Piece{object.name, {}, {}, {}};
    return piece_of(object.name, snapshot);
}

// By snapshot, the oldest first.
using Pieces = std::map<std::string, std::vector<Piece>>;

Pieces pieces_among(const std::vector<store::Object>& objects) {
    Pieces all;
    for (const store::Object& object : objects) {
        const std::string snapshot = snapshot_before(object.name);
        if (auto piece = spooled_piece(object, snapshot))
            all[snapshot].push_back(std::move(*piece));
    }
    for (auto& [snapshot, pieces] : all)
        std::sort(pieces.begin(), pieces.end(),
                  [](const Piece& a, const Piece& b) { return a.first < b.first; });
    return all;
}

// The records of each revision that `within` has too.
Result<std::map<Revision, std::string>> records_in(store::ObjectStore& store, const Piece& piece,
                                                   const Piece& within) {
    std::map<Revision, std::string> records;
    revisions::LeaseTimes ignored;
    const auto add = [&](const etcd::Change& change) {
        if (change.revision >= within.first && change.revision <= within.last)
            records[change.revision] += change.record;
    };
    QUORATE_TRY(read_piece(store, piece, {}, add, ignored));
    return records;
}

struct Comparison {
    bool may_mix = false;      // a restore may join the piece with changes of another history
    Revision differs_at = {};  // zero: no difference was seen
};

// The writes that a cluster has lost may also follow a later snapshot.
bool is_later_in_timeline(const std::string& snapshot, const std::string& than) {
    const auto later = snapshot_of(snapshot), earlier = snapshot_of(than);
    return later && earlier && snapshot > than &&
           later->parts.timeline_tag == earlier->parts.timeline_tag;
}

// `piece` is in `files`; `stored` are the pieces of `store`.
Result<Comparison> compare_with_store(store::ObjectStore& files, const Piece& piece,
                                      store::ObjectStore& store, const Pieces& stored) {
    const std::string base = snapshot_before(piece.object);
    const auto overlaps = [&](const Piece& other) {
        return piece.first != Revision{} && other.object != piece.object &&
               other.last >= piece.first && other.first <= piece.last;
    };
    for (const auto& [snapshot, pieces] : stored) {
        if (snapshot != base && (piece.encrypted || !is_later_in_timeline(snapshot, base)))
            continue;
        for (const Piece& other : pieces) {
            if (!overlaps(other)) continue;
            if (piece.encrypted) return Comparison{.may_mix = true};
            const auto theirs = records_in(store, other, piece);
            if (!theirs && theirs.error().kind != FailureKind::refused)
                return std::unexpected(theirs.error());
            if (!theirs && snapshot == base) return Comparison{.may_mix = true};
            const auto own = records_in(files, piece, other);
            if (!theirs || !own) continue;
            for (const auto& [revision, records] : *own)
                if (theirs->contains(revision) && theirs->at(revision) != records)
                    return Comparison{true, revision};
        }
    }
    return Comparison{};
}

bool has_file_of(const fs::path& directory, const std::string& snapshot) {
    return std::ranges::any_of(names_in(directory).value_or(std::vector<std::string>()),
                               [&](const auto& name) { return snapshot_before(name) == snapshot; });
}

std::vector<store::Object> files_in_spool(const fs::path& directory) {
    const auto files = store::open_store(directory);
    return files ? (*files)->objects().value_or(std::vector<store::Object>())
                 : std::vector<store::Object>();
}

QueuedChain queued_chain(const Manifest& snapshot, const std::vector<Piece>& queued,
                         const Listed& listed) {
    const std::vector<Piece> stored = pieces_of(listed.objects, snapshot);
    const auto is_later = [&](const Manifest& one) {
        return one.origin.lineage == snapshot.origin.lineage && one.name > snapshot.name;
    };
    return {.queued_until = std::ranges::max(queued, {}, &Piece::last).last,
            .stored_until = stored.empty() ? snapshot.content.revision : stored.back().last,
            .has_later_snapshot = std::ranges::any_of(listed.snapshots, is_later)};
}

class StoreWithSpool final : public store::ObjectStore {
  public:
    StoreWithSpool(std::unique_ptr<ObjectStore> store, std::unique_ptr<ObjectStore> spool)
        : store_(std::move(store)), spool_(std::move(spool)) {}

    Result<std::vector<store::Object>> objects() override {
        auto all = store_->objects();
        if (!all) return all;
        const auto spooled = QUORATE_TRY(spool_->objects());
        std::set<std::string> stored;
        for (const store::Object& one : *all)
            stored.insert(one.name);
        const auto agreeing = QUORATE_TRY(agreeing_with(pieces_among(*all), pieces_among(spooled)));
        for (const store::Object& one : spooled) {
            const std::string snapshot = snapshot_before(one.name);
            if (!agreeing.contains(one.name) || stored.contains(one.name) ||
                !stored.contains(manifest_object(snapshot)))
                continue;
            waiting_.insert(one.name);
            all->push_back(one);
        }
        std::sort(all->begin(), all->end(),
                  [](const auto& a, const auto& b) { return a.name < b.name; });
        return all;
    }
    Result<void> read(const std::string& name, const store::Sink& to) override {
        return (waiting_.contains(name) ? spool_ : store_)->read(name, to);
    }
    Result<std::unique_ptr<store::Upload>> create(const std::string& name) override {
        return store_->create(name);
    }
    Result<void> remove(const std::string& name) override { return store_->remove(name); }

  private:
    // The names of the pieces that Spool::send() would not set aside.
    Result<std::set<std::string>> agreeing_with(const Pieces& stored, const Pieces& spooled) {
        std::set<std::string> names;
        for (const auto& [snapshot, pieces] : spooled)
            for (const Piece& piece : pieces) {
                const auto found = QUORATE_TRY(compare_with_store(*spool_, piece, *store_, stored));
                if (found.may_mix) break;
                names.insert(piece.object);
            }
        return names;
    }

    std::unique_ptr<ObjectStore> store_;
    std::unique_ptr<ObjectStore> spool_;
    std::set<std::string> waiting_;  // listed, and only in the spool
};

}  // namespace

void Spool::tidy() const {
    const auto names = names_in(pieces_);
    std::error_code ignored;
    for (const std::string& name : names ? *names : std::vector<std::string>())
        if (name.ends_with(".part")) fs::remove(pieces_ / name, ignored);
}

Result<std::unique_ptr<store::ObjectStore>> Spool::open() const {
    QUORATE_TRY(make_directory(pieces_));
    QUORATE_TRY(check_room(pieces_, limits_.left));
    if (size() >= limits_.size) return unavailable("is full", pieces_);
    return store::open_store(pieces_);
}

std::uint64_t Spool::size() const { return allocated_below(pieces_).value_or(0); }

// Each agent asks every second, so this opens no store while the directory is empty.
std::uint64_t Spool::unsent() const {
    if (names_in(pieces_).value_or(std::vector<std::string>()).empty()) return 0;
    std::uint64_t bytes = 0;
    for (const store::Object& one : files_in_spool(pieces_))
        if (spooled_piece(one, snapshot_before(one.name))) bytes += one.size;
    return bytes;
}

Result<Spool::Sent> Spool::send(store::ObjectStore& to, const std::string& snapshot,
                                bool compares) const {
    return send_all_but({}, to, snapshot, compares);
}

Result<Spool::Sent> Spool::send_beside_writer(store::ObjectStore& to) const {
    const auto listed = list_snapshots(to);
    // With a key that may only write, each writer begins with a snapshot of its own.
    if (!listed && listed.error().kind == FailureKind::refused) return send(to, "");
    if (!listed) return std::unexpected(listed.error());
    std::set<std::string> held;
    for (const auto& [name, pieces] : pieces_among(files_in_spool(pieces_))) {
        const auto snapshot = std::ranges::find(listed->snapshots, name, &Manifest::name);
        if (snapshot != listed->snapshots.end() &&
            !may_send_left_queue(queued_chain(*snapshot, pieces, *listed)))
            held.insert(name);
    }
    Sent sent = QUORATE_TRY(send_all_but(held, to, "", false));
    for (const std::string& name : held)
        sent.left.push_back({FailureKind::refused,
                             "are held back until the backup has stored the same revisions, or a "
                             "new snapshot",
                             "changes after " + name});
    return sent;
}

Result<Spool::Sent> Spool::send_all_but(const std::set<std::string>& held, store::ObjectStore& to,
                                        const std::string& snapshot, bool compares) const {
    const auto files = store::open_store(pieces_);
    Pieces all = files ? (*files)->objects().transform(pieces_among).value_or(Pieces()) : Pieces();
    if (!snapshot.empty()) all[snapshot];  // also without pieces
    Sent sent;
    for (const auto& [base, pieces] : all) {
        if (held.contains(base)) continue;
        const auto there = QUORATE_TRY(has(to, manifest_object(base)));
        if (base == snapshot) sent.lacks_snapshot = !there;
        if (!there) {
            // Perhaps its disk is not mounted.
            const bool is_kept = !is_older(base, clock::wall() - patience);
            for (const Piece& piece : pieces)
                if (!is_kept) static_cast<void>((*files)->remove(piece.object).has_value());
            if (!pieces.empty())
                sent.left.push_back({FailureKind::refused,
                                     is_kept
                                         ? "are held back until the store has this snapshot again"
                                         : "were deleted, because the store lacks the snapshot",
                                     "changes after " + base});
            continue;
        }
        Pieces stored;
        bool differs = false;
        if (!pieces.empty() && (compares || base != snapshot)) {
            // Credentials may allow a backup to write only.
            const auto objects = to.objects();
            if (!objects && objects.error().kind != FailureKind::refused)
                return std::unexpected(objects.error());
            if (objects) stored = pieces_among(*objects);
            differs = has_file_of(set_aside_, base);
        }
        for (const Piece& piece : pieces) {
            const fs::path file = pieces_ / piece.object;
            if (auto good = check(**files, piece); !good) {
                sent.left.push_back(good.error());
                sent.has_hole |= base == snapshot;
                static_cast<void>(move_durably(file, file.string() + ".damaged").has_value());
                continue;
            }
            if (!differs) {
                const auto found = QUORATE_TRY(compare_with_store(**files, piece, to, stored));
                differs = found.may_mix;
                if (base == snapshot) sent.differs_at = found.differs_at;
            }
            if (differs) {
                QUORATE_TRY(make_directory(set_aside_));
                QUORATE_TRY(move_durably(file, set_aside_ / piece.object));
                sent.contradicts |= base == snapshot;
                sent.left.push_back(
                    {FailureKind::refused,
                     "were set aside in " + set_aside_.string() +
                         ", because the store has other objects for their revisions",
                     "changes after " + base});
                continue;
            }
            const auto size = QUORATE_TRY(copy(**files, piece.object, to));
            sent.size += size;
            if (auto removed = (*files)->remove(piece.object); !removed)
                sent.left.push_back(removed.error());
        }
    }
    return sent;
}

std::unique_ptr<store::ObjectStore> Spool::laid_over(
    std::unique_ptr<store::ObjectStore> store) const {
    auto files = store::open_store(pieces_);
    if (!files) return store;  // no backup has run here
    return std::make_unique<StoreWithSpool>(std::move(store), std::move(*files));
}

// Not synced: a crash of the machine may lose it, and costs no more than a new snapshot. But
// from an old position encrypted changes would be read twice, and send() would set them aside.
void Spool::note(const Position& position) const {
    const WrittenPosition written{position, to_json(position.snapshot)};
    auto file = FileWriter::create(position_, position_.string() + ".new");
    if (file && (*file)->write(json_line(encoded(written))))
        std::ignore = position.snapshot.encrypted ? (*file)->finish() : (*file)->finish_unsynced();
}

std::optional<Position> Spool::noted() const {
    const auto text = read_file(position_);
    if (!text || !*text) return std::nullopt;
    auto written = decoded_strictly<WrittenPosition>(parse_json(**text), position_);
    if (!written) return std::nullopt;
    const auto snapshot = parse_manifest(written->manifest, position_);
    if (!snapshot) return std::nullopt;
    written->position.snapshot = *snapshot;
    return written->position;
}

std::optional<Position> Spool::noted_for(const std::string& store) const {
    auto position = noted();
    return position && position->store == store ? position : std::nullopt;
}

}  // namespace quorate::backup
