// A migration as people see it: in `status`, `explain` and `replay`.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "adapters/machine/layout.hpp"
#include "adapters/migration/state.hpp"
#include "tools/cli/failure.hpp"
#include "tools/quorate/migration/claim.hpp"

namespace quorate::cli {

struct MigrationReport {
    std::string source;
    MigrationPhase phase = MigrationPhase::planned;
    Revision revision;
    bool runs = false;        // false: it waits for a person
    std::string step;         // what it does, or why it waits
    std::string go_on;        // commands as they must be typed; empty: none is needed
    std::string go_back;      // cancels it
    std::string server = {};  // on which they must be typed; empty: here
};

// The files in which the server of this directory, or this pod, keeps its migration.
migration::MigrationFiles migration_files(const machine::Layout& layout);
// Has room for copies of a database.
std::filesystem::path migration_workplace(const machine::Layout& layout);
// As it must be typed for this cluster. `flags` begins with a space.
std::string migrate_command(const machine::Layout& layout, const std::string& verb,
                            const std::string& flags = "");

// The report on a migration that another server keeps, also after it is done.
MigrationReport report_of(const machine::Layout& layout, const OthersMigration& other);
// Refused, with the server on which to type this verb, or with the way on without that server.
std::unexpected<Failure> kept_elsewhere(const machine::Layout& layout, const OthersMigration& other,
                                        const std::string& verb);
std::string command_to_reopen(const std::string& source);
std::string command_to_finish(const machine::Layout& layout,
                              const migration::MigrationState& state);

// Gets the plan id when the old store is found open after the switch. It counts until the watch of
// that store ends (server/source_watch.hpp).
std::filesystem::path note_of_reopened_source(const machine::Layout& layout);
bool source_was_reopened(const machine::Layout& layout, const migration::MigrationState& state);

// Of the migration into this cluster. nullopt: none runs or waits for a person.
std::optional<MigrationReport> unfinished_migration(const machine::Layout& layout);
// The same, from the output of `migrate status --output json`.
std::optional<MigrationReport> unfinished_migration_in(const std::string& json);
std::string next_steps(const MigrationReport& report);  // a line for each of its commands
std::string render(const std::optional<MigrationReport>& report);
nlohmann::json json_of(const std::optional<MigrationReport>& report);

// Prints its journal unless `quiet`. Fails if the rules now decide otherwise.
Result<void> replay_migration(const migration::MigrationFiles& files, bool quiet);

}  // namespace quorate::cli
