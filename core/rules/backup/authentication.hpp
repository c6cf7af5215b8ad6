// What becomes of etcd's authentication when a cluster gets the data of a backup or of another
// store. A restore keeps the users, the roles and the switch that the cluster has today, so that it
// lets no removed client in again. A migration, and a cluster that has never had a user, take those
// of the data. Authentication never goes off without consent.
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
    // The data that is replaced has users or roles, or had some that were deleted.
    bool has_users_today = false;
    AgentsUser agents_today = AgentsUser::missing;
    // Both are of one cluster, and the data that comes has a later change of its users: the volume
    // has fallen behind.
    bool today_is_behind = false;
    bool is_migration = false;
};

// False: users, roles and the switch are those of the data that comes.
bool keeps_todays_users(const AuthFacts& facts);

// What is then done to the users that the cluster goes on with.
enum class AuthStep : std::uint8_t {
    keep,          // users, roles and the switch stay as they are
    admit_agents,  // their user is added if it is missing, and gets the role root
    switch_off,    // users and roles stay
};

AuthStep auth_step(const AuthFacts& facts);

// What a person must agree to before that step. `of_data`: the losses that the data has by itself.
// Its users are no loss where they are not used.
std::vector<Loss> losses_of(const AuthFacts& facts, std::vector<Loss> of_data = {});

}  // namespace quorate
