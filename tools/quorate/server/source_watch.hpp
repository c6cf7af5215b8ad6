// After the switch, the server or pod that keeps a migration looks at the old store every few
// seconds, until `migrate finish` or an abort. core/rules/migrated_source.hpp decides whether a
// store that is open again is closed or reported. A pod keeps the store's credentials for exactly
// as long, but not for a store that has stopped answering.
#pragma once

#include "adapters/machine/layout.hpp"
#include "adapters/migration/state.hpp"

namespace quorate::cli {

// Returns when there is a request, or nothing to watch.
Result<void> watch_source(const machine::Layout& layout);

// One look, and what follows from it. False: the old store has not answered.
Result<bool> look_at_source(const machine::Layout& layout, const migration::MigrationState& state);

// Ends the watch and its problem. Deletes the pod's credentials if the migration is done or
// aborted. The caller holds MigrationFiles::lock().
Result<void> end_watch(const machine::Layout& layout, const migration::MigrationState& state);

// The pod has deleted the credentials that the plan names.
bool lacks_credentials(const machine::Layout& layout, const migration::MigrationState& state);

}  // namespace quorate::cli
