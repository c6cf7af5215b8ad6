// Small steps that the parsers of typed text share. Only ASCII is changed.
#pragma once

#include <algorithm>
#include <ranges>
#include <string>
#include <string_view>
#include <vector>

namespace quorate {

inline std::string_view trimmed(std::string_view text) {
    constexpr std::string_view blanks = " \t\r\n";
    text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
    return text.substr(0, text.find_last_not_of(blanks) + 1);
}

inline std::string lower_case(std::string_view text) {
    std::string lowered(text);
    for (char& letter : lowered)
        if (letter >= 'A' && letter <= 'Z') letter = static_cast<char>(letter - 'A' + 'a');
    return lowered;
}

// Each without its margins. An empty text has none.
inline std::vector<std::string> words_between(std::string_view text, char separator) {
    std::vector<std::string> words;
    for (const auto word : std::views::split(text, separator))
        words.emplace_back(trimmed(std::string_view(word)));
    return words;
}

// Editors on Windows begin a file of UTF-8 with this mark.
inline std::string_view without_byte_order_mark(std::string_view text) {
    constexpr std::string_view mark = "\xEF\xBB\xBF";
    return text.substr(text.starts_with(mark) ? mark.size() : 0);
}

// For a message that repeats what was typed.
inline std::string shortened(std::string_view text) {
    constexpr std::size_t shown_max = 200;
    return std::string(text.substr(0, shown_max)) + (text.size() > shown_max ? "..." : "");
}

}  // namespace quorate
