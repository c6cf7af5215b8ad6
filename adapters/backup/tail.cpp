#include "adapters/backup/tail.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "adapters/backup/candidates.hpp"
#include "adapters/backup/deletion.hpp"
#include "adapters/backup/packed.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/number.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/disk/bytes.hpp"
#include "adapters/revisions/merge.hpp"

namespace quorate::backup {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view piece_suffix = ".tail.zst";
constexpr std::string_view age_suffix = ".age";
// A writer ends a piece at 4 MiB, but only between two answers of etcd. In bytes, packed or not.
constexpr std::uint64_t piece_max = 512 << 20;

// A piece is a row of entries, each: kind (1 byte), two numbers (8 bytes each, little-endian), the
// length of a text (4 bytes) and the text.
enum class Entry : char {
    put = 'p',    // revision, number within it, record
    erase = 'd',  // the same
    lease = 'l',  // id, granted seconds
    end = 'e',    // count of the entries before it
};
constexpr std::size_t entry_header = 1 + 8 + 8 + 4;
constexpr std::uint32_t text_max = 64 << 20;
constexpr std::int64_t lease_seconds_max = 9'000'000'000;  // etcd v3.6 lessor.go MaxLeaseTTL

void append(std::string& bytes, std::uint64_t number, std::size_t size) {
    for (std::size_t i = 0; i < size; ++i)
        bytes += static_cast<char>(number >> (8 * i));
}

std::string entry(Entry kind, std::int64_t first, std::int64_t second, std::string_view text) {
    std::string bytes(1, static_cast<char>(kind));
    append(bytes, static_cast<std::uint64_t>(first), 8);
    append(bytes, static_cast<std::uint64_t>(second), 8);
    append(bytes, text.size(), 4);
    return bytes.append(text);
}

// Splits a stream of bytes into entries.
class EntryReader {
  public:
    using See =
        std::function<void(Entry kind, std::int64_t first, std::int64_t second, std::string text)>;
    EntryReader(std::string object, See see) : object_(std::move(object)), see_(std::move(see)) {}

    Result<void> take(std::string_view bytes) {
        rest_ += bytes;
        std::size_t at = 0;
        while (rest_.size() - at >= entry_header) {
            const std::string_view head = std::string_view(rest_).substr(at);
            const auto size = static_cast<std::uint32_t>(disk::load_le32(head.substr(17)));
            if (size > text_max || ended_) return refused("is damaged", object_);
            if (head.size() < entry_header + size) break;
            QUORATE_TRY(see(head, size));
            at += entry_header + size;
        }
        rest_.erase(0, at);
        return {};
    }
    Result<void> finish() const {
        if (!ended_ || !rest_.empty()) return refused("is truncated", object_);
        return {};
    }

  private:
    Result<void> see(std::string_view head, std::size_t size) {
        const auto kind = static_cast<Entry>(head[0]);
        const auto first = static_cast<std::int64_t>(disk::load_le64(head.substr(1)));
        const auto second = static_cast<std::int64_t>(disk::load_le64(head.substr(9)));
        switch (kind) {
            case Entry::end:
                if (first != count_) return refused("is damaged: entries are missing", object_);
                ended_ = true;
                return {};
            case Entry::lease:
                if (second < 0 || second > lease_seconds_max) return refused("is damaged", object_);
                [[fallthrough]];
            case Entry::put:
            case Entry::erase:
                ++count_;
                see_(kind, first, second, std::string(head.substr(entry_header, size)));
                return {};
        }
        return refused("was written by a newer release of quorate", object_);
    }

