// Tries the options of an adopted etcd, without its data or its ports.
#pragma once

#include <filesystem>
#include <string>

#include "adapters/config/owners_etcd.hpp"

namespace quorate::servers {

// What etcd has against the owner's options with these changes; empty: nothing. `config_copy` is
// written if etcd has a configuration file.
Result<std::string> complaint_of(const agent::OwnersEtcd& etcd, agent::EtcdOptions changes,
                                 const std::filesystem::path& config_copy);

}  // namespace quorate::servers
