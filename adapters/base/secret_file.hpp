// A password or a token that a person gives in a file or through a pipe, so that no list of
// processes shows it.
#pragma once

#include <filesystem>
#include <string>

#include "adapters/base/files.hpp"

namespace quorate {

// The first line, without a byte order mark. A pipe is read once, and later calls return the same
// line. Refused: there is no such file, that line is empty, or the file is UTF-16.
Result<std::string> read_password(const std::filesystem::path& file);

// Whether only this process can read the file, and only once.
bool is_pipe(const std::filesystem::path& file);

}  // namespace quorate