    std::string object_;
    See see_;
    std::string rest_;
    std::int64_t count_ = 0;
    bool ended_ = false;
};

std::optional<std::int64_t> positive_number(std::string_view text) {
    const auto number = parse_number<std::int64_t>(text);
    return number > 0 ? number : std::nullopt;
}

// The parts of FIRST-LAST.STAMP.tail.zst[.age]
std::optional<Piece> parse_piece(std::string_view name) {
    Piece piece;
    piece.encrypted = name.ends_with(age_suffix);
    if (piece.encrypted) name.remove_suffix(age_suffix.size());
    if (!name.ends_with(piece_suffix)) return std::nullopt;
    name.remove_suffix(piece_suffix.size());
    const std::size_t dot = name.find('.');
    const std::string_view range = name.substr(0, dot);
    const std::size_t dash = range.find('-');
    if (dot == std::string_view::npos || dash == std::string_view::npos) return std::nullopt;
    const auto first = positive_number(range.substr(0, dash));
    const auto last = positive_number(range.substr(dash + 1));
    const auto at = parse_utc(std::string(name.substr(dot + 1)));
    if (!first || !last || !at || *last < *first) return std::nullopt;
    piece.first = Revision{*first};
    piece.last = Revision{*last};
    piece.complete_at = *at;
    return piece;
}

// Between two pieces of a backup that runs while clients write. After a longer time, the next piece
// may have changes that were made while no backup ran.
constexpr Span usual_delay = seconds(5);

Point point_of(const Listed& listed, const Stretch& stretch) {
    const Manifest& snapshot = listed.snapshots[stretch.backup];
    Point whole{snapshot, snapshot.content.revision, {}, {}, pieces_of(listed.objects, snapshot)};
    if (!whole.pieces.empty()) whole.revision = whole.pieces.back().last;
    if (has_piece_after(whole.revision, listed.objects, snapshot))
        whole.note = "changes after revision " + std::to_string(whole.revision.value) +
                     " are missing, so later changes cannot be used";
    return point_at(whole, stretch.until);
}

// A state that was found, and what a person should know about it.
struct FoundState {
    Stretch state;
    std::string note = {};
};

Result<FoundState> find_time(const Listed& listed, std::span<const StoredBackup> backups,
                             const Past& past, Instant time) {
    const auto state = state_at(backups, past, time);
    if (!state) {
        Instant oldest = backups[past.front().backup].taken_at;
        for (const Stretch& one : past)
            oldest = std::min(oldest, backups[one.backup].taken_at);
        return refused("has no snapshot of this cluster from before " + utc_text(time) +
                           "; its oldest is from " + utc_text(oldest),
                       "the store");
    }
    const Instant complete_at = point_of(listed, *state).complete_at;
    const TimeCoverage coverage = coverage_until(backups, past, *state, time);
    if (coverage == TimeCoverage::gap)
        return refused("does not show the state at " + utc_text(time) +
                           ": the nearest before it is from " + utc_text(complete_at) +
                           ", and the cluster may have been written to or restored in between; to "
                           "use that state, give --revision " +
                           std::to_string(state->until.value) + " instead of the time",
                       "the store");
    if (coverage == TimeCoverage::open_end)
        return FoundState{*state, "its last change before that time is from " +
                                      utc_text(complete_at) +
                                      "; if clients wrote in between, those writes are missing"};
    const auto& changes = backups[state->backup].changes;
    const auto later = std::ranges::find_if(
        changes, [&](const SavedChanges& saved) { return saved.until > state->until; });
    if (later == changes.end()) return FoundState{*state};
    // A change has no time of its own: only the time at which its piece was saved is known.
    if (later->at <= time + saving_delay)
        return FoundState{*state, "the changes that were saved at " + utc_text(later->at) +
                                      " are left out, although some may be older than --at; to "
                                      "include all of them, also the later ones, use --revision " +
                                      std::to_string(later->until.value)};
    if (time < complete_at + usual_delay) return FoundState{*state};
    return FoundState{*state, "this is the state as of " + utc_text(complete_at) +
                                  "; the next restore point is " + utc_text(later->at) +
                                  ", and may have changes from before --at"};
}

Result<FoundState> find_revision(std::span<const StoredBackup> backups, const Past& past,
                                 Revision revision) {
    if (const auto state = state_at(backups, past, revision)) return FoundState{*state};
    Revision nearest;
    for (const Stretch& one : past)
        if (one.until < revision) nearest = std::max(nearest, one.until);
    return refused("has no restore point at revision " + std::to_string(revision.value) +
                       (nearest == Revision{}
                            ? ""
                            : "; the closest earlier revision is " + std::to_string(nearest.value)),
                   "the store");
}

Result<FoundState> find_deletion(store::ObjectStore& store, const Listed& listed,
                                 std::span<const StoredBackup> backups, Past past,
                                 const Moment& moment, const fs::path& private_key,
                                 const fs::path& workplace) {
    const Point newest = point_of(listed, past.front());
    std::ranges::stable_sort(past, {}, [&](const Stretch& one) {
        return std::pair(one.age, -backups[one.backup].first.value);
    });
    std::vector<Point> stretches;
    for (const Stretch& one : past)
        stretches.push_back(point_of(listed, one));
    const auto before =
        QUORATE_TRY(before_deletion(store, stretches, moment, private_key, workplace));
    if (!before) return std::unexpected(no_deletion(moment, newest));
    // A later snapshot of the same timeline may have this revision too, and newer users.
    const std::size_t age = std::ranges::find(past, before->snapshot.name, [&](const auto& one) {
                                return backups[one.backup].snapshot;
                            })->age;
    std::erase_if(past, [&](const Stretch& one) { return one.age != age; });
    return FoundState{*state_at(backups, past, before->revision), before->note};
}

FoundState snapshot_alone(const StoredBackup& backup, Stretch state) {
    state.until = backup.first;
    if (backup.changes.empty()) return {state};
    return {state,
            "the " + std::to_string(backup.reach().value - backup.first.value) +
                " changes after this snapshot are left out; to include them, add --revision " +
                std::to_string(backup.reach().value)};
}

// Of the changes that lead from a snapshot to a revision. Pieces may repeat some.
class ChangesDigest {
  public:
    explicit ChangesDigest(const Point& point)
        : last_{point.snapshot.content.revision.value, INT64_MAX}, until_(point.revision) {
        hash_.add(point.snapshot.sha256);
    }
    void add(const etcd::Change& change) {
        const revisions::Place place = revisions::key_of(change).place;
        if (place <= last_ || change.revision > until_) return;
        last_ = place;
        leases_.insert(change.lease);
        hash_.add(entry(change.deletes ? Entry::erase : Entry::put, place.main, place.sub,
                        change.record));
    }
    std::string finish(const revisions::LeaseTimes& granted) {
        for (const auto& [id, time] : granted)
            if (leases_.contains(id)) hash_.add(entry(Entry::lease, id, time.us, ""));
        return hex_of(hash_.finish());
    }

