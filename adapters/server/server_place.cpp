#include "adapters/server/server_place.hpp"

#include <algorithm>
#include <iterator>
#include <sstream>

#include "adapters/agent/certificates.hpp"
#include "adapters/base/address.hpp"
#include "adapters/base/own_program.hpp"
#include "adapters/base/reserve.hpp"
#include "adapters/etcd/client.hpp"
#include "adapters/etcd/url.hpp"
#include "adapters/kubeadm/node.hpp"
#include "adapters/machine/desired.hpp"
#include "adapters/machine/file_watch.hpp"
#include "adapters/machine/sockets.hpp"
#include "adapters/pki/ca.hpp"
#include "adapters/pki/clients.hpp"
#include "adapters/server/pages_port.hpp"
#include "adapters/server/peers/hosts_file.hpp"
#include "adapters/server/peers/network.hpp"
#include "adapters/server/peers/store.hpp"
#include "adapters/server/server_checks.hpp"
#include "adapters/server/setup/backup_setup.hpp"
#include "adapters/server/setup/generations.hpp"
#include "adapters/server/setup/starting_config.hpp"
#include "adapters/server/shared_files.hpp"
#include "adapters/server/waiting_stop.hpp"
#include "core/base/limits.hpp"
#include "core/consensus/set_claim.hpp"

