// What takes the space in a database of etcd, by prefix. Sizes are those of etcd's records, without
// the pages around them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/base/result.hpp"
#include "core/base/ids.hpp"
#include "core/rules/backup/kube_keys.hpp"

namespace quorate::revisions {

// Each key could have a prefix of its own. Those beyond this number share one row.
inline constexpr std::size_t usage_rows_max = 1000;

struct UsageRow {
    std::string name;
    std::uint64_t keys = 0;
    Bytes live = {};          // the newest record of each key that exists
    Bytes history = {};       // all other records; a compaction frees them
    std::int64_t growth = 0;  // of `live`, in bytes, since the revision of the last compaction
};

struct Usage {
    Revision revision{1};
    Revision compacted;  // 0: never
    Bytes size;          // of all pages
    Bytes free;          // of the pages that a defragmentation gives back
    UsageRow total;
    std::vector<UsageRow> rows;  // the largest first
};

// The name of the row in which read_usage() counts this key.
std::string row_name_of(std::string_view key, const std::string& prefix, const KubeRoots& roots);

// Counts the keys that begin with `prefix`, by the next part of their name. Without a prefix, the
// objects of Kubernetes are counted as kube_row_of() says. `folder`: is made, and gets 24 bytes for
// each record, so that only a part of the keys is in memory at a time; the caller deletes it.
// Refused: the file is damaged.
Result<Usage> read_usage(const std::filesystem::path& db, const std::string& prefix,
                         const std::filesystem::path& folder);

}  // namespace quorate::revisions
