#include "adapters/server/loopback.hpp"

#include <deque>

#include "adapters/base/random.hpp"
#include "adapters/machine/home.hpp"
#include "adapters/server/adopting.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/joining.hpp"
#include "adapters/server/peers/calls.hpp"
#include "adapters/server/setup/generations.hpp"
#include "core/base/limits.hpp"
#include "core/consensus/scaling.hpp"

namespace quorate::servers {
namespace {

// Server 0 renews the certificates of named clients. Their list must outlast its directory.
Result<void> link_list_of_clients(const machine::Layout& any, const machine::Layout& filled) {
    const std::filesystem::path list = "client-list";
    QUORATE_TRY(make_directory(any.home() / list));
    std::error_code error;
    std::filesystem::create_directory_symlink("../.." / list, filled.pki() / "clients", error);
    return error ? failed("link", error.value(), filled.pki() / "clients") : Result<void>();
}

Result<void> write_loopback_server(const machine::Layout& filled, const machine::Setup& setup,
                                   consensus::ServerId id, const pki::ServerIdentity& identity,
                                   const consensus::Acceptor& acceptor) {
    const consensus::SharedState& state = acceptor.accepted->state;
    const auto self = server_with_id(state, id);
    if (!self) return unavailable("was removed again at once", "the new server");
    LocalServer server{*self, {}};
    server.options.name = state.servers.find(self->replica)->name;
    server.options.bind = loopback_address(self->replica);
    server.options.etcd = setup.etcd;
    server.options.port_base = setup.port_base;
    server.options.is_on_loopback = true;
    for (const auto& [replica, listed] : state.servers)
        server.addresses[replica] = loopback_address(replica);
    return write_server(filled, server, identity, acceptor);
}

// Its acceptor is new, and so counts for no majority yet.
Result<void> add_loopback_server(const machine::Layout& any, const machine::Setup& setup,
                                 const consensus::ServerName& server,
                                 const pki::ServerIdentity& identity,
                                 const consensus::Proposal& listing_it) {
    const machine::Layout layout = any.of_replica(server.replica);
    consensus::Acceptor acceptor{{server.replica, {random_number()}}, {}, {}};
    keep_chosen(acceptor, listing_it);
    return fill_directory(layout, [&](const machine::Layout& filled) -> Result<void> {
        QUORATE_TRY(write_loopback_server(filled, setup, server.id, identity, acceptor));
        return server.replica == Ordinal{0} ? link_list_of_clients(any, filled) : Result<void>();
    });
}

consensus::ServersOnDisk servers_on_disk(const machine::Layout& any) {
    consensus::ServersOnDisk found;
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value) {
        const machine::Layout layout = any.of_replica(replica);
        // A server that sets its data aside moves this file last.
        if (present(layout.server()))
            found[replica] = read_local_server(layout).value_or(LocalServer()).self.id;
    }
    return found;
}

}  // namespace

Result<void> found_on_loopback(const machine::Layout& any, const machine::SharedConfig& config,
                               std::uint32_t replicas, const WriteDirectory& first_files) {
    const machine::Setup& setup = config.setup;
    consensus::Acceptor acceptor = consensus::founding_acceptor(
        {Ordinal{0}, {random_number()}}, Desired{replicas, PodManagement::parallel});
    consensus::SharedState& state = acceptor.accepted->state;
    std::vector<pki::ServerIdentity> identities;
    for (std::uint32_t i = 0; i < replicas; ++i) {
        identities.push_back(QUORATE_TRY(pki::new_server_identity()));
        const consensus::Credentials credentials{pki::server_key_in(identities[i].certificates)};
        admit({std::to_string(i), consensus::ServerId{random_number()}, {}, credentials}, state);
    }
    state.files = QUORATE_TRY(shared_files_of(texts_of(config)));
    const auto fill = [&](const machine::Layout& filled) -> Result<void> {
        QUORATE_TRY(first_files(filled));
        QUORATE_TRY(write_loopback_server(filled, setup, state.servers[Ordinal{0}].id,
                                          identities.at(0), acceptor));
        return link_list_of_clients(any, filled);
    };
    QUORATE_TRY(fill_directory(any.of_replica(Ordinal{0}), fill));
    for (const auto& [replica, listed] : state.servers)
        if (replica != Ordinal{0})
            QUORATE_TRY(add_loopback_server(any, setup, *server_with_id(state, listed.id),
                                            identities[replica.value], *acceptor.accepted));
    return {};
}

bool needs_scaling(const machine::Layout& layout, std::uint32_t replicas) {
    const auto accepted = accepted_proposal(layout);
    return !accepted || next_scaling_change(accepted->state, replicas, servers_on_disk(layout), {});
}

