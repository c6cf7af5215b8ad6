// quorate report: the journals of a cluster as one HTML page (incident/incident.hpp).
#include <stdlib.h>

#include <algorithm>
#include <cerrno>
#include <iostream>

#include "adapters/base/files.hpp"
#include "adapters/base/replica_name.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/clock/clock.hpp"
#include "core/base/limits.hpp"
#include "incident/account.hpp"
#include "replay/timeline.hpp"
#include "tools/cli/duration.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/migration/report.hpp"
#include "tools/quorate/print/records.hpp"
#include "tools/quorate/verbs/journal.hpp"
#include "tools/quorate/verbs/verbs.hpp"
#include "tools/quorate/verbs/whole_journal.hpp"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

struct ReportArguments : kubectl::CommonArguments {
    std::vector<std::string> paths;
    std::string dir;
    std::string since;
    std::string file = "incident.html";
};

// A journal that cannot be read becomes a note: that is common in an incident, and the others still
// show most of it.
struct ReportSources {
    Instant since;
    std::string name;
    std::vector<incident::Account> accounts;
    std::vector<std::string> notes;
    std::vector<api::Explained> migration;  // its steps, which have a journal of their own
};

Result<void> read_account(const fs::path& path, ReportSources& into) {
    const auto source = open_source(path);
    if (!source) return tl::unexpected(source.error());
    const auto owner = parse_replica_name((*source)->owner());
    if (!owner) return refused("is not the journal of a replica", path);
    if (std::ranges::count(into.accounts, owner->ordinal, &incident::Account::replica) != 0)
        return refused("is a second journal of replica " + std::to_string(owner->ordinal.value),
                       path);
    const auto whole = WholeJournal::of(**source);
    if (!whole) return refused(whole.error().what, path);
    const std::string damage = into.accounts.emplace_back(owner->ordinal, into.since).read(*whole);
    if (!damage.empty())
        into.notes.push_back("The journal of " + (*source)->owner() + " ends early: " + damage);
    return {};
}

// The journals of a cluster's directory, the exports in a directory, or else the path itself.
std::vector<fs::path> journals_at(const std::string& path) {
    const machine::Layout layout = home_at(path);
    if (is_pod(layout)) return {kube::pod_journal_dir};
    std::vector<fs::path> found;
    std::error_code error;
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i)
        if (fs::exists(layout.journal(Ordinal{i}), error))
            found.push_back(layout.journal(Ordinal{i}));
    if (!found.empty()) return found;
    for (const std::string& name : names_in(path).value_or(std::vector<std::string>()))
        if (name.ends_with(".journal")) found.push_back(fs::path(path) / name);
    if (found.empty()) found.emplace_back(path);
    return found;
}

Exit read_local_accounts(const ReportArguments& arguments, ReportSources& into) {
    std::vector<std::string> paths = arguments.paths;
    if (paths.empty()) paths.push_back(arguments.dir.empty() ? default_dir() : arguments.dir);
    for (const std::string& path : paths) {
        if (!present(path))
            return fail(
                Exit::usage,
                path +
                    ": not found; specify a cluster directory, exported journals, or --namespace");
        into.name += (into.name.empty() ? "" : ", ") + home_at(path).root().filename().string();
        std::ranges::move(migration_decisions(migration_files(home_at(path))),
                          std::back_inserter(into.migration));
        for (const fs::path& one : journals_at(path))
            if (const auto read = read_account(one, into); !read)
                into.notes.push_back("Left out: " + text_of(read.error()));
    }
    return Exit::ok;
}

Exit fetch_accounts(const ReportArguments& arguments, ReportSources& into) {
    const auto cluster = kubectl::Cluster::find(arguments);
    if (!cluster) return cluster.error();
    if (cluster->pods().empty())
        return fail(Exit::unreachable,
                    "there are no pods; start them with " + cluster->command("resume"));
    into.name = cluster->space() + "/" + cluster->name();
    std::error_code error;
    std::string folder = fs::temp_directory_path(error) / "quorate-report-XXXXXX";
    if (::mkdtemp(folder.data()) == nullptr)
        return fail(Exit::failed, failed("create", errno, folder).value());
    const Scratch scratch(folder);
    for (const kubectl::Pod& pod : cluster->pods()) {
        const fs::path file = scratch.path() / std::to_string(pod.ordinal.value);
        const auto fetched = fetch_journal(*cluster, pod, file);
        const Result<void> read =
            fetched ? read_account(file, into) : Result<void>(tl::unexpected(fetched.error()));
        if (!read) into.notes.push_back("Left out: " + pod.name + ": " + read.error().what);
    }
    return Exit::ok;
}

