// kubectl quorate journal export: the journals of replicas as local files, taken while the agents
// write, for quorate replay on any machine.
#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <iostream>
#include <system_error>

#include "adapters/journal/export.hpp"
#include "core/base/limits.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/kubectl/cluster.hpp"
#include "tools/quorate/kubectl/verbs.hpp"

namespace quorate::cli::kubectl {
namespace {

namespace fs = std::filesystem;

struct ExportArguments : CommonArguments {
    std::string directory = ".";
    std::optional<std::uint32_t> replica;
};

// Writes to a temporary file and renames it after it was read back without damage. So a connection
// that breaks in the middle leaves no file that looks like a journal.
Result<std::string> fetch(const Cluster& cluster, const Pod& pod, const fs::path& file) {
    const fs::path part = file.string() + ".part-" + std::to_string(::getpid());
    const int fd = ::open(part.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0)
        return refused("cannot create: " + std::generic_category().message(errno) +
                           "; name another directory with --output",
                       part);
    auto said = cluster.exec(pod, {"quorate", "journal", "export", pod_journal_dir, "-"}, fd);
    const bool kept = ::fsync(fd) == 0;
    ::close(fd);
    Result<std::string> outcome = std::move(said);
    if (outcome && !kept) outcome = unavailable("cannot be written", part);
    if (outcome) {
        auto whole = journal::open_exported(part);
        if (!whole)
            outcome =
                refused("arrived incomplete: " + whole.error().what + "; try again", pod.name);
        else if (::rename(part.c_str(), file.c_str()) != 0)
            outcome = refused("cannot be renamed: " + std::generic_category().message(errno), file);
        else
            outcome = "records " + std::to_string((*whole)->first().value) + " to " +
                      std::to_string((*whole)->last().value);
    }
    if (!outcome) ::unlink(part.c_str());
    return outcome;
}

Exit export_all(const ExportArguments& arguments) {
    std::error_code error;
    if (!fs::is_directory(arguments.directory, error))
        return fail(Exit::usage, arguments.directory + ": is not a directory; create it first");
    const auto cluster = Cluster::find(arguments);
    if (!cluster) return cluster.error();
    std::size_t meant = 0;
    std::size_t fetched = 0;
    for (const Pod& pod : cluster->pods()) {
        if (arguments.replica && pod.ordinal.value != *arguments.replica) continue;
        ++meant;
        const fs::path file = fs::path(arguments.directory) / (pod.name + ".journal");
        const auto outcome = fetch(*cluster, pod, file);
        if (outcome) {
            ++fetched;
            std::cout << file.string() << ": " << *outcome << std::endl;
        } else {
            warn(silence_of({pod, outcome}, cluster->spoken()));
        }
    }
    if (meant == 0)
        return fail(Exit::usage, arguments.replica
                                     ? "--replica: " + cluster->name() + " has no replica " +
                                           std::to_string(*arguments.replica)
                                     : cluster->name() +
                                           " has no pods; start some with kubectl "
                                           "quorate resume");
    if (fetched == 0) return fail(Exit::unreachable, "no journal was fetched");
    return fetched == meant ? Exit::ok : Exit::failed;
}

}  // namespace

void add_journal(const Verb& program) {
    auto arguments = std::make_shared<ExportArguments>();
    const Verb verb = program.add_verb(
        "journal", "fetches the journals, which hold every decision and its reason");
    const Verb exporting = verb.add_verb(
        "export", "saves NAME-K.journal of each replica, for quorate replay on any machine");
    arguments->timeout = "5m";  // a journal has up to 64 MiB
    add_target(exporting, *arguments);
    exporting.add_option("-o,--output", arguments->directory, "the directory to write to")
        .show_default();
    exporting.add_option("--replica", arguments->replica, "show only this replica")
        .in_range(0U, limits::replicas_max - 1);
    exporting.runs([arguments] { return export_all(*arguments); });
}

}  // namespace quorate::cli::kubectl
