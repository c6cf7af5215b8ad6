// quorate replay: repeats every decision of a journal and compares the results byte for byte; also
// prints the decisions as a timeline.
#include "replay/replay.hpp"

#include <iostream>

#include "adapters/questions/records.hpp"
#include "replay/timeline.hpp"
#include "tools/cli/commit.hpp"
#include "tools/quorate/migration/report.hpp"
#include "tools/quorate/remote/whole_journal.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

Result<void> replay_journal(const std::string& path, bool quiet) {
    const std::filesystem::path file = path;
    if (const migration::MigrationFiles files(file.parent_path()); files.state() == file)
        return replay_migration(files, quiet);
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
    verb.add_option("path", *path, "a journal directory, an exported file, or a migration.json")
        .required();
    verb.add_flag("--quiet", *quiet, "print only the result, without the timeline");
    verb.runs([path, quiet] { return replay_journal(*path, *quiet); });
}

}  // namespace quorate::cli