namespace quorate::servers {
namespace {

agent::Network network_of(const LocalServer& server, bool tls) {
    const bool by_name = !server.options.is_on_loopback;
    const std::string& bind = server.options.bind;
    const Ports ports(server.options.port_base);
    agent::Network network;
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value) {
        const std::string host = by_name ? host_name_of(replica) : loopback_address(replica);
        network.members.push_back({"server-" + std::to_string(replica.value),
                                   url_of(host, ports.peer, tls), url_of(host, ports.client, tls)});
        network.agents.push_back(peer::Address{host, ports.reports});
    }
    const std::string local = bind.empty() ? "127.0.0.1" : bind;
    network.own_client_url = url_of(local, ports.client, tls);
    network.own_peer_url = url_of(local, ports.peer, tls);
    if (bind.empty()) {
        network.loopback_proxy = etcd::Url{tls, local, std::to_string(ports.client)};
        network.own_client_address = "127.0.0.2";
    }
    // For Go this address includes IPv6.
    network.listen_client_url = url_of(bind.empty() ? "0.0.0.0" : bind, ports.client, tls);
    network.listen_peer_url = url_of(bind.empty() ? "0.0.0.0" : bind, ports.peer, tls);
    network.agent = peer::Address{bind.empty() ? any_address() : bind, ports.reports};
    network.by_name = by_name;
    if (const std::string* own = server.addresses.find(server.self.replica))
        network.public_client_url = url_of(*own, ports.client, tls);
    return network;
}

// Its agent asks to join only after this, so the others know its URLs by then.
Result<void> publish_new_member(const machine::Layout& layout, Ordinal self,
                                const ReplicaAddress& own) {
    return change_shared_config(
        through_server(layout), [&](machine::SharedConfig& config, const auto&) {
            config.adopted = consensus::with_member(config.adopted, self, own);
            return Result<void>();
        });
}

// RFC 6761: no resolver knows a name below "invalid".
ReplicaAddress vacant_address(std::size_t ordinal, const ReplicaAddress& own) {
    const std::string name = "vacant-" + std::to_string(ordinal);
    const auto like = [&](const std::string& url) {
        return url.substr(0, url.find(':')) + "://" + name + ".invalid:1";
    };
    return {name, like(own.peer_url), like(own.client_url)};
}

// Only under kubeadm are its clients known. Elsewhere a script of the owner may need the
// answers of this very member. `own_url` must not lead there too, as a name could. A configuration
// file makes etcd ignore the flag that shares the port.
std::optional<etcd::Url> loopback_proxy_of(const agent::OwnersEtcd& etcd,
                                           const std::string& own_url) {
    const auto own = etcd::parse_url(own_url);
    if (!kubeadm::replaces_static_pod(etcd.start()) || !etcd.config_file().empty() || !own ||
        is_loopback(own->host) || !as_address(own->host))
        return std::nullopt;
    std::istringstream list(etcd.option("listen-client-urls"));
    for (std::string text; std::getline(list, text, ',');)
        if (const auto url = etcd::parse_url(text);
            url && is_loopback(url->host) && url->tls == own->tls)
            return *url;
    return std::nullopt;
}

// The members keep their names and URLs, and each agent is on the host of its member's peer URL.
Result<void> use_adopted_addresses(const machine::Layout& layout, const LocalServer& server,
                                   agent::AgentConfig& config) {
    agent::Network& network = config.network;
    network.members = QUORATE_TRY(agent::read_adopted_members(layout));
    if (!config.adopted || network.members.empty())
        return refused("lacks files of the adoption; restart the unit of etcd", layout.cluster());
    network.members.resize(limits::replicas_max);
    if (const auto own = QUORATE_TRY(agent::read_unpublished_member(layout))) {
        QUORATE_TRY(publish_new_member(layout, config.self, *own));
        QUORATE_TRY(agent::write_unpublished_member(layout, std::nullopt));
        network.members = consensus::with_member(network.members, config.self, *own);
    }
    if (network.members.at(config.self.value).name != server.options.name)
        return refused(
            "the cluster has no URLs of this member; run quorate adopt undo, and add it again",
            layout.cluster());
    for (std::size_t i = 0; i < network.members.size(); ++i)
        if (network.members[i].name.empty())
            network.members[i] = vacant_address(i, network.members[config.self.value]);
    const agent::EtcdKeys& keys = config.adopted->keys();
    network.agents.clear();
    for (const ReplicaAddress& member : network.members) {
        QUORATE_TRY(config.adopted->check_has_tls(member));
        QUORATE_TRY(
            etcd::Client::create({member.client_url, member.peer_url}, keys.client, keys.peer));
        network.agents.push_back(peer::Address{QUORATE_TRY(etcd::parse_url(member.peer_url)).host,
                                               Ports(server.options.port_base).reports});
    }
    network.own_client_url = network.members[config.self.value].client_url;
    network.own_peer_url = network.members[config.self.value].peer_url;
    network.own_client_address.clear();
    network.loopback_proxy = loopback_proxy_of(*config.adopted, network.own_client_url);
    config.paths.etcd_config = layout.etcd_config();
    use_owners_snapshot_count(config);
    return {};
}

// The key is kept outside of the certificates, which the shared state can bring back.
Result<void> link_server_key(const machine::Layout& layout) {
    QUORATE_TRY(read_identity(layout));
    const std::filesystem::path link = layout.pki() / pki::server_key_file;
    if (present(link) || !present(layout.pki())) return {};
    std::error_code error;
    std::filesystem::create_symlink(layout.server_key().lexically_relative(layout.pki()), link,
                                    error);
    return error && !present(link) ? failed("link", error.value(), link) : Result<void>();
}

// Reissues what the former CA has signed, also on a server that has missed a step of the rotation.
// Between the two steps only client.crt changes, since clients may still trust the former CA alone.
Result<void> leave_former_ca(const machine::Layout& layout) {
    const auto ca = QUORATE_TRY(pki::read_ca(layout.pki()));
    const bool is_between_steps = ca && pki::stage_of(*ca) == pki::Stage::next_signs;
    const std::vector<pki::Listed> listed = QUORATE_TRY(pki::list(layout.pki()));
    const auto is_due = [&](const pki::Listed& one) {
        return (is_between_steps ? one.file == "client.crt" : one.file != "ca.crt") &&
               one.signed_by != listed.front().fingerprint;
    };
    if (std::ranges::none_of(listed, is_due)) return {};
    QUORATE_TRY(is_between_steps ? pki::renew(layout.pki(), {"client"}) : pki::renew(layout.pki()));
    return {};
}

agent::TiebreakSpec tiebreak_spec_of(const machine::Layout& layout) {
    return {
        {layout.root()},
        own_program(),
        machine::environment_without_store_variables(),
        [layout](const GiveUpHalf& change, Span within) -> std::variant<Done, Refused, Unknown> {
            const auto reply = ask_change(layout, change, within);
            if (reply) return reply->outcome;
            return Unknown{text_of(reply.error())};
        }};
}

}  // namespace

