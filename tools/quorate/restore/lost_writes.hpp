// `quorate set-aside loss`: shows the acknowledged writes that the cluster has lost, takes them
// back while it runs, or accepts the loss (adapters/status/losses.hpp).
#pragma once

#include <string>

#include "tools/quorate/remote/target.hpp"

namespace quorate::cli {

void add_loss_verb(const Verb& set_aside, NewLocator new_locator);

// Where this process can open the store. Prints the result.
Result<void> accept_loss_of_snapshot(const std::string& store, const std::string& snapshot);

}  // namespace quorate::cli
