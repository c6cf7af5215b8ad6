// The files that a person has named to a command, and that root has opened before the command
// became a user that may not open them. read_file() finds them here under their usual paths.
#pragma once

#include <filesystem>
#include <functional>
#include <string_view>

#include "adapters/base/files.hpp"

namespace quorate {

// Call it while no other thread reads files. The file stays open until the process ends.
void keep_open(const std::filesystem::path& path, FileDescriptor file);

bool is_kept_open(const std::filesystem::path& path);

// Gives `take` all bytes of such a file, in parts.
Result<void> read_kept_open(const std::filesystem::path& path,
                            const std::function<Result<void>(std::string_view)>& take);

// The same for any open file; `path` is for messages. Its offset does not change.
Result<void> read_in_parts(const FileDescriptor& file, const std::filesystem::path& path,
                           const std::function<Result<void>(std::string_view)>& take);

}  // namespace quorate
