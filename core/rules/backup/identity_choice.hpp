// Which snapshot gives a new cluster the CA and the settings of the one that it replaces.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <tuple>

#include "core/rules/backup/stored_backup.hpp"

namespace quorate {

// The newest of the same cluster and signer, also when older data is restored: clients hold the
// certificates of the newest CA. `with_identity`: the snapshots that hold one. nullopt: none fits.
inline std::optional<std::size_t> newest_identity(std::span<const StoredBackup> with_identity,
                                                  const BackupOwner& restored) {
    // A cluster without writes stays at one revision, so only there the writer's clock decides.
    const auto age = [](const StoredBackup& one) {
        return std::tie(one.owner.epoch, one.first, one.taken_at, one.snapshot);
    };
    std::optional<std::size_t> newest;
    for (std::size_t i = 0; i < with_identity.size(); ++i) {
        const BackupOwner& owner = with_identity[i].owner;
        if (owner.lineage != restored.lineage || owner.name != restored.name ||
            owner.signer != restored.signer)
            continue;
        if (!newest || age(with_identity[i]) > age(with_identity[*newest])) newest = i;
    }
    return newest;
}

}  // namespace quorate
