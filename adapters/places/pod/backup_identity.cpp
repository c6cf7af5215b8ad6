#include "adapters/places/pod/backup_identity.hpp"

#include "adapters/json/text.hpp"
#include "adapters/kube/pki.hpp"
#include "adapters/kube/pod_paths.hpp"
#include "adapters/kube/secret_copy.hpp"

namespace quorate::pod {
namespace {

constexpr Span identity_call_deadline = seconds(5);

kube::Resource secret_named(const kube::Names& names, const std::string& name) {
    return {"v1", "secrets", names.space, name};
}

}  // namespace

Result<std::string> identity_of_pods(const kube::Client& client, const kube::Names& names,
                                     const std::vector<std::string>& secrets) {
    const auto ca = QUORATE_TRY(pki::read_ca(kube::pod_pki_dir));
    if (!ca) return unavailable("holds no CA yet", kube::pod_pki_dir);
    pki::ClusterIdentity identity{*ca};
    for (const std::string& name : secrets)
        identity.secrets[name] =
            QUORATE_TRY(copy_of_secret(client, secret_named(names, name), identity_call_deadline));
    return identity_text(identity);
}

Result<void> create_secrets_of(const pki::ClusterIdentity& identity, const kube::Client& client,
                               const kube::Names& names, const std::vector<std::string>& secrets,
                               const Warn& warn) {
    const auto create = [&](const kube::Resource& secret, const std::string& copy) -> Result<void> {
        if (!QUORATE_TRY(create_from_copy(client, secret, copy, identity_call_deadline)))
            warn(to_text(secret) +
                 ": differs from the one in the backup, and is kept; what only that one has signed "
                 "is not accepted");
        return {};
    };
    const kube::Resource of_ca = kube::ca_secret_of(names);
    QUORATE_TRY(
        create(of_ca, json_line(new_secret(of_ca, names, "Opaque", kube::data_of(identity.ca)))));
    for (const std::string& name : secrets)
        if (const auto copy = identity.secrets.find(name); copy != identity.secrets.end())
            QUORATE_TRY(create(secret_named(names, name), copy->second));
        else
            warn(to_text(secret_named(names, name)) + ": is not in the backup, and is not created");
    return {};
}

}  // namespace quorate::pod
