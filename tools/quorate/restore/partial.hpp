// A partial restore: some keys return into the running cluster, and nothing stops.
#pragma once

#include <filesystem>
#include <string>

#include "tools/cli/failure.hpp"
#include "tools/quorate/remote/member.hpp"
#include "tools/quorate/restore/partial_options.hpp"
#include "tools/quorate/restore/partial_text.hpp"
#include "tools/quorate/restore/plan.hpp"

namespace quorate::cli {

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

bool is_partial_restore(const RestorePlan& plan);
}  // namespace quorate::cli
