#include "tools/quorate/server/roster.hpp"

#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/places/machine/backup_setup.hpp"
#include "adapters/places/server/directory.hpp"
#include "adapters/places/server/server.hpp"
#include "adapters/servers/network.hpp"
#include "core/consensus/give_up.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/server.hpp"

namespace quorate::cli {
namespace {

constexpr Span roster_deadline = seconds(20);
constexpr Span roster_pause = milliseconds(100);

// With a state.
tl::expected<consensus::ServerView, Exit> current_view(const machine::Layout& layout) {
    if (auto runs = must_run(layout); !runs) return tl::unexpected(not_running(runs.error()));
    if (auto server = must_be_a_server(layout); !server)
        return tl::unexpected(fail(Exit::usage, server.error()));
    auto view = servers::ask_view(layout);
    if (view && view->state) return std::move(*view);
    return tl::unexpected(
        fail(Exit::unreachable,
             view ? "this server has not learned the list of servers yet" : text_of(view.error())));
}

Exit no_such_server(const consensus::SharedState& state, const std::string& name) {
    std::string known;
    for (const auto& [replica, server] : state.servers)
        known += (known.empty() ? "" : ", ") + server.name;
    return fail(Exit::usage, "there is no server " + name + "; the cluster has " + known);
}

Exit not_changed(const ServerRemote& target, const std::string& subject, Failure failure) {
    failure.where = subject;
    failure.what += failure.kind == FailureKind::unknown ? "; it may still happen, so see "
                                                         : "; nothing was changed. See ";
    failure.what += target.command("status");
    return target.print_failure(failure);
}

std::string ports_between_servers(const machine::Layout& layout) {
    const auto server = servers::read_local_server(layout);
    const servers::Ports ports(server ? server->options.port_base : servers::default_port_base);
    return std::to_string(ports.door) + ", " + std::to_string(ports.reports) +
           " and etcd's peer port";
}

// The server does that itself if it runs.
Exit await_set_aside(const machine::Layout& layout, Span timeout) {
    const auto is_over = [&] {
        return servers::is_marked_as_removed(layout) && !running_up(layout);
    };
    if (!Polling(timeout, roster_pause).until(is_over))
        return fail(Exit::timed_out,
                    "this server has not stopped yet; its removal goes on. See "
                    "quorate status on another server");
    if (auto moved = servers::set_stopped_server_aside(layout); !moved)
        return fail(Exit::failed, moved.error());
    const std::filesystem::path kept = servers::former_servers(layout);
    std::cout << "this server has left its cluster";
    if (const auto names = names_in(kept); !names || !names->empty())
        std::cout
            << "; its data is in " << kept.string()
            << "\nThat includes the token, the key of Quorate's CA and any keys of the backup; "
               "delete it before you give the machine away";
    std::cout << std::endl;
    return Exit::ok;
}

}  // namespace

Exit list_servers(const machine::Layout& layout, const std::string& format) {
    const auto view = current_view(layout);
    if (!view) return view.error();
    nlohmann::json all = nlohmann::json::array();
    std::vector<std::vector<std::string>> table{
        {"NAME", "REPLICA", "ADDRESS", "ANSWERS", "RECORD"}};
    for (const auto& [replica, server] : view->state->servers) {
        const std::string* known = view->addresses.find(replica);
        const std::string address = known == nullptr ? "" : *known;
        const bool answers = std::ranges::count(view->answering, replica) > 0;
        const bool is_leaving = !view->state->desired.includes(replica);
        const bool is_acceptor = std::ranges::count(view->acceptors, replica) > 0;
        all.push_back({{"name", server.name},
                       {"replica", replica.value},
                       {"address", address},
                       {"answers", answers},
                       {"acceptor", is_acceptor},
                       {"leaving", is_leaving}});
        table.push_back({server.name, std::to_string(replica.value),
                         address.empty() ? "-" : address, answers ? "yes" : "no",
                         is_leaving    ? "is being removed"
                         : is_acceptor ? "counts for a majority"
                                       : "counts once its member votes"});
    }
    if (!printed({format}, all)) std::cout << render_table(table) << std::flush;
    return Exit::ok;
}

Exit remove_server(const machine::Layout& layout, const std::string& name, Span timeout) {
    const auto view = current_view(layout);
    if (!view) return view.error();
    const auto server = server_named(*view->state, name);
    if (!server) return no_such_server(*view->state, name);
    const ServerRemote target(layout);
    const auto reply =
        servers::ask_change(layout, consensus::RemoveServer{server->id}, roster_deadline);
    if (const auto* no = reply ? std::get_if<Refused>(&reply->outcome) : nullptr;
        no != nullptr && no->refusal == Refusal::not_possible)
        return fail(Exit::usage, "server " + name +
                                     " is the last one, and has the only live copy of the "
                                     "data; to end the cluster, run " +
                                     target.command("server uninstall", " --end-cluster"));
    const auto after = reply ? servers::state_after(*reply) : tl::unexpected(reply.error());
    // A server without a member may have stopped before it could answer.
    if (!after && !servers::is_marked_as_removed(layout))
        return not_changed(target, "removal of server " + name, after.error());
    if (*server == view->self) return await_set_aside(layout, timeout);

    const auto is_unlisted = [&] {
        const auto now = servers::ask_view(layout);
        return now && now->is_confirmed && was_removed(*now->state, *server);
    };
    if (!Polling(timeout, roster_pause).until(is_unlisted))
        return fail(Exit::timed_out, "server " + name +
                                         " still has its member; its removal goes "
                                         "on. See " +
                                         target.command("status"));
    std::cout << "server " << name
              << (present(layout.adopted_members())
                      ? " is removed; run quorate adopt undo on its machine: "
                      : " is removed, and sets its data aside when it learns of that: ")
              << servers::tolerance_of(after->desired.size())
              << "\nAnyone with its files can still read and change all data and settings, and "
                 "would receive a new token and CA too. If others may have them, FIRST let only "
                 "the remaining servers reach "
              << ports_between_servers(layout) << " of each server, and keep it so. Then run "
              << target.command("token rotate") << " and "
              << target.command("certificates rotate", " --ca") << std::endl;
    if (present(machine::backup_settings_file(layout)))
        std::cout << "It also knew the backup's credentials, and its signing key, which cannot be "
                     "replaced. Once the ports are closed, give the store new credentials with "
                  << target.command("backup enable") << std::endl;
    return Exit::ok;
}

Exit cancel_removals(const machine::Layout& layout) {
    if (const auto view = current_view(layout); !view) return view.error();
    const auto after = servers::make_change(layout, consensus::CancelRemovals{}, roster_deadline);
    if (!after) return not_changed(ServerRemote(layout), "--cancel", after.error());
    std::cout << "these servers stay: "
              << servers::names_of_servers(*after, after->desired.ordinals(), ", ") << std::endl;
    return Exit::ok;
}

Exit leave_cluster(const machine::Layout& layout, Span timeout) {
    if (auto home = must_be_home(layout); !home) return not_running(home.error());
    const auto server = servers::read_local_server(layout);
    if (!server) return fail(Exit::usage, server.error());
    return remove_server(layout, server->options.name, timeout);
}

Exit leave_alone(const machine::Layout& layout, Span timeout) {
    if (auto server = must_be_a_server(layout); !server && !servers::is_marked_as_removed(layout))
        return fail(Exit::usage, server.error());
    if (auto marked = servers::mark_as_removed(layout); !marked)
        return fail(Exit::failed, marked.error());
    return await_set_aside(layout, timeout);
}

Exit give_up_servers(const machine::Layout& layout, const std::vector<std::string>& names) {
    const auto view = current_view(layout);
    if (!view) return view.error();
    const consensus::SharedState& state = *view->state;
    consensus::GiveUpAcceptors give_up;
    for (const std::string& name : names) {
        const auto server = server_named(state, name);
        if (!server) return no_such_server(state, name);
        give_up.lost.push_back(server->replica);
    }
    std::ranges::sort(give_up.lost);
    ServerRemote target(layout);
    const std::string lost = servers::names_of_servers(state, give_up.lost);
    // A command that was killed may have had its effect, also while this one runs.
    const auto has_happened = [&] {
        const auto now = servers::ask_view(layout);
        return now && consensus::are_given_up(give_up.lost, *now);
    };
    const auto refusal = target.refusal_of_give_up(give_up.lost, *view);
    if (refusal && !has_happened()) return fail(Exit::refused, *refusal);
    bool is_repeated = refusal.has_value();
    if (!is_repeated) {
        const auto after = servers::make_change(layout, give_up, roster_deadline);
        if (!after && !has_happened())
            return not_changed(target, "giving up " + lost, after.error());
        is_repeated = !after;
    }
    std::cout << "the servers that answer " << (is_repeated ? "already " : "") << "go on without "
              << lost << "; make sure that those are off, or that no client reaches them\n"
              << "etcd's data is unchanged. If etcd has no quorum, continue with: "
              << target.command("recover plan") << std::endl;
    return Exit::ok;
}

}  // namespace quorate::cli
