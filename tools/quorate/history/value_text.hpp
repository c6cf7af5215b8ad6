// A value of etcd as lines of text, and the difference between two. A value is any bytes.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "tools/quorate/print/key_text.hpp"

namespace quorate::cli {

// JSON is indented, and a Kubernetes object in protobuf is shown by the numbers of its fields. In
// all else, a byte that is no printable text becomes \xNN.
std::vector<std::string> lines_of_value(std::string_view value);

// The lines that differ, with "-" or "+", and three lines around them. Empty: none differs.
std::string render_difference(const std::vector<std::string>& before,
                              const std::vector<std::string>& after);

}  // namespace quorate::cli
