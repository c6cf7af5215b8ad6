// quorate sim: runs the simulator. It is a separate program, since neither a cluster on this
// machine nor a pod needs it.
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>

#include "adapters/base/own_program.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

constexpr const char* simulator = "quorate-sim";

// Returns only when the simulator cannot be run.
Result<void> simulate(std::vector<std::string> words) {
    words.insert(words.begin(), simulator);
    std::vector<char*> arguments;
    for (std::string& word : words)
        arguments.push_back(word.data());
    arguments.push_back(nullptr);
    const auto beside = own_directory() / simulator;
    ::execv(beside.c_str(), arguments.data());
    if (errno == ENOENT) ::execvp(simulator, arguments.data());
    if (errno != ENOENT)
        return failure_of(FailureCause::other, std::string(simulator) + ": cannot be run: " +
                                                   std::generic_category().message(errno));
    return bad_input(beside.string() +
                     ": the simulator is not installed here or in PATH; install the "
                     "package quorate-sim, or use tools/sim in a checkout");
}

}  // namespace

void add_sim(const Verb& program) {
    const Verb verb = program.add_verb("sim", "simulates a cluster under faults");
    verb.passes_on(simulate);
}

}  // namespace quorate::cli
