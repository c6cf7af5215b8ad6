// A forced rebuild from this volume after a lost majority (docs/etcd-facts.md#forced-new-cluster):
// start a private etcd with a single member on a copy of the data, raise its revision, take a
// snapshot, restore it under a new token beside the old data, then swap the directories by rename.
// Before that rename the old data is not changed; after it the old data is set aside. The rebuild
// can be repeated after a crash at any point.
#pragma once

#include <filesystem>

#include "adapters/base/result.hpp"
#include "adapters/config/agent_config.hpp"
#include "core/model/command.hpp"

namespace quorate::agent {

// Blocks for seconds; runs on a worker thread. `deadline` bounds each wait for the private etcd.
Result<void> rebuild_etcd(const AgentConfig& config, const RebuildEtcd& command, Span deadline);

}  // namespace quorate::agent
