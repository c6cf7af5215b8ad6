// Keys, and the names of etcd's users and roles, are bytes that a client has chosen. A line end in
// one could pass for a line of Quorate's own, and an escape sequence could control the terminal.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "adapters/base/sha256.hpp"
#include "adapters/base/typed_text.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/json/text.hpp"

namespace quorate::cli {

// The bytes of a character at the start of this UTF-8 that could change what a terminal shows: a
// control character, or one that reverses the direction of the text. 0: it is another character.
inline std::size_t size_of_control(std::string_view text) {
    const auto is_between = [&](std::string_view first, std::string_view last) {
        return text.substr(0, first.size()) >= first && text.substr(0, last.size()) <= last;
    };
    if ((text < " " && text[0] != '\t') || text[0] == '\x7F') return 1;
    if (is_between("\xC2\x80", "\xC2\x9F")) return 2;
    const std::string_view start = text.substr(0, 2);
    const auto third = static_cast<unsigned char>(text.size() > 2 ? text[2] : 0);
    const bool reverses = (start == "\xE2\x80" && third >= 0xAA && third <= 0xAE) ||  // U+202A on
                          (start == "\xE2\x81" && third >= 0xA6 && third <= 0xA9);    // U+2066 on
    return reverses ? 3 : 0;
}

inline std::string without_control_characters(const std::string& line) {
    const bool is_text = is_utf8(line);
    std::string shown;
    for (std::size_t i = 0, escaped_until = 0; i < line.size(); ++i) {
        escaped_until =
            std::max(escaped_until, i + size_of_control(std::string_view(line).substr(i)));
        const bool is_printable =
            i >= escaped_until && (is_text || static_cast<unsigned char>(line[i]) < 0x80);
        shown += is_printable ? std::string(1, line[i]) : "\\x" + hex_of({&line[i], 1});
    }
    return shown;
}

// A key is any bytes. Those that are not printable ASCII, and the backslash, become \xNN.
inline std::string escaped_key(std::string_view key) {
    std::string text;
    for (const char byte : key)
        text += byte >= ' ' && byte <= '~' && byte != '\\' ? std::string(1, byte)
                                                           : "\\x" + hex_of({&byte, 1});
    return text;
}

// For a line of text. A long name is cut.
inline std::string shown_name(const std::string& name) {
    return shortened(without_control_characters(name));
}

// As one word for bash, also if the key is no text.
inline std::string key_as_word(const std::string& key) {
    if (without_control_characters(key) == key) return as_word(key);
    std::string word = "$'";
    for (const char character : escaped_key(key))
        word += character == '\'' ? "\\x27" : std::string(1, character);
    return word + "'";
}

}  // namespace quorate::cli
