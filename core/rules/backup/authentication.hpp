// What becomes of etcd's authentication when a cluster gets the data of a backup or of another
// store. It stays as that data has it whenever the agents can work with it, and never goes off
// without consent.
#pragma once

#include <cstdint>
#include <vector>

#include "core/rules/backup/losses.hpp"

namespace quorate {

// The user of etcd that is named after the agents' certificate.
enum class AgentsUser : std::uint8_t { missing, without_root, root };

struct AuthFacts {
    bool enabled = false;                     // in the data that comes
    AgentsUser agents = AgentsUser::missing;  // there
    bool tls = true;                          // of the cluster; without it agents have no name
    bool enabled_today = false;               // in the data that is replaced
    bool is_adopted = false;                  // the agents log in as a user of the owner
};

enum class AuthStep : std::uint8_t {
    keep,          // users, roles and the switch stay as they come
    admit_agents,  // their user is added if it is missing, and gets the role root
    switch_off,    // users and roles stay
};

AuthStep auth_step(const AuthFacts& facts);

// What a person must agree to before that step.
std::vector<Loss> losses_of(const AuthFacts& facts);

}  // namespace quorate
