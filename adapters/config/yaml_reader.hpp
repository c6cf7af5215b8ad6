// The one reader of YAML text. An alias repeats a value without repeating its text, so a small file
// can stand for gigabytes. The limits here apply to the document with all aliases expanded.
// tests/architecture/parsers.py forbids other calls of the library's parser.
#pragma once

#include <yaml-cpp/yaml.h>

#include <cstddef>
#include <string>
#include <string_view>

#include "adapters/base/result.hpp"

namespace quorate::agent {

inline constexpr std::size_t yaml_bytes_max = 1 << 20;  // as much as a ConfigMap holds

// Refused: `text` is not one YAML document, or is too large or too deep. `where` names the file in
// the Failure, which adds the line. `syntax_advice` is appended to the message of a syntax error.
Result<YAML::Node> load_yaml(const std::string& text, std::string_view where,
                             std::string_view syntax_advice = {});

// "FILE:LINE".
std::string yaml_place(std::string_view where, const YAML::Mark& mark);

}  // namespace quorate::agent
