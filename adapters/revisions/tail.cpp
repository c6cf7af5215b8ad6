#include "adapters/revisions/tail.hpp"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/disk/bytes.hpp"
#include "adapters/revisions/deletion.hpp"
#include "adapters/revisions/merge.hpp"
#include "adapters/revisions/packed.hpp"

namespace quorate::revisions {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view piece_suffix = ".tail.zst";
constexpr std::string_view age_suffix = ".age";
constexpr std::string_view half_suffix = ".part";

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
            if (auto seen = see(head, size); !seen) return seen;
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

std::optional<std::int64_t> parse_number(std::string_view text) {
    std::int64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc() || end != text.data() + text.size() || number <= 0)
        return std::nullopt;
    return number;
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
    const auto first = parse_number(range.substr(0, dash));
    const auto last = parse_number(range.substr(dash + 1));
    const auto at = parse_utc(std::string(name.substr(dot + 1)));
    if (!first || !last || !at || *last < *first) return std::nullopt;
    piece.first = Revision{*first};
    piece.last = Revision{*last};
    piece.complete_at = *at;
    return piece;
}

// Between a write and the time that its piece has, unless the store was away.
constexpr Span usual_delay = seconds(70);

// A snapshot with the pieces that follow it without a hole.
struct Chain {
    const Manifest* snapshot;
    std::vector<Piece> pieces;
    bool is_cut = false;  // there are pieces behind a hole

    Revision first() const { return snapshot->content.revision; }
    Revision last() const { return pieces.empty() ? first() : pieces.back().last; }
    Point at(Revision revision) const {
        Point point = point_at({*snapshot, last(), {}, {}, pieces}, revision);
        if (is_cut && revision == last())
            point.note = "changes after revision " + std::to_string(revision.value) +
                         " are missing, so later changes cannot be used";
        return point;
    }
    // The newest point up to this time.
    Point until(Instant time) const {
        Revision reached = first();
        for (const Piece& piece : pieces)
            if (piece.complete_at <= time) reached = piece.last;
        Point point = at(reached);
        const auto later = std::find_if(pieces.begin(), pieces.end(),
                                        [&](const Piece& piece) { return piece.last > reached; });
        if (later != pieces.end() && time >= point.complete_at + usual_delay)
            point.note = "this is the state as of " + utc_text(point.complete_at) +
                         "; the next restore point is " + utc_text(later->complete_at);
        if (reached == last())
            point.note = "the newest change before that time is from " +
                         utc_text(point.complete_at) + "; any later writes are missing";
        return point;
    }
};

Chain chain_of(const std::vector<store::Object>& objects, const Manifest& snapshot) {
    Chain chain{&snapshot, pieces_of(objects, snapshot)};
    const auto own = objects_of(snapshot.name, objects);
    chain.is_cut = std::any_of(own.begin(), own.end(), [&](const store::Object& object) {
        const auto piece = piece_of(object.name, snapshot.name);
        return piece && piece->last > chain.last();
    });
    return chain;
}

// Of those chains of the newest cluster and epoch, the point of the latest time: a newer snapshot
// may have been taken beside a chain that goes on. Revisions do not decide, since they go back when
// an etcd without Quorate is restored.
template <class Reach>
std::optional<Point> furthest(const std::vector<Chain>& newest_first, const Reach& reach) {
    std::optional<Point> best;
    for (const Chain& chain : newest_first) {
        const Origin& origin = chain.snapshot->origin;
        if (best && (origin.lineage != best->snapshot.origin.lineage ||
                     origin.epoch != best->snapshot.origin.epoch))
            continue;
        std::optional<Point> point = reach(chain);
        if (point && (!best || best->complete_at < point->complete_at)) best = std::move(point);
    }
    return best;
}

}  // namespace

RecordKey key_of(const etcd::Change& change) {
    return {{change.revision.value, change.number}, change.deletes};
}

Result<std::uint64_t> write_piece(store::ObjectStore& store, const Manifest& snapshot,
                                  const std::vector<etcd::Change>& changes,
                                  const LeaseTimes& leases, Instant complete_at,
                                  const std::vector<std::string>& public_keys) {
    const std::string name = snapshot.name + "." + std::to_string(changes.front().revision.value) +
                             "-" + std::to_string(changes.back().revision.value) + "." +
                             utc_stamp_ms(complete_at) + std::string(piece_suffix) +
                             std::string(public_keys.empty() ? "" : age_suffix);
    const auto give = [&](const store::Sink& to) -> Result<void> {
        for (const auto& [id, granted] : leases)
            if (auto put = to(entry(Entry::lease, id, granted.us / 1'000'000, "")); !put)
                return put;
        for (const etcd::Change& change : changes) {
            const Entry kind = change.deletes ? Entry::erase : Entry::put;
            const std::string bytes =
                entry(kind, change.revision.value, change.number, change.record);
            if (auto put = to(bytes); !put) return put;
        }
        return to(
            entry(Entry::end, static_cast<std::int64_t>(changes.size() + leases.size()), 0, ""));
    };
    const auto put = put_packed(store, name, public_keys, give);
    if (!put) return tl::unexpected(put.error());
    return put->size;
}

