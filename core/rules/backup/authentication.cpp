#include "core/rules/backup/authentication.hpp"

namespace quorate {

AuthStep auth_step(const AuthFacts& facts) {
    if (!facts.enabled || facts.is_adopted) return AuthStep::keep;
    if (!facts.tls) return AuthStep::switch_off;
    return facts.agents == AgentsUser::root ? AuthStep::keep : AuthStep::admit_agents;
}

std::vector<Loss> losses_of(const AuthFacts& facts) {
    if (facts.enabled_today && !facts.enabled)
        return {{LossKind::authentication,
                 "etcd's authentication is on in this cluster and off in the data that replaces "
                 "it, so every client could read and write every key"}};
    if (auth_step(facts) == AuthStep::switch_off)
        return {{LossKind::authentication,
                 "etcd's authentication is on in this data and would be switched off, because "
                 "agents cannot authenticate in a cluster with --no-tls"}};
    // A new user has no password, so only the cluster's own client certificate gains by it. This
    // one was limited on purpose, and someone may know its password.
    if (auth_step(facts) == AuthStep::admit_agents && facts.agents == AgentsUser::without_root)
        return {{LossKind::users,
                 "the etcd user of the agents lacks the role root in this data, and would get it"}};
    return {};
}

}  // namespace quorate
