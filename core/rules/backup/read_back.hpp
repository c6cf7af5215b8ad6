// What follows from the state that a replica has read from the backup's store. The writer's word
// proves nothing about that: a directory may be the writer's own, and a key may allow only writing.
// So each replica compares what it reads with the revisions that its own member has had.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"

namespace quorate {

// The newest state of a cluster's present epoch that a reader has found and verified.
struct VerifiedBackup {
    std::string snapshot = {};         // that this state begins with; empty: the store has none
    Revision revision = {};            // with the changes after that snapshot
    Instant complete_at = {};          // wall time of the writer; all earlier changes are in it
    std::string newest_snapshot = {};  // of the epoch, by name and so by time
    // Where the history ends that the cluster has left (left_history()); empty: there is none.
    std::string left_snapshot = {};
    Revision left_revision = {};
    std::string write_error = {};  // why this reader could not go on with the backup, if known
    bool operator==(const VerifiedBackup&) const = default;
};

// A revision of the own member, and when it was the newest. Both times are since boot.
struct SeenRevision {
    Revision revision;
    Instant first_at;
    Instant last_at;
};
using RevisionHistory = std::vector<SeenRevision>;  // the oldest first

// Adds a revision at which the member serves, and forgets those that no rule needs any more.
void note_revision(RevisionHistory& history, Revision revision, Instant now);

// The latest time, since boot, at which the member had nothing beyond this revision. nullopt: it
// had more during the whole history.
std::optional<Instant> was_complete_at(const RevisionHistory& history, Revision revision);

struct ReadBackFacts {
    VerifiedBackup read;
    Instant read_at;         // since boot: when the reading began
    Instant expected_since;  // since boot: this store has been the backup of this epoch since then
    bool continuous = true;
};

enum class ReadBack : std::uint8_t {
    current,
    not_yet,  // the store has nothing, but the writer may still be taking its first snapshot
    absent,
    behind,  // it lacks a revision that is older than a continuous backup may lag
    ahead,   // it has writes that the cluster has lost
    read_only,
};
ReadBack judge_read_back(const ReadBackFacts& facts, const RevisionHistory& history);

// What the writer's agent says that it has stored.
struct WrittenSnapshot {
    std::string name = {};
    Span stored_for = {};
};

// Whether a reading of this age should have found the writer's snapshot, and has not. That shows
// within seconds what judge_read_back() shows after minutes.
bool misses_snapshot(const VerifiedBackup& read, Span age, const WrittenSnapshot& written);

}  // namespace quorate
