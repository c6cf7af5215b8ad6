#include "tools/quorate/print/terminal.hpp"

#include <sys/ioctl.h>
#include <unistd.h>

#include <cstdint>
#include <cstdlib>
#include <string_view>

namespace quorate::cli {

std::optional<TerminalSize> terminal_at(int descriptor) {
    const char* kind = std::getenv("TERM");
    if (::isatty(descriptor) != 1 || kind == nullptr || std::string_view(kind) == "dumb")
        return std::nullopt;
    winsize size{};
    if (::ioctl(descriptor, TIOCGWINSZ, &size) != 0 || size.ws_row == 0 || size.ws_col == 0)
        return TerminalSize{};
    return TerminalSize{size.ws_row, size.ws_col};
}

std::size_t output_columns() {
    const auto terminal = terminal_at(STDOUT_FILENO);
    return terminal ? terminal->columns : SIZE_MAX;
}

}  // namespace quorate::cli
