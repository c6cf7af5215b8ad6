// Changes wait in the queue of the replica that has read them, and the backup may move to another
// replica before the store takes them. These rules say when the first replica sends its queue.
#pragma once

#include <cstdint>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"
#include "core/rules/backoff.hpp"

namespace quorate {

struct QueueHolder {
    bool has_queue = false;
    bool runs_backup = false;  // its backup program is wanted, or has not ended yet
    bool reaches_store = false;
};

// The backup program sends its own queue, and only one program may use a queue.
constexpr bool sends_left_queue(const QueueHolder& replica) {
    return replica.has_queue && !replica.runs_backup && replica.reaches_store;
}

// The queued changes that follow one snapshot, and what the store has.
struct QueuedChain {
    Revision queued_until = {};
    Revision stored_until = {};       // without a hole, after that snapshot
    bool has_later_snapshot = false;  // of the same cluster
};

// The present writer does not compare what it adds to a chain with what others add. If the cluster
// went back unnoticed, the two would mix their histories. So queued changes wait until that writer
// has left their chain, or has stored the same revisions, with which they can then be compared.
constexpr bool may_send_left_queue(const QueuedChain& chain) {
    return chain.has_later_snapshot || chain.stored_until >= chain.queued_until;
}

// `attempts`: that have left something in the queue. A store that answers charges for each listing,
// and changes whose snapshot it lacks wait for two weeks.
constexpr Span pause_of_left_queue(std::uint32_t attempts, bool store_answers) {
    return backoff({seconds(1), store_answers ? minutes(5) : seconds(30)}, attempts);
}

}  // namespace quorate
