// What the etcd of a cluster lets its clients do. All of it is kept in etcd's users and roles, so
// every server sees the same, and a restore keeps it.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "adapters/etcd/user_admin.hpp"

namespace quorate::cli {

// A user of the same name may have come with migrated data, but this role is always the client's.
inline std::string role_of_client(const std::string& user) { return "quorate-client-" + user; }
// It has no user and no permission. It shows that the name of this user must not be used again.
inline std::string role_of_removed(const std::string& user) { return "quorate-removed-" + user; }

struct UserRights {
    bool is_client = false;
    std::vector<std::string> other_roles = {};  // beside the client's own, such as root
    std::vector<std::string> prefixes = {};     // of its own role; an empty one is all keys
    std::set<std::string> read_only = {};       // those of `prefixes` that it may not write

    bool has_all_keys() const;  // at least to read them
    bool is_read_only() const;
    bool is_limited() const { return is_client && (!has_all_keys() || read_only.contains("")); }
};

struct ClusterRights {
    bool are_in_force = false;  // authentication is on
    std::map<std::string, UserRights> users;
    std::set<std::string> roles;

    bool was_removed(const std::string& user) const {
        return roles.contains(role_of_removed(user));
    }
    // The user that this client has, or would get now.
    std::string user_of(const std::string& client) const;
    // "client shop is limited to /shop/*", "client till was removed": one for each client.
    std::vector<std::string> limits() const;
};

Result<ClusterRights> read_rights(const etcd::UserAdmin& users, bool are_in_force);

// "the role root", "/shop/* and /till/*", "all keys (read-only)", "none"
std::string rights_text(const UserRights& rights);

}  // namespace quorate::cli
