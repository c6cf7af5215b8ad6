#include "adapters/seed/log_start.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <fstream>
#include <iomanip>
#include <sstream>
#include <string>

#include "adapters/base/files.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/disk/member_log.hpp"
#include "adapters/disk/snap.hpp"
#include "adapters/disk/wal.hpp"
#include "adapters/disk/wal_commit.hpp"
#include "adapters/revisions/snapshot_writer.hpp"
#include "core/wire/crc32c.hpp"

namespace quorate::agent {
namespace {

namespace fs = std::filesystem;
using disk::proto_field;

// raftpb.ConfState with this member as the only voter.
std::string conf_state_of(const disk::WalFacts& wal) { return proto_field(1, wal.member_id.value); }

// A raftpb.Snapshot inside a snappb.Snapshot, with the v2 store that the restore tool wrote
// (snap/snapshotter.go save).
Result<void> write_snap_file(const fs::path& directory, const disk::WalFacts& wal, LogIndex index) {
    const disk::UsableSnap first = QUORATE_TRY(disk::newest_usable_snap(directory, wal.snapshots));
    if (first.position == LogPosition{})
        return refused("etcd's restore tool wrote no .snap file; use the tool of etcd's release",
                       directory);
    const std::string metadata = proto_field(1, conf_state_of(wal)) + proto_field(2, index.value) +
                                 proto_field(3, wal.term.value);
    const std::string snapshot = proto_field(1, first.v2_store) + proto_field(2, metadata);
    std::ostringstream name;
    name << std::hex << std::setfill('0') << std::setw(16) << wal.term.value << '-' << std::setw(16)
         << index.value << ".snap";
    return replace_file(directory / name.str(),
                        proto_field(1, wire::crc32c(snapshot)) + proto_field(2, snapshot));
}

// A walpb.Snapshot, and a raftpb.HardState that commits it: etcd ignores a snapshot above the
// commit index (wal/wal.go ValidSnapshotEntries). The segment keeps the room that was allocated for
// it.
Result<void> append_snapshot_record(const fs::path& directory, const disk::WalFacts& wal,
                                    LogIndex index) {
    constexpr std::uint64_t state_type = 3;
    constexpr std::uint64_t snapshot_type = 5;
    const std::string snapshot = proto_field(1, index.value) + proto_field(2, wal.term.value) +
                                 proto_field(3, conf_state_of(wal));
    const std::string state = proto_field(1, wal.term.value) + proto_field(2, wal.vote.value) +
                              proto_field(3, index.value);
    const fs::path segment = directory / wal.end.segment;
    std::fstream file(segment, std::ios::binary | std::ios::in | std::ios::out);
    file.seekp(static_cast<std::streamoff>(wal.end.offset));
    std::uint32_t crc = wal.end.crc;
    file << disk::next_record(snapshot_type, snapshot, crc);
    file << disk::next_record(state_type, state, crc);
    if (!file.flush()) return failed("write", errno, segment);
    return sync(segment);
}

// etcd panics if its database is behind the snapshot that it starts from.
Result<void> set_consistent_index(const fs::path& db, LogIndex index) {
    revisions::SnapshotWriter writer(db);
    QUORATE_TRY(disk::walk_db(db, [&](const disk::DbRecord& record) {
        if (record.bucket == "key")
            writer.add(record.key, record.value);
        else
            writer.keep(record);
    }));
    std::string big_endian;
    for (int shift = 56; shift >= 0; shift -= 8)
        big_endian += static_cast<char>(index.value >> shift);
    writer.keep({"meta", "consistent_index", big_endian});
    return writer.finish_database();
}

}  // namespace

LogIndex index_reached_on(const disk::Volume& volume) {
    LogIndex reached;
    if (const auto wal = disk::read_wal(disk::files_of_member(volume.root / "etcd" / "member").wal))
        reached = std::max(wal->last.index, wal->commit);
    const auto identity = disk::read_identity(volume).value_or(std::nullopt);
    return identity ? std::max(reached, identity->high_water.index) : reached;
}

Result<void> start_log_at(const fs::path& data, LogIndex index) {
    const disk::MemberFiles files = disk::files_of_member(data / "member");
    const disk::WalFacts wal = QUORATE_TRY(disk::read_wal(files.wal));
    QUORATE_TRY(write_snap_file(files.snap, wal, index));
    QUORATE_TRY(append_snapshot_record(files.wal, wal, index));
    return set_consistent_index(files.db, index);
}

}  // namespace quorate::agent
