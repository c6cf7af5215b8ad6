#include "adapters/places/pod/backup_identity.hpp"

#include <algorithm>

#include "adapters/kube/pki.hpp"
#include "adapters/kube/pod_paths.hpp"
#include "adapters/kube/secret_copy.hpp"
#include "adapters/places/pod/vcluster.hpp"

namespace quorate::pod {
namespace {

constexpr Span identity_call_deadline = seconds(5);

kube::Resource secret_named(const kube::Names& names, const std::string& name) {
    return {"v1", "secrets", names.space, name};
}

// The clients of a virtual cluster trust vCluster's own CA, and not that of etcd.
std::vector<std::string> with_secret_of_vcluster(std::vector<std::string> secrets,
                                                 const kube::Names& names) {
    const std::string certificates = names.statefulset + "-certs";
    if (vcluster_volume() && std::ranges::count(secrets, certificates) == 0)
        secrets.push_back(certificates);
    return secrets;
}

}  // namespace

Result<std::string> identity_of_pods(const kube::Client& client, const kube::Names& names,
                                     const std::vector<std::string>& secrets) {
    const auto ca = QUORATE_TRY(pki::read_ca(kube::pod_pki_dir));
    if (!ca) return unavailable("holds no CA yet", kube::pod_pki_dir);
    pki::ClusterIdentity identity{*ca};
    for (const std::string& name : with_secret_of_vcluster(secrets, names))
        identity.secrets[name] =
            QUORATE_TRY(copy_of_secret(client, secret_named(names, name), identity_call_deadline));
    return identity_text(identity);
}

Result<void> create_secrets_of(const pki::ClusterIdentity& identity, const kube::Client& client,
                               const kube::Names& names, const std::vector<std::string>& secrets,
                               const Warn& warn) {
    const auto note = [&](const kube::Resource& secret, bool is_as_in_backup) {
        if (!is_as_in_backup)
            warn(to_text(secret) +
                 ": differs from the one in the backup, and is kept; what only that one has signed "
                 "is not accepted");
    };
    note(kube::ca_secret_of(names),
         QUORATE_TRY(restore_ca(client, names, identity.ca, identity_call_deadline)));
    for (const std::string& name : with_secret_of_vcluster(secrets, names))
        if (const auto copy = identity.secrets.find(name); copy != identity.secrets.end())
            note(secret_named(names, name),
                 QUORATE_TRY(create_from_copy(client, secret_named(names, name), copy->second,
                                              identity_call_deadline)));
        else
            warn(to_text(secret_named(names, name)) + ": is not in the backup, and is not created");
    return {};
}

}  // namespace quorate::pod
