// The line with which a restore or a migration stops when it would lose something that no person
// has agreed to lose (core/rules/backup/losses.hpp).
#pragma once

#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "core/rules/backup/losses.hpp"

namespace quorate {

// needs_consent: a loss has none. The line names all such losses, and the option that agrees to
// them. `where`: the source of the data.
Result<void> check_consent(const std::vector<Loss>& losses, const Consent& consent,
                           const std::string& where);

// The same failure in a pod, where the chart's `value` takes the place of the option.
Failure with_chart_value(Failure failure, const std::string& value);

}  // namespace quorate
