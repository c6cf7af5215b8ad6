#include "tests/contract/disk/witness.hpp"

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <mutex>
#include <utility>

namespace {

// Some tests sync and rename in two threads at once.
std::mutex guard;
std::vector<std::string> noted;
int left = -1;  // calls until the process ends; negative: no limit

void note(std::string call) {
    const std::scoped_lock lock(guard);
    if (left == 0) ::_exit(0);
    if (left > 0) --left;
    noted.push_back(std::move(call));
}

}  // namespace

extern "C" int fsync(int descriptor) {
    std::error_code ignored;
    const auto link = "/proc/self/fd/" + std::to_string(descriptor);
    note("fsync " + std::filesystem::read_symlink(link, ignored).string());
    return static_cast<int>(::syscall(SYS_fsync, descriptor));
}

extern "C" int rename(const char* from, const char* to) noexcept {
    note(std::string("rename ") + from + " " + to);
    return static_cast<int>(::syscall(SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, 0));
}

namespace quorate::disk {

std::vector<std::string> witnessed() {
    const std::scoped_lock lock(guard);
    return std::exchange(noted, {});
}

void end_after(int calls) {
    const std::scoped_lock lock(guard);
    left = calls;
}

}  // namespace quorate::disk
