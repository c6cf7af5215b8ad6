// What a migration will take over, from a copy of the source.
#pragma once

#include <cstdint>
#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/revisions/content.hpp"
#include "core/base/instant.hpp"

namespace quorate::migration {

// An election or a slow write in the new etcd may take longer than such a lease has left. If it
// expires there, the migration stops.
inline constexpr Span short_lease = seconds(5);

struct Survey {
    revisions::Content content;
    std::uint64_t size = 0;  // of the database, in bytes
    std::uint64_t leases = 0;
    std::uint64_t short_leases = 0;  // those of them that last less than short_lease
    // Keys whose value etcd takes over and serves, but lets no client write again [etcd v3.6.11
    // server/embed/config.go DefaultMaxRequestBytes].
    std::vector<std::string> too_large;
};

Result<Survey> survey(const std::filesystem::path& copy);

// What the names of the live keys show.
struct Names {
    bool has_reserved = false;  // unused_revision_key, which a migration overwrites and deletes
    bool is_of_k3s = false;     // it has the key in which k3s and RKE2 keep their certificates
    // Groups of keys that differ only in case or trailing spaces, which MySQL takes for one name.
    std::vector<std::vector<std::string>> alike;
    std::vector<std::string> api_servers;  // the addresses that they have registered
};

// Keeps all names in memory.
Result<Names> survey_names(const std::filesystem::path& copy);

}  // namespace quorate::migration
