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
    // The first key of each range that the role has a right to; an empty one stands for all keys.
    Result<std::vector<std::string>> prefixes_of(const std::string& role) const;
    // To read and write the keys that begin with `prefix`; empty: all keys.
    Result<void> allow(const std::string& role, const std::string& prefix) const;
    // Takes back what allow() has given for the empty prefix.
    Result<void> revoke_all_keys(const std::string& role) const;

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
