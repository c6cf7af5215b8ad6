#include "adapters/places/machine/client_env.hpp"

#include "adapters/base/files.hpp"
#include "adapters/base/wording.hpp"

namespace quorate::machine {

etcd::Tls client_keys_of(const Layout& layout) {
    return {layout.pki() / "ca.crt", layout.pki() / "client.crt", layout.pki() / "client.key"};
}

Result<void> write_client_env(const Layout& layout, const std::optional<etcd::Tls>& tls,
                              const std::string& urls) {
    std::string text = "# For etcdctl: source this file in a shell.\n";
    text +=
        "# Some commands need a single endpoint. Override ETCDCTL_ENDPOINTS; --endpoints would "
        "conflict with it:\n";
    text += "#   ETCDCTL_ENDPOINTS=" + urls.substr(0, urls.find(',')) +
            " etcdctl snapshot save snapshot.db\n";
    text += "export ETCDCTL_ENDPOINTS='" + urls + "'\n";
    if (tls) text += "export ETCDCTL_CACERT=" + shell_quoted(tls->ca) + "\n";
    if (tls && !tls->cert.empty())
        text += "export ETCDCTL_CERT=" + shell_quoted(tls->cert) +
                "\nexport ETCDCTL_KEY=" + shell_quoted(tls->key) + "\n";
    return replace_file(layout.client_env(), text);
}

}  // namespace quorate::machine
