// The part of `quorate recover` for a cluster without a usable volume. It reads what is left on the
// volumes and in the backup, makes a snapshot of one source, and restores that like any other.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/restore/source.hpp"

namespace quorate::cli {

struct SalvageArguments : TargetArguments {
    using TargetArguments::TargetArguments;

    Source backup;    // its place is empty for the cluster's own store
    std::string use;  // the name of a source; empty: the best, if nothing stands in the way
    std::string token;
    Duration timeout = "15m";
};

// The options that `plan` and `apply` must have alike.
void add_backup_options(const Verb& verb, SalvageArguments& arguments);

// Changes nothing. Refuses if a member serves, nothing can be read, or no source is offered.
Result<void> print_salvage_plan(Remote& target, const SalvageArguments& arguments);

// Reads all sources again, and restores the one that has the token. While that restore runs, the
// command only watches it.
Result<void> apply_salvage(const SalvageArguments& arguments);

}  // namespace quorate::cli
