// What a stopped database or a snapshot of one holds, and etcd's own hash of that. A copy whose
// hash equals the answer of a member that runs holds the same keys, values and revisions.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/revisions/log_hash.hpp"
#include "adapters/revisions/users.hpp"
#include "core/base/ids.hpp"
#include "core/rules/backup/stored_backup.hpp"

namespace quorate::revisions {

// The ancestry lies in the database itself, so that it reaches every member with the data and is in
// every snapshot. etcd copies a bucket that it does not know, and does not hash it.
inline constexpr std::string_view ancestry_bucket = "quorate";
inline constexpr std::string_view ancestry_key = "ancestry";

struct Content {
    Revision revision{1};       // the newest, also when its record was compacted away
    std::uint64_t keys = 0;     // that exist at this revision
    std::uint64_t records = 0;  // every kept revision of every key
    AuthState auth = {};
    std::string ancestry = {};  // its record (backup/manifest.hpp); empty: it was never restored
};

// Refused: the file is damaged or is no database of etcd.
Result<Content> read_content(const std::filesystem::path& db);

// Takes 32 bytes of memory for each record.
Result<LogHash> read_log_hash(const std::filesystem::path& db);

// What becomes of the objects of one kind when a snapshot replaces the content of today.
struct Changes {
    std::uint64_t lost = 0;   // made since
    std::uint64_t back = 0;   // deleted since
    std::uint64_t older = 0;  // changed since
};

struct KeyChange {
    enum class What : std::uint8_t { lost, back, older };

    std::string key;
    What what = What::lost;
    auto operator<=>(const KeyChange&) const = default;
};

struct KeyChanges {
    static constexpr std::size_t listed_max = 20;

    std::uint64_t count = 0;
    std::set<KeyChange> first;  // by name
};

struct Comparison {
    // By kube_row_of(), and outside of Kubernetes by a prefix such as "/service/"; only those with
    // any.
    std::map<std::string, Changes> by_kind;
    KeyChanges other_keys;  // those outside of Kubernetes
    // Of these, the ones with a lease that return, or get back another value or lease.
    KeyChanges locks;
    std::vector<UserChange> users;
    bool authentication = false;  // is on after the restore
    bool authentication_today = false;
    // The providers and keys by which the API server encrypted objects of the snapshot, such as
    // "aescbc key1": without them it cannot read these.
    std::set<std::string> encrypted_by;
    // A k3s or rke2 server reads its certificates in the snapshot only with the token of that time.
    // The first 12 digits of the SHA-256 of the token's password (k3s pkg/cluster/encrypt.go).
    std::set<std::string> k3s_tokens;
};

// `auth`: of the restore. Takes 32 bytes of memory for each record of both.
Result<Comparison> compare_content(const std::filesystem::path& snapshot,
                                   const std::filesystem::path& today, const AuthFacts& auth = {});

}  // namespace quorate::revisions
