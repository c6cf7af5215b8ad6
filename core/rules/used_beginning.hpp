// The backup that the values of a chart name as the beginning counts once. Values stay as they are
// for years, and a cluster that later loses its volumes must not silently go back to that backup.
#pragma once

#include <optional>
#include <string>

#include "core/base/ids.hpp"

namespace quorate {

// From this epoch on, the cluster has had data while its values named this source.
struct BeginningUse {
    std::string source;
    Lineage lineage;
    Epoch epoch;
    bool operator==(const BeginningUse&) const = default;
};

// `now`: the source in the values, and the cluster as its record or a volume has it. A restore that
// has failed has not reached the epoch of its use, so it may be tried again.
inline bool beginning_is_used(const std::optional<BeginningUse>& use, const BeginningUse& now) {
    return use && use->source == now.source && use->lineage == now.lineage &&
           use->epoch <= now.epoch;
}

}  // namespace quorate
