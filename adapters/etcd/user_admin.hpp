// Changes the users and roles of an etcd, and its switch for authentication. Each call is safe to
// repeat: a change that was made already counts as done. Once authentication is on, the caller
// needs the role root.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/etcd/v2_keys.hpp"

namespace quorate::etcd {

// etcd's name for its first user, and for the role that may do everything.
inline constexpr const char* root = "root";

class Link;

// The right of a role to a range of keys.
struct KeyRight {
    std::string first;  // empty: the range begins before all keys
    std::string end;    // etcd's range_end
    bool may_write = true;
    bool operator==(const KeyRight&) const = default;
};

// To the keys that begin with `prefix`; empty: to all keys.
KeyRight right_to_prefix(const std::string& prefix);

class UserAdmin {
  public:
    static Result<UserAdmin> at(const ClientPort& port);  // does not connect yet

    Result<std::vector<std::string>> users() const;
    // Empty also if there is no such user.
    Result<std::vector<std::string>> roles_of(const std::string& user) const;
    // Without a password, only a certificate with this common name can act as the user. A user that
    // exists gets the password, or stays as it is.
    Result<void> add_user(const std::string& user,
                          const std::optional<std::string>& password) const;
    Result<void> delete_user(const std::string& user) const;
    Result<void> grant_role(const std::string& user, const std::string& role) const;

    Result<std::vector<std::string>> roles() const;
    Result<void> add_role(const std::string& role) const;
    Result<void> delete_role(const std::string& role) const;
    // Empty also if there is no such role.
    Result<std::vector<KeyRight>> rights_of(const std::string& role) const;
    // It replaces the role's right to the same keys.
    Result<void> allow(const std::string& role, const KeyRight& right) const;
    Result<void> revoke(const std::string& role, const KeyRight& right) const;

    // Only while authentication is on. The tokens that the user has stay valid.
    Result<bool> accepts_password(const std::string& user, const std::string& password) const;

    Result<void> enable_authentication() const;
    Result<void> disable_authentication() const;
    // Adds the user root with its role, and turns authentication on.
    Result<void> require_root_password(const std::string& password) const;

  private:
    UserAdmin(std::shared_ptr<Link> link, std::string url)
        : link_(std::move(link)), url_(std::move(url)) {}

    std::shared_ptr<Link> link_;
    std::string url_;
};

}  // namespace quorate::etcd
