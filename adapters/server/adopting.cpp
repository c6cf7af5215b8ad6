#include "adapters/server/adopting.hpp"

#include <unistd.h>

#include <algorithm>

#include "adapters/base/random.hpp"
#include "adapters/disk/owners_disks.hpp"
#include "adapters/etcd/url.hpp"
#include "adapters/machine/home.hpp"
#include "adapters/process/port_users.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/joining.hpp"
#include "adapters/server/peers/calls.hpp"
#include "adapters/server/server.hpp"
#include "adapters/server/server_checks.hpp"
#include "adapters/server/setup/generations.hpp"
#include "adapters/server/shared_files.hpp"
#include "core/consensus/joining.hpp"
#include "core/consensus/set_claim.hpp"

namespace quorate::servers {
namespace {

Result<std::string> peer_host_of(const ReplicaAddress& member) {
    return QUORATE_TRY(etcd::parse_url(member.peer_url)).host;
}

// An adoption changes nothing that a client could notice: no history goes, and no timing moves.
Result<machine::Setup> adopted_setup(const ServerOptions& options) {
    machine::Setup setup;
    setup.tls = false;
    setup.port_base = options.port_base;
    return with_change(setup, {.values = {{"compaction", "off"}, {"election_timeout_max", "1s"}}});
}

// An empty target removes the link.
Result<void> point_link(const std::filesystem::path& link, const std::filesystem::path& target) {
    std::error_code none;
    if (std::filesystem::read_symlink(link, none) == target) return {};
    QUORATE_TRY(make_directory(link.parent_path()));
    ::unlink(link.c_str());
    if (!target.empty() && ::symlink(target.c_str(), link.c_str()) != 0)
        return failed("create a symlink", errno, link);
    return {};
}

Result<void> ask_own_server(const machine::Layout& layout, const consensus::SetClaim& change) {
    const consensus::ChangeReply reply = QUORATE_TRY(ask_change(layout, change));
    const auto* refusal = std::get_if<Refused>(&reply.outcome);
    if (refusal != nullptr && refusal->refusal == Refusal::not_possible)
        return refused(refusal->text, "the record");
    if (const auto after = state_after(reply); !after)
        return unavailable(after.error().what, "the record");
    return {};
}

}  // namespace

Result<ServerOptions> adopters_options(const std::vector<ReplicaAddress>& members, Ordinal self,
                                       std::uint16_t port_base) {
    ServerOptions options;
    options.name = members.at(self.value).name;
    options.port_base = port_base;
    options.is_adopted = true;
    const std::string own_host = QUORATE_TRY(peer_host_of(members[self.value]));
    if (!own_host.starts_with("127.")) options.advertise = as_address(own_host).value_or("");
    for (const ReplicaAddress& member : members) {
        if (!consensus::is_server_name(member.name))
            return refused(
                "is no name for a server; restart that member with a --name of up to 63 "
                "letters, digits, dots, underscores and hyphens",
                member.name);
        QUORATE_TRY(etcd::parse_url(member.client_url));
        const std::string host = QUORATE_TRY(peer_host_of(member));
        if (member.name == options.name) continue;
        if (host == own_host)
            return refused("has the members " + options.name + " and " + member.name +
                               ", and a machine has only one server; move one to another machine",
                           host);
        options.doors.push_back(url_of(host, Ports(port_base).door));
    }
    return options;
}

Result<HeldPorts> hold_ports_of_agents(const ServerOptions& options) {
    const Ports ports(options.port_base);
    HeldPorts held;
    for (const std::uint16_t port : {ports.pages, ports.door, ports.reports}) {
        auto one = hold_port(any_address(), port);
        if (!one)
            return refused("is in use by " +
                               process::listener_at(port).value_or("another program") +
                               ", and Quorate needs " + std::to_string(ports.pages) + " to " +
                               std::to_string(ports.reports) +
                               "; give all members another --port-base, such as 12379",
                           "port " + std::to_string(port));
        held.push_back(std::move(*one));
    }
    return held;
}

Result<bool> another_door_is_open(const ServerOptions& options) {
    std::string silent;
    for (const std::string& named : options.doors) {
        const DoorUrl door = QUORATE_TRY(parse_door(named, 0));
        const PortState state = try_port(QUORATE_TRY(resolve(door.host)), door.port);
        if (state == PortState::open) return true;
        if (state == PortState::silent) silent = named;
    }
    if (silent.empty()) return false;
    const Ports ports(options.port_base);
    return refused("neither accepts nor rejects a connection; open the ports " +
                       std::to_string(ports.door) + " and " + std::to_string(ports.reports) +
                       " between the machines of all members",
                   silent);
}

Result<void> found_by_adoption(const machine::Layout& layout, const ServerOptions& options,
                               const std::vector<ReplicaAddress>& members, ClusterRecord record,
                               consensus::SetClaim first,
                               std::optional<kubeadm::SharedSettings> of_kubeadm) {
    first.name = options.name;
    first.id.value = random_number();
    const pki::ServerIdentity identity = QUORATE_TRY(pki::new_server_identity());
    first.credentials = {pki::server_key_in(identity.certificates)};
    consensus::Acceptor acceptor = adopting_acceptor({random_number()}, std::move(record), first);
    consensus::SharedState& state = acceptor.accepted->state;
    const machine::Setup setup = QUORATE_TRY(adopted_setup(options));
    machine::SharedConfig config = QUORATE_TRY(first_config(options, {}, setup));
    config.adopted = members;
    config.kubeadm = std::move(of_kubeadm);
    state.files = QUORATE_TRY(shared_files_of(texts_of(config)));
    return fill_directory(layout, [&](const machine::Layout& filled) {
        return write_server(filled, {*server_with_id(state, first.id), options}, identity,
                            acceptor);
    });
}

Result<void> ask_for_handover(const machine::Layout& layout, const ServerOptions& options,
                              const Token& token, consensus::SetClaim change) {
    const auto local = read_local_server(layout);
    change.name = options.name;
    change.id = local ? local->self.id : consensus::ServerId{random_number()};
    const pki::ServerIdentity identity =
        QUORATE_TRY(local ? read_identity(layout) : pki::new_server_identity());
    change.credentials = {pki::server_key_in(identity.certificates)};
    if (local && ask_view(layout)) return ask_own_server(layout, change);

    ServerOptions asking = options;
    if (local) asking.doors = known_doors({local->self, options, local->addresses});
    const consensus::JoinReply reply = QUORATE_TRY(ask_any_door(
        asking, token, identity,
        {options.name, change.id, advertised_address(options), change.member.version, {}, change}));
    const auto self = reply.chosen ? server_with_id(reply.chosen->state, change.id) : std::nullopt;
    if (change.claim != VolumeClaim::adopting || !self || (local && local->self == *self))
        return {};
    return fill_directory(layout, [&](const machine::Layout& filled) {
        return write_joined_server(filled, *self, identity.key, options, reply);
    });
}

std::optional<consensus::Proposal> accepted_proposal(const machine::Layout& layout) {
    const auto acceptor = read_acceptor(layout).value_or(std::nullopt);
    return acceptor ? acceptor->accepted : std::nullopt;
}

Result<void> prepare_adopted_volume(const machine::Layout& layout, const agent::OwnersEtcd& etcd) {
    const LocalServer server = QUORATE_TRY(read_local_server(layout));
    QUORATE_TRY(agent::write_owners_start(layout, etcd.start()));
    QUORATE_TRY(note_start_of_unit(layout, etcd));
    const std::filesystem::path volume = layout.replica(server.self.replica);
    QUORATE_TRY(point_link(volume / "etcd", etcd.data_directory()));
    QUORATE_TRY(point_link(volume / "wal", etcd.wal_directory()));
    // A full disk must not keep the member from starting. The next start tries again.
    std::ignore = disk::note_owners_disks({volume});
    return {};
}

}  // namespace quorate::servers
