// The processes that lock a file, as /proc/locks names them. This process does not count. An open
// file description lock names no process (proc(5)).
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <string>
#include <vector>

namespace quorate {

// Such as "python3 (pid 4711)"; empty: none can be seen. `directory`: with all that is below it.
std::string lock_holders(const std::filesystem::path& directory);
std::vector<std::string> lock_holders_of_file(const std::filesystem::path& file);

// The process that holds the flock(2) on this open file; 0: none can be seen.
pid_t flock_holder(int descriptor);

}  // namespace quorate
