// quorate report: the journals of a cluster as one HTML page (incident/incident.hpp).

#include <algorithm>
#include <iostream>

#include "adapters/base/files.hpp"
#include "adapters/base/typed_time.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/questions/records.hpp"
#include "adapters/server/directory.hpp"
#include "replay/timeline.hpp"
#include "tools/cli/printable.hpp"
#include "tools/cli/replica_names.hpp"
#include "tools/quorate/history/reloads.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/places/local.hpp"
#include "tools/quorate/print/terminal.hpp"
#include "tools/quorate/remote/accounts.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/user/named_files.hpp"
#include "tools/quorate/verbs/verbs.hpp"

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

struct ReportSources {
    Accounts accounts;
    questions::ReplicaDecisions steps;  // of servers and a migration, which have their own journals
};

// The journals of a cluster's directory, the exports in a directory, or else the path itself.
std::vector<fs::path> journals_at(const std::string& path) {
    const auto cluster = local_remote(path);
    std::vector<fs::path> found;
    for (const Replica& replica : cluster->replicas())
        if (const fs::path folder = cluster->files_of(replica.ordinal).journal; present(folder))
            found.push_back(folder);
    if (!found.empty()) return found;
    for (const std::string& name : names_in(path).value_or(std::vector<std::string>()))
        if (name.ends_with(".journal")) found.push_back(fs::path(path) / name);
    if (found.empty()) found.emplace_back(path);
    return found;
}

Result<void> read_local_accounts(const ReportArguments& arguments, ReportSources& into) {
    std::vector<std::string> paths = arguments.paths;
    if (paths.empty()) paths.push_back(arguments.dir.empty() ? default_dir() : arguments.dir);
    for (std::string& path : paths) {
        if (!present(path))
            return bad_input(
                path +
                ": not found; specify a cluster directory or exported journals, or use "
                "kubectl quorate report");
        std::string& name = into.accounts.name;
        name += (name.empty() ? "" : ", ") + normal_path(path).filename().string();
        if (const machine::Layout home(normal_path(path)); servers::is_marked_as_removed(home))
            path = servers::files_of_removed_server(home);
        const migration::MigrationFiles files(local_remote(path)->migration_folder());
        for (Explained& step : questions::migration_decisions(files))
            into.steps.push_back({Ordinal{0}, std::move(step)});
        const auto cluster = local_remote(path);
        for (const Replica& replica : cluster->replicas())
            for (Explained& step :
                 questions::server_decisions(cluster->files_of(replica.ordinal).server_journal))
                into.steps.push_back({replica.ordinal, std::move(step)});
        for (const fs::path& one : journals_at(path))
            into.accounts.read(one);
    }
    return {};
}

Result<void> fetch_accounts(const ReportArguments& arguments, ReportSources& into) {
    const auto target = QUORATE_TRY(arguments.locator->find());
    if (target->replicas().empty())
        return failure_of(FailureCause::unreachable,
                          "there are no pods; start them with " + target->command("resume"));
    into.accounts.fetch(*target, target->replicas());
    // The accounts already have a note on a replica that does not answer.
    for (const auto& reply : ask_each(*target, target->replicas(), questions::Decisions{.last = 1}))
        if (reply.answer)
            std::ranges::copy_if(*reply.answer, std::back_inserter(into.steps),
                                 [](const auto& one) { return one.decision.seq == EventSeq{}; });
    return {};
}

Result<void> fail_without_events(const Accounts& accounts) {
    std::optional<Instant> last;
    for (const incident::Account& account : accounts.of_replicas)
        last = std::max(last, account.last());
    if (last)
        return bad_input("--since: no events in this period; the last one was at " +
                         replay::utc(*last) + "; give a longer duration, or omit --since");
    return failure_of(FailureCause::journal,
                      "no journal with events was found" +
                          (accounts.notes.empty() ? "" : ". " + accounts.notes.front()));
}

