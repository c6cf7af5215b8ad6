#include "tools/quorate/clients/limits.hpp"

#include <algorithm>
#include <set>

#include "adapters/etcd/client_use.hpp"
#include "adapters/etcd/errors.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/text.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/status/merge.hpp"
#include "tools/quorate/clients/programs.hpp"

namespace quorate::cli {
namespace {

constexpr Span clients_read_deadline = seconds(30);
constexpr Span member_restart_timeout = minutes(5);
// A role without users or permissions.
constexpr const char* former_watches_note = "quorate-former-watches";

Result<void> check_clients_have_users(const Remote& target, const PlannedClients& planned) {
    for (const ClientRow& row : planned.rows) {
        if (planned.rights.users.contains(row.user()) || planned.rights.was_removed(row.user()))
            continue;
        const std::string add = "client add " + row.name();
        return refused(
            "has no etcd user, and authentication would lock it out, so nothing was changed; run " +
                (row.client.uses_gateway
                     ? target.command(add, " --for gateway --all-keys --password-file FILE")
                     : target.command(add, " --all-keys") + " (for an API server: " +
                           target.command(add, " --for kube-apiserver") + ")") +
                ", and repeat this command. You can limit that client afterwards",
            "client " + row.name());
    }
    return {};
}

// Each cluster of Patroni that runs: the part of its keys' names before "leader" and "config".
Result<std::vector<std::string>> patroni_clusters(const ClientSession& session,
                                                  const PlannedClients& planned) {
    std::set<std::string> prefixes{patroni_prefix};
    for (const ClientRow& row : planned.rows)
        if (const auto user = planned.rights.users.find(row.user());
            row.client.uses_gateway && user != planned.rights.users.end())
            prefixes.insert(user->second.prefixes.begin(), user->second.prefixes.end());
    std::vector<std::string> clusters;
    for (const std::string& prefix : prefixes) {
        const auto answer = session.member.client->keys(prefix, clients_read_deadline);
        const auto* refusal = std::get_if<Refused>(&answer);
        // Patroni has a handful of keys for each cluster, so that many are another program's.
        if (refusal != nullptr && refusal->refusal == Refusal::not_possible &&
            !etcd::is_about_users(*refusal))
            continue;
        const auto* keys = std::get_if<std::vector<std::string>>(&answer);
        if (keys == nullptr)
            return unavailable("did not list its keys", session.member.origin.member);
        for (const std::string& key : *keys) {
            const std::string cluster = key.substr(0, key.rfind('/') + 1);
            if (key == cluster + "leader" && std::ranges::binary_search(*keys, cluster + "config"))
                clusters.push_back(cluster);
        }
    }
    return clusters;
}

// Patroni may work with a copy of client.crt, but only while authentication is off.
bool some_user_may_have_a_password(const PlannedClients& planned) {
    return std::ranges::any_of(planned.rights.users, [&](const auto& entry) {
        const std::string& user = entry.first;
        const auto has_no_password = [&](const ClientRow& row) {
            return row.user() == user && !row.client.uses_gateway;
        };
        return user != etcd::root && user != pki::client_name &&
               std::ranges::none_of(planned.rows, has_no_password);
    });
}

// A Patroni that runs has no token, and demotes its primary when etcd refuses to renew its lease
// (docs/etcd-facts.md#users). While it is paused, it leaves PostgreSQL alone. True: one is paused.
Result<bool> check_patroni_is_ready(const Remote& target, const ClientSession& session,
                                    const PlannedClients& planned) {
    const auto clusters = QUORATE_TRY(patroni_clusters(session, planned));
    for (const std::string& cluster : clusters) {
        if (!some_user_may_have_a_password(planned))
            return refused(
                "Patroni has no etcd user, and authentication would lock it out, so nothing was "
                "changed; run patronictl pause --wait and " +
                    target.command("client add patroni", " --password-file FILE") +
                    ", restart every Patroni with those settings, run patronictl resume, and "
                    "repeat this command",
                cluster);
        const auto answer = session.member.client->get(cluster + "config", clients_read_deadline);
        const auto* config = std::get_if<std::optional<std::string>>(&answer);
        if (config == nullptr || field(json_in(config->value_or("")), "/pause") != true)
            return refused(
                "Patroni would demote its primary when authentication is turned on, so nothing "
                "was changed; run patronictl pause --wait, repeat this command, restart every "
                "Patroni and any other program that speaks JSON to etcd, each with its password, "
                "and run patronictl resume",
                cluster);
    }
    return !clusters.empty();
}

// Of all members that answer. The others have no clients.
Result<etcd::ClientUse> use_of_members(const ClusterStatus& status, const ClientSession& session) {
    etcd::ClientUse all;
    for (const MemberReport& member : status.members) {
        if (member.raft_index == LogIndex{}) continue;
        const auto url = QUORATE_TRY(session.clients->reach(member.ordinal, member.client_url));
        const etcd::ClientUse use = QUORATE_TRY(
            etcd::read_client_use({url, session.member.port->tls}, clients_read_deadline));
        all.has_unnamed_requests |= use.has_unnamed_requests;
        all.may_have_foreign_watch |= use.may_have_foreign_watch;
    }
    return all;
}

Result<std::vector<std::string>> find_limits_not_in_force(const Remote& target,
                                                          const Inventory& inventory) {
    std::vector<std::string> found;
    if (!inventory.users) return found;
    const auto unlisted = QUORATE_TRY(inventory.clients->unlisted());
    const bool is_on = inventory.is_authentication_on;
    // Each user takes two questions, which the usual case does not need.
    const ClusterRights rights = is_on && unlisted.empty()
                                     ? ClusterRights{is_on, {}, inventory.roles}
                                     : QUORATE_TRY(read_rights(*inventory.users, is_on));
    if (const auto limits = rights.limits(); !is_on && !limits.empty())
        found.push_back(limits.front() +
                        ", but every certificate has all rights while authentication is off; run " +
                        target.command("auth enable"));
    if (is_on && rights.roles.contains(former_watches_note))
        found.push_back("a client that has lost rights may still have a watch open; run " +
                        target.command("auth enable"));
    // On servers, a client that still has its role was not removed: a restore has left its files.
    const auto needs_renewal = [&](const ClientRow& row) {
        return target.own_folder() && rights.roles.contains(role_of_client(row.user()));
    };
    for (const ClientRow& row : unlisted)
        if (!rights.was_removed(row.user()) && !needs_renewal(row) &&
            (!is_on || rights.users.contains(row.user())))
            found.push_back("client " + row.name() +
                            " is no longer listed, but its certificate still works; run " +
                            target.command("client remove " + row.name()));
    return found;
}

}  // namespace

Result<void> check_known_clients(const Remote& target, const ClientSession& session,
                                 const PlannedClients& planned) {
    QUORATE_TRY(check_clients_have_users(target, planned));
    QUORATE_TRY(check_patroni_is_ready(target, session, planned));
    return {};
}

Result<void> check_all_clients(Remote& target, const ClientSession& session,
                               const PlannedClients& planned) {
    QUORATE_TRY(check_clients_have_users(target, planned));
    const bool patroni_is_paused = QUORATE_TRY(check_patroni_is_ready(target, session, planned));
    // The requests are those of Patroni, which a person has paused for this very step.
    if (patroni_is_paused && planned.adds_gateway_user) return {};
    const ClusterStatus status = QUORATE_TRY(target.status());
    const auto use = use_of_members(status, session);
    if (use && !use->has_unnamed_requests) return {};
    return refused(
        "this needs etcd's authentication, which locks out a program that speaks JSON until it "
        "logs in; " +
            (use ? "such a program may have used the cluster" : text_of(use.error())) +
            ", so nothing was changed. If there is one, give it a password with " +
            target.command("client add NAME", " --for gateway --all-keys --password-file FILE") +
            ". Then run " + target.command("auth enable") +
            ", restart that program, and repeat this command",
        target.name());
}

Result<void> turn_authentication_on(const ClientSession& session) {
    for (const char* user : {etcd::root, pki::client_name}) {
        QUORATE_TRY(session.users.add_user(user, std::nullopt));
        QUORATE_TRY(session.users.grant_role(user, etcd::root));
    }
    return session.users.enable_authentication();
}

Result<void> note_former_watches(const ClientSession& session) {
    return session.users.add_role(former_watches_note);
}

bool has_former_watches(const ClusterRights& rights) {
    return rights.roles.contains(former_watches_note);
}

Result<void> end_former_watches(Remote& target, const ClientSession& session) {
    const auto roles = QUORATE_TRY(session.users.roles());
    if (std::ranges::count(roles, former_watches_note) == 0) return {};
    const ClusterStatus status = QUORATE_TRY(target.status());
    if (const auto use = use_of_members(status, session); use && !use->may_have_foreign_watch)
        return session.users.delete_role(former_watches_note);
    if (status.phase != agent::Phase::steady)
        return unavailable(
            "the new rights hold for all new requests, but an open watch ends only when its "
            "member restarts, and the cluster is not steady; run " +
                target.command("wait") + ", and repeat this command",
            target.name());
    QUORATE_TRY(session.clients->restart_members("restart to end the watches of former rights",
                                                 member_restart_timeout));
    // The way to the session's member may have ended with its restart.
    const ServingMember member = QUORATE_TRY(target.member(MemberChoice::any));
    return QUORATE_TRY(etcd::UserAdmin::at(*member.port)).delete_role(former_watches_note);
}

std::vector<std::string> limits_not_in_force(const Remote& target, const Inventory& inventory) {
    return find_limits_not_in_force(target, inventory).value_or(std::vector<std::string>());
}

}  // namespace quorate::cli
