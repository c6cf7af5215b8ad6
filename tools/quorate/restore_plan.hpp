// What `quorate restore plan` has shown, for `apply`: cluster/restore.json.
#pragma once

#include <cstdint>
#include <string>

#include "adapters/base/result.hpp"
#include "adapters/places/machine/layout.hpp"
#include "core/base/ids.hpp"
#include "tools/quorate/from_snapshot.hpp"

namespace quorate::cli {

struct RestorePlan {
    Source source;
    std::string name;            // of the snapshot, or its file
    Revision served;             // by the cluster, at the time of the plan
    std::string token;           // 12 hex digits
    std::uint32_t replicas = 0;  // that the cluster had before it was paused; 0: not paused yet
    Epoch epoch = {};            // of the cluster when `apply` began; 0: it has not
};

// Of this snapshot in this epoch of the cluster: after a restore or a rebuild it is void.
std::string token_of(const RestorePlan& plan, const std::string& lineage, std::uint64_t epoch);

// Refused: there is none.
Result<RestorePlan> read_restore_plan(const machine::Layout& layout);
Result<void> write_restore_plan(const machine::Layout& layout, const RestorePlan& plan);
void forget_restore_plan(const machine::Layout& layout);  // and the salvaged snapshot

// The snapshot that `quorate recover apply` has made, until it is restored.
std::filesystem::path salvaged_snapshot(const machine::Layout& layout);

// `quorate restore apply`. `timeout`: a duration, for each step. Prints progress and errors.
Exit apply_restore_plan(const machine::Layout& layout, const std::string& token,
                        const Consent& give_up, const std::string& timeout);

}  // namespace quorate::cli
