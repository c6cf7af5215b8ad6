// The terminal that a person looks at, if there is one.
#pragma once

#include <optional>

namespace quorate::cli {

struct TerminalSize {
    std::size_t rows = 24;
    std::size_t columns = 80;
};

// nullopt: this file descriptor is no terminal, or one that cannot move its cursor.
std::optional<TerminalSize> terminal_at(int descriptor);

// Where to wrap what goes to stdout. Without a terminal there is no limit: grep needs whole lines.
std::size_t output_columns();

}  // namespace quorate::cli
