// Breaks text for people into lines.
#pragma once

#include <string>
#include <string_view>

namespace quorate::cli {

inline constexpr std::size_t terminal_width = 80;  // where the real one is not known

// In columns of a terminal: a character of UTF-8 takes one, and a colour none.
std::size_t width_of(std::string_view text);

// Goes on after `line`, and begins each further line with `indent` spaces. A word that is longer
// than a line stays whole. The result ends with a line end.
std::string wrapped(std::string line, const std::string& text, std::size_t indent,
                    std::size_t width);

}  // namespace quorate::cli
