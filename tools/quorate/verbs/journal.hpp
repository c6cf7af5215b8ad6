// Fetches the journal of a pod while its agent writes to it.
#pragma once

#include <string>

#include "tools/quorate/remote/cluster.hpp"

namespace quorate::cli {

// Returns what the file holds, such as "records 1 to 412".
Result<std::string> fetch_journal(const kubectl::Cluster& cluster, const kubectl::Pod& pod,
                                  const std::string& file);

}  // namespace quorate::cli
