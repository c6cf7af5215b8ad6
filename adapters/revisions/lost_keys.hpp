// Which keys a cluster lacks after it went back and has gone on from there. Up to some revision,
// the database of the history that it has left has the same records as today's. All later ones are
// lost writes.
#pragma once

#include <filesystem>
#include <functional>
#include <set>
#include <string>

#include "adapters/base/result.hpp"
#include "core/base/ids.hpp"

namespace quorate::revisions {

struct LostKeys {
    using Names = std::set<std::string, std::less<>>;

    Revision shared;  // the last revision that both are known to have in common
    // etcd has compacted later ones. Some of them may be common too, so a key below may have been
    // changed or deleted on purpose since.
    bool may_share_more = false;
    Names written = {};  // after `shared`, and they exist at the end of the left history
    Names deleted = {};  // after `shared`; today they exist, and were not written since
};

// Both are plain snapshots. Takes 24 bytes of memory for each record of `today`.
Result<LostKeys> find_lost_keys(const std::filesystem::path& left,
                                const std::filesystem::path& today);

}  // namespace quorate::revisions
