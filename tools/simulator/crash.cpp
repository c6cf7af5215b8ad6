#include "tools/simulator/crash.hpp"

#include <unistd.h>

#include <array>
#include <cinttypes>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <mutex>

#include "tools/cli/commit.hpp"

namespace quorate::cli {
namespace {

// Formatted in advance: a signal handler must not allocate memory.
thread_local std::array<char, 160> crash_line{};

// Runs on the thread that crashed.
extern "C" void print_crash(int) {
    const ssize_t written =
        ::write(STDOUT_FILENO, crash_line.data(), std::strlen(crash_line.data()));
    ::_exit(written < 0 ? 1 : 12);
}

void install() {
    for (const int signal : {SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL})
        std::signal(signal, print_crash);
}

}  // namespace

void expect_crash_of(std::uint64_t seed) {
    static std::once_flag once;
    std::call_once(once, install);
    std::snprintf(crash_line.data(), crash_line.size(),
                  "FAIL crash CRASH seed=%" PRIu64 " commit=%s\n", seed, commit());
}

}  // namespace quorate::cli
