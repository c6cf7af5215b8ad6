// The revision at which a backup has found its cluster while the store was away. The cluster may
// pass the store's revision before the store answers, and encrypted changes cannot be compared with
// the member's. Then only this revision shows that the cluster went back (was_behind_backup()). It
// is kept in the directory of the spool, because the backup may be restarted meanwhile.
#pragma once

#include <filesystem>
#include <optional>

#include "adapters/backup/member.hpp"
#include "adapters/base/result.hpp"
#include "adapters/object_store/object_store.hpp"
#include "core/rules/backup/choice.hpp"

namespace quorate::backup {

struct UncheckedStart {
    ClusterId timeline;
    CommittedRevision seen;
};

// nullopt: the member has no quorum.
std::optional<UncheckedStart> start_of(const ServingMember& member);

// Keeps the earliest start that was noted, and the latest. A failure costs only that evidence.
void note_unchecked_start(const std::filesystem::path& spool, const UncheckedStart& start);
// Call it when a chain of the store has been compared with the member, or a new one has begun.
void forget_unchecked_starts(const std::filesystem::path& spool);

// From where the store has other changes than the cluster, as the noted starts show; zero: they do
// not. Lists the store only if a start is noted.
Result<HistoryPosition> difference_at_start(const std::filesystem::path& spool,
                                            store::ObjectStore& store, const BackupOwner& cluster);

}  // namespace quorate::backup
