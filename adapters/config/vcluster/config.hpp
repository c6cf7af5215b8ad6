// Reads what concerns etcd in this StatefulSet from vCluster's vcluster.yaml, and checks it against
// the schema of the chart (deploy/chart/values.schema.json, a part of this library). An unknown key
// is an error in the sections that Quorate owns: controlPlane.backingStore, the section `quorate`,
// and in controlPlane.statefulSet: highAvailability, persistence, scheduling and security. All
// other keys are ignored. The first error is reported with file and line, path, value and what to
// write instead.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/config/settings.hpp"
#include "core/model/policy.hpp"

namespace quorate::vcluster {

// controlPlane.backingStore: exactly one is on. The embedded database has no value here: it is
// refused as long as there is no migration.
enum class Store { external_database, embedded_etcd, external_etcd, deployed_etcd };

struct Config {
    Store store = Store::embedded_etcd;
    std::uint32_t replicas = 1;  // as written; the number in the StatefulSet counts
    PodManagement pod_management = PodManagement::parallel;
    bool persistent = true;               // the volume outlives its pod
    bool migrates_deployed_etcd = false;  // etcd.embedded.migrateFromDeployedEtcd
    std::string etcd;                     // path of the etcd to run; empty: the one that is found
    std::vector<std::string>
        control_plane;  // command of the child that needs etcd; empty: there is none
    std::vector<std::string> control_plane_env;  // names of variables that are meant for it
    agent::Choices choices;
    std::vector<std::string> warnings;  // one line each
    bool operator==(const Config&) const = default;
};

// The path of the store's switch, below controlPlane.backingStore.
std::string_view name_of(Store store);

Result<Config> read_config(const std::filesystem::path& file);
Result<Config> parse_config(std::string_view text, std::string_view where);

}  // namespace quorate::vcluster
