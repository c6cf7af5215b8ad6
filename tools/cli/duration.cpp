#include "tools/cli/duration.hpp"

#include "adapters/base/units.hpp"

namespace quorate::cli {

Duration::Duration(const char* default_value)
    : Span(parse_span(default_value).value()), text(default_value) {}

}  // namespace quorate::cli
