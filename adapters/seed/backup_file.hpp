// A backup that is a file (adapters/revisions/import/archive.hpp) as the source of a restore. If it
// is the database of a member, etcd replays the log that belongs to it.
#pragma once

#include <filesystem>

#include "adapters/base/result.hpp"
#include "adapters/seed/restore_source.hpp"

namespace quorate::agent {

// As fetch_source(). What cannot be carried over is in the losses, and is no failure.
Result<Fetched> fetch_file(const std::filesystem::path& file, const RestoreSource& source,
                           const std::filesystem::path& to);

}  // namespace quorate::agent
