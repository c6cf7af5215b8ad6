// A migration into servers runs on one of them, its keeper. The others know only the phase that the
// keeper has shared. These rules make that phase enough to end the migration without the keeper.
#pragma once

#include <optional>

#include "core/model/migration.hpp"

namespace quorate {

// The keeper enters such a phase only once a majority of the servers knows of it. So the shared
// phase never says that the source is open when it may be closed, or that no client has switched
// when one may have. Any other phase must be entered also without a majority: the source reopens.
constexpr bool must_be_shared_first(MigrationPhase phase) {
    return phase == MigrationPhase::closing || phase == MigrationPhase::switching;
}

// The phase from which another server aborts the migration of a lost keeper. From `copying`, that
// sets the data of the new cluster aside. nullopt: clients may use that data, so it stays.
constexpr std::optional<MigrationPhase> phase_to_abort_from(MigrationPhase shared) {
    switch (shared) {
        case MigrationPhase::planned:
        case MigrationPhase::aborted:
            return MigrationPhase::planned;
        case MigrationPhase::copying:
        case MigrationPhase::following:
        case MigrationPhase::closing:
            return MigrationPhase::copying;
        case MigrationPhase::switching:
        case MigrationPhase::done:
        case MigrationPhase::reverting:
            break;
    }
    return std::nullopt;
}

}  // namespace quorate
