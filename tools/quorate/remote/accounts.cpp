#include "tools/quorate/remote/accounts.hpp"

#include <algorithm>

#include "adapters/base/files.hpp"
#include "adapters/base/replica_name.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/warn.hpp"
#include "tools/cli/wrap.hpp"
#include "tools/quorate/remote/logs.hpp"
#include "tools/quorate/verbs/whole_journal.hpp"

namespace quorate::cli {
namespace {

Result<void> read_account(const std::filesystem::path& path, Accounts& into) {
    const auto source = QUORATE_TRY(open_source(path));
    const auto owner = parse_replica_name(source->owner());
    if (!owner) return refused("is not the journal of a replica", path);
    if (std::ranges::count(into.of_replicas, owner->ordinal, &incident::Account::replica) != 0)
        return refused("is a second journal of replica " + std::to_string(owner->ordinal.value),
                       path);
    const auto whole = WholeJournal::of(*source);
    if (!whole) return refused(whole.error().what, path);
    const std::string damage =
        into.of_replicas.emplace_back(owner->ordinal, into.since).read(*whole);
    if (!damage.empty())
        into.notes.push_back("The journal of " + source->owner() + " ends early: " + damage);
    return {};
}

}  // namespace

void Accounts::read(const std::filesystem::path& journal) {
    if (const auto done = read_account(journal, *this); !done)
        notes.push_back("Left out: " + text_of(done.error()));
}

void Accounts::fetch(const Remote& target, const std::vector<Replica>& replicas) {
    const auto logs = target.logs();
    name = logs->title();
    const Scratch scratch(scratch_path(workplace_of(target), "report"));
    // Journals on this machine need no copy, so they can be read on a full disk too.
    const Result<void> made = make_directory(scratch.path());
    for (const Replica& replica : replicas) {
        const auto file =
            logs->journal(replica.ordinal, scratch.path() / std::to_string(replica.ordinal.value));
        const Result<void> done =
            file ? read_account(*file, *this) : tl::unexpected(made ? file.error() : made.error());
        if (!done) notes.push_back("Left out: " + replica.name + ": " + done.error().what);
    }
}

incident::Incident Accounts::incident() const {
    incident::Incident found = incident::incident_of(of_replicas);
    found.name = name;
    found.notes = notes;
    return found;
}

std::string render_summary(const incident::Incident& incident, std::size_t columns) {
    std::string text;
    for (const std::string& sentence : incident::summary_of(incident))
        text += wrapped("", sentence, 2, columns);
    return text;
}

}  // namespace quorate::cli
