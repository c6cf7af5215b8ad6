#include "adapters/formats/conversion/former_settings.hpp"

#include <nlohmann/json.hpp>

#include "adapters/json/text.hpp"

namespace quorate::formats {

std::string without_former_settings(const std::string& text) {
    nlohmann::json json = json_in(text);
    if (!json.is_object()) return text;
    for (const char* name : {"settings", "assigned", "values"})
        if (const auto values = json.find(name); values != json.end() && values->is_object())
            values->erase("peers_over");
    return json_lines(json) + "\n";
}

}  // namespace quorate::formats
