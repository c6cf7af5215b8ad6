// A continuous backup is a few seconds behind its cluster. A search for a deletion that has just
// happened would find none, or an older one, so it first waits for the backup.
#pragma once

#include <functional>
#include <optional>

#include "tools/quorate/remote/member.hpp"
#include "tools/quorate/restore/source.hpp"

namespace quorate::cli {

// If `source` asks for the state before a deletion, waits until its store has all that `member`
// has now. If the store stays behind and the member's own history shows the deletion, the moment of
// `source` becomes the store's newest state. Prints a warning whenever the store stays behind.
// If `source` names a revision that the member has, waits until the store has it too.
void await_moment_in_backup(Source& source, const ServingMember& member);

// If `source` asks for a time, waits until its store shows the state at that time. Refused: the
// backup of the member's cluster ends before it, and the cluster has gone on.
Result<void> await_time_in_backup(const Source& source, const ServingMember& member);

// Waits until the store at `place` can bring back this revision of the member's cluster. False: it
// does not, or cannot be read.
bool await_revision_in_backup(const std::string& place, const ServingMember& member,
                              Revision revision);

// Of the snapshots whose origin counts, with the changes after them. nullopt: there is none.
std::optional<Revision> newest_revision(const backup::Listed& listed,
                                        const std::function<bool(const backup::Origin&)>& counts);

}  // namespace quorate::cli
