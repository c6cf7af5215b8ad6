// Where this program is installed, and how it starts another copy of itself.
#pragma once

#include <sys/auxv.h>

#include <filesystem>
#include <system_error>

namespace quorate {

inline std::filesystem::path own_directory() {
    std::error_code error;
    return std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
}

// /proc/self/exe still works after the file was replaced. In a release archive, however, it is the
// bundled loader (the kernel then loaded none, so AT_BASE is 0), and deploy/release/launcher has to
// start the program.
inline std::filesystem::path own_program() {
    if (::getauxval(AT_BASE) != 0) return "/proc/self/exe";
    return own_directory().parent_path() / "bin" / "quorate";
}

}  // namespace quorate
