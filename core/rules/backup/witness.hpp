// Which acknowledged writes a rebuild loses. The record alone cannot say "none": it may have gone
// back together with the volumes, as after a restore of a namespace or of machines. So the backup
// is a second witness, and all witnesses must agree. Revisions only grow within a lineage (S8).
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/ids.hpp"

namespace quorate {

struct RebuildWitnesses {
    bool record_allows_loss = true;  // RecoveryPlan::may_lose
    // What the best survivor holds at least. nullopt: that is not known.
    std::optional<Revision> survivor = {};
    bool has_backup = true;  // false only if the cluster is known to have none
    // The newest of this lineage in the store; 0: it has none. nullopt: the store was not read.
    std::optional<Revision> backup = {};
    // A member's volume is there, and is not what the record has of it. Whatever put an old copy in
    // its place may have done the same to the record.
    bool has_unexpected_volume = false;
    bool every_quorum_survives = false;  // this evidence does not come from the record
};

enum class RebuildLoss : std::uint8_t {
    none,      // every witness agrees
    unknown,   // the record knows of no loss, but another witness does not confirm that
    possible,  // a replica that is lost or silent may have had more
    certain,   // the backup has revisions that the survivor lacks
};

constexpr RebuildLoss loss_of_rebuild(const RebuildWitnesses& witnesses) {
    const bool is_compared = witnesses.backup && witnesses.survivor;
    if (is_compared && *witnesses.backup > *witnesses.survivor) return RebuildLoss::certain;
    if (witnesses.every_quorum_survives) return RebuildLoss::none;
    if (witnesses.record_allows_loss) return RebuildLoss::possible;
    if (witnesses.has_unexpected_volume) return RebuildLoss::unknown;
    return is_compared || !witnesses.has_backup ? RebuildLoss::none : RebuildLoss::unknown;
}

}  // namespace quorate
