#include "adapters/places/machine/client_env.hpp"

#include <algorithm>
#include <charconv>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/base/files.hpp"
#include "adapters/base/replica_name.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/disk/volume.hpp"
#include "adapters/places/machine/addresses.hpp"
#include "core/base/limits.hpp"

namespace quorate::machine {
namespace {

constexpr std::string_view endpoints_begin = "export ETCDCTL_ENDPOINTS='";

std::string scheme(bool tls) { return tls ? "https://127.0.0.1:" : "http://127.0.0.1:"; }

std::string endpoints(bool tls, std::uint16_t port_base, std::uint32_t replicas) {
    std::string all;
    for (std::uint32_t i = 0; i < replicas; ++i)
        all += (i == 0 ? "" : ",") + scheme(tls) +
               std::to_string(ports_of(port_base, Ordinal{i}).client);
    return all;
}

// nullopt: there is no such file, or another program wrote it.
std::optional<Addresses> read_client_env(const Layout& layout) {
    const auto content = read_file(layout.client_env(), 64 << 10);
    if (!content || !*content) return std::nullopt;
    const std::string_view text = **content;
    const std::size_t begin = text.find(endpoints_begin);
    if (begin == std::string_view::npos) return std::nullopt;
    std::string_view all = text.substr(begin + endpoints_begin.size());
    all = all.substr(0, all.find('\''));

    Addresses env;
    env.tls = all.starts_with(scheme(true));
    const std::string_view port = all.substr(std::min(all.size(), scheme(env.tls).size()));
    std::from_chars(port.data(), port.data() + port.size(), env.port_base);
    env.replicas = 1 + static_cast<std::uint32_t>(std::count(all.begin(), all.end(), ','));
    const bool is_ours = env.replicas <= limits::replicas_max &&
                         all == endpoints(env.tls, env.port_base, env.replicas);
    return is_ours ? std::optional(env) : std::nullopt;
}

std::optional<Addresses> addresses_of(const std::vector<ListedMember>& members) {
    for (const ListedMember& member : members) {
        const auto name = parse_replica_name(member.name);
        if (!name || name->ordinal.value >= limits::replicas_max || member.peer_urls.empty())
            continue;
        const std::string& url = member.peer_urls.front();
        Addresses found;
        found.tls = url.starts_with(scheme(true));
        found.replicas = static_cast<std::uint32_t>(members.size());
        std::uint16_t port = 0;
        std::from_chars(url.data() + url.rfind(':') + 1, url.data() + url.size(), port);
        const Ports from_zero = ports_of(0, name->ordinal);
        found.port_base = static_cast<std::uint16_t>(port - from_zero.peer);
        const auto expected = members_of(found.port_base, found.tls);
        if (expected[name->ordinal.value].peer_url == url) return found;
    }
    return std::nullopt;
}

}  // namespace

Result<void> write_client_env(const Layout& layout, const Setup& setup, std::uint32_t replicas) {
    if (replicas == 0) return {};
    return write_client_env(layout,
                            setup.tls ? std::optional(client_keys_of(layout)) : std::nullopt,
                            endpoints(setup.tls, setup.port_base, replicas));
}

etcd::Tls client_keys_of(const Layout& layout) {
    return {layout.pki() / "ca.crt", layout.pki() / "client.crt", layout.pki() / "client.key"};
}

Result<void> write_client_env(const Layout& layout, const std::optional<etcd::Tls>& tls,
                              const std::string& urls) {
    std::string text = "# For etcdctl:  . " + layout.client_env().string() + "\n";
    text +=
        "# Some commands need a single endpoint. Override ETCDCTL_ENDPOINTS; --endpoints would "
        "conflict with it:\n";
    text += "#   ETCDCTL_ENDPOINTS=" + urls.substr(0, urls.find(',')) +
            " etcdctl snapshot save snapshot.db\n";
    text += std::string(endpoints_begin) + urls + "'\n";
    if (tls) text += "export ETCDCTL_CACERT=" + shell_quoted(tls->ca) + "\n";
    if (tls && !tls->cert.empty())
        text += "export ETCDCTL_CERT=" + shell_quoted(tls->cert) +
                "\nexport ETCDCTL_KEY=" + shell_quoted(tls->key) + "\n";
    return replace_file(layout.client_env(), text);
}

std::optional<Addresses> former_addresses(const Layout& layout) {
    if (auto env = read_client_env(layout)) return env;
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i)
        if (const auto report = disk::examine({layout.replica(Ordinal{i})}))
            if (const auto found = addresses_of(report->members)) return found;
    return std::nullopt;
}

}  // namespace quorate::machine
