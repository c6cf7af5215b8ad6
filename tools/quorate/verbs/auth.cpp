// quorate auth: turns etcd's authentication on or off, without locking the agents or a known client
// out.
#include <algorithm>
#include <iostream>
#include <set>

#include "adapters/etcd/errors.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/text.hpp"
#include "adapters/pki/pki.hpp"
#include "tools/quorate/clients/programs.hpp"
#include "tools/quorate/clients/session.hpp"
#include "tools/quorate/remote/target.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

constexpr Span read_deadline = seconds(30);

using UserNames = std::vector<std::string>;

Result<void> check_clients_have_users(const Remote& target, const std::vector<ClientRow>& rows,
                                      const UserNames& users) {
    for (const auto& [client, kept_in] : rows)
        if (std::ranges::find(users, client.name) == users.end())
            return refused(
                "has no etcd user and would be locked out, so nothing was changed; run " +
                    target.command("client add " + client.name) +
                    (client.uses_gateway ? " --for gateway --password-file FILE" : "") +
                    " --prefix PREFIX, or the same with --all-keys",
                "client " + client.name);
    return {};
}

// Each cluster of Patroni that runs: the part of its keys' names before "leader" and "config".
Result<std::vector<std::string>> patroni_clusters(const ClientSession& session,
                                                  const std::vector<ClientRow>& rows) {
    std::set<std::string> prefixes{patroni_prefix};
    for (const auto& [client, kept_in] : rows) {
        if (!client.uses_gateway) continue;
        const auto granted = QUORATE_TRY(session.users.prefixes_of(role_of_client(client.name)));
        prefixes.insert(granted.begin(), granted.end());
    }
    std::vector<std::string> clusters;
    for (const std::string& prefix : prefixes) {
        const auto answer = session.member.client->keys(prefix, read_deadline);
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
bool some_user_may_have_a_password(const std::vector<ClientRow>& rows, const UserNames& users) {
    return std::ranges::any_of(users, [&](const std::string& user) {
        const auto has_no_password = [&](const ClientRow& row) {
            return row.client.name == user && !row.client.uses_gateway;
        };
        return user != etcd::root && user != pki::client_name &&
               std::ranges::none_of(rows, has_no_password);
    });
}

// A Patroni that runs has no token, and demotes its primary when etcd refuses to renew its lease
// (docs/etcd-facts.md#users). While it is paused, it leaves PostgreSQL alone.
Result<void> check_patroni_is_ready(const Remote& target, const ClientSession& session,
                                    const std::vector<ClientRow>& rows, const UserNames& users) {
    const auto clusters = QUORATE_TRY(patroni_clusters(session, rows));
    for (const std::string& cluster : clusters) {
        if (!some_user_may_have_a_password(rows, users))
            return refused(
                "Patroni has no etcd user and would be locked out, so nothing was "
                "changed; run " +
                    target.command("client add patroni") +
                    " --password-file FILE, and restart Patroni with those settings",
                cluster);
        const auto answer = session.member.client->get(cluster + "config", read_deadline);
        const auto* config = std::get_if<std::optional<std::string>>(&answer);
        if (config == nullptr || field(json_in(config->value_or("")), "/pause") != true)
            return refused(
                "Patroni would demote its primary, so nothing was changed; run "
                "patronictl pause --wait, repeat this command, restart every Patroni, "
                "and run patronictl resume",
                cluster);
    }
    return {};
}

Result<void> turn_authentication_on(Remote& target) {
    const ClientSession session = QUORATE_TRY(open_client_session(target, "auth enable"));
    const std::vector<ClientRow> rows = QUORATE_TRY(session.clients->list());
    const UserNames users = QUORATE_TRY(session.users.users());
    if (authentication_is_known_on(session)) return {};
    QUORATE_TRY(check_clients_have_users(target, rows, users));
    QUORATE_TRY(check_patroni_is_ready(target, session, rows, users));
    for (const char* user : {etcd::root, pki::client_name}) {
        QUORATE_TRY(session.users.add_user(user, std::nullopt));
        QUORATE_TRY(session.users.grant_role(user, etcd::root));
    }
    return session.users.enable_authentication();
}

Result<void> turn_authentication_off(Remote& target) {
    const ClientSession session = QUORATE_TRY(open_client_session(target, "auth disable"));
    return session.users.disable_authentication();
}

Result<void> switch_authentication(const TargetArguments& arguments, Result<void> (*turn)(Remote&),
                                   const char* afterwards) {
    const auto target = QUORATE_TRY(find_remote(arguments, Needs::agents));
    QUORATE_TRY(from_cluster(turn(*target)));
    std::cout << afterwards << std::endl;
    return {};
}

}  // namespace

void add_auth(const Verb& program, NewLocator new_locator) {
    auto arguments = std::make_shared<TargetArguments>(new_locator);
    const Verb verb = program.add_verb("auth", "turns etcd's authentication on or off");
    const Verb enabling = verb.add_verb("enable", "limits each client to the rights of its user");
    arguments->locator->add_options(enabling);
    enabling.runs([arguments] {
        return switch_authentication(
            *arguments, turn_authentication_on,
            "authentication is on: each client has the rights of its etcd user. The agents' "
            "client.crt has the role root, so give it to no program");
    });
    const Verb disabling = verb.add_verb("disable", "gives every certificate all rights again");
    arguments->locator->add_options(disabling);
    disabling.runs([arguments] {
        return switch_authentication(*arguments, turn_authentication_off,
                                     "authentication is off: every certificate has all rights");
    });
}

}  // namespace quorate::cli
