// Reads fields of JSON that another program wrote. A field of an unexpected type counts as missing;
// value() of nlohmann's library would throw.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

namespace quorate {

// `path`: "/metadata/name". Null: there is no such field.
inline const nlohmann::json& field(const nlohmann::json& object, const char* path) {
    static const nlohmann::json none;
    const nlohmann::json::json_pointer pointer(path);
    return object.contains(pointer) ? object.at(pointer) : none;
}

inline std::string text_field(const nlohmann::json& object, const char* path,
                              std::string otherwise = {}) {
    const nlohmann::json& found = field(object, path);
    return found.is_string() ? found.get<std::string>() : std::move(otherwise);
}

// 0: the field is missing or not an integer.
inline std::int64_t number_field(const nlohmann::json& object, const char* path) {
    const nlohmann::json& found = field(object, path);
    return found.is_number_integer() ? found.get<std::int64_t>() : 0;
}

}  // namespace quorate
