// The tie-breaker: a bucket in a third place that decides which of two equal halves goes on
// (docs/how-it-works/tiebreak.md). A tie is one object in that bucket. The half that creates the
// object has won the tie, and the object is never replaced or deleted.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"

namespace quorate {

// Each revision of the cluster record has a tie of its own. So a tie that was won and not used ends
// with the next write of the record.
struct Tie {
    std::string tiebreak;  // Settings::tiebreak
    Epoch epoch;
    RecordRevision revision;
    bool operator==(const Tie&) const = default;
};

// An observation: the tie-breaker was set, replaced or unset.
struct TiebreakSet {
    std::string tiebreak;  // Settings::tiebreak
    bool operator==(const TiebreakSet&) const = default;
};

// A command: creates the object of the tie for `half` unless the object exists, and reads it.
struct BreakTie {
    Tie tie;
    std::vector<Ordinal> half;  // sorted; empty: the object is only read
    bool operator==(const BreakTie&) const = default;
};
struct TieBroken {
    std::vector<Ordinal> winner;  // empty: the object does not exist
    bool operator==(const TieBroken&) const = default;
};

// A command: the servers of the half that has won go on without the others (core/consensus).
// Refused as `conflict`: one of these servers has accepted a record whose tie is not among the won
// ones, or another tie-breaker.
struct GiveUpHalf {
    std::vector<Ordinal> lost;  // sorted
    RecordRevision first;       // all ties from this revision to `last` were won
    Tie last;
    bool operator==(const GiveUpHalf&) const = default;
};

enum class TieStage : std::uint8_t {
    open,
    won,
    outdated,  // it was won, but the give-up needs the next tie too
    lost,
    taken_over,  // the record says that the other half was given up
};

struct TieFacts {
    TieStage stage = TieStage::open;  // of `tie`; open again when a member serves
    Tie tie;                          // the last one whose winner is known
    Tie asked;                        // the last one that this agent may have created
    std::string failure;              // of the last BreakTie or GiveUpHalf; empty: it was done
    Instant ended_at;                 // of that command
    std::uint32_t new_epochs = 0;     // that have followed each other closely
    Instant new_epoch_at;             // of the last one
    bool operator==(const TieFacts&) const = default;
};

}  // namespace quorate
