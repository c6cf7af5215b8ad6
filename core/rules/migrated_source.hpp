// What to do about the old store of a migration, which must refuse writes while the new cluster
// accepts them. To disarm an alarm or to drop a trigger opens it again.
#pragma once

#include <cstdint>

#include "core/model/migration.hpp"

namespace quorate {

// In these phases clients may use the target, and no run of the migration may be left to notice.
constexpr bool source_needs_watching(MigrationPhase phase) {
    return phase == MigrationPhase::switching || phase == MigrationPhase::done ||
           phase == MigrationPhase::reverting;
}

struct SourceSighting {
    MigrationPhase phase = MigrationPhase::done;
    bool source_is_open = false;
    bool target_is_open = true;
    Revision migrated;  // at which the migration closed the source
    Revision newest;    // of the source's last write; 0: not known
};

enum class SourceVerdict : std::uint8_t { leave, close_again, report_split };

// Only a source that is exactly as the migration left it is closed again. Any other one may have
// clients, or be another store at the same address, as an empty one may always be.
constexpr SourceVerdict verdict_on_source(const SourceSighting& seen) {
    if (!seen.target_is_open) return SourceVerdict::leave;
    if (seen.newest > seen.migrated) return SourceVerdict::report_split;
    if (!seen.source_is_open) return SourceVerdict::leave;
    const bool is_untouched = seen.newest == seen.migrated && seen.migrated > Revision{1};
    return is_untouched && seen.phase == MigrationPhase::done ? SourceVerdict::close_again
                                                              : SourceVerdict::report_split;
}

}  // namespace quorate
