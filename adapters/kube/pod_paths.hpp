// Paths and ports inside a pod of the chart (deploy/chart/templates/statefulset.yaml).
#pragma once

#include <cstdint>

namespace quorate::kube {

// The directory of the socket of a pod's agent. It is deleted with the container.
inline constexpr const char* pod_run_dir = "/run/quorate";
inline constexpr const char* pod_data_dir = "/data";  // the volume of the pod, as in vCluster
// Its journal, on the volume of the pod. A pod cannot read the journals of
// other replicas.
inline constexpr const char* pod_journal_dir = "/data/journal";
inline constexpr const char* pod_pki_dir = "/data/pki/etcd";       // on the volume
inline constexpr const char* pod_etcd_log = "/data/log/etcd.log";  // on the volume
// The files of `kubectl quorate migrate`, on the volume of replica 0.
inline constexpr const char* pod_migration_dir = "/data/migration";
// The port where the agent of every pod serves its HTTP pages.
inline constexpr std::uint16_t pod_pages_port = 2381;

}  // namespace quorate::kube
