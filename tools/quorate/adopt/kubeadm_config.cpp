#include "tools/quorate/adopt/kubeadm_config.hpp"

#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/json/text.hpp"
#include "adapters/kubeadm/paths.hpp"
#include "tools/quorate/remote/child.hpp"

namespace quorate::cli {
namespace {

constexpr Span admin_kubectl_deadline = seconds(20);

Result<std::string> kubectl_as_admin(std::vector<std::string> words) {
    const std::string renew = "sudo kubeadm certs renew admin.conf";
    if (!present(kubeadm::admin_kubeconfig))
        return refused("is missing; copy it from another control-plane node",
                       kubeadm::admin_kubeconfig);
    words.insert(words.begin(), {"kubectl", "--kubeconfig", kubeadm::admin_kubeconfig,
                                 "--namespace", "kube-system"});
    kubectl::Ran ran = QUORATE_TRY(kubectl::run({words}, admin_kubectl_deadline));
    if (ran.status == 0) return std::move(ran.out);
    ran.err.erase(ran.err.find_last_not_of('\n') + 1);
    return unavailable("kubectl has failed with it (" + ran.err.substr(ran.err.rfind('\n') + 1) +
                           "); bring an API server back, or if its certificate has ended, run " +
                           renew,
                       kubeadm::admin_kubeconfig);
}

Result<std::string> cluster_configuration_text() {
    return kubectl_as_admin({"get", "configmap", "kubeadm-config", "--output",
                             "jsonpath={.data.ClusterConfiguration}"});
}

Result<std::string> lines_of_external_etcd() {
    if (!present(kubeadm::api_server_manifest))
        return refused(
            "is missing; only the etcd of a control-plane node can be adopted. On such a node, put "
            "the file back",
            kubeadm::api_server_manifest);
    return external_etcd_for(QUORATE_TRY(kubeadm::read_static_pod(kubeadm::api_server_manifest)));
}

enum class EtcdLayout { local, external };

Result<void> declare_etcd(EtcdLayout layout, const std::string& lines) {
    const std::string text = QUORATE_TRY(cluster_configuration_text());
    const auto configuration = QUORATE_TRY(kubeadm::parse_cluster_configuration(text));
    if (configuration.is_external == (layout == EtcdLayout::external)) return {};
    const char* path = "/data/ClusterConfiguration";
    const nlohmann::json patch{
        {{"op", "test"}, {"path", path}, {"value", text}},
        {{"op", "replace"}, {"path", path}, {"value", configuration.with_etcd(lines)}}};
    QUORATE_TRY(kubectl_as_admin(
        {"patch", "configmap", "kubeadm-config", "--type", "json", "--patch", json_line(patch)}));
    return {};
}

}  // namespace

Result<kubeadm::ClusterConfiguration> plan_external_etcd() {
    QUORATE_TRY(lines_of_external_etcd());
    const std::string owners = QUORATE_TRY(kubectl_as_admin(
        {"get", "nodes", "--selector", "node-role.kubernetes.io/control-plane", "--output",
         R"(jsonpath={.items[*].metadata.annotations.cluster\.x-k8s\.io/cluster-name})"}));
    if (!owners.empty())
        return refused(
            "belongs to Cluster API, which removes members itself and allows no change "
            "to an external etcd; it can still be checked: sudo quorate check",
            "this node");
    return kubeadm::parse_cluster_configuration(QUORATE_TRY(cluster_configuration_text()));
}

Result<void> declare_etcd_external() {
    return declare_etcd(EtcdLayout::external, QUORATE_TRY(lines_of_external_etcd()));
}

Result<void> declare_etcd_local(const std::string& lines) {
    return declare_etcd(EtcdLayout::local, lines);
}

}  // namespace quorate::cli
