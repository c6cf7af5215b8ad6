// The etcd in the pods of Bitnami's chart, or of Quorate's chart `etcd`, from outside Kubernetes.
// The pod template says how to get in, and `kubectl port-forward` leads there.
#pragma once

#include <filesystem>
#include <memory>
#include <vector>

#include "adapters/backup/member.hpp"
#include "adapters/config/owners_etcd.hpp"
#include "tools/quorate/remote/cluster.hpp"

namespace quorate::cli::kubectl {

// Of a StatefulSet's pod template; null: it has none of that name.
const Json& container_named(const Json& statefulset, std::string_view name);

// It is a release of the chart `etcd`.
bool runs_owners_etcd(const Cluster& cluster);

class OwnersPods {
  public:
    // Copies the password and the certificates to `scratch`. Refused: one cannot be read.
    static Result<OwnersPods> of(const Cluster& cluster, const std::string& container,
                                 const std::filesystem::path& scratch);

    const agent::OwnersEtcd& etcd() const { return etcd_; }  // as replica 0 has it
    const std::vector<ReplicaAddress>& addresses() const { return addresses_; }  // by ordinal

    // A URL on this machine that leads to one of addresses(), as long as this object exists. Each
    // call makes a new one, because kubectl ends when a pod resets a connection.
    Result<std::string> forward(const std::string& url);
    // Valid as long as this object exists.
    Result<backup::ServingMember> member(Ordinal replica);

  private:
    OwnersPods(const Cluster& cluster, agent::OwnersEtcd etcd)
        : cluster_(cluster), etcd_(std::move(etcd)) {}

    const Cluster& cluster_;
    agent::OwnersEtcd etcd_;
    std::vector<ReplicaAddress> addresses_;
    std::vector<std::unique_ptr<Forward>> forwards_;
};

}  // namespace quorate::cli::kubectl
