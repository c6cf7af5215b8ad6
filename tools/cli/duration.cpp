#include "tools/cli/duration.hpp"

#include "adapters/config/settings.hpp"
#include "tools/cli/exit.hpp"

namespace quorate::cli {

std::optional<Span> duration_of(const std::string& option, const std::string& text) {
    const auto span = agent::parse_span(text);
    if (span) return *span;
    fail(Exit::usage, option + ": \"" + text + "\" is not a duration such as 500ms, 60s or 2m");
    return std::nullopt;
}

}  // namespace quorate::cli
