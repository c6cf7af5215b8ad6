// quorate log: the last lines that the etcd of a replica wrote. They are read from its volume, so
// they include earlier runs of etcd and are there when none runs.
#include <iostream>

#include "adapters/questions/questions.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

constexpr std::uint32_t log_lines_max = 100'000;

struct LogArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    std::uint32_t last = 50;
};

Result<void> log(const LogArguments& arguments) {
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::files));
    std::vector<Replica> replicas = chosen_replicas(*target, arguments);
    const std::string all = words_for(replicas);
    if (replicas.size() > 1)
        std::erase_if(replicas, [&](const Replica& one) { return !target->is_here(one.ordinal); });
    if (replicas.size() != 1)
        return bad_input("--replica: is required; each replica has its own log" +
                         (all.empty() ? "" : "; choose one of " + all));
    const Replica& replica = replicas.front();
    auto text = target->ask(replica.ordinal, questions::EtcdLog{arguments.last});
    if (!text) return failure_on(replica, text.error());
    if (!*text)
        return refused("there is no log: etcd has not been started on this volume yet; " +
                           target->command("explain") + " shows why",
                       replica.name);
    std::cout << **text << std::flush;
    return {};
}

}  // namespace

void add_log(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<LogArguments>(new_locator);
    const Verb verb = program.add_verb("log", "prints the end of a replica's etcd log");
    verb.add_option("--last", arguments->last, "number of lines to show")
        .in_range(1U, log_lines_max)
        .show_default();
    arguments->add_replica(verb, "server, pod or replica number; default: the one on this machine");
    arguments->locator->add_options(verb);
    verb.runs([arguments] { return log(*arguments); });
}

}  // namespace quorate::cli
