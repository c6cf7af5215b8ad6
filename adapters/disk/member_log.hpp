// What a stopped member holds beside its database. etcd commits the database only every 100 ms, so
// after a crash the last writes are in the log alone. Keys of the v2 API are never in the database:
// they are in the newest .snap file and in the log after it.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

#include "adapters/base/result.hpp"
#include "core/base/ids.hpp"

namespace quorate::disk {

struct MemberFiles {
    std::filesystem::path db;
    std::filesystem::path wal;   // the directory of the segments
    std::filesystem::path snap;  // the directory of the .snap files
};

// The paths inside etcd's directory `member`.
MemberFiles files_of_member(const std::filesystem::path& member);

struct MemberLog {
    // Why the log does not show whether the database has all writes: "is missing". Empty: it does.
    std::string fault;
    bool is_ahead = false;  // it may change keys, leases or users after the database's last entry
    // At most so many: a key that has expired may still count. nullopt: they cannot be counted.
    std::optional<std::uint64_t> v2_keys = 0;
    std::string end;    // differs for logs that differ
    ClusterId cluster;  // 0: the log cannot be read
};

// Changes nothing. A database that is missing or damaged counts as empty. Fails only if this
// process cannot read the files.
Result<MemberLog> read_member_log(const MemberFiles& files);

}  // namespace quorate::disk
