// The names of the servers whose removal was asked for last. By them, a repeated `server remove`
// differs from one with a mistyped name. The list is one of the shared files, so all servers have
// it.
#pragma once

#include <string>

#include "adapters/machine/layout.hpp"
#include "core/consensus/protocol.hpp"

namespace quorate::cli {

bool is_removed_name(const consensus::SharedState& state, const std::string& name);

// Comes before the removal, which a server may not outlive. A failure is ignored: the removal
// matters more, and only its repetition is then refused.
void note_removed_name(const machine::Layout& layout, consensus::SharedState state,
                       const std::string& name);

}  // namespace quorate::cli
