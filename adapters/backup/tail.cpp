#include "adapters/backup/tail.hpp"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include "adapters/backup/packed.hpp"
#include "adapters/base/number.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/object_store/packing.hpp"

namespace quorate::backup {
namespace {

constexpr std::string_view piece_suffix = ".tail.zst";
constexpr std::string_view age_suffix = ".age";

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

Packed packed_piece(const Piece& piece) {
    return {piece.object,   piece.encrypted, piece.sha256,
            piece_size_max, piece_size_max,  piece.signer};
}

}  // namespace

Result<WrittenPiece> put_piece(store::ObjectStore& store, const Manifest& snapshot, Revision first,
                               SavedChanges end, std::string compressed,
                               const Protection& protection) {
    const bool encrypts = !protection.recipients.empty();
    const std::string name = snapshot.name + "." + std::to_string(first.value) + "-" +
                             std::to_string(end.until.value) + "." + utc_stamp_ms(end.at) +
                             std::string(piece_suffix) + std::string(encrypts ? age_suffix : "");
    const Stored put = QUORATE_TRY(
        put_compressed(store, name, protection.recipients, compressed, protection.signing_key));
    return WrittenPiece{{name, first, end.until, end.at, encrypts,
                         protection.signing_key.public_key, put.sha256, put.size},
                        std::move(compressed),
                        protection.recipients};
}

Result<std::uint64_t> write_piece(store::ObjectStore& store, const Manifest& snapshot,
                                  const std::vector<etcd::Change>& changes,
                                  const revisions::LeaseTimes& leases, Instant complete_at,
                                  const Protection& protection, const SeeWrittenPiece& see) {
    std::string compressed;
    store::Packer packer([&](std::string_view bytes) {
        compressed += bytes;
        return Result<void>();
    });
    for (const auto& [id, granted] : leases)
        QUORATE_TRY(packer.write(lease_entry(id, granted)));
    for (const etcd::Change& change : changes)
        QUORATE_TRY(packer.write(change_entry(change)));
    QUORATE_TRY(packer.write(end_entry(changes.size() + leases.size())));
    QUORATE_TRY(packer.finish());
    WrittenPiece written = QUORATE_TRY(put_piece(store, snapshot, changes.front().revision,
                                                 {changes.back().revision, complete_at},
                                                 std::move(compressed), protection));
    const std::uint64_t size = written.piece.size;
    if (see) see(std::move(written));
    return size;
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
            piece->size = object.size;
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

std::vector<Piece> pieces_after(Revision reached, const std::vector<store::Object>& objects,
                                const Manifest& snapshot) {
    std::vector<Piece> all = all_pieces_of(objects, snapshot);
    std::ranges::sort(all, {}, &Piece::first);
    std::vector<Piece> row;
    for (auto next = all.begin();;) {
        Piece* longest = nullptr;
        for (; next != all.end() && next->first.value - 1 <= reached.value; ++next)
            if (longest == nullptr || std::tie(next->last, longest->complete_at) >
                                          std::tie(longest->last, next->complete_at))
                longest = &*next;
        if (longest == nullptr || longest->last <= reached) return row;
        reached = longest->last;
        row.push_back(std::move(*longest));
    }
}

std::vector<Piece> pieces_of(const std::vector<store::Object>& objects, const Manifest& snapshot) {
    return pieces_after(snapshot.content.revision, objects, snapshot);
}

std::vector<SavedChanges> times_of(const std::vector<store::Object>& objects,
                                   const Manifest& snapshot) {
    std::vector<Piece> all = all_pieces_of(objects, snapshot);
    std::sort(all.begin(), all.end(), [](const Piece& a, const Piece& b) {
        return std::pair(a.last, a.complete_at) < std::pair(b.last, b.complete_at);
    });
    std::vector<SavedChanges> times;
    Revision reached = snapshot.content.revision;
    for (const Piece& piece : all) {
        if (piece.last <= reached) continue;
        if (piece.first.value > reached.value + 1) continue;  // a longer one may follow
        reached = piece.last;
        times.push_back({piece.last, piece.complete_at});
    }
    return times;
}

Result<std::vector<SavedChanges>> times_in(store::ObjectStore& store, const Piece& piece,
                                           const std::filesystem::path& private_key) {
    std::vector<SavedChanges> times;
    const auto note = [&](const SavedChanges& saved) -> Result<void> {
        if (saved.until < piece.first || saved.until > piece.last ||
            (!times.empty() && saved.until <= times.back().until))
            return refused("is damaged", piece.object);
        times.push_back(saved);
        return {};
    };
    const auto ignore = [](const auto&...) { return Result<void>(); };
    const std::string compressed = QUORATE_TRY(fetch_piece(store, piece, private_key));
    QUORATE_TRY(read_entries(piece, compressed, {ignore, ignore, note}));
    if (times.empty()) times.push_back({piece.last, piece.complete_at});
    return times;
}

Result<std::string> verify_stored(store::ObjectStore& store, const Piece& piece) {
    return verify_packed(store, packed_piece(piece));
}

Result<std::string> fetch_piece(store::ObjectStore& store, const Piece& piece,
                                const std::filesystem::path& private_key) {
    return fetch_compressed(store, packed_piece(piece), private_key);
}

Result<void> read_entries(const Piece& piece, std::string_view compressed, const SeeEntries& see) {
    EntryReader reader(piece.object, see);
    QUORATE_TRY(decompress(compressed, packed_piece(piece),
                           [&](std::string_view bytes) { return reader.take(bytes); }));
    return reader.finish();
}

Result<void> read_piece(store::ObjectStore& store, const Piece& piece,
                        const std::filesystem::path& private_key,
                        const std::function<void(const etcd::Change&)>& see,
                        revisions::LeaseTimes& leases) {
    const auto see_change = [&](const etcd::Change& change) {
        see(change);
        return Result<void>();
    };
    const auto see_lease = [&](std::int64_t id, Span granted) {
        leases[id] = granted;
        return Result<void>();
    };
    return read_entries(
        piece, QUORATE_TRY(fetch_piece(store, piece, private_key)),
        {see_change, see_lease, [](const SavedChanges&) { return Result<void>(); }});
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
