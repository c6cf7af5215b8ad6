#include "tools/quorate/kubernetes/backup_store.hpp"

#include "adapters/base/files.hpp"
#include "adapters/base/json_field.hpp"
#include "adapters/config/backup_settings.hpp"
#include "adapters/object_store/remote.hpp"

namespace quorate::cli::kubectl {
namespace {

// Empty: the store is not a directory.
std::filesystem::path directory_of_store(const std::string& place) {
    for (const std::string_view scheme : {std::string_view("file://"), store::in_pod})
        if (place.starts_with(scheme)) return directory_of_store(place.substr(scheme.size()));
    return place.starts_with("/") ? std::filesystem::path(place + "/").lexically_normal() : "";
}

Result<std::optional<Pod>> pod_of_backup(const Cluster& cluster) {
    const auto listed = cluster.get({"pods", "--selector", cluster.name() + "-backup"});
    if (!listed) return tl::unexpected(listed.error());
    for (const Json& pod : field(*listed, "/items"))
        if (field(pod, "/metadata/deletionTimestamp").is_null())
            return std::optional(Pod{{}, text_field(pod, "/metadata/name"), pod});
    return unavailable(
        "has no pod, and only that pod can read the store; see " + cluster.command("status"),
        "deployment " + cluster.name() + "-backup");
}

}  // namespace

bool may_be_in_a_pod(const std::string& place) {
    if (place.starts_with(store::in_pod)) return true;
    return place.starts_with("file:///") && !present(directory_of_store(place));
}

Result<std::optional<Pod>> pod_with_store(const Cluster& cluster, const std::string& place) {
    if (!may_be_in_a_pod(place)) return std::optional<Pod>();
    const auto config = cluster.get({"configmap", cluster.name() + "-config"});
    const bool names_a_pod = place.starts_with(store::in_pod);
    if (!config && !names_a_pod) return tl::unexpected(config.error());
    const agent::BackupSettings backup =
        agent::parse_backup_settings(text_field(config.value_or(Json()), "/data/backup.json"), {})
            .value_or(agent::BackupSettings());
    const bool is_the_backup = directory_of_store(backup.store) == directory_of_store(place);
    if (is_the_backup && !backup.pod.empty()) return pod_of_backup(cluster);
    if (!is_the_backup && !names_a_pod) return std::optional<Pod>();
    for (const Pod& pod : cluster.pods())
        if (names_a_pod ? pod.ordinal == Ordinal{0} : trouble_of(pod.object).empty())
            return std::optional(pod);
    return unavailable(names_a_pod ? "has no replica 0; start it first"
                                   : "has no running pod that could read the store",
                       cluster.name());
}

Result<void> reach_store(const Cluster& cluster, const std::string& place) {
    const auto pod = pod_with_store(cluster, place);
    if (!pod) return tl::unexpected(pod.error());
    if (!*pod) return {};
    if (const std::string trouble = trouble_of((*pod)->object); !trouble.empty())
        return unavailable(trouble, (*pod)->name);
    store::reach_through(place, cluster.exec_command(**pod, {"quorate", "backup", "serve", place}));
    return {};
}

}  // namespace quorate::cli::kubectl
