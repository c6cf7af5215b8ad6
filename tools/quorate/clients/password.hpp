// Sets the password of a client's user only if it is another one: etcd ends all tokens of a user
// whose password is set, and counts that as a change of its users.
//
// While authentication is off, etcd checks no password. A role without users then keeps a digest of
// the password as the key of its one permission. The name of a role would reach etcd's log.
#pragma once

#include <string>

#include "tools/quorate/clients/session.hpp"

namespace quorate::cli {

inline std::string role_of_password(const std::string& user) { return "quorate-password-" + user; }

// Adds the user if it is missing. False: it had this password. `turns_authentication_on`: the
// caller does that next, so no digest is needed.
Result<bool> ensure_password(const ClientSession& session, const std::string& user,
                             const std::string& password, bool turns_authentication_on);

}  // namespace quorate::cli
