// Rules that are stored, or sent to another machine, may be read by an earlier release.
#pragma once

#include <string>

namespace quorate::backup {

// "last=3, within=2w" as "last=3,within=14d". A text that is no list of rules stays as it is.
std::string stored_retention(const std::string& text);

}  // namespace quorate::backup
