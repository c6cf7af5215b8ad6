// Opens the store that a migration reads.
#pragma once

#include <filesystem>
#include <memory>

#include "adapters/base/result.hpp"
#include "adapters/migration/source.hpp"
#include "tools/quorate/migration_state.hpp"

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

// For a later command, which may run in another directory.
MigrationSource with_absolute_paths(MigrationSource source);

}  // namespace quorate::cli
