// `quorate set tiebreak=STORE`: gives a cluster of two equal halves a tie-breaker, or takes it
// away.
#pragma once

#include <string>

#include "adapters/machine/layout.hpp"
#include "tools/cli/outcome.hpp"

namespace quorate::cli {

inline constexpr const char* tiebreak_key = "tiebreak";

// Takes the store's variables from this process, and returns when every server has read the bucket.
// If one cannot, the former tie-breaker is put back. An empty `url` unsets it.
Result<Outcome> set_tiebreak(const machine::Layout& layout, const std::string& url);

}  // namespace quorate::cli
