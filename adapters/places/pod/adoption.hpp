// A pod of the chart `etcd` (deploy/etcd), whose etcd is as its owner has it: the variables ETCD_*
// of the container configure it, and the data is where Bitnami's chart keeps it. The chart adds:
//
//     QUORATE_OWNERS_ETCD       "true"
//     QUORATE_ADOPT             the token of `kubectl quorate adopt plan`; empty: a new cluster
//     ETCD_ROOT_PASSWORD_FILE   with the password of the user root, if there is one
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "adapters/base/warn.hpp"
#include "adapters/config/agent_config.hpp"
#include "adapters/places/pod/identity.hpp"

namespace quorate::pod {

inline constexpr const char* owners_etcd_variable = "QUORATE_OWNERS_ETCD";
inline constexpr const char* root_password_variable = "ETCD_ROOT_PASSWORD_FILE";

// `environment`: NAME=value of a container. Refused: the password cannot be read.
Result<agent::OwnersEtcd> owners_etcd_in(const std::vector<std::string>& environment);
// Of this container; nullopt: it is one of Quorate's own chart.
Result<std::optional<agent::OwnersEtcd>> owners_etcd();

// Gives the members the owner's URLs, which differ from this pod's only in the name of the pod.
Result<void> use_owners_addresses(const agent::OwnersEtcd& etcd, const Pod& pod,
                                  agent::Network& network);

// Called before the agent starts: carries out the steps of core/rules/pod_adoption.hpp, and waits
// for the API server. Refused: the member must not be started, and its data is as before.
Result<void> adopt_member(const agent::AgentConfig& config, const kube::Client& client,
                          const Pod& pod, RecordStore& store, const Warn& warn);

// In replica 0 of a cluster that Quorate has founded, adds the user root and turns authentication
// on as soon as etcd serves. An adopted or restored cluster keeps its users.
std::jthread enable_root_password(const agent::AgentConfig& config,
                                  std::shared_ptr<RecordStore> store, Warn warn);

// The chart `etcd` gives the peers of a new cluster the agents' certificates. There a peer is known
// by its certificate alone, because DNS has the address of a new pod only after a while. Called
// once the release of etcd is known.
void trust_peers_by_certificate(agent::AgentConfig& config);

}  // namespace quorate::pod
