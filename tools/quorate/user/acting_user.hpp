// The user that a command of root becomes. tools/quorate/user/directory_owner.hpp chooses it.
#pragma once

#include <string>

#include "adapters/base/result.hpp"
#include "tools/quorate/user/path_owners.hpp"

namespace quorate::cli {

enum class RootRights {
    given_up,
    // For a command that changes units of systemd. It has them only within an AsRoot, and no
    // program that it starts outside of one has them.
    suspended,
};

// Afterwards the process has the groups of that user and no capability, and the user cannot trace
// it. The files that the person has named stay usable. Does nothing if it is that user already;
// only root can become another one.
Result<void> act_as(SystemUser user, RootRights rights);

// It is root, or its rights are only suspended.
bool can_be_root();

// Its name, or else its number.
std::string name_of_user(uid_t user);

// Suspended rights are back while this exists; without any, it does nothing. Use nothing in that
// time that comes from a directory of the user: no program, no path and no variable.
class AsRoot {
  public:
    AsRoot();
    ~AsRoot();
    AsRoot(const AsRoot&) = delete;
    AsRoot& operator=(const AsRoot&) = delete;

  private:
    std::optional<SystemUser> former_;
};

}  // namespace quorate::cli
