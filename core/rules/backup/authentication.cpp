#include "core/rules/backup/authentication.hpp"

#include <optional>

namespace quorate {
namespace {

AgentsUser agents_user_of(const AuthFacts& facts) {
    return keeps_todays_users(facts) ? facts.agents_today : facts.agents;
}

std::optional<Loss> loss_of_authentication(const AuthFacts& facts) {
    const bool keeps = keeps_todays_users(facts);
    const std::string place = keeps ? "this cluster" : "this data";
    if (!keeps && facts.enabled_today && !facts.enabled)
        return Loss{LossKind::authentication,
                    "etcd's authentication is on in this cluster and off in the data that replaces "
                    "it, so every client could read and write every key"};
    if (keeps && facts.enabled && !facts.enabled_today)
        return Loss{LossKind::authentication,
                    "etcd's authentication is on in this data and off in this cluster, which keeps "
                    "its own users, so every client could read and write every key"};
    if (auth_step(facts) == AuthStep::switch_off)
        return Loss{LossKind::authentication,
                    "etcd's authentication is on in " + place +
                        " and would be switched off, because agents cannot authenticate in a "
                        "cluster with --no-tls"};
    // A new user has no password, so only the cluster's own client certificate gains by it. This
    // one was limited on purpose, and someone may know its password.
    if (auth_step(facts) == AuthStep::admit_agents &&
        agents_user_of(facts) == AgentsUser::without_root)
        return Loss{LossKind::users, "the etcd user of the agents lacks the role root in " + place +
                                         ", and would get it"};
    return std::nullopt;
}

}  // namespace

bool keeps_todays_users(const AuthFacts& facts) {
    return facts.has_users_today && !facts.today_is_behind && !facts.is_migration;
}

AuthStep auth_step(const AuthFacts& facts) {
    const bool is_on = keeps_todays_users(facts) ? facts.enabled_today : facts.enabled;
    if (!is_on || facts.is_adopted) return AuthStep::keep;
    if (!facts.tls) return AuthStep::switch_off;
    return agents_user_of(facts) == AgentsUser::root ? AuthStep::keep : AuthStep::admit_agents;
}

std::vector<Loss> losses_of(const AuthFacts& facts, std::vector<Loss> of_data) {
    if (keeps_todays_users(facts))
        std::erase_if(of_data, [](const Loss& loss) { return loss.kind == LossKind::users; });
    if (const auto loss = loss_of_authentication(facts)) of_data.push_back(*loss);
    return of_data;
}

}  // namespace quorate
