// A partial restore: some keys return into the running cluster, and nothing stops.
#pragma once

#include <filesystem>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/rules/backup/partial_restore.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/cli/failure.hpp"
#include "tools/quorate/print/key_text.hpp"
#include "tools/quorate/remote/member.hpp"
#include "tools/quorate/restore/plan.hpp"

namespace quorate::cli {

struct PartialRestoreArguments {
    std::optional<KeySelection> selection;  // nullopt: all keys
    bool overwrite = false;
    std::optional<std::string> kube_prefix = {};  // nullopt: the only one that the backup has
    bool exact = false;  // the prefix becomes as it was, so later keys are deleted
    std::set<std::string, std::less<>> further_keys = {};  // of each --key after the first
    std::optional<std::int64_t> undone = {};               // the revision whose keys return

    // False: the whole cluster is restored.
    bool is_partial() const { return selection || undone; }
};

// A line for each key that differs from its saved value, and the number of the others.
std::string render_key_steps(const PartialRestorePlan& keys);

// --key, --prefix, --kube-namespace, --undo, and the options that go with them.
void add_partial_restore_options(const Verb& verb, PartialRestoreArguments& arguments);
// Refused: the selection is empty or no valid name, or an option does not go with it.
Result<void> check_partial_restore_options(const PartialRestoreArguments& arguments);
// The same as options of a command that a person is to type, each after a space.
std::string partial_restore_options(const PartialRestoreArguments& arguments);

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

// `folder`: has room for one database.
// Without a moment or a snapshot's name in `source`, takes the state before the last deletion of
// the selected keys, or before the last change of a key that was never deleted.
Result<PartialRestorePreview> preview_partial_restore(const PartialRestoreArguments& arguments,
                                                      Source source, const ServingMember& member,
                                                      const std::filesystem::path& folder);

struct PartialRestoreOutcome {
    Revision planned_at;        // the state that undoes it
    std::size_t kept_keys = 0;  // that a client wrote after the plan was made
    bool has_written = false;
};
// `source` and `token`: those of the preview. Prints what was changed.
Result<PartialRestoreOutcome> apply_partial_restore(const PartialRestoreArguments& arguments,
                                                    const Source& source, const std::string& token,
                                                    const ServingMember& member,
                                                    const std::filesystem::path& folder);
// Refused: keys were kept that the plan was to change.
Result<void> check_is_complete(const PartialRestoreArguments& arguments,
                               const PartialRestoreOutcome& outcome);

// `apply`: the command that carries out the plan.
std::string render(const PartialRestorePreview& preview, const std::string& apply);
nlohmann::json json_of(const PartialRestorePreview& preview);

bool is_partial_restore(const RestorePlan& plan);
// The rest of a plan that is kept in the cluster's directory (plan.hpp).
Result<void> write_selection(const machine::Layout& layout,
                             const PartialRestoreArguments& arguments);
Result<PartialRestoreArguments> read_selection(const machine::Layout& layout);

}  // namespace quorate::cli
