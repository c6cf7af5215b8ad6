#include "core/rules/backup/local_backup.hpp"

#include <algorithm>
#include <tuple>

namespace quorate {
namespace {

// etcd allocates two files of 64 MB for its log, and the database grows between two checks.
constexpr std::uint64_t room_beside_database = std::uint64_t{256} << 20;
// A small database would otherwise get a snapshot every few seconds.
constexpr std::uint64_t changes_worth_a_snapshot = std::uint64_t{32} << 20;
// A file of changes is written every three seconds, and copied within the next one.
constexpr Span copy_lag_max = seconds(10);

std::uint64_t less_by(std::uint64_t value, std::uint64_t part) {
    return value - std::min(value, part);
}

}  // namespace

Bytes local_share(const LocalDisk& disk) {
    return {std::min(disk.capacity.value / 40, disk.quota.value) * 4};
}

Bytes room_for_etcd(const LocalDisk& disk) {
    return {less_by(disk.database.value, disk.copies.value) + room_beside_database};
}

Bytes local_room(const LocalDisk& disk) {
    const Bytes spare{less_by(disk.free.value + disk.backup.value, room_for_etcd(disk).value)};
    return std::min(local_share(disk), spare);
}

std::vector<std::string> chains_to_drop(std::vector<LocalChain> chains, Bytes room,
                                        std::string_view current) {
    std::ranges::sort(chains, std::ranges::greater(), [&](const LocalChain& one) {
        return std::tuple(one.snapshot == current, one.is_whole, one.first,
                          std::string_view(one.snapshot));
    });
    std::uint64_t size = 0;
    std::uint64_t files = 0;
    std::vector<std::string> dropped;
    for (std::size_t i = 0; i < chains.size(); ++i) {
        size += size_of(chains[i]).value;
        files += chains[i].snapshot_files + chains[i].pieces;
        if (size > room.value || files > local_files_max || i >= local_chains_max)
            dropped.push_back(chains[i].snapshot);
    }
    std::ranges::reverse(dropped);
    return dropped;
}

bool is_outgrown(const LocalChain& chain, Bytes room) {
    const std::uint64_t least = std::min(room.value / 16, changes_worth_a_snapshot);
    const std::uint64_t most = std::min(std::max(chain.snapshot_size.value, least), room.value / 4);
    return chain.changes_size.value > most || chain.pieces > local_files_max / 4;
}

ChainCopy copy_of(const ChainComparison& chain) {
    if (!chain.theirs.is_whole || chain.is_written_here) return ChainCopy::none;
    if (chain.own == nullptr || !chain.own->is_whole) return ChainCopy::replace;
    const LocalChain& own = *chain.own;
    if (chain.has_their_last_piece || chain.theirs.last_piece.empty())
        return own.snapshot_files < chain.theirs.snapshot_files ? ChainCopy::extend
                                                                : ChainCopy::none;
    // Until the writer has come as far, this replica may have the only copy of some changes.
    if (chain.theirs.reach < own.reach) return ChainCopy::none;
    return chain.is_written_there ? ChainCopy::replace : ChainCopy::extend;
}

bool is_current(const LocalExtent& copy, std::span<const LocalExtent> all) {
    return copy.since != Instant{} && std::ranges::all_of(all, [&](const LocalExtent& other) {
               return other.until <= copy.until + copy_lag_max;
           });
}

std::optional<std::size_t> best_copy(std::span<const LocalExtent> all) {
    std::optional<std::size_t> best;
    for (std::size_t i = 0; i < all.size(); ++i)
        if (is_current(all[i], all) && (!best || all[i].since < all[*best].since)) best = i;
    return best;
}

}  // namespace quorate
