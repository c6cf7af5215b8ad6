// quorate journal: lists the records of a journal, exports them to one file, or checks them.
#include <iostream>

#include "adapters/journal/export.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/records.hpp"
#include "tools/quorate/render.hpp"
#include "tools/quorate/verbs.hpp"

namespace quorate::cli {
namespace {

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

Exit list(const JournalArguments& arguments) {
    const auto source = open_source(arguments.path);
    if (!source) return fail(Exit::journal, source.error());
    const Ordinal replica = replica_of(**source).value_or(Ordinal{});
    const EventSeq from = std::max(EventSeq{arguments.from}, (*source)->first());
    auto read = for_each_record(**source, from, [&](const api::Explained& record) {
        std::cout << render_line(record, replica) << "\n";
    });
    std::cout << std::flush;
    return read ? Exit::ok : fail(Exit::journal, read.error());
}

Exit export_to(const JournalArguments& arguments) {
    const auto source = open_source(arguments.path);
    if (!source) return fail(Exit::journal, source.error());
    if (arguments.file == "-") {
        std::ostream file(unfiltered(std::cout));
        auto done = journal::export_to_stream(**source, file, EventSeq{arguments.from});
        file.flush();
        return done ? Exit::ok : fail(Exit::journal, done.error());
    }
    if (auto done = journal::export_to_file(**source, arguments.file, EventSeq{arguments.from});
        !done)
        return fail(Exit::journal, done.error());
    std::cout << extent_of(**source) << "\nexported to " << arguments.file << std::endl;
    return Exit::ok;
}

// Checks checksums, order and chain. `quorate replay` also checks the decisions.
Exit verify(const JournalArguments& arguments) {
    const auto source = open_source(arguments.path);
    if (!source) return fail(Exit::journal, source.error());
    if (auto read = for_each_record(**source, (*source)->first(), [](const auto&) {}); !read)
        return fail(Exit::journal, read.error());
    std::cout << extent_of(**source) << ", all whole" << std::endl;
    return Exit::ok;
}

}  // namespace

void add_journal(const Verb& program) {
    auto arguments = std::make_shared<JournalArguments>();
    const Verb verb = program.add_verb("journal", "inspects a journal; agents may be running");
    const auto add = [&](const char* name, const char* meaning,
                         Exit (*act)(const JournalArguments&)) {
        const Verb part = verb.add_verb(name, meaning);
        part.add_option("path", arguments->path, "a journal directory or an exported file")
            .required();
        part.runs([arguments, act] { return act(*arguments); });
        return part;
    };
    add("list", "prints one line per record", list)
        .add_option("--from", arguments->from, "first event");
    const Verb exporting = add("export", "exports the journal to a single file", export_to);
    exporting.add_option("file", arguments->file, "output file; - is stdout").show_default();
    exporting.add_option("--from", arguments->from, "first event that must be replayable");
    add("verify", "checksums, order, chain", verify);
}

}  // namespace quorate::cli
