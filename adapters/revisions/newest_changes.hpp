// The last change of each key among any number of changes. Memory grows with the keys, and a file
// with their values, but neither with the number of changes.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "adapters/base/files.hpp"
#include "adapters/base/result.hpp"
#include "adapters/etcd/client.hpp"
#include "adapters/revisions/record.hpp"

namespace quorate::revisions {

// Of the changes after a snapshot.
enum class Keep { newest, all };

class NewestChanges {
  public:
    // `file`: is created when the changes outgrow the memory, and has no name afterwards.
    // `snapshot`: the revision that the changes follow.
    NewestChanges(std::filesystem::path file, Revision snapshot, Keep keep);

    // In order. Unavailable: the disk is full.
    Result<void> add(const etcd::Change& change);
    // After the last change, and before any of the calls below.
    Result<void> finish();

    // False: all changes are still there, as they are while they are few.
    bool is_compacted() const { return has_dropped_; }
    // Only if is_compacted(): whether the snapshot's records of this key are out of date.
    bool replaces(std::string_view key) const { return by_key_.contains(key); }
    // An estimate of the size of those records, in bytes.
    std::uint64_t replaced_size() const { return replaced_size_; }

    // In order. A key that was created and deleted since the snapshot may be left out.
    Result<void> read(const std::function<void(const RecordKey&, std::string_view)>& see) const;

  private:
    struct Stored {
        RecordKey key{Place{}, false};
        std::uint64_t offset = 0;
        std::uint32_t size = 0;  // 0: it has no place in the file
        bool is_in_snapshot = false;
    };
    struct KeyHash {
        using is_transparent = void;
        std::size_t operator()(std::string_view key) const {
            return std::hash<std::string_view>()(key);
        }
    };

    Result<void> store_recent();
    Result<void> store(const etcd::Change& change, bool is_last_of_key);
    Result<void> write(Stored& stored, std::string_view record);

    const std::filesystem::path path_;
    const Revision snapshot_;
    const Keep keep_;
    FileDescriptor file_;
    std::uint64_t file_size_ = 0;
    std::map<std::uint64_t, std::vector<std::uint64_t>> free_;  // offsets, by the room there

    std::vector<etcd::Change> recent_;
    std::size_t recent_size_ = 0;  // in bytes
    std::unordered_map<std::string, Stored, KeyHash, std::equal_to<>> by_key_;
    std::vector<Stored> in_order_;
    std::uint64_t replaced_size_ = 0;
    bool has_dropped_ = false;
};

}  // namespace quorate::revisions
