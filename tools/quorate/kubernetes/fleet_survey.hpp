// Reads the clusters of all namespaces with the person's kubectl: one list of StatefulSets and one
// of pods, each in pages.
#pragma once

#include <string>
#include <vector>

#include "tools/quorate/kubernetes/fleet.hpp"
#include "tools/quorate/remote/cluster.hpp"

namespace quorate::cli::kubectl {

// By namespace and name. `selector`: for the labels of the StatefulSets; may be empty. Bad input:
// it matches no cluster.
Result<std::vector<FleetRow>> survey_fleet(const CommonArguments& arguments,
                                           const std::string& selector);

}  // namespace quorate::cli::kubectl
