// The parts of `kubectl quorate restore` that other verbs use.
#pragma once

#include <string>

#include "core/model/record.hpp"
#include "tools/quorate/remote/cluster.hpp"
#include "tools/quorate/restored_volume.hpp"

namespace quorate::cli::kubectl {

// Its signature is not checked. Refused: there is none.
Result<ClusterRecord> record_there(const Cluster& cluster);

// `restore apply` of a snapshot in a file that the person has approved in another way. `served`:
// the newest revision that clients may have seen. `wait`: a duration. Prints progress and errors.
Exit restore_file(const CommonArguments& target, const Source& file, Revision served,
                  const std::string& wait);

}  // namespace quorate::cli::kubectl
