// Preloaded into a program to crash it at a chosen step. A step is a call that changes a name in a
// directory, changes an owner, or syncs a file.
//
//     QUORATE_STEPS=FILE      appends a line for each step, with the path that it changes
//     QUORATE_KILL_AT=N       sends SIGKILL in place of step N; the first step is 1
//
// Neither holds for the programs that it starts.
#include <dlfcn.h>
#include <fcntl.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdio>
#include <cstdlib>

namespace {

struct Steps {
    int log = -1;
    long fatal = 0;
    std::atomic<long> taken = 0;
};

Steps& steps() {
    static Steps all;
    return all;
}

// It runs before main(), when there is no other thread.
// NOLINTBEGIN(concurrency-mt-unsafe)
[[gnu::constructor]] void read_variables() {
    if (const char* file = std::getenv("QUORATE_STEPS"))
        steps().log = ::open(file, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
    if (const char* number = std::getenv("QUORATE_KILL_AT"))
        steps().fatal = std::strtol(number, nullptr, 10);
    ::unsetenv("LD_PRELOAD");
}
// NOLINTEND(concurrency-mt-unsafe)

// `name`: of the function in the C library.
template <class... Arguments>
int take_step(const char* name, const char* path, Arguments... arguments) {
    if (++steps().taken == steps().fatal) ::kill(::getpid(), SIGKILL);
    if (steps().log >= 0) ::dprintf(steps().log, "%s %s\n", name, path);
    return reinterpret_cast<int (*)(Arguments...)>(::dlsym(RTLD_NEXT, name))(arguments...);
}

}  // namespace

// The C library gives these parameters reserved names.
// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name)
extern "C" {
int fsync(int file) { return take_step("fsync", "", file); }
int rename(const char* from, const char* to) noexcept { return take_step("rename", to, from, to); }
int link(const char* from, const char* to) noexcept { return take_step("link", to, from, to); }
int symlink(const char* target, const char* path) noexcept {
    return take_step("symlink", path, target, path);
}
int lchown(const char* path, uid_t user, gid_t group) noexcept {
    return take_step("lchown", path, path, user, group);
}
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
