#include "tools/quorate/remote/accounts.hpp"

#include <algorithm>

#include "adapters/base/replica_name.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/questions/downloads.hpp"
#include "adapters/questions/records.hpp"
#include "tools/cli/wrap.hpp"
#include "tools/quorate/remote/whole_journal.hpp"

namespace quorate::cli {
namespace {

// `place` names the journal in a failure.
Result<void> read_account(const journal::Source& source, const std::string& place, Accounts& into) {
    const auto owner = parse_replica_name(source.owner());
    if (!owner) return refused("is not the journal of a replica", place);
    if (std::ranges::count(into.of_replicas, owner->ordinal, &incident::Account::replica) != 0)
        return refused("is a second journal of replica " + std::to_string(owner->ordinal.value),
                       place);
    const auto whole = WholeJournal::of(source);
    if (!whole) return refused(whole.error().what, place);
    const std::string damage =
        into.of_replicas.emplace_back(owner->ordinal, into.since).read(*whole);
    if (!damage.empty())
        into.notes.push_back("The journal of " + source.owner() + " ends early: " + damage);
    return {};
}

Result<void> fetch_account(const Remote& target, const Replica& replica, Accounts& into) {
    const auto line = QUORATE_TRY(target.line_to(replica.ordinal));
    const auto source = QUORATE_TRY(questions::open_journal(*line, {into.since}));
    return read_account(*source, replica.name, into);
}

}  // namespace

void Accounts::read(const std::filesystem::path& journal) {
    const auto source = questions::open_source(journal);
    const Result<void> done =
        source ? read_account(**source, journal, *this) : std::unexpected(source.error());
    if (!done) notes.push_back("Left out: " + text_of(done.error()));
}

void Accounts::fetch(const Remote& target, const std::vector<Replica>& replicas) {
    name = target.title();
    for (const Replica& replica : replicas)
        if (const auto done = fetch_account(target, replica, *this); !done)
            notes.push_back("Left out: " + replica.name + ": " + done.error().what);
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
