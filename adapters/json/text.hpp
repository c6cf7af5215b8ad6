// JSON as text and back. These are not inline, because nlohmann's parser and writer take longer
// to compile than their callers.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

namespace quorate {

// null when the text is not JSON.
nlohmann::json json_in(const std::string& text);

// On one line. Here and below, bytes that are not UTF-8 are replaced.
std::string json_line(const nlohmann::json& json);
// Indented, for people.
std::string json_lines(const nlohmann::json& json);

// Only such a text is read back from JSON as it was written.
bool is_utf8(const std::string& text);

// A string as it is, without quotes; anything else as JSON.
std::string plain_text(const nlohmann::json& value);

}  // namespace quorate
