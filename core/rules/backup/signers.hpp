// Which signatures count after a lock-out has replaced the key that signs a cluster's backups. The
// new key endorses the backups that the store holds at that time, which then count as its own.
// Whatever else the old key has signed may be the thief's.
#pragma once

#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/rules/backup/stored_backup.hpp"

namespace quorate {

// The keys that a person has given, or else the key of the cluster that asks.
inline std::vector<std::string> trusted_signers(const std::vector<std::string>& given,
                                                const BackupOwner& asker) {
    return given.empty() && !asker.signer.empty() ? std::vector{asker.signer} : given;
}

// Whether one of the trusted keys says that it has replaced `key`.
inline bool is_replaced(const std::string& key, std::span<const StoredBackup> store,
                        const std::vector<std::string>& trusted) {
    return std::ranges::any_of(store, [&](const StoredBackup& one) {
        return std::ranges::count(one.replaced_keys, key) > 0 &&
               std::ranges::count(trusted, one.owner.signer) > 0;
    });
}

// The key whose backups `own` is to endorse before its first snapshot; nullopt: none. `replaced`:
// the newest first. `age`: of `own`.
inline std::optional<std::string> key_to_endorse(const std::string& own,
                                                 const std::vector<std::string>& replaced, Span age,
                                                 std::span<const StoredBackup> store) {
    // Later, a store without a snapshot of the new key has been open to the thief for too long, or
    // the thief has deleted those snapshots.
    constexpr Span endorses_within = hours(1);
    const auto has_signed = [&](const std::string& key) {
        return std::ranges::any_of(store, [&](const auto& one) { return one.owner.signer == key; });
    };
    if (replaced.empty() || has_signed(own) || age > endorses_within) return std::nullopt;
    return replaced.front();
}

}  // namespace quorate