std::optional<Piece> piece_of(const std::string& object, const std::string& snapshot) {
    if (!object.starts_with(snapshot + ".")) return std::nullopt;
    auto piece = parse_piece(std::string_view(object).substr(snapshot.size() + 1));
    if (piece) piece->object = object;
    return piece;
}

bool is_piece_of(const std::string& object, const std::string& snapshot) {
    std::string_view name = object;
    if (name.ends_with(half_suffix)) name.remove_suffix(half_suffix.size());
    return piece_of(std::string(name), snapshot).has_value();
}

std::vector<Piece> pieces_of(const std::vector<store::Object>& objects, const Manifest& snapshot) {
    std::vector<Piece> all;
    for (const store::Object& object : objects_of(snapshot.name, objects))
        if (auto piece = piece_of(object.name, snapshot.name)) all.push_back(std::move(*piece));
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

Result<void> read_piece(store::ObjectStore& store, const Piece& piece, const fs::path& private_key,
                        const std::function<void(const etcd::Change&)>& see, LeaseTimes& leases) {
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
                           change.key = user_key(text);
                           change.lease = lease_of(text);
                           change.record = std::move(text);
                           see(change);
                       });
    auto read = read_packed(store, {piece.object, piece.encrypted}, private_key,
                            [&](std::string_view bytes) { return reader.take(bytes); });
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
                         const fs::path& private_key, const fs::path& workplace) {
    const auto& snapshots = listed.snapshots;
    std::vector<Chain> chains;
    for (auto snapshot = snapshots.rbegin(); snapshot != snapshots.rend(); ++snapshot)
        chains.push_back(chain_of(listed.objects, *snapshot));
    if (chains.empty()) return refused("holds no snapshot", "the store");
    const Point newest =
        *furthest(chains, [](const Chain& chain) { return chain.at(chain.last()); });
    if (!moment.deleted_key.empty()) {
        std::vector<Point> past;
        for (const Chain& chain : chains)
            past.push_back(chain.at(chain.last()));
        const auto before =
            before_deletion(store, past, moment.deleted_key, private_key, workplace);
        if (!before) return tl::unexpected(before.error());
        if (*before) return **before;
        return tl::unexpected(no_deletion(moment.deleted_key, newest));
    }
    if (moment.time != Instant{}) {
        const auto point = furthest(chains, [&](const Chain& chain) {
            return chain.snapshot->taken_at > moment.time ? std::nullopt
                                                          : std::optional(chain.until(moment.time));
        });
        if (point) return *point;
        return refused("has no snapshot from before " + utc_text(moment.time), "the store");
    }
    if (moment.revision == Revision{}) return newest;
    Revision nearest;
    for (const Chain& chain : chains) {
        if (chain.first() <= moment.revision && moment.revision <= chain.last())
            return chain.at(moment.revision);
        if (chain.last() < moment.revision) nearest = std::max(nearest, chain.last());
    }
    return refused("has no restore point at revision " + std::to_string(moment.revision.value) +
                       (nearest == Revision{}
                            ? ""
                            : "; the closest earlier revision is " + std::to_string(nearest.value)),
                   "the store");
}

Result<void> fetch_point(store::ObjectStore& store, const Point& point, const fs::path& to,
                         const fs::path& private_key, const fs::path& changes) {
    if (point.revision == point.snapshot.content.revision)
        return fetch_snapshot(store, point.snapshot, to, private_key);
    // The file appears under its name only when all changes are in it.
    const Scratch base(to.string() + ".base");
    if (auto got = fetch_snapshot(store, point.snapshot, base.path(), private_key); !got)
        return got;
    Merge merge(changes.empty() ? base.path() : changes, point.snapshot.content.revision,
                point.revision);
    if (changes.empty())
        if (auto begun = merge.begin(); !begun) return begun;
    LeaseTimes leases;
    for (const Piece& piece : point.pieces) {
        const auto add = [&](const etcd::Change& change) { merge.add(change); };
        if (auto read = read_piece(store, piece, private_key, add, leases); !read) return read;
    }
    if (auto merged = merge.finish(leases); !merged)
        return refused(merged.error().what, point.snapshot.name);
    std::error_code error;
    fs::rename(base.path(), to, error);
    if (error) return failed("rename", error.value(), to);
    return {};
}

}  // namespace quorate::revisions
