#include "tools/quorate/clients/rights.hpp"

#include <algorithm>

#include "adapters/pki/client_users.hpp"

namespace quorate::cli {

bool UserRights::has_all_keys() const {
    return std::ranges::count(other_roles, etcd::root) > 0 || std::ranges::count(prefixes, "") > 0;
}

bool UserRights::is_read_only() const {
    const auto is_only_read = [&](const std::string& prefix) { return read_only.contains(prefix); };
    return other_roles.empty() && !prefixes.empty() && std::ranges::all_of(prefixes, is_only_read);
}

std::string ClusterRights::user_of(const std::string& client) const {
    unsigned number = 1;
    while (was_removed(pki::user_of_client(client, number)))
        ++number;
    return pki::user_of_client(client, number);
}

std::vector<std::string> ClusterRights::limits() const {
    std::vector<std::string> found;
    for (const auto& [user, rights] : users)
        if (rights.is_limited())
            found.push_back("client " + pki::client_of_user(user) + " is limited to " +
                            rights_text(rights));
    const std::string start = role_of_removed("");
    for (const std::string& role : roles)
        if (role.starts_with(start) && pki::client_of_user(role) == role)
            found.push_back("client " + role.substr(start.size()) + " was removed");
    return found;
}

Result<ClusterRights> read_rights(const etcd::UserAdmin& users, bool are_in_force) {
    const auto roles = QUORATE_TRY(users.roles());
    ClusterRights all{are_in_force, {}, {roles.begin(), roles.end()}};
    const auto names = QUORATE_TRY(users.users());
    for (const std::string& user : names) {
        UserRights& rights = all.users[user];
        rights.other_roles = QUORATE_TRY(users.roles_of(user));
        rights.is_client = std::erase(rights.other_roles, role_of_client(user)) > 0;
        if (!rights.is_client) continue;
        const auto held = QUORATE_TRY(users.rights_of(role_of_client(user)));
        for (const etcd::KeyRight& right : held) {
            rights.prefixes.push_back(right.first);
            if (!right.may_write) rights.read_only.insert(right.first);
        }
    }
    return all;
}

std::string rights_text(const UserRights& rights) {
    std::string text;
    for (const std::string& role : rights.other_roles)
        text += (text.empty() ? "the role " : " and the role ") + role;
    for (const std::string& prefix : rights.prefixes)
        text += (text.empty() ? "" : " and ") + (prefix.empty() ? "all keys" : prefix + "*") +
                (rights.read_only.contains(prefix) ? " (read-only)" : "");
    return text.empty() ? "none" : text;
}

}  // namespace quorate::cli