void add_steps(const questions::ReplicaDecisions& steps, incident::Incident& into) {
    for (const auto& [replica, step] : steps)
        if (step.at >= into.from && step.is_main && !step.reason.empty())
            into.entries.push_back({step.at,
                                    replica,
                                    incident::Kind::action,
                                    step.reason.starts_with(questions::server_prefix)
                                        ? step.reason
                                        : "migration: " + step.reason,
                                    {},
                                    step.observation});
    std::ranges::stable_sort(into.entries, {}, &incident::Entry::at);
    if (!into.entries.empty()) into.to = std::max(into.to, into.entries.back().at);
}

Result<void> write_incident(const ReportArguments& arguments,
                            Result<void> (*read_accounts)(const ReportArguments&, ReportSources&)) {
    std::error_code error;
    if (const auto there = fs::symlink_status(arguments.file, error);
        arguments.file != "-" && fs::exists(there) && !fs::is_regular_file(there))
        return bad_input(arguments.file +
                         ": is not a regular file; use --to - to write the page to stdout");
    ReportSources sources;
    if (!arguments.since.empty())
        sources.accounts.since = QUORATE_TRY(parse_past_time(arguments.since, clock::wall(), warn));
    QUORATE_TRY(read_accounts(arguments, sources));
    incident::Incident found = sources.accounts.incident();
    if (found.events == 0) return fail_without_events(sources.accounts);
    note_reloads(sources.steps, found);
    add_steps(sources.steps, found);
    const ReplicaNames names = replica_names();
    if (!names.caveat.empty()) found.notes.push_back(names.caveat);
    for (const std::string& note : found.notes)
        warn(note);
    const std::string page =
        incident::page_of(found, [&](const std::string& text) { return with_names(text, names); });
    if (arguments.file == "-") {
        // The page's policy allows its script only if no byte of it has changed.
        std::ostream out(unfiltered(std::cout));
        if (out << page << std::flush) return {};
        return failure_of(FailureCause::other, "cannot write the page to stdout");
    }
    const NamedOutput output(fs::absolute(arguments.file, error));
    QUORATE_TRY(replace_file(output.path(), page));
    QUORATE_TRY(output.deliver());
    std::cout << render_summary(found, output_columns()) << "\nwrote " << arguments.file
              << "; open it in a browser" << std::endl;
    return {};
}

Verb add_report_verb(const Verb& program, ReportArguments& arguments) {
    const Verb verb =
        program.add_verb("report", "writes an HTML page with a timeline of what happened, and why");
    verb.add_option("--since", arguments.since, "only events newer than this, such as 2h");
    verb.add_option("--to", arguments.file, "output file, or - for stdout")
        .names_output()
        .show_default();
    return verb;
}

}  // namespace

void add_report(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<ReportArguments>();
    arguments->locator = new_locator();
    arguments->locator->set_call_timeout(journal_call_timeout);
    const Verb verb = add_report_verb(program, *arguments);
    arguments->locator->add_options(verb);
    verb.runs([arguments] { return write_incident(*arguments, fetch_accounts); });
}

void add_report_also_of_files(const Verb& program) {
    auto arguments = std::make_shared<ReportArguments>();
    const Verb verb = add_report_verb(program, *arguments);
    verb.add_option("paths", arguments->paths,
                    "the directory of a cluster, running or stopped; or exported journals")
        .instead_of_dir();
    verb.add_option("--dir", arguments->dir, "directory of the cluster").excludes({"paths"});
    verb.runs([arguments]() -> Result<void> {
        if (!arguments->paths.empty()) return write_incident(*arguments, read_local_accounts);
        const std::string dir = arguments->dir.empty() ? default_dir() : arguments->dir;
        if (is_installed(home_at(dir))) QUORATE_TRY(must_have_joined(home_at(dir)));
        if (!has_server(home_at(dir))) return write_incident(*arguments, read_local_accounts);
        // The other journals of a server's cluster are on other machines.
        arguments->locator = locator_of_directory(dir);
        return write_incident(*arguments, fetch_accounts);
    });
}

}  // namespace quorate::cli
