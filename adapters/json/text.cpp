#include "adapters/json/text.hpp"

#include <nlohmann/json.hpp>

#include "adapters/json/reader.hpp"

namespace quorate {
namespace {

using Json = nlohmann::json;

constexpr auto replace = Json::error_handler_t::replace;

}  // namespace

Json json_in(const std::string& text) {
    Json json = parse_json(text);
    return json.is_discarded() ? Json() : json;
}

std::string json_line(const Json& json) { return json.dump(-1, ' ', false, replace); }

std::string json_lines(const Json& json) { return json.dump(2, ' ', false, replace); }

bool is_utf8(const std::string& text) { return json_in(json_line(text)) == Json(text); }

std::string plain_text(const Json& value) {
    return value.is_string() ? value.get<std::string>() : json_line(value);
}

}  // namespace quorate
