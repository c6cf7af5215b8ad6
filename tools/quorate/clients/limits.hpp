// Puts the limits of clients in force. etcd applies them only while its authentication is on, and
// checks a watch only when it is opened (docs/etcd-facts.md#users).
#pragma once

#include <string>
#include <vector>

#include "tools/quorate/clients/inventory.hpp"

namespace quorate::cli {

// The clients and their rights as they will be once the command has made its own change.
struct PlannedClients {
    std::vector<ClientRow> rows;
    ClusterRights rights;
    // The command gives a password to a program that speaks JSON.
    bool adds_gateway_user = false;
};

// Refused, with the next step: authentication would lock out a listed client or a Patroni.
Result<void> check_known_clients(const Remote& target, const ClientSession& session,
                                 const PlannedClients& planned);
// For a command that turns authentication on without being asked to. Also refused if the members
// have had requests of a program that may speak JSON: such a program must log in anew.
Result<void> check_all_clients(Remote& target, const ClientSession& session,
                               const PlannedClients& planned);

// Adds the users root and that of the agents first.
Result<void> turn_authentication_on(const ClientSession& session);

// Call it before a client loses rights. The note stays in etcd until end_former_watches() has
// succeeded, so that a repeated command restarts the members only if the first one did not.
Result<void> note_former_watches(const ClientSession& session);
bool has_former_watches(const ClusterRights& rights);
// After such a note, restarts the members if a client may have a watch open. Prints the steps.
Result<void> end_former_watches(Remote& target, const ClientSession& session);

// A sentence with its next step for each limit that is not in force. Empty also if etcd does not
// answer.
std::vector<std::string> limits_not_in_force(const Remote& target, const Inventory& inventory);

}  // namespace quorate::cli
