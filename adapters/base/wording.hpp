// Values as they appear in a message for people.
#pragma once

#include <cstdint>
#include <string>

namespace quorate {

// In single quotes, for a shell.
std::string shell_quoted(const std::string& text);
// As one word of a command line that a person may copy to a shell: quoted only if needed.
std::string as_word(const std::string& text);

std::string render_size(std::uint64_t bytes);  // "20.0 KiB"
std::string render_keys(std::uint64_t keys);   // "1 key"

}  // namespace quorate
