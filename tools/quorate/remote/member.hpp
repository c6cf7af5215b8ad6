// A member of a cluster to read from.
#pragma once

#include "adapters/backup/member.hpp"
#include "adapters/base/result.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/config/owners_etcd.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/status/merge.hpp"
#include "core/rules/backup/losses.hpp"
#include "tools/quorate/remote/remote.hpp"

namespace quorate::cli {

// Whose backups these are, by the files of a directory where no member serves; without a lineage if
// it is new.
BackupOwner former_owner(const machine::Layout& layout);

// Remote::member() where the members' addresses can be reached. Waits for up to 10 s if a stalled
// disk is all that keeps a member from being ready. `keys`: the folder with client.crt. `cluster`:
// its name in backups; nullopt: the one that its agents report. `adopted`: instead of client.crt.
Result<ServingMember> ready_member(Remote& target, MemberChoice choice,
                                   const std::filesystem::path& keys,
                                   const std::optional<std::string>& cluster,
                                   const std::optional<agent::EtcdKeys>& adopted = std::nullopt);

}  // namespace quorate::cli
