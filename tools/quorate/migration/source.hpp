// Opens the store that a migration reads.
#pragma once

#include <filesystem>
#include <memory>

#include "adapters/base/result.hpp"
#include "adapters/migration/source.hpp"
#include "tools/quorate/migration/state.hpp"

namespace quorate::cli {

inline constexpr const char* migration_source_help =
    "kine's database (sqlite:PATH, postgres://USER@HOST/DATABASE or mysql://USER@HOST/DATABASE), "
    "an etcd (https://ADDRESS), or a data directory";

// `scratch`: for certificates and copies. `setup`: the file of the new cluster, whose etcd reads a
// data directory; without it, the etcd in PATH does. Refused: the address is malformed or names a
// password, or there is no such store.
Result<std::unique_ptr<migration::Source>> open_source(const MigrationSource& source,
                                                       const std::filesystem::path& scratch,
                                                       const std::filesystem::path& setup = {});

// What the source holds now and no copy has. Refused: some of it lacks consent.
Result<std::vector<Loss>> agreed_losses(migration::Source& source, const Consent& consent);

// Refused: the source is closed, so another cluster has taken it over.
Result<void> must_take_writes(migration::Source& source, const MigrationSource& place);

// The working directory, and the variables that the clients of PostgreSQL, MySQL and OpenSSL read,
// go from the command to the process that opens the source for it.
void add_surroundings(MigrationRequest& request);
void take_surroundings(const MigrationRequest& request);

// For a later command, which may run in another directory.
MigrationSource with_absolute_paths(MigrationSource source);

}  // namespace quorate::cli
