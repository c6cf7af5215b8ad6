// Carries out core/rules/membership_repair.hpp on the data directory of a stopped member.
#pragma once

#include <filesystem>
#include <string>

#include "adapters/base/result.hpp"
#include "core/rules/membership_repair.hpp"

namespace quorate::revisions {

// Reads neither the keys nor the log, so it may precede every start. Refused: the file is damaged.
Result<DatabaseMembers> read_database_members(const std::filesystem::path& db);

// If a repair is due, writes the database anew without those records, which takes room for a copy,
// and replaces it with one rename. Returns a line for the log, or "" if there is nothing to say.
// A failure means that this release of etcd must not start.
Result<std::string> repair_membership(const std::filesystem::path& data_directory, Version binary);

}  // namespace quorate::revisions
