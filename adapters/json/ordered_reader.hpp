// The reader of reader.hpp for a text whose fields are shown in the order in which they were
// written. It is a header of its own, because the second type of value is slow to compile.
#pragma once

#include "adapters/json/reader.hpp"

namespace quorate {

// Returns a value that is_discarded() where parse_json() does.
inline nlohmann::ordered_json parse_ordered_json(std::string_view text) {
    if (text.size() > json_bytes_max || json_is_too_deep(text))
        return nlohmann::ordered_json(nlohmann::ordered_json::value_t::discarded);
    return nlohmann::ordered_json::parse(text, nullptr, false);
}

}  // namespace quorate
