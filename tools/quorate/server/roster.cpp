#include "tools/quorate/server/roster.hpp"

#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/server/announcements.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/peers/network.hpp"
#include "adapters/server/peers/other_servers.hpp"
#include "adapters/server/server.hpp"
#include "tools/quorate/clients/renewal.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/places/server.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/server/removed_names.hpp"

namespace quorate::cli {
namespace {

constexpr Span roster_deadline = seconds(20);
constexpr Span roster_pause = milliseconds(100);

// With a state.
Result<consensus::ServerView> current_view(const machine::Layout& layout) {
    QUORATE_TRY(must_run(layout));
    if (!layout.is_of_up()) QUORATE_TRY(must_be_a_server(layout));
    auto view = servers::ask_view(layout);
    if (view && view->state) return std::move(*view);
    return failure_of(
        FailureCause::unreachable,
        view ? "this server has not learned the list of servers yet" : text_of(view.error()));
}

std::unexpected<Failure> no_such_server(const consensus::SharedState& state,
                                        const std::string& name) {
    std::string known;
    for (const auto& [replica, server] : state.servers)
        known += (known.empty() ? "" : ", ") + server.name;
    return bad_input("there is no server " + name + "; the cluster has " + known);
}

// The server does that itself if it runs.
Result<Outcome> await_set_aside(const machine::Layout& layout, Span timeout) {
    const auto is_over = [&] {
        return servers::is_marked_as_removed(layout) && !running_server(layout);
    };
    if (!Polling(timeout, roster_pause).until(is_over))
        return failure_of(FailureCause::timed_out,
                          "this server has not stopped yet; its removal goes on. See "
                          "quorate status on another server");
    QUORATE_TRY(servers::set_stopped_server_aside(layout));
    const std::filesystem::path kept = servers::former_servers(layout);
    std::cout << "this server has left its cluster";
    if (const auto names = names_in(kept); !names || !names->empty())
        std::cout
            << "; its data is in " << kept.string() << "\n"
            << (servers::keeps_former_secrets(layout)
                    ? "That includes a token, the key of Quorate's CA and any keys of the backup, "
                      "since no other server is known to have them"
                    : "The token, the keys and the backup's credentials are erased")
            << "; delete the data before you give the machine away";
    std::cout << std::endl;
    return changed();
}

// The state of this server does not list them, so only its memory of them has to go.
Result<Outcome> give_up_remembered(const machine::Layout& layout,
                                   const servers::RememberedServers& awaited,
                                   const std::vector<std::string>& names) {
    if (!std::ranges::is_permutation(names, awaited.names))
        return failure_of(FailureCause::refusal,
                          servers::describe_awaited(awaited) + "; name exactly those");
    const servers::LocalServer server = QUORATE_TRY(servers::read_local_server(layout));
    QUORATE_TRY(servers::write_others(server.options.config_dir, std::nullopt));
    std::cout << "this server goes on alone with the data of its copy; make sure that the others "
                 "are off, or that no client reaches them"
              << std::endl;
    return changed();
}

}  // namespace

Result<void> list_servers(const machine::Layout& layout, const std::string& format) {
    const auto view = QUORATE_TRY(current_view(layout));
    nlohmann::json all = nlohmann::json::array();
    std::vector<std::vector<std::string>> table{{"NAME", "REPLICA", "ADDRESS", "ANSWERS", "STATE"}};
    for (const auto& [replica, server] : view.state->servers) {
        const std::string* known = view.addresses.find(replica);
        const std::string address = known == nullptr ? "" : *known;
        const bool answers = std::ranges::count(view.answering, replica) > 0;
        const bool is_leaving = !view.state->desired.includes(replica);
        const bool is_acceptor = std::ranges::count(view.acceptors, replica) > 0;
        all.push_back({{"name", server.name},
                       {"replica", replica.value},
                       {"address", address},
                       {"answers", answers},
                       {"acceptor", is_acceptor},
                       {"leaving", is_leaving}});
        table.push_back({server.name, std::to_string(replica.value),
                         address.empty() ? "-" : address, answers ? "yes" : "no",
                         server.is_untrusted ? "is locked out"
                         : is_leaving        ? "is being removed"
                         : is_acceptor       ? "voter"
                                             : "joining"});
    }
    if (!printed({format}, all)) std::cout << render_table(table) << std::flush;
    return {};
}

Result<Outcome> remove_server(const machine::Layout& layout, const std::string& name,
                              Span timeout) {
    if (layout.is_of_up()) QUORATE_TRY(must_be_a_server(layout));
    const auto view = QUORATE_TRY(current_view(layout));
    const auto server = server_named(*view.state, name);
    if (!server && is_removed_name(*view.state, name))
        return unchanged("server " + name + " is removed already");
    if (!server) return no_such_server(*view.state, name);
    if (view.is_confirmed && view.state->servers.size() > 1)
        note_removed_name(layout, *view.state, name);
    ServerRemote target(layout);
    name_clients_of_server(target, name);
    const auto reply =
        servers::ask_change(layout, consensus::RemoveServer{server->id}, roster_deadline);
    if (const auto* no = reply ? std::get_if<Refused>(&reply->outcome) : nullptr;
        no != nullptr && no->refusal == Refusal::not_possible)
        return bad_input("server " + name +
                         " is the last one, and has the only live copy of the "
                         "data; to end the cluster, run " +
                         target.command("server uninstall", " --end-cluster"));
    const auto after = reply ? servers::state_after(*reply) : std::unexpected(reply.error());
    // A server without a member may have stopped before it could answer.
    if (!after && !servers::is_marked_as_removed(layout))
        return target.not_changed("removal of server " + name, after.error());
    if (*server == view.self) return await_set_aside(layout, timeout);

    const auto is_unlisted = [&] {
        const auto now = servers::ask_view(layout);
        return now && now->is_confirmed && was_removed(*now->state, *server);
    };
    // No member is removed without a quorum, so the wait would last until a person has acted.
    if (const auto status = target.status();
        status && status->parked && status->parked->cause == ParkedBy::quorum)
        std::cout << "the removal of server " << name
                  << " is recorded, and ends once the cluster has quorum again. You may stop "
                     "this command; next, run: "
                  << target.command("recover plan") << std::endl;
    if (!Polling(timeout, roster_pause).until(is_unlisted))
        return failure_of(FailureCause::timed_out, "server " + name +
                                                       " still has its member; its removal goes "
                                                       "on. See " +
                                                       target.command("status"));
    // Servers that were given up are still desired, and have no vote.
    const auto left = servers::ask_view(layout);
    std::cout << "server " << name
              << (present(layout.adopted_members())
                      ? " is removed; run quorate adopt undo on its machine: "
                      : " is removed, and sets its data aside when it learns of that: ")
              << servers::tolerance_of(static_cast<std::uint32_t>(left ? left->acceptors.size()
                                                                       : after->desired.size()))
              << "\nIt erases the cluster's secrets as soon as it reaches another server. If it "
                 "stays off, or others may have copied its files, run "
              << target.command("lock-out", " --secrets") << std::endl;
    return changed();
}

Result<Outcome> cancel_removals(const machine::Layout& layout) {
    if (layout.is_of_up()) QUORATE_TRY(must_be_a_server(layout));
    const auto before = QUORATE_TRY(current_view(layout));
    const auto after = servers::make_change(layout, consensus::CancelRemovals{}, roster_deadline);
    if (!after) return ServerRemote(layout).not_changed("--cancel", after.error());
    return Outcome{after->desired != before.state->desired,
                   "these servers stay: " +
                       servers::names_of_servers(*after, after->desired.ordinals(), ", ")};
}

Result<Outcome> leave_cluster(const machine::Layout& layout, Span timeout) {
    if (servers::is_marked_as_removed(layout)) return leave_alone(layout, timeout);
    QUORATE_TRY(must_have_joined(layout));
    const auto server = QUORATE_TRY(as_input(servers::read_local_server(layout)));
    return remove_server(layout, server.options.name, timeout);
}

Result<Outcome> leave_alone(const machine::Layout& layout, Span timeout) {
    const bool is_marked = servers::is_marked_as_removed(layout);
    if (!is_marked) QUORATE_TRY(must_be_a_server(layout));
    const bool had_left = is_marked && !has_server(layout);
    if (const auto own = servers::read_local_server(layout); own && !is_marked) {
        ServerRemote target(layout);
        name_clients_of_server(target, own->options.name);
    }
    QUORATE_TRY(servers::mark_as_removed(layout));
    QUORATE_TRY(await_set_aside(layout, timeout));
    return Outcome{!had_left};
}

Result<Outcome> give_up_servers(const machine::Layout& layout,
                                const std::vector<std::string>& names) {
    // `status` advises this command as soon as directories are gone.
    Polling(roster_deadline, roster_pause).until([&] {
        const auto now = servers::ask_view(layout);
        return !now || !now->missing.empty() || majority_without_directory(layout, *now).empty();
    });
    const auto view = QUORATE_TRY(current_view(layout));
    if (const auto awaited = view.is_confirmed ? std::nullopt : servers::awaited_others(layout))
        return give_up_remembered(layout, *awaited, names);
    const consensus::SharedState& state = *view.state;
    std::vector<std::string> listed;
    std::vector<Ordinal> replicas;
    for (const std::string& name : names) {
        // Under `quorate up`, status lists server 2 as server-2.
        const std::string_view prefix = "server-";
        const bool has_prefix = layout.is_of_up() && name.starts_with(prefix);
        listed.push_back(has_prefix ? name.substr(prefix.size()) : name);
        const auto server = server_named(state, listed.back());
        if (!server) return no_such_server(state, name);
        replicas.push_back(server->replica);
    }
    std::ranges::sort(replicas);
    ServerRemote target(layout);
    const std::string lost = servers::names_of_servers(state, replicas);
    const bool is_repeated = !QUORATE_TRY(target.give_up(listed));
    std::cout << "the servers that answer " << (is_repeated ? "already " : "") << "go on without "
              << lost << "; make sure that those are off, or that no client reaches them\n"
              << "etcd's data is unchanged. If etcd has no quorum, continue with: "
              << target.command("recover plan") << std::endl;
    return Outcome{!is_repeated};
}

}  // namespace quorate::cli
