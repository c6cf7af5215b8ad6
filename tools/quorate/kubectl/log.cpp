// kubectl quorate log: the last lines that the etcd of one replica wrote. The image has no shell to
// read them with.
#include <unistd.h>

#include "core/base/limits.hpp"
#include "tools/quorate/kubectl/cluster.hpp"
#include "tools/quorate/kubectl/verbs.hpp"
#include "tools/quorate/log.hpp"

namespace quorate::cli::kubectl {
namespace {

struct LogArguments : CommonArguments {
    std::optional<std::uint32_t> replica;
    std::uint32_t last = log_lines_default;
};

Exit log(const LogArguments& arguments) {
    const auto cluster = Cluster::find(arguments);
    if (!cluster) return cluster.error();
    const std::vector<Pod>& pods = cluster->pods();
    if (!arguments.replica && pods.size() != 1)
        return fail(Exit::usage, "--replica: is missing; " + cluster->name() + " has " +
                                     std::to_string(pods.size()) +
                                     " replicas, and each has a log of its own");
    for (const Pod& pod : pods) {
        if (arguments.replica && pod.ordinal.value != *arguments.replica) continue;
        const auto said = cluster->exec(
            pod, {"quorate", "log", "--last", std::to_string(arguments.last)}, STDOUT_FILENO);
        return said ? Exit::ok : print_failure(said.error(), cluster->spoken());
    }
    return fail(Exit::usage, "--replica: " + cluster->name() + " has no replica " +
                                 std::to_string(arguments.replica.value_or(0)));
}

}  // namespace

void add_log(const Verb& program) {
    auto arguments = std::make_shared<LogArguments>();
    const Verb verb = program.add_verb("log", "prints the end of a replica's etcd log");
    add_target(verb, *arguments);
    verb.add_option("--replica", arguments->replica,
                    "replica number; optional if there is only one")
        .in_range(0U, limits::replicas_max - 1);
    verb.add_option("--last", arguments->last, "number of lines to show")
        .in_range(1U, log_lines_max)
        .show_default();
    verb.runs([arguments] { return log(*arguments); });
}

}  // namespace quorate::cli::kubectl
