#include "adapters/base/spawn.hpp"

#include <spawn.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <string_view>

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

}  // namespace

tl::expected<pid_t, std::error_code> spawn(Spawning how) {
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
    if (error != 0) return tl::unexpected(std::error_code(error, std::generic_category()));
    return pid;
}

}  // namespace quorate
