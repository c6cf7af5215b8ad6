#include "adapters/base/spawn.hpp"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <string_view>

#include "adapters/base/files.hpp"

namespace quorate {
namespace {

// The pointers are valid as long as the words are.
std::vector<char*> null_terminated(std::vector<std::string>& words) {
    std::vector<char*> pointers;
    for (std::string& word : words)
        pointers.push_back(word.data());
    pointers.push_back(nullptr);
    return pointers;
}

void add_inherited(std::vector<std::string>& variables) {
    for (char** own = environ; *own != nullptr; ++own) {
        const std::string_view name(*own, std::strcspn(*own, "=") + 1);
        const auto sets_it = [&](const std::string& other) { return other.starts_with(name); };
        if (std::ranges::none_of(variables, sets_it)) variables.emplace_back(*own);
    }
}

// Empty when there is too much, or no end in time.
std::string read_to_end(int descriptor, Span patience, const std::stop_token& stop) {
    constexpr std::size_t output_max = 64 << 10;
    constexpr int ms_between_looks_at_stop = 200;
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::microseconds(patience.us);
    std::string output;
    char buffer[4096];
    while (output.size() < output_max && !stop.stop_requested() &&
           std::chrono::steady_clock::now() < deadline) {
        pollfd waiting{descriptor, POLLIN, 0};
        if (::poll(&waiting, 1, ms_between_looks_at_stop) <= 0) continue;
        const ssize_t size = ::read(descriptor, buffer, sizeof buffer);
        if (size <= 0) return output;
        output.append(buffer, static_cast<std::size_t>(size));
    }
    return {};
}

}  // namespace

std::expected<pid_t, std::error_code> spawn(Spawning how) {
    if (how.inherits_variables) add_inherited(how.variables);
    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    if (how.input >= 0) ::posix_spawn_file_actions_adddup2(&actions, how.input, STDIN_FILENO);
    if (how.output >= 0) ::posix_spawn_file_actions_adddup2(&actions, how.output, STDOUT_FILENO);
    if (how.errors >= 0) ::posix_spawn_file_actions_adddup2(&actions, how.errors, STDERR_FILENO);
    if (how.descriptor_9 >= 0) ::posix_spawn_file_actions_adddup2(&actions, how.descriptor_9, 9);
    pid_t pid = 0;
    const int error =
        ::posix_spawnp(&pid, how.command.front().c_str(), &actions, nullptr,
                       null_terminated(how.command).data(), null_terminated(how.variables).data());
    ::posix_spawn_file_actions_destroy(&actions);
    if (error != 0) return std::unexpected(std::error_code(error, std::generic_category()));
    return pid;
}

std::expected<std::string, std::error_code> output_of(Spawning how, Span patience,
                                                      std::stop_token stop) {
    int ends[2];
    if (::pipe2(ends, O_CLOEXEC) != 0)
        return std::unexpected(std::error_code(errno, std::generic_category()));
    const FileDescriptor from(ends[0]);
    FileDescriptor to(ends[1]);
    const FileDescriptor nothing(::open("/dev/null", O_RDONLY | O_CLOEXEC));
    how.input = nothing.get();
    how.output = how.errors = to.get();
    const auto pid = spawn(std::move(how));
    to.reset();
    if (!pid) return std::unexpected(pid.error());
    std::string output = read_to_end(from.get(), patience, stop);
    ::kill(*pid, SIGKILL);  // its output is no longer needed
    while (::waitpid(*pid, nullptr, 0) < 0 && errno == EINTR) {
    }
    return output;
}

}  // namespace quorate
