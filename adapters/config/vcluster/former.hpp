// The syntax of vCluster 0.19 and older, which had one chart for each distribution.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/config/vcluster/document.hpp"
#include "adapters/config/vcluster/schema.hpp"

namespace quorate::vcluster {

// The first key of that syntax, with its new form.
std::optional<Problem> former_in(const Document& document);

struct Converted {
    std::string text;                  // YAML; the file itself when nothing in it is of that syntax
    std::vector<std::string> remarks;  // what a person must know or do, one line each
};

// What concerns etcd and its volumes, in today's syntax.
Result<Converted> convert(std::string_view text, std::string_view where);

}  // namespace quorate::vcluster
