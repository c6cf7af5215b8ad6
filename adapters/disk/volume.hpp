// The volume of one replica: etcd's data directory, Quorate's files beside it, and former data that
// was set aside. Nothing here starts etcd. examine() changes nothing, and the changes of the other
// functions are durable (fsync of file and directory) when they return.
//
//     <root>/etcd             etcd's data directory; it may be a mount point or a link to a folder
//     <root>/identity         which cluster and replica this volume belongs to (identity.hpp)
//     <root>/identity.seen    the identity once data was seen; written in advance for a full disk
//     <root>/set-aside        former data directories: <when>-<why>
//     <root>/etcd/set-aside   the same, where etcd has a file system of its own
//     <root>/before-upgrade   copies of the data directory: <when>-from-3-5-35
//     <root>/journal.set-aside-<when>-<why>   former journals (adapters/journal)
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/base/set_aside.hpp"
#include "core/base/ids.hpp"
#include "core/base/instant.hpp"
#include "core/model/disk.hpp"

namespace quorate::disk {

struct Volume {
    std::filesystem::path root;
};

// Examines the volume. Damage is reported as shape `unreadable` with its fault. A Failure means
// that the volume could not be examined (permissions, descriptors) and that it is worth another
// try.
//
// While a process holds the lock of the db (`in_use`), the files change while they are read. The
// report then says which files exist (whole, db_without_wal, ...) and has the figures that could be
// read, without judging them.
Result<DiskReport> examine(const Volume& volume);

// Without a look at etcd's data. nullopt: there is none, or it is damaged.
Result<std::optional<VolumeIdentity>> read_identity(const Volume& volume);

// Replaces the identity. Refused for a lineage that is not a short word (identity.hpp).
Result<void> stamp(const Volume& volume, const VolumeIdentity& identity);

struct SetAside {
    std::string reason;  // of a-z, 0-9 and dashes: "wal-damaged"
    Instant at;
};

// Moves etcd's data to a folder such as set-aside/20261121T074657Z-<reason> and returns its path;
// an empty path when there is no data, so that the call can be repeated. The identity stays, and
// from then on records that there was data. Refused while the db is in use.
Result<std::filesystem::path> set_aside(const Volume& volume, const SetAside& how);

// Creates in advance what set_aside() needs, because it must work on a full disk.
Result<void> prepare_set_aside(const Volume& volume);

// Parts of etcd's data that are links to other places. After the data is set aside, etcd creates
// them again as plain folders.
std::vector<std::filesystem::path> links_in_data(const Volume& volume);

// All former data, newest first: set aside, copied before an upgrade, and former journals. With its
// size, and the epoch where it is known.
Result<std::vector<Kept>> kept_data(const Volume& volume);

// What the core must know of these folders of kept_data(). `now`: by the wall clock. It first
// removes the remains of an interrupted purge(), so that they do not count against the free space.
Result<std::vector<FormerFolder>> former_folders(const Volume& volume,
                                                 const std::vector<Kept>& kept, Instant now);

// Deletes these folders of kept_data(). One that is gone is skipped: the agent may have deleted it
// since it was listed. Refused, before anything is deleted, if a path names anything else, or a
// folder with lost writes (core/model/lost_writes.hpp).
Result<void> purge(const Volume& volume, const std::vector<std::filesystem::path>& folders);

// Renames a folder with lost writes, and returns its new path. From then on it is kept as long as
// other data that was set aside `now`. Refused: the path names anything else.
Result<std::filesystem::path> accept_loss(const Volume& volume, const std::filesystem::path& folder,
                                          Instant now);

struct Upgrade {
    Version from;  // the release that served last; zero: none has
    Version to;    // the release that starts next
    Instant at;
};

// A newer minor release of etcd changes the files so that older releases cannot read them. Before
// its first start the data directory is copied. Returns the
// copy's name. The name is empty when this is no upgrade, there is no data, or this upgrade already
// has its copy. Refused while the db is in use, and when the copy would leave too little space.
Result<std::string> keep_before_upgrade(const Volume& volume, const Upgrade& upgrade);

// Where a data directory can be prepared for move_in(): on the file system of etcd's data.
std::filesystem::path workplace(const Volume& volume);

// Moves the contents of a prepared data directory into place as the data of this volume. Refused
// when there is data already, and when the prepared directory is not whole. With a db that does not
// match its WAL, etcd starts healthy, but every member that joins it stays empty
// (docs/etcd-facts.md#empty-joiner).
Result<void> move_in(const Volume& volume, const std::filesystem::path& prepared);

}  // namespace quorate::disk
