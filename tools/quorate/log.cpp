// quorate log: the last lines that the etcd of a replica wrote. They are read from its volume, so
// they include earlier runs of etcd and are there when none runs.
#include <filesystem>
#include <iostream>

#include "adapters/process/log_file.hpp"
#include "core/base/limits.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/log.hpp"
#include "tools/quorate/verbs.hpp"

namespace quorate::cli {
namespace {

struct LogArguments {
    std::string dir = default_dir();
    std::optional<std::uint32_t> replica;
    std::uint32_t last = log_lines_default;
};

Result<std::filesystem::path> log_of(const LogArguments& arguments) {
    const local::Layout layout = home_at(arguments.dir);
    if (is_pod(layout)) {
        if (arguments.replica)
            return refused(
                "a pod holds the log of its own replica alone; leave it out, or use "
                "kubectl quorate log",
                "--replica");
        return std::filesystem::path(pod_etcd_log);
    }
    if (auto home = must_be_home(layout); !home) return tl::unexpected(home.error());
    if (!arguments.replica)
        return refused("is missing; each replica has a log of its own", "--replica");
    return layout.etcd_log(Ordinal{*arguments.replica});
}

Exit log(const LogArguments& arguments) {
    const auto path = log_of(arguments);
    if (!path) return fail(Exit::usage, path.error());
    std::error_code error;
    if (!std::filesystem::exists(*path, error))
        return fail(Exit::failed, path->string() +
                                      ": there is no log: no etcd was started on this volume "
                                      "yet; quorate explain says why");
    const auto lines = process::last_lines(*path, arguments.last);
    if (!lines) return fail(Exit::failed, lines.error());
    for (const std::string& line : *lines)
        std::cout << line << '\n';
    std::cout << std::flush;
    return Exit::ok;
}

}  // namespace

void add_log(const Verb& program) {
    auto arguments = std::make_shared<LogArguments>();
    const Verb verb = program.add_verb("log", "prints the end of a replica's etcd log");
    verb.add_option("--last", arguments->last, "number of lines to show")
        .in_range(1U, log_lines_max)
        .show_default();
    verb.add_option("--replica", arguments->replica,
                    "replica number; in a pod, defaults to that pod's replica")
        .in_range(0U, limits::replicas_max - 1);
    verb.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    verb.runs([arguments] { return log(*arguments); });
}

}  // namespace quorate::cli
