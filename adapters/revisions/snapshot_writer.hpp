// Writes a snapshot of etcd record by record. Every release restores it.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "adapters/base/result.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/disk/bbolt_writer.hpp"
#include "core/base/ids.hpp"
#include "core/base/instant.hpp"

namespace quorate::revisions {

class SnapshotWriter {
  public:
    // Until finish() a file of this name stays as it is.
    explicit SnapshotWriter(std::filesystem::path to, disk::Sync sync = disk::Sync::none);
    // Takes over the keys of `from`, a file of another SnapshotWriter, by moving that file. No key
    // can be added.
    SnapshotWriter(std::filesystem::path to, const std::filesystem::path& from,
                   const disk::FirstBucket& keys);
    ~SnapshotWriter();  // removes what was not finished

    // From now on `see`, unless it is null, gets each record that is written, without its offset.
    void show(disk::SeeRecord see) { see_ = std::move(see); }

    // To bucket `key`, in the order of its keys.
    void add(std::string_view key, std::string_view record);
    // A record of any other bucket.
    void keep(const disk::DbRecord& record);
    // A lease, unless it was kept already. `ttl`: what it was granted with.
    void grant(std::int64_t lease, Span ttl);
    // The store counts as compacted up to here, and goes on after it.
    void compact(Revision at);

    Result<void> finish();
    // Without the trailer of a snapshot and not synced: a database that etcd starts on.
    Result<void> finish_database();

  private:
    Result<void> write_rest();
    Result<void> put_in_place();

    std::filesystem::path to_;
    std::filesystem::path work_;
    disk::DbWriter file_;
    disk::SeeRecord see_;
    std::map<std::string, std::map<std::string, std::string>> others_;  // all small buckets
};

}  // namespace quorate::revisions