Result<void> scale_on_loopback(const machine::Layout& layout, std::uint32_t replicas,
                               const AskChange& ask) {
    consensus::SharedState state = QUORATE_TRY(make_change(ask, consensus::Read{}));
    // Each server is admitted once, and then the desired ones are set.
    for (std::uint32_t step = 0; step <= replicas; ++step) {
        const consensus::ServerId id{random_number()};
        auto change = next_scaling_change(state, replicas, servers_on_disk(layout), id);
        if (!change) break;
        pki::ServerIdentity identity = QUORATE_TRY(pki::new_server_identity());
        if (auto* admission = std::get_if<consensus::AdmitServer>(&*change))
            admission->credentials = {pki::server_key_in(identity.certificates)};
        state = QUORATE_TRY(make_change(ask, *change));
        const auto admitted = server_with_id(state, id);
        if (!admitted) continue;
        const auto accepted = accepted_proposal(layout);
        if (!accepted) return unavailable("cannot be read", layout.acceptor());
        const machine::Setup setup = QUORATE_TRY(kept_setup(layout));
        const pki::ServerIdentity admitting = QUORATE_TRY(read_identity(layout));
        identity.certificates =
            QUORATE_TRY(certify_admission(identity.certificates, admitted->admission, admitting));
        QUORATE_TRY(add_loopback_server(layout, setup, *admitted, identity, *accepted));
    }
    return {};
}

machine::Layout newest_server(const machine::Layout& any) {
    const std::vector<machine::Layout> all = servers_beside(any);
    machine::Layout newest = all.empty() ? any : all.front();
    std::optional<consensus::Rank> highest;
    for (const machine::Layout& layout : all)
        if (const auto accepted = accepted_proposal(layout); accepted && highest < accepted->rank) {
            highest = accepted->rank;
            newest = layout;
        }
    return newest;
}

Result<StoppedServers> StoppedServers::open(const machine::Layout& any) {
    StoppedServers stopped;
    for (const machine::Layout& layout : servers_beside(any)) {
        auto lock = QUORATE_TRY(machine::take_with_pid(layout.run_lock()));
        const auto local = read_local_server(layout);
        auto acceptor = read_acceptor(layout).value_or(std::nullopt);
        // A server with damaged files has no vote, and reports them when it runs.
        if (!local || !acceptor || acceptor->name.replica != local->self.replica) continue;
        stopped.servers_.emplace(local->self.replica,
                                 Stopped{layout,
                                         local->options.etcd,
                                         std::move(lock),
                                         {std::move(*acceptor), random_number(), Instant{}}});
    }
    if (stopped.servers_.empty()) return unavailable("has no server that can be read", any.home());
    return stopped;
}

// Each acceptor is synced before its messages are delivered, so a crash is like one of all servers.
Result<void> StoppedServers::carry_out(Ordinal first, consensus::Ready ready) {
    std::deque<std::pair<Ordinal, consensus::Envelope>> under_way;
    const auto take = [&](Ordinal from, consensus::Ready result) -> Result<void> {
        const Stopped& server = servers_.at(from);
        if (result.must_sync)
            QUORATE_TRY(write_acceptor(server.layout, server.participant.acceptor()));
        for (consensus::Envelope& envelope : result.messages)
            under_way.emplace_back(from, std::move(envelope));
        if (!result.ended.empty()) ended_ = std::move(result.ended.front());
        return {};
    };
    QUORATE_TRY(take(first, std::move(ready)));
    for (; !under_way.empty(); under_way.pop_front()) {
        const auto& [from, envelope] = under_way.front();
        for (auto& [to, server] : servers_)
            if (envelope.to ? envelope.to == to : to != from)
                QUORATE_TRY(take(to, server.participant.receive(from, envelope.message, now_)));
    }
    return {};
}

Result<consensus::ChangeReply> StoppedServers::ask(consensus::Change change) {
    // A server that has not heard of the others refuses at once.
    for (auto& [replica, server] : servers_)
        QUORATE_TRY(carry_out(replica, server.participant.wake(now_)));
    auto& [first, asked] = *servers_.begin();
    ended_.reset();
    const consensus::Request request{consensus::RequestId{1}, std::move(change), now_ + minutes(1)};
    QUORATE_TRY(carry_out(first, asked.participant.submit(request, now_)));
    while (!ended_) {
        now_ = now_ + milliseconds(100);
        for (auto& [replica, server] : servers_)
            QUORATE_TRY(carry_out(replica, server.participant.wake(now_)));
    }
    const consensus::SharedState* state = asked.participant.state();
    if (state == nullptr) return consensus::ChangeReply{ended_->outcome, std::nullopt};
    for (const auto& [replica, server] : servers_)
        QUORATE_TRY(copy_shared_state(*state, nullptr, server.layout, server.own_etcd));
    return consensus::ChangeReply{ended_->outcome, *state};
}

}  // namespace quorate::servers