  private:
    Sha256 hash_;
    revisions::Place last_;
    Revision until_;
    std::set<std::int64_t> leases_;
};

}  // namespace

Result<std::uint64_t> write_piece(store::ObjectStore& store, const Manifest& snapshot,
                                  const std::vector<etcd::Change>& changes,
                                  const revisions::LeaseTimes& leases, Instant complete_at,
                                  const Protection& protection) {
    const std::string name = snapshot.name + "." + std::to_string(changes.front().revision.value) +
                             "-" + std::to_string(changes.back().revision.value) + "." +
                             utc_stamp_ms(complete_at) + std::string(piece_suffix) +
                             std::string(protection.recipients.empty() ? "" : age_suffix);
    const auto give = [&](const store::Sink& to) -> Result<void> {
        for (const auto& [id, granted] : leases)
            QUORATE_TRY(to(entry(Entry::lease, id, granted.us / 1'000'000, "")));
        for (const etcd::Change& change : changes) {
            const Entry kind = change.deletes ? Entry::erase : Entry::put;
            const std::string bytes =
                entry(kind, change.revision.value, change.number, change.record);
            QUORATE_TRY(to(bytes));
        }
        return to(
            entry(Entry::end, static_cast<std::int64_t>(changes.size() + leases.size()), 0, ""));
    };
    const auto put =
        QUORATE_TRY(put_packed(store, name, protection.recipients, give, protection.signing_key));
    return put.size;
}

std::optional<Piece> piece_of(const std::string& object, const std::string& snapshot) {
    if (!object.starts_with(snapshot + ".")) return std::nullopt;
    auto piece = parse_piece(std::string_view(object).substr(snapshot.size() + 1));
    if (piece) piece->object = object;
    return piece;
}

std::vector<Piece> all_pieces_of(const std::vector<store::Object>& objects,
                                 const Manifest& snapshot) {
    std::vector<Piece> all;
    for (const store::Object& object : objects_of(snapshot.name, objects))
        if (auto piece = piece_of(object.name, snapshot.name);
            piece && piece->encrypted == snapshot.encrypted) {
            piece->signer = snapshot.written_by();
            if (snapshot.endorsement) {
                const auto endorsed = snapshot.endorsement->pieces.find(object.name);
                if (endorsed == snapshot.endorsement->pieces.end()) continue;
                piece->sha256 = endorsed->second;
            }
            all.push_back(std::move(*piece));
        }
    return all;
}

std::vector<Piece> pieces_of(const std::vector<store::Object>& objects, const Manifest& snapshot) {
    std::vector<Piece> all = all_pieces_of(objects, snapshot);
    std::sort(all.begin(), all.end(), [](const Piece& a, const Piece& b) {
        return std::pair(a.last, a.complete_at) < std::pair(b.last, b.complete_at);
    });
    std::vector<Piece> row;
    Revision reached = snapshot.content.revision;
    for (Piece& piece : all) {
        if (piece.last <= reached) continue;
        if (piece.first.value > reached.value + 1) continue;  // a longer one may follow
        reached = piece.last;
        row.push_back(std::move(piece));
    }
    return row;
}

Result<std::string> verify_stored(store::ObjectStore& store, const Piece& piece) {
    return verify_packed(store,
                         {piece.object, piece.encrypted, piece.sha256, 0, piece_max, piece.signer});
}

