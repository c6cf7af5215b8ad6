// What `quorate restore plan` has shown, for `apply`: cluster/restore.json.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "adapters/base/result.hpp"
#include "adapters/machine/layout.hpp"
#include "core/base/ids.hpp"
#include "core/model/record.hpp"
#include "tools/quorate/restore/source.hpp"

namespace quorate::cli {

struct RestorePlan {
    Source source;
    std::string name;               // of the snapshot, or its file
    Revision served;                // by the cluster, at the time of the plan
    std::string token;              // 12 hex digits
    Epoch epoch = {};               // in which the plan holds; 0: there was no cluster yet
    bool without_quorum = false;    // no member served; see Restore::without_quorum
    Revision highest_related = {};  // as in Fetched; a plan that is kept reads the store again
};

// Of this snapshot in this epoch of the cluster: after a restore or a rebuild it is void. `record`:
// nullopt if it is lost.
std::string token_of(const RestorePlan& plan, const std::optional<ClusterRecord>& record);
// Sets the plan's epoch and token.
void bind_plan(RestorePlan& plan, const std::optional<ClusterRecord>& record);

// Refused: there is none.
Result<RestorePlan> read_restore_plan(const machine::Layout& layout);
Result<void> write_restore_plan(const machine::Layout& layout, const RestorePlan& plan);

}  // namespace quorate::cli
