// etcd's users and roles, and its switch for authentication. They lie in three small buckets of
// its database, and change without a revision of the keys.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "core/rules/backup/authentication.hpp"

namespace quorate::revisions {

struct Users {
    bool enabled = false;
    std::uint64_t revision = 0;                // etcd's counter of their changes
    std::map<std::string, std::string> users;  // by name: authpb.User, with a password's hash
    std::map<std::string, std::string> roles;  // by name: authpb.Role

    bool are_none() const { return users.empty() && roles.empty(); }
    bool operator==(const Users&) const = default;
};

// `db`: a snapshot or a database. Does not read its keys, so it is quick. Refused: it is damaged.
Result<Users> read_users(const std::filesystem::path& db);

// For a cluster with TLS that has no authentication today.
AuthFacts auth_facts(const Users& users);

Users after_step(Users users, AuthStep step);
// The same for the users of a snapshot file, which is written anew.
Result<void> take_auth_step(const std::filesystem::path& snapshot, AuthStep step);

struct UserChange {
    enum class Of : std::uint8_t { user, role };
    enum class What : std::uint8_t { lost, back, password, roles, permissions };

    Of of = Of::user;
    std::string name;
    What what = What::lost;
    bool operator==(const UserChange&) const = default;
};

// What happens when `restored` replaces `today`: users first, then roles, each by name.
std::vector<UserChange> compare_users(const Users& restored, const Users& today);

}  // namespace quorate::revisions
