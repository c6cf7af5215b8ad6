// Deletes from a store what the rules of the core let go (core/rules/backup/retention.hpp), and
// reports each deletion.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "adapters/backup/retention.hpp"
#include "adapters/backup/snapshot.hpp"
#include "adapters/base/warn.hpp"

namespace quorate::backup {

// Of the option --keep; empty: nothing is deleted.
Result<std::optional<Retention>> retention_of(const std::string& keep);

struct Surplus {
    struct Kept {
        Manifest snapshot;
        std::string reason;
    };
    std::vector<Kept> kept;
    std::vector<Manifest> snapshots;
    std::vector<std::string> unfinished;  // objects

    std::size_t count() const { return snapshots.size() + unfinished.size(); }
};

// Warns of damaged snapshots, which are neither kept nor deleted, and of what stays although no
// rule keeps it.
Surplus find_surplus(const Listed& listed, const PruneRequest& request, const Warn& warn);

// Gives `warn` a line for each snapshot and each unfinished object.
Result<void> delete_surplus(store::ObjectStore& store, const Listed& listed, const Surplus& surplus,
                            const Warn& warn);

// After each new snapshot: deletes this cluster's snapshots that `keep` does not keep. Warns when
// the new one holds less than half of the keys of the one before it.
Result<void> tidy_after(const Manifest& taken, store::ObjectStore& store,
                        const std::optional<Retention>& keep, const Warn& warn);

}  // namespace quorate::backup
