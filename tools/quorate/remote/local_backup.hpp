// The store that a command means when it names none.
#pragma once

#include <string>

#include "tools/quorate/remote/target.hpp"

namespace quorate::cli {

// That of the cluster's remote backup if it is on, and otherwise the local backup. If there is
// neither, that of a remote backup which was turned off.
Result<std::string> default_store(const Locator& locator);
// The same for a command that reads a few keys. The private key of a remote backup is kept
// elsewhere, so without that key the local backup is read.
Result<std::string> store_for_keys(const Locator& locator, Remote& target,
                                   const std::string& private_key);

// The remote backup's store, or else the best copy of the local backup that this command can read.
// Empty: there is neither.
std::string store_in(const Remote& target, const ClusterStatus& status);

}  // namespace quorate::cli
