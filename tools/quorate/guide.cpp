#include "tools/quorate/guide.hpp"

#include "adapters/config/settings.hpp"

namespace quorate::cli {
namespace {

const std::vector<std::string> awaited_states{"healthy", "steady", "serving", "quorum-lost",
                                              "parked"};
const std::vector<std::string> releases{"3.5", "3.6", "3.7"};

std::vector<std::string> settings() {
    std::vector<std::string> keys;
    for (const agent::KeyText& setting : agent::keys_of({}))
        keys.push_back(setting.key + "=");
    return keys;
}

}  // namespace

// clang-format off
Guide guide_to_quorate() {
    return {
        .purpose = "Runs etcd and keeps it quorate, on one machine or on several. For Kubernetes, "
                   "see kubectl quorate. The docs are in /usr/share/doc/quorate, or in the archive.",
        .groups = {
            {"Start and stop",           {"up", "down", "server", "token"}},
            {"Bring your data",          {"adopt", "migrate"}},
            {"Connect programs",         {"client", "auth", "certificates", "lock-out"}},
            {"See what is going on",     {"status", "wait", "explain", "report", "log", "check", "usage"}},
            {"Change a running cluster", {"scale", "set", "upgrade", "abort", "maintenance", "repair"}},
            {"Back up and get back",     {"backup", "history", "restore", "recover", "set-aside"}},
            {"Study an incident",        {"journal", "replay"}},
            {"This program",             {"help", "completion", "version"}}},
        .internal_paths = {"adopt run", "backup accept-loss", "backup local", "backup reach", "backup read", "backup run",
                           "backup send", "backup serve", "migrate run", "restore prepare", "restore receive"},
        .examples = {
            {"", "up --detach"},
            {"", "backup enable file:///var/backups/etcd"},
            {"", "status"},
            {"up", "up --detach --replicas 5"},
            {"up", "up --dir copy --port-base 12379 --from s3://backups/prod"},
            {"server install", "server install --cluster-init"},
            {"server install", "server install --server https://a:2382 --token TOKEN"},
            {"server remove", "server remove c"},
            {"adopt plan", "adopt plan --user root --password-file /root/etcd-password"},
            {"adopt add", "adopt add --unit etcd --cluster-init"},
            {"adopt add", "adopt add --unit etcd --server https://a:2382 --token TOKEN"},
            {"migrate plan", "migrate plan sqlite:///var/lib/rancher/k3s/server/db/state.db"},
            {"client add", "client add shop --prefix /shop/"},
            {"client add", "client add k3s --for k3s"},
            {"certificates rotate", "certificates rotate --ca"},
            {"status", "status -o json"},
            {"wait", "wait --timeout 5m"},
            {"explain", "explain --replica 1 --last 20"},
            {"report", "report --since 2h --to incident.html"},
            {"log", "log --replica b"},
            {"check", "check --endpoint http://127.0.0.1:2379"},
            {"usage", "usage --prefix /registry/"},
            {"scale", "scale 5 --wait"},
            {"set", "set quota=8GiB"},
            {"set", "set tiebreak=s3://bucket/pair"},
            {"upgrade", "upgrade --etcd 3.7 --plan"},
            {"maintenance begin", "maintenance begin --for 30m"},
            {"maintenance begin", "maintenance begin b --for 2h --wait 10m"},
            {"repair apply", "repair apply --approve 3f9c0a"},
            {"backup enable", "backup enable file:///var/backups/etcd"},
            {"backup enable", "backup enable s3://backups/prod --encrypt-to age1... --keep daily=7"},
            {"backup list", "backup list"},
            {"backup get", "backup get --at 10m --to etcd.db"},
            {"history", "history /registry/deployments/prod/web --since 2d"},
            {"history", "history /shop/prices --diff 81244"},
            {"history", "history --top --from s3://backups/prod"},
            {"restore plan", "restore plan --at 10m"},
            {"restore plan", "restore plan --key /shop/prices"},
            {"restore plan", "restore plan --prefix /tenant-a/ --at 10m --exact"},
            {"restore plan", "restore plan etcd.db"},
            {"set-aside purge", "set-aside purge --older-than 7d"},
            {"completion", "completion bash"}},
        .synonyms = {
            {"start", "up"}, {"create", "up"}, {"stop", "down"}, {"init", "server install"},
            {"install", "server install"}, {"join", "server install"},
            {"uninstall", "server uninstall"}, {"logs", "log"}, {"health", "status"},
            {"info", "status"}, {"ps", "status"}, {"member", "status"}, {"members", "status"},
            {"doctor", "check"}, {"cancel", "abort"}, {"update", "upgrade"}, {"import", "migrate"},
            {"settings", "set"}, {"config", "set"}, {"user", "client"}, {"watch", "status --watch"},
            {"snapshot", "backup"}, {"backup status", "status"}, {"backup save", "backup create"},
            {"backup restore", "restore plan"},
            {"server status", "status"}},
        .usual_values = {
            {"wait --for", awaited_states}, {"set SETTINGS", settings()}, {"up --set", settings()},
            {"upgrade --etcd", releases}, {"up --etcd", releases}},
        .common_options = {"--dir"}};
}

Guide guide_to_plugin() {
    return {
        .purpose = "Shows and changes an etcd that Quorate runs in Kubernetes. Helm installs it, and "
                   "changes its size and its settings.",
        .groups = {
            {"See what is going on",     {"status", "wait", "members", "explain", "report", "log", "check", "usage"}},
            {"Bring your data",          {"adopt", "migrate"}},
            {"Connect programs",         {"client", "auth", "certificates", "lock-out"}},
            {"Change a running cluster", {"pause", "resume", "resize", "policy", "upgrade", "abort", "maintenance", "repair"}},
            {"Back up and get back",     {"backup", "history", "restore", "recover", "set-aside"}},
            {"Study an incident",        {"journal", "replay"}},
            {"This program",             {"help", "version"}}},
        .examples = {
            {"", "status --namespace db"},
            {"", "restore plan --at 10m --namespace db"},
            {"status", "status -n db -o wide"},
            {"status", "status --all-namespaces --problems"},
            {"check", "check --all-namespaces --selector tier=gold"},
            {"wait", "wait -n db --timeout 5m"},
            {"report", "report -n db --since 2h --to incident.html"},
            {"log", "log -n db --replica etcd-0"},
            {"set-aside purge", "set-aside purge -n db --older-than 7d"},
            {"adopt plan", "adopt plan -n apisix apisix-etcd"},
            {"migrate plan", "migrate plan postgres://kine@pg.example.com/kubernetes -n db"},
            {"resize", "resize -n db --storage 20Gi"},
            {"restore plan", "restore plan s3://backups/prod -n db --kube-namespace shop"},
            {"restore plan", "restore plan -n db --prefix /tenant-a/ --at 10m --exact"}},
        .synonyms = {
            {"start", "resume"}, {"stop", "pause"}, {"logs", "log"}, {"health", "status"},
            {"get", "status"}, {"describe", "status"}, {"doctor", "check"},
            {"cancel", "abort"}, {"snapshot", "backup"}, {"backup restore", "restore plan"}},
        .done_elsewhere = {
            {"scale", "set the Helm value controlPlane.statefulSet.highAvailability.replicas"},
            {"set", "set the Helm values under quorate.settings"},
            {"backup enable", "set the Helm values under quorate.backup"},
            {"backup disable", "set the Helm values under quorate.backup"},
            {"completion", "kubectl's own completion covers this plugin, with kubectl_complete-quorate in PATH; see docs/reference/commands.md"},
            {"up", "run helm install"}, {"install", "run helm install"},
            {"remove", "run helm uninstall; for the volumes, see docs/kubernetes/operate.md"},
            {"uninstall", "run helm uninstall; for the volumes, see docs/kubernetes/operate.md"}},
        .usual_values = {{"wait --for", awaited_states}, {"upgrade --etcd", releases}},
        .common_options = {"--namespace", "--context", "--kubeconfig", "--user", "--as", "--as-group",
                           "--kubectl", "--request-timeout"}};
}
// clang-format on

}  // namespace quorate::cli
