// Reads etcd's db (docs/etcd-facts.md#database-file) without changing or mapping it: both meta
// pages, then every page that the newer one reaches, once each. The walk finds damage that would
// crash etcd later: pages beyond the end of the file, foreign pages, keys out of order. It does not
// check values. They have no checksum, so a flipped bit in a value is not detected.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/base/result.hpp"
#include "core/base/ids.hpp"
#include "core/model/members.hpp"

namespace quorate::disk {

class File;

struct DbFacts {
    LogIndex consistent_index;          // 0 where absent
    Term term;                          // from 3.5
    std::string storage_version;        // from 3.6
    std::string cluster_version;        // what the cluster agreed on, "3.5.0"
    std::vector<ListedMember> members;  // bucket members, sorted by id
    bool members_unread = false;        // a value there is not a member, or there are too many
    std::vector<MemberId> removed;      // bucket members_removed, sorted
    Revision revision;                  // main part of the last key in bucket key
    std::uint64_t key_records = 0;      // records in bucket key: every revision of every key
    std::uint64_t transaction = 0;      // bbolt's own counter
    Revision compacted = {};  // etcd goes on from here, if a compaction has removed the last keys
};

// Maximum number of ids read from one bucket. etcd recommends at most seven members.
constexpr std::size_t db_members_max = 1024;

// `refused` for any damage; the message names the page.
Result<DbFacts> read_db(const std::filesystem::path& path);

// One record of a bucket. The bytes are valid while it is seen.
struct DbRecord {
    std::string_view bucket;
    std::string_view key;
    std::string_view value;
};
// Gets each record of each bucket, in the order of the keys.
using SeeRecord = std::function<void(const DbRecord&)>;

struct DbPages {
    std::uint32_t size = 0;  // of one page, in bytes
    // Whether a page of the file holds a record, a bucket, the list of free pages or a meta page.
    // The others are free and keep what was deleted.
    std::vector<bool> used;
};

// The same walk, for any reader.
Result<DbPages> walk_db(const std::filesystem::path& path, const SeeRecord& see);

// Walks all buckets but this one, which is not read.
Result<void> walk_db_without(const std::filesystem::path& path, const std::string& bucket,
                             const SeeRecord& see);

// The records of one bucket that come before a key.
struct DbPart {
    std::string_view bucket;
    std::optional<std::string> before = {};  // absent: from the last record on
    std::uint64_t size = UINT64_MAX;         // bytes; the part ends with the page that reaches it
};
enum class PartRead : std::uint8_t {
    more,         // there may be earlier records
    all,          // the first record was reached
    overwritten,  // what was seen may be garbage, and must be dropped
};

// Walks a part of a db that etcd is writing, from its last key to its first, and holds no lock.
// bbolt uses the pages of a transaction again only after the next one has committed. So a part is
// sound if nothing was committed while it was read, and damage is refused only then.
Result<PartRead> walk_running_db(File& file, const DbPart& part, const SeeRecord& see);

// The bucket that DbWriter wrote first: all other pages come after its own.
struct FirstBucket {
    std::string name;
    std::uint64_t root = 0;  // its page
    std::uint64_t end = 0;   // offset in the file
};

// Walks all buckets but the first, which is not read. Refused: `name` is not the first.
Result<FirstBucket> walk_db_after(const std::filesystem::path& path, const std::string& name,
                                  const SeeRecord& see);

}  // namespace quorate::disk
