// quorate log: the last lines that the etcd of a replica wrote. They are read from its volume, so
// they include earlier runs of etcd and are there when none runs.
#include <filesystem>
#include <iostream>

#include "adapters/process/log_file.hpp"
#include "tools/quorate/remote/remote.hpp"

namespace quorate::cli {
namespace {

constexpr std::uint32_t log_lines_max = 100'000;

struct LogArguments : TargetArguments {
    std::uint32_t last = 50;
};

Result<std::string> end_of_log(const std::filesystem::path& path, std::uint32_t count) {
    std::error_code error;
    if (!std::filesystem::exists(path, error))
        return refused(
            "there is no log: etcd has not been started on this volume yet; quorate explain shows "
            "why",
            path);
    const auto lines = process::last_lines(path, count);
    if (!lines) return tl::unexpected(lines.error());
    std::string text;
    for (const std::string& line : *lines)
        text += line + '\n';
    return text;
}

Exit log(const LogArguments& arguments) {
    const auto target = find_remote(arguments, Needs::files);
    if (!target) return target.error();
    if (target->replicas().size() != 1)
        return fail(Exit::usage, "--replica: is required; each replica has its own log");
    const auto replies = target->ask(
        {"quorate", "log", "--last", std::to_string(arguments.last)},
        [&](const machine::Layout& layout, Ordinal replica) {
            return end_of_log(is_pod(layout) ? kube::pod_etcd_log : layout.etcd_log(replica),
                              arguments.last);
        });
    const Result<std::string>& text = replies.at(0).said;
    if (!text)
        return target->home() ? fail(Exit::failed, text.error())
                              : target->print_failure(text.error());
    std::cout << *text << std::flush;
    return Exit::ok;
}

}  // namespace

void add_log(const Verb& program, Reach reach) {
    auto arguments = std::make_shared<LogArguments>();
    const Verb verb = program.add_verb("log", "prints the end of a replica's etcd log");
    verb.add_option("--last", arguments->last, "number of lines to show")
        .in_range(1U, log_lines_max)
        .show_default();
    arguments->add_replica(verb,
                           "replica number; optional in a pod, or if there is only one replica");
    arguments->add_cluster(verb, reach);
    verb.runs([arguments] { return log(*arguments); });
}

}  // namespace quorate::cli