std::vector<std::string> certificate_names(const machine::Layout& layout,
                                           const LocalServer& server) {
    const ServerOptions& options = server.options;
    std::vector<std::string> names = agent::loopback_names;
    names.insert(names.end(), {"::1", host_name_of(server.self.replica), options.name, options.bind,
                               options.advertise});
    if (options.bind.empty()) std::ranges::move(interface_addresses(), std::back_inserter(names));
    std::ranges::copy(options.tls_names, std::back_inserter(names));
    std::istringstream shared(read_file(layout.tls_names()).value_or(std::nullopt).value_or(""));
    names.insert(names.end(), std::istream_iterator<std::string>(shared), {});

    std::erase(names, "");
    std::ranges::sort(names);
    names.erase(std::unique(names.begin(), names.end()), names.end());
    return names;
}

Result<void> ensure_certificates(const machine::Layout& layout, const LocalServer& server) {
    QUORATE_TRY(link_server_key(layout));
    QUORATE_TRY(leave_former_ca(layout));
    return agent::certificates_of(layout.pki(), certificate_names(layout, server),
                                  server.self.replica)
        .renew();
}

Result<std::unique_ptr<agent::Place>> ServerPlace::open(const machine::Layout& layout,
                                                        std::shared_ptr<Notices> notices) {
    use_reserve(reserve_in(layout.root()));
    QUORATE_TRY(check_socket_directory(layout));
    const LocalServer server = QUORATE_TRY(read_local_server(layout));
    // The owner's names are looked up as the owner's etcd does it.
    if (!server.options.is_adopted) read_hosts_file_directly();
    const Ordinal self = server.self.replica;
    agent::AgentConfig config = QUORATE_TRY(starting_config(
        layout, self, std::bind_front(change_shared_config, through_server(layout))));
    config.tls = has_own_tls(server.options, config.tls);
    config.network = network_of(server, config.tls);
    config.network.server_keys = server_keys_of(layout);
    if (server.given_up_by.id.value != 0) config.given_up_by = server.given_up_by.replica;
    config.site = server.options.site;
    config.tiebreak = tiebreak_spec_of(layout);
    config.tiebreak_id = QUORATE_TRY(config.tiebreak->files.read()).id;
    if (server.options.is_adopted) QUORATE_TRY(use_adopted_addresses(layout, server, config));
    config.network.machine_is_away = [layout](Ordinal replica) {
        const auto view = ask_view(layout);
        return view && std::ranges::count(view->answering, replica) == 0;
    };
    config.desired_wait = Span{};  // stop_terms() reads a copy, which is always there
    config.certificates = agent::certificates_of(layout.pki(), {}, self);
    config.certificates->renew = [layout, server] { return ensure_certificates(layout, server); };
    // Every agent asks for this after each start, and all but the first would need no round.
    config.generation.discard = [layout, discard = config.generation.discard](OperationId id) {
        if (read_generation(layout, id)) discard(id);
    };
    return std::make_unique<ServerPlace>(layout, std::move(config), std::move(notices));
}

ServerPlace::ServerPlace(machine::Layout layout, agent::AgentConfig config,
                         std::shared_ptr<Notices> notices)
    : layout_(std::move(layout)),
      config_(std::move(config)),
      store_(std::make_shared<ServerStore>(layout_, config_.self)),
      notices_(std::move(notices)) {}

agent::AgentResult ServerPlace::prepare(agent::AgentConfig& config) {
    pages_socket_ = pages_socket(layout_, config.self);
    ::unlink(pages_socket_.c_str());  // an agent that was killed has left it
    config.network.pages = "unix:" + pages_socket_.string();
    return {};
}

agent::AgentResult ServerPlace::finish(agent::AgentResult ended) {
    if (!pages_socket_.empty()) ::unlink(pages_socket_.c_str());
    if (ended) forget_starts(layout_, config_.generation.id, config_.self);
    return ended;
}

std::unique_ptr<StoreWatch> ServerPlace::watch(Loop& loop) const {
    return std::make_unique<machine::FileWatch>(loop, layout_);
}

std::vector<PlaceCheck> ServerPlace::checks() const {
    return {settings_check(layout_), {Check::record, std::bind_front(check_doors, layout_)}};
}

Result<StopTerms> ServerPlace::stop_terms() {
    StopTerms terms = terms_of_stop(layout_);
    terms.desired = QUORATE_TRY(machine::read_desired(layout_.desired()));
    return terms;
}

}  // namespace quorate::servers
