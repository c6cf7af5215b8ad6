// The rules of a retention as a person writes them. What they keep is decided in
// core/rules/backup/retention.hpp.
#pragma once

#include <string_view>

#include "adapters/base/result.hpp"
#include "core/rules/backup/retention.hpp"

namespace quorate::backup {

using quorate::Retention;

// Parses "last=3,daily=7,within=30d". Refused: an unknown word, or a rule that keeps nothing.
Result<Retention> parse_retention(std::string_view text);

}  // namespace quorate::backup
