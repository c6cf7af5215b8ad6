// A migration into servers is kept by one of them: that one has the plan, the source's credentials
// and the process. Its claim is in the SharedConfig. So no second migration begins, every server
// knows of this one, and another can end it when its keeper is lost. In pods there is no claim,
// because replica 0 always keeps the migration.
#pragma once

#include <optional>

#include "adapters/machine/layout.hpp"
#include "adapters/migration/state.hpp"

namespace quorate::cli {

// The migration of another server, as far as this one knows.
struct OthersMigration {
    enum class Keeper {
        answers,  // or this server does not run, and cannot know
        is_silent,
        is_lost,  // it was removed, or has lost the migration's files
    };
    migration::MigrationClaim claim;
    Keeper keeper = Keeper::answers;
    bool is_current = false;  // a majority answers, so there is no newer claim
};
std::optional<OthersMigration> others_migration(const machine::Layout& layout);

enum class Claiming {
    holds,   // the claim must be this server's
    begins,  // or there is no claim, or its migration is done
    aborts,  // or there is none, as after a give-up of the servers that knew it
};

// Records for all servers that the migration of this one runs in that phase. Refused: the claim is
// not this server's. Unavailable: no majority answers.
Result<void> share_phase(const machine::Layout& layout, const migration::MigrationState& state,
                         MigrationPhase phase, Claiming claiming);
// The same when it no longer runs. Gives up the claim if nothing is left of the migration.
Result<void> share_result(const machine::Layout& layout, const migration::MigrationState& state);

// For the claim of a lost keeper. Refused: it has changed since it was seen.
Result<void> replace_claim(const machine::Layout& layout, const migration::MigrationClaim& seen,
                           const std::optional<migration::MigrationClaim>& next);
// Makes that migration one of this server, which can only abort it, from this phase.
Result<void> take_over_migration(const machine::Layout& layout,
                                 const migration::MigrationClaim& seen, MigrationPhase from);

}  // namespace quorate::cli
