// The options of a planned partial restore, stored beside the plan in the cluster's directory.
#pragma once

#include "tools/quorate/restore/partial_options.hpp"
#include "tools/quorate/restore/plan.hpp"

namespace quorate::cli {

Result<void> write_selection(const machine::Layout& layout,
                             const PartialRestoreArguments& arguments);
Result<PartialRestoreArguments> read_selection(const machine::Layout& layout);

}  // namespace quorate::cli
