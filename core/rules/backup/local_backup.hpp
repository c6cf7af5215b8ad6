// The rules of the local backup, which every cluster keeps on the disks of its replicas. The
// leader's backup program writes it, and the other replicas copy what that program has written.
// Each replica keeps its copy within a share of its own disk.
//
// A chain is a snapshot with the files of changes that follow it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"

namespace quorate {

// Every replica has a list of these in memory. A cluster that writes all the time makes 28,800
// files a day.
inline constexpr std::uint64_t local_files_max = 50'000;
inline constexpr std::size_t local_chains_max = 256;
inline constexpr Bytes local_room_min{std::uint64_t{1} << 20};

struct LocalDisk {
    Bytes capacity;
    Bytes free;
    Bytes backup;    // what the local backup takes now, with its temporary files
    Bytes database;  // the size of etcd's file
    Bytes copies;    // of the database, which etcd is writing for a defragmentation or a snapshot
    Bytes quota;
};

// A tenth of the disk, and at most four times the quota.
Bytes local_share(const LocalDisk& disk);
// What must stay free for etcd: a copy of the database, and room for the write-ahead log.
Bytes room_for_etcd(const LocalDisk& disk);
// The share, or less if etcd would otherwise lack room.
Bytes local_room(const LocalDisk& disk);

struct LocalChain {
    std::string snapshot = {};
    Revision first = {};          // of the snapshot
    Revision reach = {};          // of the last file of changes, or else `first`
    std::string last_piece = {};  // the name of that file; empty: there is none
    Instant since = {};           // the times of `first` and `reach`, by the clock of the writer
    Instant until = {};
    Bytes snapshot_size = {};  // of all its files that are not changes
    Bytes changes_size = {};
    std::uint64_t snapshot_files = 0;
    std::uint64_t pieces = 0;
    bool is_whole = false;  // it has the data and the manifest of its snapshot
};

inline Bytes size_of(const LocalChain& chain) {
    return {chain.snapshot_size.value + chain.changes_size.value};
}

// The chains that do not fit, the oldest first. Revisions give the order, because a clock may have
// been wrong. The chain `current` is dropped last, whatever its revision.
std::vector<std::string> chains_to_drop(std::vector<LocalChain> chains, Bytes room,
                                        std::string_view current);

// Whether the changes have outgrown their snapshot. A new snapshot keeps a restore short, and lets
// the oldest moments be dropped while the newer ones stay.
bool is_outgrown(const LocalChain& chain, Bytes room);

// One chain on this replica and on another one.
struct ChainComparison {
    const LocalChain* own = nullptr;  // null: this replica lacks the chain
    const LocalChain& theirs;
    bool has_their_last_piece = false;
    bool is_written_here = false;  // the backup program of this replica may add to the chain
    bool is_written_there = false;
};

enum class ChainCopy : std::uint8_t {
    none,
    extend,   // takes the later files, provided that the other replica has the last one of this
    replace,  // takes all files of the other replica, and deletes the pieces that it lacks
};

// After volumes have gone back, two replicas can have different changes for the same revisions. A
// replica never joins those: it either continues the same row of files, or takes the writer's row.
ChainCopy copy_of(const ChainComparison& chain);

// What one replica has, in time.
struct LocalExtent {
    Instant since;  // zero: it has nothing
    Instant until;
};

// Whether the copy has the newest state of all these, apart from the seconds that copying takes.
bool is_current(const LocalExtent& copy, std::span<const LocalExtent> all);
// The current copy that reaches back furthest; the first of equal ones. nullopt: all are empty.
std::optional<std::size_t> best_copy(std::span<const LocalExtent> all);

}  // namespace quorate
