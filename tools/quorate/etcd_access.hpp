// The options with which a verb gets into the etcd that its --endpoint names.
#pragma once

#include "adapters/backup/member.hpp"
#include "tools/cli/command_line.hpp"

namespace quorate::cli {

// --endpoint must have been added before.
void add_etcd_access(const Verb& verb, backup::EtcdAccess& access);

}  // namespace quorate::cli
