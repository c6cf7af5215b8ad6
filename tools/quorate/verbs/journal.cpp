// quorate journal: lists the records of a journal, exports them to one file, or checks them.
// Through kubectl it fetches the exports of the pods.
#include "tools/quorate/verbs/journal.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <iostream>

#include "adapters/base/file_writer.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/journal/export.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/print/records.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/remote.hpp"

namespace quorate::cli {
namespace {

struct JournalArguments : TargetArguments {
    std::string fetch_to = ".";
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
    std::cout << extent_of(**source) << ", all intact" << std::endl;
    return Exit::ok;
}

Exit fetch_journals(const JournalArguments& arguments) {
    const std::filesystem::path directory = arguments.fetch_to;
    std::error_code error;
    if (!std::filesystem::is_directory(directory, error))
        return fail(Exit::usage, arguments.fetch_to + ": is not a directory; create it first");
    const auto target = find_remote(arguments, Needs::files);
    if (!target) return target.error();
    const auto pods = target->replicas();
    if (pods.empty())
        return fail(Exit::usage, "there are no pods; start them with " + target->command("resume"));
    std::size_t fetched = 0;
    for (const kubectl::Pod& pod : pods) {
        const std::string file = directory / (pod.name + ".journal");
        if (const auto done = fetch_journal(*target->cluster(), pod, file)) {
            ++fetched;
            std::cout << file << ": " << *done << std::endl;
        } else {
            warn(target->reworded(text_of(done.error())));
        }
    }
    if (fetched == 0) return fail(Exit::unreachable, "no journal was fetched");
    return fetched == pods.size() ? Exit::ok : Exit::failed;
}

}  // namespace

// Writes to a temporary file and renames it after it was read back without damage. So a connection
// that breaks in the middle leaves no file that looks like a journal.
Result<std::string> fetch_journal(const kubectl::Cluster& cluster, const kubectl::Pod& pod,
                                  const std::string& file) {
    const Scratch part(file + ".part-" + std::to_string(::getpid()));
    const FileDescriptor out(create_private_file(part.path()));
    if (out.get() < 0) return failed("create", errno, part.path());
    const auto said =
        cluster.exec(pod, {"quorate", "journal", "export", kube::pod_journal_dir, "-"}, out.get());
    if (!said) return tl::unexpected(said.error());
    if (auto kept = sync(part.path()); !kept) return tl::unexpected(kept.error());
    const auto whole = journal::open_exported(part.path());
    if (!whole)
        return refused("the download is incomplete: " + whole.error().what + "; try again",
                       pod.name);
    if (auto moved = move_durably(part.path(), file); !moved) return tl::unexpected(moved.error());
    return "records " + journal::number((*whole)->first()) + " to " +
           journal::number((*whole)->last());
}

void add_journal(const Verb& program, Reach reach) {
    auto arguments = std::make_shared<JournalArguments>();
    const Verb verb =
        program.add_verb("journal", "inspects a journal, even while its agent is running");
    const auto add = [&](const char* name, const char* meaning,
                         Exit (*act)(const JournalArguments&)) {
        const Verb part = verb.add_verb(name, meaning);
        part.add_option("path", arguments->path, "a journal directory or an exported file")
            .required();
        part.runs([arguments, act] { return act(*arguments); });
        return part;
    };
    add("list", "prints one line per record", list)
        .add_option("--from", arguments->from, "first event to show");
    add("verify", "verifies the checksums, order and chaining of the records", verify);
    if (reach == Reach::by_kubectl) {
        const Verb fetching = verb.add_verb(
            "export",
            "saves each replica's journal as POD.journal, for quorate replay on any machine");
        arguments->timeout = "5m";  // a journal has up to 64 MiB
        arguments->add_cluster(fetching, reach);
        arguments->add_replica(fetching, "fetch only the journal of this replica");
        fetching.add_option("-o,--output", arguments->fetch_to, "the directory to write to")
            .show_default();
        return fetching.runs([arguments] { return fetch_journals(*arguments); });
    }
    const Verb exporting = add("export", "exports the journal to a single file", export_to);
    exporting.add_option("file", arguments->file, "output file, or - for stdout").show_default();
    exporting.add_option("--from", arguments->from, "first event that must be replayable");
}

}  // namespace quorate::cli
