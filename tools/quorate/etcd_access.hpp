// The options with which a verb gets into an etcd that Quorate has not made.
#pragma once

#include "adapters/backup/member.hpp"
#include "adapters/config/owners_etcd.hpp"
#include "tools/cli/command_line.hpp"

namespace quorate::cli {

// --endpoint, and those of add_etcd_access().
void add_endpoint(const Verb& verb, std::string& endpoint, backup::EtcdAccess& access);

// --endpoint must have been added before.
void add_etcd_access(const Verb& verb, backup::EtcdAccess& access);

// The options of `quorate adopt` that name this access.
std::vector<std::string> access_words(const agent::OwnersAccess& access);

}  // namespace quorate::cli