Exit fail_without_events(const ReportSources& sources) {
    std::optional<Instant> last;
    for (const incident::Account& account : sources.accounts)
        last = std::max(last, account.last());
    if (last)
        return fail(Exit::usage, "--since: no events in this period; the last one was at " +
                                     replay::utc(*last) +
                                     "; give a longer duration, or omit --since");
    return fail(Exit::journal, "no journal with events was found" +
                                   (sources.notes.empty() ? "" : ". " + sources.notes.front()));
}

void add_migration_steps(const std::vector<api::Explained>& steps, incident::Incident& into) {
    for (const api::Explained& step : steps)
        if (step.at >= into.from && !step.reason.empty())
            into.entries.push_back({step.at,
                                    Ordinal{0},
                                    incident::Kind::action,
                                    "migration: " + step.reason,
                                    {},
                                    step.observation});
    std::ranges::stable_sort(into.entries, {}, &incident::Entry::at);
    if (!into.entries.empty()) into.to = std::max(into.to, into.entries.back().at);
}

Exit write_incident(const ReportArguments& arguments, Reach reach) {
    const bool remote =
        reach == Reach::by_kubectl || !arguments.passed.empty() || !arguments.name.empty();
    if (remote && !(arguments.paths.empty() && arguments.dir.empty()))
        return fail(Exit::usage, "specify either local paths or a cluster in Kubernetes, not both");
    std::error_code error;
    if (const auto there = fs::symlink_status(arguments.file, error);
        arguments.file != "-" && fs::exists(there) && !fs::is_regular_file(there))
        return fail(
            Exit::usage,
            arguments.file + ": is not a regular file; use -o - to write the page to stdout");
    ReportSources sources;
    if (!arguments.since.empty()) {
        const auto span = duration_of("--since", arguments.since);
        if (!span) return Exit::usage;
        sources.since = clock::wall() - *span;
    }
    const Exit read =
        remote ? fetch_accounts(arguments, sources) : read_local_accounts(arguments, sources);
    if (read != Exit::ok) return read;
    incident::Incident found = incident::incident_of(sources.accounts);
    if (found.events == 0) return fail_without_events(sources);
    found.name = sources.name;
    found.notes = sources.notes;
    add_migration_steps(sources.migration, found);
    for (const std::string& note : found.notes)
        warn(note);
    const std::string page = incident::page_of(found);
    if (arguments.file == "-") {
        // The page's policy allows its script only if no byte of it has changed.
        std::ostream out(unfiltered(std::cout));
        return out << page << std::flush ? Exit::ok
                                         : fail(Exit::failed, "cannot write the page to stdout");
    }
    if (auto written = replace_file(fs::absolute(arguments.file, error), page); !written)
        return fail(Exit::failed, written.error());
    for (const std::string& sentence : incident::summary_of(found))
        std::cout << sentence << "\n";
    std::cout << "\nwrote " << arguments.file << "; open it in a browser" << std::endl;
    return Exit::ok;
}

}  // namespace

void add_report(const Verb& program, Reach reach) {
    auto arguments = std::make_shared<ReportArguments>();
    arguments->timeout = "5m";  // a journal has up to 64 MiB
    const Verb verb =
        program.add_verb("report", "writes an HTML page with a timeline of what happened, and why");
    verb.add_option("--since", arguments->since, "only events newer than this, such as 2h");
    verb.add_option("-o,--output", arguments->file, "output file, or - for stdout").show_default();
    if (reach == Reach::by_kubectl) {
        kubectl::add_target(verb, *arguments);
    } else {
        verb.add_option("paths", arguments->paths,
                        "the directory of a cluster, running or stopped; or exported journals");
        verb.add_option("--dir", arguments->dir, "directory of the cluster").excludes({"paths"});
        kubectl::add_target_by_flag(verb, *arguments);
    }
    verb.runs([arguments, reach] { return write_incident(*arguments, reach); });
}

}  // namespace quorate::cli
