#include "tools/quorate/distribution_table.hpp"

#include <filesystem>

#include "adapters/base/files.hpp"

namespace quorate::cli {
namespace {

Distribution like_k3s(const std::string& name, const std::string& data_dir) {
    return {name, data_dir + "/server/db/etcd/member/wal", data_dir + "/server/tls/etcd", data_dir,
            "docs/servers/k3s.md has the way to Quorate"};
}

}  // namespace

const std::vector<Distribution>& distributions() {
    static const std::vector<Distribution> all{
        {"kubeadm", "/etc/kubernetes/manifests/etcd.yaml", "/etc/kubernetes/pki/etcd", "",
         "sudo quorate adopt plan prints the way to Quorate"},
        like_k3s("k3s", "/var/lib/rancher/k3s"),
        like_k3s("RKE2", "/var/lib/rancher/rke2"),
        {"k0s", "/var/lib/k0s/etcd/member", "/var/lib/k0s/pki/etcd", "",
         "quorate check, usage and backup follow work"}};
    return all;
}

Result<std::optional<Distribution>> distribution_with_etcd() {
    std::optional<Distribution> found;
    for (const Distribution& one : distributions()) {
        std::error_code error;
        const bool exists = std::filesystem::exists(one.sign, error);
        if (error == std::errc::permission_denied)
            return bad_input(
                "may have an etcd of " + one.name +
                    ", whose files are closed to this user; run this command with sudo",
                "this machine");
        if (error) return failed("read", error.value(), one.sign);
        if (exists && found)
            return bad_input("has files of the etcds of both " + found->name + " and " + one.name +
                                 "; add --endpoint " + endpoint_of_distributions +
                                 ", and --cert-dir with " + found->keys + " or " + one.keys,
                             "this machine");
        if (exists) found = one;
    }
    return found;
}

}  // namespace quorate::cli
