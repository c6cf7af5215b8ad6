// The option --accept-loss, by which a person agrees to a loss (core/rules/backup/losses.hpp).
#pragma once

#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/seed/consent.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/cli/failure.hpp"

namespace quorate::cli {

// `consent` must live until the verb runs.
Option add_accept_loss(const Verb& verb, Consent& consent);

// " --accept-loss users,log", for a command that is printed; empty without consent.
std::string accept_loss_option(const Consent& consent);

}  // namespace quorate::cli
