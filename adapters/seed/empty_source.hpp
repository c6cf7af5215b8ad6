// A source without keys. Its restore begins an empty etcd that, unlike a new cluster, goes on with
// the lineage and above the revisions of the lost one.
#pragma once

#include <filesystem>
#include <string>

#include "adapters/revisions/snapshot_writer.hpp"
#include "adapters/seed/staged_source.hpp"

namespace quorate::agent {

inline Result<void> stage_empty_source(const Seed& seed, const std::filesystem::path& folder,
                                       const std::string& title) {
    const Staging staging = QUORATE_TRY(Staging::begin_in(folder));
    QUORATE_TRY(revisions::SnapshotWriter(staging.snapshot()).finish());
    QUORATE_TRY(staging.commit(seed, {.title = title}));
    return {};
}

}  // namespace quorate::agent
