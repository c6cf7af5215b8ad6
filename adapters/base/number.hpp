// Reads a number from text that holds nothing else.
#pragma once

#include <charconv>
#include <optional>
#include <string_view>

namespace quorate {

// `base`: of a whole number, if it is not 10. nullopt: the text is no such number, or it does not
// fit. As in std::from_chars, "+", "0x" and spaces are not part of a number.
template <class Number, class... Base>
std::optional<Number> parse_number(std::string_view text, Base... base) {
    Number number{};
    const char* end = text.data() + text.size();
    const auto [rest, error] = std::from_chars(text.data(), end, number, base...);
    if (error != std::errc() || rest != end) return std::nullopt;
    return number;
}

}  // namespace quorate
