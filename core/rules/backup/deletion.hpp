// When a deletion began, decided from the history of the keys that it concerns. A deletion is not
// one event: Kubernetes first sets an object's deletion timestamp and removes its key later, and a
// script deletes the keys under a prefix one by one.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"

namespace quorate {

enum class KeyState {
    absent,
    live,
    terminating,  // a Kubernetes object with a deletion timestamp
};

// What one write or deletion left of a key.
struct KeyVersion {
    std::string key;
    KeyState state = KeyState::absent;
    Revision revision = {};
    Instant at = {};           // when the backup had it, since the Unix epoch; 0: not known
    std::uint64_t digest = 0;  // of the value
    bool has_lease = false;
    bool is_opaque = false;  // encrypted at rest, so `live` may hide a deletion timestamp
};

// A snapshot and the changes that follow it without a gap, both reduced to the keys in question.
struct KeyHistory {
    std::vector<KeyVersion> snapshot;  // the keys that exist in it
    std::vector<KeyVersion> changes;   // in the order of their revisions
    Instant taken_at = {};
    Revision last = {};  // the newest revision that the changes reach
};

// A state that can be restored.
struct RestorePosition {
    std::size_t history = 0;  // index into the argument of `deletion_runs`
    Revision revision = {};
    auto operator<=>(const RestorePosition&) const = default;
};

// Deletions that count as one. At `before`, each of their keys is live and has the last value that
// it had before its own deletion began.
struct DeletionRun {
    RestorePosition before;
    Instant began_at = {};
    Instant ended_at = {};
    std::size_t keys = 0;
    std::size_t opaque_keys = 0;
    bool is_in_gap = false;  // it began between two histories, so `before` may be older than needed
    bool may_begin_earlier = false;  // an older history could hold more of it
};

// Deletions that are further apart than this are not one run. A script needs seconds between two
// deletions, and the time of a change is known only to a few seconds.
inline constexpr Span deletion_pause_max = seconds(60);

// All runs, the newest first. Going back in time, a run ends at a pause, or where one of its keys
// got its last value. Keys with a lease expire by themselves, so their deletions count only when no
// other key was deleted. A deletion of unknown time, from the history in a snapshot, may be much
// older than the next one, so the two are one run only if no other revision lies between them.
std::vector<DeletionRun> deletion_runs(const std::vector<KeyHistory>& oldest_first);

}  // namespace quorate
