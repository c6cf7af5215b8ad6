// The schema of the sections that Quorate owns in vcluster.yaml, and the check against it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "adapters/config/vcluster/document.hpp"

namespace quorate::vcluster {

// The text of deploy/chart/values.schema.json.
std::string_view schema_text();

struct Problem {
    Path path;
    std::string what;  // value, and what to write instead
};

// The first problem. Unknown keys come before wrong values, because they often explain them.
std::optional<Problem> problem_in(const Document& document);

}  // namespace quorate::vcluster
