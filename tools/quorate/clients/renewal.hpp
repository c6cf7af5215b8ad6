// Names the clients whose certificates are not renewed, or that a command is about to cut off. Each
// comes with the command that gives it new files.
#pragma once

#include <string>
#include <vector>

#include "core/rules/checkup/checkup.hpp"
#include "tools/quorate/clients/inventory.hpp"

namespace quorate::cli {

// A directory counts as soon as no server renews it. An archive counts when its certificate is due
// for renewal, or when its CA is no longer trusted.
bool needs_person(const KnownFiles& known, const Holdings& holdings, Instant now);

std::vector<checkup::Finding> unrenewed_clients(const Remote& target, const Inventory& inventory);
// For `check`. Empty also if that cannot be found out quickly.
std::vector<checkup::Finding> unrenewed_clients(Remote& target);
// For `status`: a line for each of those, and for each limit that is not in force.
std::vector<std::string> client_warnings(Remote& target);

// Those that stop working when only the CA with this fingerprint is trusted, even after every
// server has reissued its files.
std::vector<KnownFiles> left_behind_by(const std::string& ca, const Inventory& inventory);

// "client shop (archive shop.tar): run ...": how it gets a new certificate.
std::string renewal_line(const Remote& target, const Inventory& inventory, const KnownFiles& known);

// Call it before this server is removed or uninstalled. It warns of each client whose files are
// there, and makes sure that etcd has their notes. It never keeps the server from leaving.
void name_clients_of_server(Remote& target, const std::string& server);

// After a new CA has signed all files, so that the notes no longer name the former CA.
void update_client_notes(Remote& target);

}  // namespace quorate::cli