Result<void> read_piece(store::ObjectStore& store, const Piece& piece, const fs::path& private_key,
                        const std::function<void(const etcd::Change&)>& see,
                        revisions::LeaseTimes& leases) {
    EntryReader reader(piece.object,
                       [&](Entry kind, std::int64_t first, std::int64_t second, std::string text) {
                           if (kind == Entry::lease) {
                               leases[first] = seconds(second);
                               return;
                           }
                           etcd::Change change;
                           change.revision = Revision{first};
                           change.number = second;
                           change.deletes = kind == Entry::erase;
                           change.key = revisions::user_key(text);
                           change.lease = revisions::lease_of(text);
                           change.record = std::move(text);
                           see(change);
                       });
    auto read = read_packed(
        store, {piece.object, piece.encrypted, piece.sha256, piece_max, piece_max, piece.signer},
        private_key, [&](std::string_view bytes) { return reader.take(bytes); });
    return read ? reader.finish() : read;
}

Point point_at(const Point& stretch, Revision revision) {
    Point point{stretch.snapshot, revision, stretch.snapshot.taken_at, {}};
    Revision reached = stretch.snapshot.content.revision;
    for (const Piece& piece : stretch.pieces) {
        if (reached >= revision) break;
        reached = piece.last;
        point.complete_at = piece.complete_at;
        point.pieces.push_back(piece);
    }
    if (revision == stretch.revision) point.note = stretch.note;
    return point;
}

Result<Point> find_point(store::ObjectStore& store, const Listed& listed, const Moment& moment,
                         const fs::path& private_key, const fs::path& workplace,
                         const BackupRequest& request) {
    const std::vector<StoredBackup> backups = stored_backups(listed);
    const auto chosen = choose_past(backups, request);
    if (const auto* undecided = std::get_if<Undecided>(&chosen))
        return refused(describe(*undecided, store, listed, request, private_key), "the store");
    const Past& past = std::get<Past>(chosen);
    const bool wants_newest = moment == Moment{} && request.snapshot.empty();
    const FoundState found =
        QUORATE_TRY(!moment.deleted_key.empty()     ? find_deletion(store, listed, backups, past,
                                                                    moment, private_key, workplace)
                    : moment.time != Instant{}      ? find_time(listed, backups, past, moment.time)
                    : moment.revision != Revision{} ? find_revision(backups, past, moment.revision)
                    : wants_newest                  ? FoundState{past.front()}
                                   : snapshot_alone(backups[past.front().backup], past.front()));
    Point point = point_of(listed, found.state);
    if (!found.note.empty()) point.note = found.note;
    point.ancestry = fork_from(backups, found.state);
    point.highest_related = highest_related_revision(backups, found.state);
    // Users that changed after the last key did belong to the newest state, but to no revision.
    const auto changed = users_changed_at(listed.objects, point.snapshot.name);
    point.has_stale_users = has_stale_users(backups, found.state) ||
                            (changed && (wants_newest || *changed < point.revision));
    return point;
}

Result<std::string> fetch_point(store::ObjectStore& store, const Point& point, const fs::path& to,
                                const fs::path& private_key, const fs::path& changes) {
    ChangesDigest digest(point);
    if (point.revision == point.snapshot.content.revision) {
        QUORATE_TRY(fetch_snapshot(store, point.snapshot, to, private_key));
        return digest.finish({});
    }
    // The file appears under its name only when all changes are in it.
    const Scratch base(to.string() + ".base");
    QUORATE_TRY(fetch_snapshot(store, point.snapshot, base.path(), private_key));
    revisions::Merge merge(changes.empty() ? base.path() : changes, point.snapshot.content.revision,
                           point.revision);
    if (changes.empty()) QUORATE_TRY(merge.begin());
    revisions::LeaseTimes leases;
    // Running members may use this disk too, and no manifest bounds the size of the changes.
    Result<void> room;
    std::uint64_t unchecked = 0;  // in bytes
    for (const Piece& piece : point.pieces) {
        const auto add = [&](const etcd::Change& change) {
            if ((unchecked += change.record.size()) > text_max && room)
                room = check_room(to, 4 * std::exchange(unchecked, 0));
            if (!room) return;
            merge.add(change);
            digest.add(change);
        };
        if (auto read = read_piece(store, piece, private_key, add, leases); !read || !room)
            return std::unexpected(room ? read.error() : room.error());
    }
    if (auto merged = merge.finish(leases); !merged)
        return failure_of(merged.error().cause, merged.error().what, point.snapshot.name);
    std::error_code error;
    fs::rename(base.path(), to, error);
    if (error) return failed("rename", error.value(), to);
    return digest.finish(leases);
}

bool has_piece_after(Revision revision, const std::vector<store::Object>& objects,
                     const Manifest& snapshot) {
    return std::ranges::any_of(objects_of(snapshot.name, objects), [&](const auto& object) {
        const auto piece = piece_of(object.name, snapshot.name);
        return piece && piece->last > revision &&
               (!snapshot.endorsement || snapshot.endorsement->pieces.contains(object.name));
    });
}

}  // namespace quorate::backup
