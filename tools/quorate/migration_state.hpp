// A migration into the cluster of a directory, from its plan to its end: cluster/migration.json.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/migration/source.hpp"
#include "adapters/places/machine/layout.hpp"
#include "core/base/ids.hpp"
#include "core/engine/migration.hpp"

namespace quorate::cli {

// Where the content comes from. No password: these are in files or in the environment.
struct MigrationSource {
    std::string place;          // sqlite:PATH, postgres://..., mysql://..., https://...
    std::string keys;           // directory with the certificates of an etcd
    std::string password_file;  // of a database
    Consent give_up = {};
};

// The journal of one `apply` or `abort`.
struct MigrationCommand {
    MigrationPhase began_in = MigrationPhase::planned;
    bool aborts = false;
    std::vector<MigrationRecord> records;
    std::vector<Instant> times;  // of each record, by the wall clock
};

struct MigrationState {
    MigrationSource source;
    std::string token;
    MigrationPhase phase = MigrationPhase::planned;
    std::uint32_t replicas = 0;  // that the new cluster had before it was paused; 0: not paused yet
    Revision revision;           // the migration has written no later one to the new cluster
    std::vector<MigrationCommand> commands;  // the last ones, oldest first
    std::string then;  // --then of the last `apply`, for the command that continues it
};

// The source may refuse writes although the migration is not done.
bool is_switching(const MigrationState& state);
// A command has begun to change the source or the new cluster, and has not finished.
bool is_under_way(const MigrationState& state);

// nullopt: there is none.
Result<std::optional<MigrationState>> read_migration(const machine::Layout& layout);
Result<void> write_migration(const machine::Layout& layout, const MigrationState& state);

}  // namespace quorate::cli
