#include "adapters/kubeadm/cluster_configuration.hpp"

#include <algorithm>

#include "adapters/config/yaml_reader.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/text.hpp"
#include "adapters/kubeadm/paths.hpp"

namespace quorate::kubeadm {

Result<ClusterConfiguration> parse_cluster_configuration(const std::string& given) {
    const std::string text = given.ends_with('\n') ? given : given + "\n";
    const YAML::Node root = QUORATE_TRY(agent::load_yaml(text, config_map_name));
    const auto is_indented = [](const auto& entry) { return entry.first.Mark().column != 0; };
    if (!root.IsMap() || root.size() == 0 || std::any_of(root.begin(), root.end(), is_indented))
        return refused(
            "has no ClusterConfiguration as kubeadm writes it; upload it again with "
            "kubeadm init phase upload-config kubeadm --config FILE",
            config_map_name);
    std::size_t begin = text.size();
    std::size_t end = text.size();
    bool is_external = false;
    for (const auto& entry : root) {
        const auto at = static_cast<std::size_t>(entry.first.Mark().pos);
        if (at > begin) end = std::min(end, at);
        if (entry.first.Scalar() != "etcd") continue;
        begin = at;
        is_external = entry.second.IsMap() && entry.second["external"];
    }
    return ClusterConfiguration{text.substr(0, begin), text.substr(begin, end - begin),
                                text.substr(end), is_external};
}

Result<std::string> external_etcd_for(const StaticPod& api_server) {
    agent::EtcdOptions options = api_server.options();
    const std::string& servers = options["etcd-servers"];
    if (servers != "https://127.0.0.1:2379" && servers != "https://[::1]:2379")
        return refused("has --etcd-servers=" + servers +
                           "; set it to https://127.0.0.1:2379, the "
                           "member of its own node",
                       api_server_manifest);
    // A string of JSON is one of YAML too.
    return "etcd:\n  external:\n    caFile: " + json_line(options["etcd-cafile"]) +
           "\n    certFile: " + json_line(options["etcd-certfile"]) + "\n    endpoints:\n    - " +
           json_line(servers) + "\n    keyFile: " + json_line(options["etcd-keyfile"]) + "\n";
}

}  // namespace quorate::kubeadm
