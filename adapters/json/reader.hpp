// The one reader of JSON text. It limits size and depth before it parses, because copying,
// comparing and printing a value are recursive: 100,000 opening brackets would overflow the stack.
// tests/architecture/parsers.py forbids other calls of the library's parser.
//
//     const nlohmann::json answer = parse_json(body);
//     if (!answer.is_object()) return refused("is not a JSON object", url);
#pragma once

#include <cstddef>
#include <nlohmann/json.hpp>
#include <string_view>

namespace quorate {

// The longest texts are lists of Kubernetes objects, of a few MiB. The deepest are their
// managedFields, of about 20 levels.
inline constexpr std::size_t json_bytes_max = std::size_t{64} << 20;
inline constexpr std::size_t json_depth_max = 128;

// Whether `text` has more than json_depth_max brackets open at once, not counting those in strings.
bool json_is_too_deep(std::string_view text);

// Returns a value that is_discarded() if `text` is not JSON, is longer than `bytes_max`, or is too
// deep. `keep` is the library's callback, with which a long list is read item by item. Throws only
// what `keep` throws.
nlohmann::json parse_json(std::string_view text, std::size_t bytes_max = json_bytes_max,
                          nlohmann::json::parser_callback_t keep = nullptr);

}  // namespace quorate
