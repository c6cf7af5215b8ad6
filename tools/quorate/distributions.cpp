#include "tools/quorate/distributions.hpp"

#include <unistd.h>

#include <iostream>

#include "adapters/revisions/import/kine.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/user/directory_owner.hpp"

namespace quorate::cli {
namespace {

constexpr const char* endpoint_of_distributions = "https://127.0.0.1:2379";

Distribution like_k3s(const std::string& name, const std::string& data_dir) {
    return {name, data_dir + "/server/db/etcd/member/wal", data_dir + "/server/tls/etcd", data_dir,
            "docs/servers/k3s.md has the way to Quorate"};
}

Result<void> check_none_has_sqlite() {
    for (const Distribution& one : distributions())
        if (const std::string file = one.data_dir + "/server/db/state.db";
            !one.data_dir.empty() && revisions::kine_database_is_present(file))
            return bad_input(one.name +
                                 " has this SQLite database, and no etcd of its own; "
                                 "docs/servers/k3s.md has the way to one",
                             file);
    return {};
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

Result<void> default_to_distribution(const std::string& dir, std::string& endpoint,
                                     backup::EtcdAccess& access, std::vector<std::string> paths) {
    if (!endpoint.empty() || dir != working_dir || present(dir)) return {};
    const auto found = QUORATE_TRY(distribution_with_etcd());
    if (!found) return check_none_has_sqlite();
    if (::geteuid() != 0)
        return bad_input(
            "has an etcd of " + found->name + "; to use its keys, run this command with sudo",
            "this machine");
    endpoint = endpoint_of_distributions;
    access.keys = found->keys;
    std::cerr << "using the etcd of " << found->name << ": --endpoint " << endpoint
              << " --cert-dir " << access.keys << std::endl;
    std::erase(paths, "");
    paths.insert(paths.begin(), access.keys);
    return become_directory_owner({"", std::nullopt, {endpoint}, std::nullopt, paths});
}

}  // namespace quorate::cli
