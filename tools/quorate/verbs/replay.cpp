// quorate replay: repeats every decision of a journal and compares the results byte for byte; also
// prints the decisions as a timeline.
#include "replay/replay.hpp"

#include <iostream>

#include "adapters/base/files.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/journal/server_journal.hpp"
#include "adapters/questions/records.hpp"
#include "adapters/server/directory.hpp"
#include "replay/timeline.hpp"
#include "tools/cli/commit.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/migration/report.hpp"
#include "tools/quorate/places/local.hpp"
#include "tools/quorate/remote/whole_journal.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

// What another release has decided stands as it was decided then.
Result<void> replay_server(const std::filesystem::path& file, bool quiet) {
    if (!present(file)) return bad_input(file.string() + ": not found");
    const auto read =
        QUORATE_TRY(with_cause(FailureCause::journal, journal::read_server_journal(file)));
    std::size_t agreeing = 0;
    for (const server::JournalEntry& entry : read.entries) {
        const Explained change = questions::explained(entry);
        const bool agrees = replays(entry);
        if (!agrees && entry.release == release())
            return failure_of(FailureCause::journal,
                              file.string() + ": the decision at " + replay::utc(entry.wall) +
                                  " is not what the rules decide now: " + change.reason);
        agreeing += agrees ? 1 : 0;
        if (!quiet) std::cout << replay::utc(entry.wall) << "  " << change.reason << "\n";
    }
    std::cout << std::flush;
    if (!read.unreadable.empty())
        return failure_of(FailureCause::journal, file.string() + ": " + read.unreadable);
    std::cout << "server: " << agreeing << " of " << read.entries.size()
              << " decisions agree with the journal"
              << (agreeing < read.entries.size() ? "; another release has made the others" : "")
              << std::endl;
    return {};
}

// The directory of a server has two journals, and that of `up` has two for each server.
Result<void> must_not_be_a_home(const std::filesystem::path& path) {
    const machine::Layout home(normal_path(path));
    const auto cluster = local_remote(
        servers::is_marked_as_removed(home) ? servers::files_of_removed_server(home) : home.root());
    std::string commands;
    for (const Replica& replica : cluster->replicas()) {
        const auto files = cluster->files_of(replica.ordinal);
        for (const std::filesystem::path& one : {files.journal, files.server_journal})
            if (present(one))
                commands += (commands.empty() ? "" : "; ") + ("quorate replay " + as_word(one));
    }
    if (commands.empty()) return {};
    return bad_input("is not a journal; to replay the journals in it, run: " + commands, path);
}

Result<void> replay_journal(const std::string& path, bool quiet) {
    const std::filesystem::path file = path;
    if (const migration::MigrationFiles files(file.parent_path()); files.state() == file)
        return replay_migration(files, quiet);
    if (journal::server_journal_in(file.parent_path()) == file) return replay_server(file, quiet);
    QUORATE_TRY(must_not_be_a_home(file));
    const auto source = QUORATE_TRY(questions::open_source(path));
    const auto whole = QUORATE_TRY(with_cause(FailureCause::journal, WholeJournal::of(*source)));
    const replay::Verdict verdict = replay::replay(whole, release());
    if (!quiet) std::cout << replay::render(whole);
    if (!verdict.agrees()) {
        std::cout << std::flush;
        return failure_of(FailureCause::journal, path + ": " + replay::explain(verdict));
    }
    std::cout << source->owner() << ": " << replay::explain(verdict) << std::endl;
    return {};
}

}  // namespace

void add_replay(const Verb& program) {
    auto path = std::make_shared<std::string>();
    auto quiet = std::make_shared<bool>(false);
    const Verb verb =
        program.add_verb("replay", "replays a journal and checks that the decisions match");
    verb.add_option("path", *path,
                    "a journal directory, an exported file, a server.journal or a migration.json")
        .required();
    verb.add_flag("--quiet", *quiet, "print only the result, without the timeline");
    verb.runs([path, quiet] { return replay_journal(*path, *quiet); });
}

}  // namespace quorate::cli
