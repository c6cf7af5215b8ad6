// Which pod this process runs in, and the paths and addresses that follow from that.
#pragma once

#include <memory>
#include <string>
#include <vector>
#include "adapters/base/result.hpp"
#include "adapters/config/paths.hpp"
#include "adapters/kube/store.hpp"

namespace quorate::pod {

struct Pod {
    kube::Names names;
    std::string service;  // headless
    Ordinal self;
    std::string uid = {};  // empty: unknown

    std::string name() const { return names.statefulset + "-" + std::to_string(self.value); }
};

// Set to "true" for kube::Names::runs_while_paused.
inline constexpr const char* runs_while_paused_variable = "QUORATE_RUNS_WHILE_PAUSED";

// From the variables that the chart sets. Refused: one is missing, or the name is no replica's.
Result<Pod> this_pod();

// Of the API server, with the token of the pod's ServiceAccount.
Result<std::shared_ptr<const kube::Client>> api_client();

// Empty: it is not set.
std::string variable(const char* name);
// Refused, with the next step `how`: it is not set.
Result<std::string> required_variable(const char* name, const char* how);

// As in vCluster: /data/etcd and /data/pki/etcd on the volume claim.
agent::Paths paths_of(const Pod& pod);

// Replicas are named POD.SERVICE.NAMESPACE, which the resolver of a pod completes. Never by an IP
// address: a pod may come back with another one.
agent::Network network_of(const Pod& pod);

}  // namespace quorate::pod
