// Where a person types commands, and how a next step (core/model/next_step.hpp) is spelled there.
//
//     command_line(prompt_on_machine("/srv/db"), scale_to(3))  // quorate scale 3 --dir /srv/db
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "core/model/next_step.hpp"

namespace quorate::agent {

// The words of a command, each quoted for a shell. Joined by spaces they are the line to type.
using ShellWords = std::vector<std::string>;

struct Prompt {
    std::string statefulset = {};  // empty: beside the agents, not through kubectl
    ShellWords flags = {};         // that select the cluster: --dir, or kubectl's options
    std::string client_env = {};   // the file that sets up etcdctl on a machine, quoted
    bool is_on_server = false;     // one that `quorate up` does not run
    bool uses_sudo = false;        // the person has typed this command with it
};

Prompt prompt_on_machine(const std::filesystem::path& dir);
// `flags`: " --namespace db --context prod", or empty.
Prompt prompt_of_kubectl(const std::string& statefulset, const std::string& flags);
// For readers of an agent's log, Events and conditions. `home` is NAMESPACE/NAME in
// Kubernetes and empty on a machine, where `dir` is the cluster's directory.
Prompt prompt_of(const std::string& home, const std::filesystem::path& dir = {});

// The action of a verb of Quorate with its flags, such as {"certificates", "rotate", "--finish"}.
StepAction verb_action(ShellWords words);
// The action of another program. The words must be right for the place already.
StepAction program_action(ShellWords words);

ShellWords command_of(const Prompt& prompt, const StepAction& action);
std::string command_line(const Prompt& prompt, const StepAction& action);
// The advice, and the command that carries it out.
std::string spell(const Prompt& prompt, const NextStep& step);

}  // namespace quorate::agent
