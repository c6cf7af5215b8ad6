// The settings in directories of format 1, for servers and for `quorate up`. Internal
// header of adapters/formats/conversion.
#pragma once

#include <string>

namespace quorate::formats {

// The text of setup.json or of a generation, without the settings that no longer exist.
std::string without_former_settings(const std::string& text);

}  // namespace quorate::formats
