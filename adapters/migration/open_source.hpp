// Opens the store that a migration reads.
#pragma once

#include <filesystem>
#include <memory>

#include "adapters/base/result.hpp"
#include "adapters/migration/source.hpp"
#include "adapters/migration/state.hpp"

namespace quorate::migration {

inline constexpr const char* migration_source_help =
    "kine's database (sqlite:PATH, postgres://USER@HOST/DATABASE or mysql://USER@HOST/DATABASE), "
    "an etcd (http://ADDRESS or https://ADDRESS), or a data directory";

// `scratch`: for certificates and copies. `etcd`: the program that reads a data directory;
// empty: the one in PATH. Refused: the address is malformed or names a
// password, or there is no such store.
Result<std::unique_ptr<Source>> open_source(const MigrationSource& source,
                                            const std::filesystem::path& scratch,
                                            const std::filesystem::path& etcd = {});

// open_source() refuses such a directory.
bool is_directory_of_running_etcd(const MigrationSource& source);

// The files of this machine that open_source() uses.
struct SourceFiles {
    std::filesystem::path store;  // a database or a data directory, which is written; empty: none
    std::vector<std::filesystem::path> credentials;  // files and directories, which are only read
};
SourceFiles files_of(const MigrationSource& source);
// Refused: this user may not open that file, though root may have opened it for this command.
Result<void> check_password_is_readable(const MigrationSource& source);

// What the source holds now and no copy has. Refused: some of it lacks consent.
Result<std::vector<Loss>> agreed_losses(Source& source, const Consent& consent);

// Refused: the source is closed, so another cluster has taken it over.
Result<void> must_take_writes(Source& source, const MigrationSource& place);

// The working directory, and the variables that the clients of PostgreSQL, MySQL and OpenSSL read,
// go from the command to the process that opens the source for it.
void add_surroundings(MigrationRequest& request);
void take_surroundings(const MigrationRequest& request);

// For a later command, which may run in another directory.
MigrationSource with_absolute_paths(MigrationSource source);

}  // namespace quorate::migration
