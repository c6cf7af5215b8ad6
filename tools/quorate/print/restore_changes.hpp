// The part of a restore's plan that says what becomes of keys, locks, users and roles.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "adapters/revisions/content.hpp"

namespace quorate::cli {

// Whole lines.
std::string render(const revisions::Comparison& changes);
// The fields that the plan's JSON gets.
nlohmann::json json_of(const revisions::Comparison& changes);

}  // namespace quorate::cli
