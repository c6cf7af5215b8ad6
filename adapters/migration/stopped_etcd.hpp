// The data directory of a stopped etcd as the source of a migration.
//
// Closing it renames `member` to `member.migrated` and leaves a file in its place, in one atomic
// step. etcd refuses to start on that file; if the name were free, it would start empty.
#pragma once

#include <filesystem>
#include <memory>

#include "adapters/base/result.hpp"
#include "adapters/migration/source.hpp"

namespace quorate::migration {

// Each gets the name of the other, in one step.
Result<void> exchange_durably(const std::filesystem::path& one, const std::filesystem::path& other);

// `data`: has `member`. `etcd`: the program that replays the log, on a copy in `scratch`.
// Refused: an etcd uses the directory, it belongs to a replica, or this user could not close it.
Result<std::unique_ptr<Source>> stopped_etcd(const std::filesystem::path& data,
                                             const std::filesystem::path& etcd,
                                             const std::filesystem::path& scratch,
                                             const Consent& consent = {});

}  // namespace quorate::migration
