// A duration that is stored, or sent to another machine, may be read by an earlier release.
#pragma once

#include <string>

namespace quorate {

// "2 weeks" as "14d". A text that every release reads, or that is no duration, stays as it is.
std::string in_stored_spelling(const std::string& duration);

}  // namespace quorate
