// A StatefulSet of vCluster's own chart whose pods have the agent as a sidecar, as the values of
// deploy/vcluster/templates/values.yaml make it.
#pragma once

#include <map>
#include <string>

#include "adapters/kube/store.hpp"

namespace quorate::kube {

// What is wrong with a virtual cluster that has those values and no StatefulSet.
inline constexpr const char* vcluster_is_a_deployment =
    "is a Deployment, whose pods would lose etcd's data; set "
    "controlPlane.statefulSet.persistence.volumeClaim.enabled: true";

// In place of agent::backup_step_in_pods.
inline constexpr const char* backup_step_in_vcluster =
    "to turn it on, set quorate.backup: docs/kubernetes/vcluster.md#settings";

bool is_of_vcluster(const Json& statefulset);

// One quorate.yaml serves many virtual clusters, so a store in its files may have {cluster}, which
// stands for NAMESPACE/NAME. Returns the text of such a file for this cluster.
std::string with_own_stores(const std::string& text, const Names& names);

// The text of each file that Quorate's own chart has in its ConfigMap, by its plain name.
std::map<std::string, std::string> config_files_in_vcluster(const Json& statefulset);

// How a person changes Quorate's values.
struct ValuesCommand {
    std::string line;        // to which ` --set KEY=VALUE` is added
    std::string afterwards;  // a clause that begins with "; then", or nothing
};
// Without a namespace in `names`, the command names none.
ValuesCommand command_for_values(const Names& names, bool is_in_vcluster);

}  // namespace quorate::kube
