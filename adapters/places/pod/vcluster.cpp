#include "adapters/places/pod/vcluster.hpp"

#include <cstdlib>

#include "adapters/base/files.hpp"
#include "adapters/base/replica_name.hpp"
#include "adapters/json/field.hpp"
#include "adapters/kube/objects.hpp"
#include "adapters/kube/pki.hpp"
#include "adapters/kube/vcluster.hpp"
#include "adapters/places/pod/config_copy.hpp"
#include "adapters/places/pod/identity.hpp"

namespace quorate::pod {
namespace {

// The StatefulSet whose first claim this pod has. Empty: it has none.
std::string owner_of_data(const kube::Json& pod) {
    constexpr std::string_view prefix = "data-";
    for (const kube::Json& volume : field(pod, "/spec/volumes")) {
        if (text_field(volume, "/name") != "data") continue;
        const auto claim =
            parse_replica_name(text_field(volume, "/persistentVolumeClaim/claimName"));
        if (claim && claim->ordinal == Ordinal{0} && claim->set.starts_with(prefix))
            return claim->set.substr(prefix.size());
    }
    return "";
}

// Returns the vcluster.yaml among the copies.
Result<std::filesystem::path> write_config_copy(const std::map<std::string, std::string>& files,
                                                const std::filesystem::path& config) {
    QUORATE_TRY(make_directory(config_copy_dir));
    for (const auto& [file, text] : files)
        QUORATE_TRY(replace_file(std::filesystem::path(config_copy_dir) / file, text));
    return config_copy_dir / config.filename();
}

// The mounted files cannot be written. Other values replace the pod, so a copy never gets stale.
Result<std::filesystem::path> with_own_stores(const std::filesystem::path& config) {
    const kube::Names names{variable("VCLUSTER_NAME"), variable("POD_NAMESPACE")};
    std::map<std::string, std::string> files;
    bool differs = false;
    const auto mounted = QUORATE_TRY(names_in(config.parent_path()));
    for (const std::string& name : mounted) {
        if (name.starts_with("..")) continue;  // the kubelet's own
        const std::string text = QUORATE_TRY(read_file(config.parent_path() / name)).value_or("");
        files[name] = kube::with_own_stores(text, names);
        differs = differs || files[name] != text;
    }
    return differs ? write_config_copy(files, config) : config;
}

Result<std::filesystem::path> become_first_replica(const std::filesystem::path& config) {
    const std::string own_name = variable("POD_NAME"), space = variable("POD_NAMESPACE");
    const auto client = QUORATE_TRY(api_client());
    const std::string name =
        owner_of_data(QUORATE_TRY(kube::read_object(*client, {"v1", "pods", space, own_name})));
    if (name.empty())
        return refused(
            "is neither a pod of a virtual cluster nor that of vcluster restore; give the values "
            "of Quorate only to vCluster's chart",
            own_name);
    const auto statefulset =
        QUORATE_TRY(kube::read_object(*client, kube::statefulset_of({name, space})));
    const auto first = QUORATE_TRY(kube::read_object(*client, {"v1", "pods", space, name + "-0"}));
    if (field(statefulset, "/spec/replicas") != 0 || !first.is_null())
        return refused("has the volume of " + name + "-0, but " + name +
                           " is not paused; run vcluster restore, which pauses it first",
                       own_name);
    // This pod lacks the annotations from which the files of the others are made.
    const auto copy =
        QUORATE_TRY(write_config_copy(kube::config_files_in_vcluster(statefulset), config));
    ::setenv("VCLUSTER_NAME", name.c_str(), 1);
    ::setenv("POD_NAME", (name + "-0").c_str(), 1);
    ::unsetenv("POD_UID");
    ::setenv("QUORATE_SERVICE", text_field(statefulset, "/spec/serviceName").c_str(), 1);
    ::setenv(runs_while_paused_variable, "true", 1);
    return copy;
}

}  // namespace

std::optional<std::filesystem::path> vcluster_volume() {
    const std::string path = variable("QUORATE_VCLUSTER_DATA");
    return path.empty() ? std::nullopt : std::optional<std::filesystem::path>(path);
}

Result<std::filesystem::path> enter_vcluster_pod(const std::filesystem::path& config) {
    if (!vcluster_volume()) return config;
    if (variable("VCLUSTER_NAME").empty()) return become_first_replica(config);
    const auto replica = parse_replica_name(variable("POD_NAME"));
    if (replica && replica->set == variable("VCLUSTER_NAME")) return with_own_stores(config);
    return refused(kube::vcluster_is_a_deployment, variable("VCLUSTER_NAME"));
}

Result<void> check_vcluster_is_new(const kube::Client& client, const kube::Names& names) {
    // vCluster makes this Secret at its first start, and its container starts only after an agent
    // has made the CA. Both times are from the API server's clock.
    const kube::Resource certificates{"v1", "secrets", names.space, names.statefulset + "-certs"};
    const auto made = [&](const kube::Resource& secret) -> Result<std::string> {
        return text_field(QUORATE_TRY(kube::read_object(client, secret)),
                          "/metadata/creationTimestamp");
    };
    const std::string first_start = QUORATE_TRY(made(certificates));
    if (first_start.empty() || first_start >= QUORATE_TRY(made(kube::ca_secret_of(names))))
        return {};
    return refused("has run on another store since " + first_start +
                       ", and this etcd would start empty; go back with helm rollback " +
                       names.statefulset + " --namespace " + names.space +
                       ", and see docs/kubernetes/vcluster.md#move-in. To start without that data, "
                       "set quorate.deployedEtcd.abandoned: true",
                   "the virtual cluster " + names.statefulset);
}

}  // namespace quorate::pod
