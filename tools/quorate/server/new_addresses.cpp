#include "tools/quorate/server/new_addresses.hpp"

#include "adapters/server/peers/calls.hpp"
#include "adapters/server/server.hpp"
#include "tools/quorate/places/server_rollout.hpp"
#include "tools/quorate/remote/operation.hpp"

namespace quorate::cli {
namespace {

// False also if no etcd runs.
bool etcd_runs_with_other(const machine::Layout& layout, const servers::LocalServer& server,
                          const std::string& flag, const std::string& address) {
    const std::string url = servers::flag_of_running_etcd(layout, server.self.replica, flag);
    return !url.empty() &&
           url != servers::url_of(address, servers::Ports(server.options.port_base).client);
}

bool etcd_is_bound_elsewhere(const machine::Layout& layout, const servers::LocalServer& server) {
    const std::string& bind = server.options.bind;
    return etcd_runs_with_other(layout, server, "listen-client-urls",
                                bind.empty() ? "0.0.0.0" : bind);
}

}  // namespace

// A new --advertise alone is never refused: it may be what lets the other servers return.
Result<void> check_addresses_can_change(const machine::Layout& layout,
                                        const servers::ServerOptions& given) {
    auto server = servers::read_local_server(layout);
    const auto address = given.bind == "none" ? "" : servers::as_address(given.bind);
    if (!server || !address) return {};
    server->options.bind = *address;
    if (!etcd_is_bound_elsewhere(layout, *server)) return {};

    ServerRemote target(layout);
    const ClusterStatus status = QUORATE_TRY(target.status());
    bool own_serves = false;
    std::string others;
    for (const MemberReport& member : status.members) {
        if (target.is_here(member.ordinal))
            own_serves = member.ready;
        else if (!member.ready)
            others += (others.empty() ? "server " : ", server ") + member.name;
    }
    if (!own_serves) return {};
    if (!others.empty())
        return failure_of(FailureCause::refusal,
                          "--bind " + given.bind +
                              ": needs a restart of this member, and not all others serve (" +
                              others +
                              "); nothing was changed. Repeat this when they do. To accept an "
                              "outage, first run sudo systemctl stop quorate");
    // A restart that an interrupted command has asked for is watched again.
    const auto running = QUORATE_TRY(last_operation(target));
    if (!running || has_ended(*running)) return {};
    const auto* rollout = std::get_if<Rollout>(&running->what);
    if (rollout != nullptr && rollout->only == server->self.replica) return {};
    return refuse_beside(target, *running);
}

bool etcd_has_former_addresses(const machine::Layout& layout) {
    const auto server = servers::read_local_server(layout);
    return server && (etcd_is_bound_elsewhere(layout, *server) ||
                      etcd_runs_with_other(layout, *server, "advertise-client-urls",
                                           servers::own_address(*server)));
}

Result<void> restart_at_new_addresses(const machine::Layout& layout, Span timeout) {
    if (!etcd_has_former_addresses(layout)) return {};
    const servers::LocalServer server = QUORATE_TRY(servers::read_local_server(layout));
    ServerRemote target(layout);
    const Result<void> restarted =
        roll_out(target,
                 {new_operation_id(),
                  "restart of server " + server.options.name + " with its new addresses",
                  {.only = server.self.replica}},
                 timeout);
    if (!etcd_has_former_addresses(layout)) return restarted;
    if (!restarted) warn(text_of(restarted.error()));
    return failure_of(FailureCause::other, "etcd still has its former addresses; see " +
                                               target.command("status") +
                                               ", and repeat this command");
}

}  // namespace quorate::cli
