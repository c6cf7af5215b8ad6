// The password and the certificates of a source as a value, for a migration that runs in a pod.
// They come from a person's machine, or from files that the chart's values name. The migration
// keeps a copy, because it must watch or open the old store after a restart of the pod.
#pragma once

#include <filesystem>
#include <string>

#include "adapters/base/result.hpp"
#include "adapters/migration/state.hpp"

namespace quorate::migration {

// The content of each file. Empty: there is none.
struct SourceSecrets {
    std::string password;
    std::string ca;
    std::string certificate;
    std::string key;
};

// What --password-file and --cert-dir name, or else PGPASSWORD or MYSQL_PWD. Refused: also when
// the address has a password, since the API server logs the command line of an exec.
Result<SourceSecrets> secrets_of(const MigrationSource& source);

// For the standard input of a command in the pod.
std::string secrets_text(const SourceSecrets& secrets);
Result<SourceSecrets> parse_secrets(const std::string& text);

// Takes the address, and the certificates unless there are some, from the store that the chart has
// written to `file`. Refused: it names none or two, or a file of the store is missing.
Result<void> take_store_of_values(const std::filesystem::path& file, MigrationSource& source,
                                  SourceSecrets& secrets);

// Makes the folder hold exactly these, for this user alone, and `source` name them.
Result<void> keep_secrets(const SourceSecrets& secrets, const std::filesystem::path& folder,
                          MigrationSource& source);

}  // namespace quorate::migration
