// The way back: the content of an etcd as a new database for kine.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "core/base/ids.hpp"

namespace quorate::revisions {

struct KineContent {
    std::uint64_t keys = 0;
    Revision revision;  // of the snapshot; kine's own is higher
    // kine can store one key for each revision. These shared one with another key, and got a new
    // one above all others, as if they were written again.
    std::vector<std::string> renumbered;
};

// Writes the keys that exist in a plain snapshot, without their history, to a new file of SQLite.
// Refused: there is such a file.
Result<KineContent> write_kine(const std::filesystem::path& snapshot,
                               const std::filesystem::path& to);

}  // namespace quorate::revisions
