// Another etcd, also one of several members.
#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include "adapters/etcd/v2_keys.hpp"
#include "adapters/migration/source.hpp"

namespace quorate::migration {

// For what no watch reports: users, and keys of the v2 API.
struct EtcdInUse {
    etcd::ClientPort port;
    std::filesystem::path scratch;  // a directory, which is made when a second snapshot needs it
};

// `client`: of a voter. `name`: Source::name. Without `in_use`, only copy() is complete.
std::unique_ptr<Source> etcd_source(std::shared_ptr<etcd::Client> client, std::string name,
                                    std::optional<EtcdInUse> in_use = std::nullopt);

// Makes a cluster of Quorate refuse writes, as a source does. `reason`: an id of
// core/rules/migration_mark.hpp. Source::reopen() undoes it, and so does a restore.
Result<void> close_own_cluster(etcd::Client& member, MemberId reason);

}  // namespace quorate::migration
