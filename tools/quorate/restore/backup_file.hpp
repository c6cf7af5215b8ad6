// A backup that is a file (adapters/revisions/import/archive.hpp) as the source of a restore. If it
// is the database of a member, etcd replays the log that belongs to it.
#pragma once

#include <filesystem>

#include "adapters/base/result.hpp"
#include "tools/quorate/restore/source.hpp"

namespace quorate::cli {

// As fetch(). What cannot be carried over is in the losses, and is no failure.
Result<Fetched> fetch_file(const std::filesystem::path& file, const Source& source,
                           const std::filesystem::path& to);

}  // namespace quorate::cli
