// The options of a partial restore, which select its keys.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "core/rules/backup/partial_restore.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/cli/failure.hpp"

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

// --key, --prefix, --kube-namespace, --undo, and the options that go with them.
void add_partial_restore_options(const Verb& verb, PartialRestoreArguments& arguments);
// Refused: the selection is empty or no valid name, or an option does not go with it.
Result<void> check_partial_restore_options(const PartialRestoreArguments& arguments);
// The same as options of a command that a person is to type, each after a space.
std::string partial_restore_options(const PartialRestoreArguments& arguments);
// Only the options that select keys, without the first space.
std::string selection_text(const PartialRestoreArguments& arguments);
const char* selection_option(KeySelection::Kind kind);

}  // namespace quorate::cli
