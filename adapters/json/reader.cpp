#include "adapters/json/reader.hpp"

#include <utility>

namespace quorate {

bool json_is_too_deep(std::string_view text) {
    std::size_t depth = 0;
    bool in_string = false;
    for (std::size_t at = 0; at < text.size(); ++at) {
        const char byte = text[at];
        if (byte == '"') {
            in_string = !in_string;
        } else if (in_string) {
            if (byte == '\\') ++at;
        } else if (byte == '[' || byte == '{') {
            if (++depth > json_depth_max) return true;
        } else if ((byte == ']' || byte == '}') && depth > 0) {
            --depth;
        }
    }
    return false;
}

nlohmann::json parse_json(std::string_view text, std::size_t bytes_max,
                          nlohmann::json::parser_callback_t keep) {
    if (text.size() > bytes_max || json_is_too_deep(text))
        return nlohmann::json(nlohmann::json::value_t::discarded);
    return nlohmann::json::parse(text, std::move(keep), false);
}

}  // namespace quorate
