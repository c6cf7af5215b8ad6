// quorate journal: lists the records of a journal, exports them to one file, or checks them.
// It can also download the journals of a cluster.
#include <iostream>

#include "adapters/journal/export.hpp"
#include "adapters/questions/downloads.hpp"
#include "adapters/questions/records.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/user/named_files.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct DownloadArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    std::string directory = ".";
};

struct JournalArguments {
    std::string path;
    std::string file = "quorate-journal.bin";
    std::uint64_t from = 0;
};

std::string extent_of(const journal::Source& source) {
    if (source.last() < source.first()) return source.owner() + ": no records";
    return source.owner() + ": records " + std::to_string(source.first().value) + " to " +
           std::to_string(source.last().value);
}

Result<void> list_records(const JournalArguments& arguments) {
    const auto source = QUORATE_TRY(questions::open_source(arguments.path));
    const Ordinal replica = questions::replica_of(*source).value_or(Ordinal{});
    const EventSeq from = std::max(EventSeq{arguments.from}, source->first());
    auto read = questions::for_each_record(*source, from, [&](const Explained& record) {
        std::cout << render_line(record, replica) << "\n";
    });
    std::cout << std::flush;
    return with_cause(FailureCause::journal, read);
}

Result<void> export_to(const JournalArguments& arguments) {
    const auto source = QUORATE_TRY(questions::open_source(arguments.path));
    if (arguments.file == "-") {
        std::ostream file(unfiltered(std::cout));
        auto done = journal::export_to_stream(*source, file, EventSeq{arguments.from});
        file.flush();
        return with_cause(FailureCause::journal, done);
    }
    const NamedOutput output(arguments.file);
    QUORATE_TRY(
        with_cause(FailureCause::journal,
                   journal::export_to_file(*source, output.path(), EventSeq{arguments.from})));
    QUORATE_TRY(output.deliver());
    std::cout << extent_of(*source) << "\nexported to " << arguments.file << std::endl;
    return {};
}

// Checks checksums, order and chain. `quorate replay` also checks the decisions.
Result<void> verify_records(const JournalArguments& arguments) {
    const auto source = QUORATE_TRY(questions::open_source(arguments.path));
    QUORATE_TRY(
        with_cause(FailureCause::journal,
                   questions::for_each_record(*source, source->first(), [](const auto&) {})));
    std::cout << extent_of(*source) << ", all intact" << std::endl;
    return {};
}

// Returns a line that says what the file holds.
Result<std::string> download_journal(const Remote& target, const Replica& replica,
                                     const std::filesystem::path& directory) {
    const std::filesystem::path file = directory / (replica.name + ".journal");
    const auto line = QUORATE_TRY(target.line_to(replica.ordinal));
    const auto source = QUORATE_TRY(questions::open_journal(*line, {}));
    QUORATE_TRY(journal::export_to_file(*source, file));
    return file.string() + ": records " + journal::number(source->first()) + " to " +
           journal::number(source->last());
}

Result<void> download_journals(const DownloadArguments& arguments) {
    std::error_code error;
    if (!std::filesystem::is_directory(arguments.directory, error))
        return bad_input(arguments.directory + ": is not a directory; create it first");
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::files));
    const std::vector<Replica> replicas = chosen_replicas(*target, arguments);
    if (replicas.empty())
        return bad_input("there are no pods; start them with " + target->command("resume"));
    std::size_t fetched = 0;
    for (const Replica& replica : replicas) {
        if (const auto line = download_journal(*target, replica, arguments.directory)) {
            ++fetched;
            std::cout << *line << std::endl;
        } else {
            warn(text_of(failure_on(replica, line.error()).error()));
        }
    }
    if (fetched == 0) return failure_of(FailureCause::unreachable, "no journal was fetched");
    if (fetched < replicas.size()) return already_printed(FailureCause::other);
    return {};
}

Verb add_verb_of_path(const Verb& journal, const char* name, const char* help,
                      const std::shared_ptr<JournalArguments>& arguments,
                      Result<void> (*act)(const JournalArguments&)) {
    const Verb verb = journal.add_verb(name, help);
    verb.add_option("path", arguments->path, "a journal directory or an exported file").required();
    verb.runs([arguments, act] { return act(*arguments); });
    return verb;
}

}  // namespace

Verb add_journal(const Verb& program) {
    auto arguments = std::make_shared<JournalArguments>();
    const Verb verb =
        program.add_verb("journal", "inspects a journal, even while its agent is running");
    add_verb_of_path(verb, "list", "prints one line per record", arguments, list_records)
        .add_option("--from-event", arguments->from, "first event to show");
    add_verb_of_path(verb, "verify", "verifies the checksums, order and chaining of the records",
                     arguments, verify_records);
    return verb;
}

void add_journal_export(const Verb& journal) {
    auto arguments = std::make_shared<JournalArguments>();
    const Verb verb = add_verb_of_path(journal, "export", "exports the journal to a single file",
                                       arguments, export_to);
    verb.add_option("file", arguments->file, "output file, or - for stdout")
        .names_output()
        .show_default();
    verb.add_option("--from-event", arguments->from, "first event that must be replayable");
}

void add_journal_download(const Verb& journal, NewLocator new_locator) {
    auto arguments = std::make_shared<DownloadArguments>(new_locator);
    const Verb verb = journal.add_verb(
        "export", "saves each replica's journal as POD.journal, for quorate replay on any machine");
    arguments->locator->set_call_timeout(journal_call_timeout);
    arguments->locator->add_options(verb);
    arguments->add_replica(verb, "fetch only the journal of this pod or replica number");
    verb.add_option("--to", arguments->directory, "the directory to write to").show_default();
    verb.runs([arguments] { return download_journals(*arguments); });
}

}  // namespace quorate::cli
