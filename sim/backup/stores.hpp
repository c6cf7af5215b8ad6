// The data of a simulated backup: the states of a cluster, and what spool and store hold of them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/instant.hpp"

namespace quorate::sim {

// Keys and users are each known by their revision. Each restore begins a timeline.
struct ClusterContent {
    std::uint32_t timeline = 0;
    std::int64_t keys = 1;
    std::int64_t users = 1;
};

struct StoredChain {
    ClusterContent snapshot;
    Instant taken_at;
    std::int64_t reached = 0;  // by the pieces, without a hole
    bool has_note_of_users = false;
    bool is_deleted = false;
    bool lacks_piece = false;
    bool has_wrong_bytes = false;  // which only a hash or a restore shows

    bool is_usable() const { return !is_deleted && !lacks_piece && !has_wrong_bytes; }
};

// The changes of one chain after revision `after`, up to `last`.
struct SpooledPiece {
    std::size_t chain = 0;
    std::int64_t after = 0;
    std::int64_t last = 0;
    bool notes_users = false;
    bool has_stale_users = false;  // the truth, which only the checks know
};

struct ModelledStore {
    std::vector<StoredChain> chains;  // the newest last

    void add(const SpooledPiece& piece) {
        StoredChain& chain = chains[piece.chain];
        chain.has_note_of_users |= piece.notes_users;
        if (piece.after <= chain.reached) chain.reached = std::max(chain.reached, piece.last);
    }

    // Whether a restore gives this content or a later one. `despite_damage`: or would have.
    bool holds(const ClusterContent& content, bool despite_damage) const {
        return std::any_of(chains.begin(), chains.end(), [&](const StoredChain& chain) {
            if (!despite_damage && !chain.is_usable()) return false;
            if (chain.snapshot.timeline != content.timeline)
                return chain.snapshot.timeline > content.timeline;
            return chain.reached >= content.keys && chain.snapshot.users >= content.users;
        });
    }

    std::optional<std::size_t> newest_of(std::uint32_t timeline) const {
        for (std::size_t i = chains.size(); i-- > 0;)
            if (!chains[i].is_deleted && chains[i].snapshot.timeline == timeline) return i;
        return std::nullopt;
    }
};

}  // namespace quorate::sim
