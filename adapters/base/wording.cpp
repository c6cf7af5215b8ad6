#include "adapters/base/wording.hpp"
#include <array>
#include <string_view>

namespace quorate {

std::string shell_quoted(const std::string& text) {
    std::string word = "'";
    for (const char c : text)
        word += c == '\'' ? R"('\'')" : std::string(1, c);
    return word + "'";
}

std::string as_word(const std::string& text) {
    constexpr std::string_view plain =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789%+,-./:=@_";
    if (!text.empty() && text.find_first_not_of(plain) == std::string::npos) return text;
    return shell_quoted(text);
}

std::string render_size(std::uint64_t bytes) {
    constexpr std::array units = {"B", "KiB", "MiB", "GiB", "TiB"};
    std::size_t unit = 0;
    std::uint64_t tenths = bytes * 10;
    while (tenths >= 10 * 1024 && unit + 1 < units.size()) {
        tenths /= 1024;
        ++unit;
    }
    std::string text = std::to_string(tenths / 10);
    if (unit > 0) text += "." + std::to_string(tenths % 10);
    return text + " " + units[unit];
}

std::string render_keys(std::uint64_t keys) {
    return std::to_string(keys) + (keys == 1 ? " key" : " keys");
}

}  // namespace quorate
