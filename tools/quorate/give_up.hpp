// The option --give-up, by which a person agrees to a loss (core/rules/losses.hpp), and the line
// with which a command stops without it.
#pragma once

#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "core/rules/losses.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/cli/exit.hpp"

namespace quorate::cli {

// `consent` must live until the verb runs.
Option add_give_up(const Verb& verb, Consent& consent);

// " --give-up users,log", for a command that is printed; empty without consent.
std::string give_up_option(const Consent& consent);

// Refused: a loss has no consent. The line names all such losses, and the option that agrees to
// them. `where`: the source of the data.
Result<void> check_consent(const std::vector<Loss>& losses, const Consent& consent,
                           const std::string& where);

// Whether check_consent() made this failure.
bool lacks_consent(const Failure& failure);

// Exit::refused if the failure is a lack of consent, else `otherwise`.
Exit exit_of(const Failure& failure, Exit otherwise);

// The same failure in a pod, where the chart's `value` takes the place of the option.
Failure with_chart_value(Failure failure, const std::string& value);

}  // namespace quorate::cli
