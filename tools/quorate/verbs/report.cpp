// quorate report: the journals of a cluster as one HTML page (incident/incident.hpp).

#include <algorithm>
#include <iostream>

#include "adapters/base/files.hpp"
#include "adapters/base/replica_name.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/clock/clock.hpp"
#include "incident/account.hpp"
#include "replay/timeline.hpp"
#include "tools/cli/duration.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/migration/report.hpp"
#include "tools/quorate/remote/by_kubectl.hpp"
#include "tools/quorate/remote/local.hpp"
#include "tools/quorate/remote/logs.hpp"
#include "tools/quorate/verbs/verbs.hpp"
#include "tools/quorate/verbs/whole_journal.hpp"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

struct ReportArguments {
    std::shared_ptr<Locator> locator;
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
    const auto cluster = local_remote(path);
    std::vector<fs::path> found;
    for (const Replica& replica : cluster->replicas())
        if (const fs::path folder = cluster->journal_folder(replica.ordinal); present(folder))
            found.push_back(folder);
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
        const migration::MigrationFiles files(local_remote(path)->migration_folder());
        std::ranges::move(migration_decisions(files), std::back_inserter(into.migration));
        for (const fs::path& one : journals_at(path))
            if (const auto read = read_account(one, into); !read)
                into.notes.push_back("Left out: " + text_of(read.error()));
    }
    return Exit::ok;
}

Exit fetch_accounts(const ReportArguments& arguments, ReportSources& into) {
    const auto target = arguments.locator->find();
    if (!target) return target.error();
    if (target->replicas().empty())
        return fail(Exit::unreachable,
                    "there are no pods; start them with " + target->command("resume"));
    const auto logs = target->logs();
    into.name = logs->title();
    const Scratch scratch(scratch_path(workplace_of(*target), "report"));
    if (auto made = make_directory(scratch.path()); !made) return fail(Exit::failed, made.error());
    for (const auto& [replica, name] : target->replicas()) {
        const auto file = logs->journal(replica, scratch.path() / std::to_string(replica.value));
        const Result<void> read = file ? read_account(*file, into) : tl::unexpected(file.error());
        if (!read) into.notes.push_back("Left out: " + name + ": " + read.error().what);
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

Exit write_incident(const ReportArguments& arguments,
                    Exit (*read_accounts)(const ReportArguments&, ReportSources&)) {
    std::error_code error;
    if (const auto there = fs::symlink_status(arguments.file, error);
        arguments.file != "-" && fs::exists(there) && !fs::is_regular_file(there))
        return fail(
            Exit::usage,
            arguments.file + ": is not a regular file; use --to - to write the page to stdout");
    ReportSources sources;
    if (!arguments.since.empty()) {
        const auto span = duration_of("--since", arguments.since);
        if (!span) return Exit::usage;
        sources.since = clock::wall() - *span;
    }
    if (const Exit read = read_accounts(arguments, sources); read != Exit::ok) return read;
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

Verb add_report_verb(const Verb& program, ReportArguments& arguments) {
    arguments.locator->set_call_timeout(journal_download_timeout);
    const Verb verb =
        program.add_verb("report", "writes an HTML page with a timeline of what happened, and why");
    verb.add_option("--since", arguments.since, "only events newer than this, such as 2h");
    verb.add_option("--to", arguments.file, "output file, or - for stdout").show_default();
    return verb;
}

}  // namespace

void add_report(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<ReportArguments>();
    arguments->locator = new_locator();
    const Verb verb = add_report_verb(program, *arguments);
    arguments->locator->add_options(verb);
    verb.runs([arguments] { return write_incident(*arguments, fetch_accounts); });
}

// With an option of kubectl it does the same as the plugin.
void add_report_also_of_files(const Verb& program) {
    auto arguments = std::make_shared<ReportArguments>();
    const auto kubernetes = std::make_shared<KubectlLocator>();
    arguments->locator = kubernetes;
    const Verb verb = add_report_verb(program, *arguments);
    verb.add_option("paths", arguments->paths,
                    "the directory of a cluster, running or stopped; or exported journals");
    verb.add_option("--dir", arguments->dir, "directory of the cluster").excludes({"paths"});
    kubernetes->add_options_beside_paths(verb);
    verb.runs([arguments, kubernetes] {
        const std::string dir = arguments->dir.empty() ? default_dir() : arguments->dir;
        if (!kubernetes->is_given() && arguments->paths.empty() && is_installed(home_at(dir)))
            if (auto home = must_be_home(home_at(dir)); !home) return not_running(home.error());
        // The other journals of a server's cluster are on other machines.
        if (!kubernetes->is_given() && arguments->paths.empty() && is_server(home_at(dir))) {
            arguments->locator = locator_of_directory(dir);
            return write_incident(*arguments, fetch_accounts);
        }
        if (!kubernetes->is_given()) return write_incident(*arguments, read_local_accounts);
        if (arguments->paths.empty() && arguments->dir.empty())
            return write_incident(*arguments, fetch_accounts);
        return fail(Exit::usage, "specify either local paths or a cluster in Kubernetes, not both");
    });
}

}  // namespace quorate::cli
