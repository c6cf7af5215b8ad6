// etcd's users and roles, and its switch for authentication. They lie in three small buckets of
// its database, and change without a revision of the keys.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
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
    // Grows with each change in one cluster, and is 0 before the first. etcd's own counter begins
    // at 1, and does not count that authentication is turned on.
    std::uint64_t version() const {
        return 2 * (revision > 0 ? revision - 1 : 0) + (enabled ? 1 : 0);
    }
    bool operator==(const Users&) const = default;
};

// `db`: a snapshot or a database. Does not read its keys, so it is quick. Refused: it is damaged.
Result<Users> read_users(const std::filesystem::path& db);

// The same for a database that etcd may be writing. Unavailable: it changes too fast.
Result<Users> read_running_users(const std::filesystem::path& db);

// The ids of a database's present and former members; none if it cannot be read. A database does
// not name its cluster, but no two clusters have a member with the same id.
using MemberKeys = std::set<std::string>;
MemberKeys member_keys_in(const std::filesystem::path& db);

// The users of a snapshot, and those of the database that it replaces.
struct UsersOfRestore {
    Users of_data;
    Users today;
    AuthFacts facts;  // for a restore into a cluster with TLS
};
// `today`: empty, missing or damaged: there are no users that could be kept.
Result<UsersOfRestore> read_users_of_restore(const std::filesystem::path& snapshot,
                                             const std::filesystem::path& today);

Users after_step(Users users, AuthStep step);
// The same for a snapshot file, which is written anew. `kept`: they replace the file's own users.
Result<void> take_auth_step(const std::filesystem::path& snapshot, AuthStep step,
                            const std::optional<Users>& kept = std::nullopt);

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
