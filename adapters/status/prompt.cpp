#include "adapters/status/prompt.hpp"

#include <algorithm>
#include <iterator>
#include <sstream>
#include <utility>

#include "adapters/base/wording.hpp"
#include "adapters/config/quota.hpp"
#include "adapters/machine/home.hpp"

namespace quorate::agent {
namespace {

ShellWords operator+(ShellWords first, const ShellWords& more) {
    first.insert(first.end(), more.begin(), more.end());
    return first;
}

bool is_kubectl(const Prompt& prompt) { return !prompt.statefulset.empty(); }

// The plugin takes the cluster's name after the verb and its operands.
ShellWords verb_at(const Prompt& prompt, ShellWords words) {
    if (!is_kubectl(prompt))
        return ShellWords{prompt.uses_sudo ? "sudo quorate" : "quorate"} + words + prompt.flags;
    const auto first_flag =
        std::ranges::find_if(words, [](const std::string& word) { return word.starts_with("--"); });
    const ShellWords cluster = ShellWords{prompt.statefulset} + prompt.flags;
    words.insert(first_flag, cluster.begin(), cluster.end());
    return ShellWords{"kubectl", "quorate"} + words;
}

ShellWords etcdctl_at(const Prompt& prompt, const ShellWords& words) {
    if (is_kubectl(prompt))
        return ShellWords{"kubectl", "exec", "statefulset/" + prompt.statefulset} + prompt.flags +
               ShellWords{"--container", "quorate", "--", "etcdctl"} + words;
    if (prompt.client_env.empty()) return ShellWords{"etcdctl"} + words;
    return ShellWords{".", prompt.client_env, "&&", "etcdctl"} + words;
}

ShellWords scale_at(const Prompt& prompt, std::uint32_t replicas) {
    if (prompt.is_on_server) return verb_at(prompt, {"server", "remove", "--cancel"});
    if (!is_kubectl(prompt)) return verb_at(prompt, {"scale", std::to_string(replicas)});
    return ShellWords{"kubectl", "scale", "statefulset", prompt.statefulset} + prompt.flags +
           ShellWords{"--replicas", std::to_string(replicas)};
}

// In Kubernetes the quota follows from the size of the claims.
ShellWords set_quota_at(const Prompt& prompt, Bytes quota) {
    if (!is_kubectl(prompt))
        return verb_at(prompt, {"set", "quota=" + std::to_string(quota.value >> 20) + "MiB"});
    const std::uint64_t gibibytes = (claim_for_quota(quota).value + (1U << 30) - 1) >> 30;
    return verb_at(prompt, {"resize", "--storage", std::to_string(gibibytes) + "Gi"});
}

// In Kubernetes the pods cannot be begun again by a command, so the plugin plans a restore.
ShellWords restore_at(const Prompt& prompt, const StepAction& action) {
    ShellWords source = action.arguments.empty() ? ShellWords{"STORE"} : action.arguments;
    std::erase(source, "");  // an empty store stands for the one that the command finds by itself
    if (action.kind == ActionKind::plan_restore || is_kubectl(prompt) || prompt.is_on_server)
        return verb_at(prompt, ShellWords{"restore", "plan"} + source);
    return verb_at(prompt, {"down"}) + ShellWords{"&&"} + verb_at(prompt, {"up", "--detach"}) +
           ShellWords{"--from"} + source;
}

ShellWords replica_flag(const StepAction& action) {
    if (!action.replica) return {};
    return {"--replica", std::to_string(action.replica->value)};
}

}  // namespace

Prompt prompt_on_machine(const std::filesystem::path& dir) {
    if (dir.empty()) return {};
    const machine::Layout layout = machine::layout_at(dir);
    return {.flags = {"--dir", as_word(layout.home())},
            .client_env = as_word(layout.client_env()),
            .is_on_server = has_server(layout) && !layout.is_of_up()};
}

Prompt prompt_of_kubectl(const std::string& statefulset, const std::string& flags) {
    std::istringstream words(flags);
    return {statefulset, ShellWords(std::istream_iterator<std::string>(words), {})};
}

Prompt prompt_of(const std::string& home, const std::filesystem::path& dir) {
    const std::size_t slash = home.find('/');
    if (slash == std::string::npos) return prompt_on_machine(dir);
    return {home.substr(slash + 1), {"--namespace", home.substr(0, slash)}};
}

StepAction verb_action(ShellWords words) {
    return {.kind = ActionKind::run_verb, .arguments = std::move(words)};
}

StepAction program_action(ShellWords words) {
    return {.kind = ActionKind::run_program, .arguments = std::move(words)};
}

ShellWords command_of(const Prompt& prompt, const StepAction& action) {
    switch (action.kind) {
        case ActionKind::scale:
            return scale_at(prompt, action.replicas);
        case ActionKind::plan_recovery:
        case ActionKind::replace_lost_data:
        case ActionKind::plan_salvage:
            return verb_at(prompt, {"recover", "plan"});
        case ActionKind::plan_restore:
        case ActionKind::begin_from_snapshot:
            return restore_at(prompt, action);
        case ActionKind::abort_operation:
            return verb_at(prompt, {"abort"});
        case ActionKind::set_quota:
            return set_quota_at(prompt, action.quota);
        case ActionKind::show_log:
            return verb_at(prompt, ShellWords{"log"} + replica_flag(action));
        case ActionKind::explain:
            return verb_at(prompt, ShellWords{"explain"} + replica_flag(action));
        case ActionKind::remove_member:
            return etcdctl_at(prompt, {"member", "remove", hex(action.member)});
        case ActionKind::disarm_alarm:
            return etcdctl_at(prompt, {"alarm", "disarm"});
        case ActionKind::plan_adoption:
            if (!is_kubectl(prompt)) return verb_at(prompt, {"adopt", "plan"});
            return ShellWords{"kubectl", "rollout", "status", "statefulset/" + prompt.statefulset} +
                   prompt.flags;
        case ActionKind::undo_adoption:
            return verb_at(prompt, {"adopt", "undo"});
        case ActionKind::run_verb:
            return verb_at(prompt, action.arguments);
        case ActionKind::run_program:
            break;
    }
    return action.arguments;
}

std::string command_line(const Prompt& prompt, const StepAction& action) {
    std::string line;
    for (const std::string& word : command_of(prompt, action))
        line += (line.empty() ? "" : " ") + word;
    return line;
}

std::string spell(const Prompt& prompt, const NextStep& step) {
    if (!step.action) return step.advice;
    return step.advice + (step.advice.empty() ? "" : ": ") + command_line(prompt, *step.action);
}

}  // namespace quorate::agent
