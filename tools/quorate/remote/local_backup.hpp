// The store that a command means when it names none.
#pragma once

#include <string>

#include "tools/quorate/remote/target.hpp"

namespace quorate::cli {

// That of the cluster's remote backup if it is on, and otherwise the local backup. If there is
// neither, that of a remote backup which was turned off.
Result<std::string> default_store(const Locator& locator);

}  // namespace quorate::cli
