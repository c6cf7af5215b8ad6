#include "tools/cli/wrap.hpp"

#include <sstream>
#include "tools/cli/replica_names.hpp"

namespace quorate::cli {

std::size_t width_of(std::string_view text) {
    std::size_t width = 0;
    bool is_in_colour = false;
    for (const char byte : text) {
        if (is_in_colour || byte == '\x1b')
            is_in_colour = byte != 'm';
        else if ((byte & 0xC0) != 0x80)
            ++width;
    }
    return width;
}

std::string wrapped(std::string line, const std::string& text, std::size_t indent,
                    std::size_t width) {
    std::string lines;
    std::istringstream words(with_names(text));
    bool is_first = true;
    for (std::string word; words >> word; is_first = false) {
        if (!is_first && width_of(line) + 1 + width_of(word) > width) {
            lines += line + "\n";
            line.assign(indent, ' ');
        } else if (!is_first) {
            line += ' ';
        }
        line += word;
    }
    return lines + line + "\n";
}

}  // namespace quorate::cli
