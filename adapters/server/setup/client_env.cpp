#include "adapters/server/setup/client_env.hpp"

#include "adapters/base/files.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/machine/file_lock.hpp"

namespace quorate::machine {

namespace {

etcd::Tls client_keys_in(const std::filesystem::path& pki) {
    return {pki / "ca.crt", pki / "client.crt", pki / "client.key"};
}

Result<void> turn_link(const std::filesystem::path& link, const std::filesystem::path& target) {
    std::error_code error;
    if (std::filesystem::read_symlink(link, error) == target) return {};
    const std::filesystem::path next = link.string() + ".tmp";
    std::filesystem::remove(next, error);
    std::filesystem::create_symlink(target, next, error);
    if (error) return failed("create a symlink", error.value(), link);
    return move_durably(next, link);
}

}  // namespace

Result<void> write_client_env(const Layout& layout, const std::optional<etcd::Tls>& tls,
                              const std::string& urls) {
    // Other servers have named these addresses, and a shell runs this file.
    if (urls.find_first_of("'\n") != std::string::npos)
        return refused("is not written: an address has a quote or a line break",
                       layout.client_env());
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
    if (read_file(layout.client_env()) == text) return {};
    return replace_file(layout.client_env(), text);
}

Result<void> write_own_client_env(const Layout& layout, bool has_tls, const std::string& urls,
                                  bool is_shared) {
    const auto write = [&](const std::filesystem::path& pki) {
        return write_client_env(layout, has_tls ? std::optional(client_keys_in(pki)) : std::nullopt,
                                urls);
    };
    if (!is_shared) return write(layout.pki());
    const auto alone = FileLock::attempt(layout.home());
    if (!alone) return {};  // the next tick writes it
    const std::filesystem::path link = layout.home() / "client-pki";
    QUORATE_TRY(turn_link(link, layout.pki().lexically_relative(layout.home())));
    return write(link);
}

}  // namespace quorate::machine
