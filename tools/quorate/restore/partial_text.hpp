// The plan and the result of a partial restore, as text and as JSON.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "core/rules/backup/partial_restore.hpp"
#include "tools/quorate/restore/partial_options.hpp"
#include "tools/quorate/restore/plan.hpp"

namespace quorate::cli {

// The value that a key has today, where the backup has another one.
struct ReplacedValue {
    std::string key;
    Revision written;
    std::size_t size = 0;  // these two in bytes
    std::size_t saved_size = 0;
};

struct PartialRestorePreview {
    PartialRestoreArguments arguments;
    // With the exact state of the source. Its token is empty if there is nothing to write. It binds
    // the cluster, the selection, the saved values and the cluster's revision at the time.
    RestorePlan plan;
    Instant at;     // of the saved state, since the Unix epoch; 0: not known
    Lineage other;  // the cluster that it was saved from, if that is not this one
    PartialRestorePlan keys;
    Revision planned_at = {};
    std::vector<std::string> kube_roots = {};  // of the control planes whose keys change
    std::size_t opaque_values = 0;             // encrypted at rest
    std::vector<ReplacedValue> replaced = {};
    std::string compare = {};  // the command that shows the difference for the first of them
    std::string on_created_keys = {};  // by the revision that is taken back
};

std::size_t count_of(const PartialRestorePlan& keys, KeyAction action);

// A line for each key that differs from its saved value, and the number of the others.
std::string render_key_steps(const PartialRestorePlan& keys);
// The same lines after the keys were written, and their totals.
std::string render_restored_keys(const PartialRestorePlan& keys, const std::string& backup_name);

// `apply`: the command that carries out the plan.
std::string render(const PartialRestorePreview& preview, const std::string& apply);
nlohmann::json json_of(const PartialRestorePreview& preview);

}  // namespace quorate::cli
