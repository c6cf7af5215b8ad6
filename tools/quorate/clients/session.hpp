// What the verbs `client` and `auth` work with: the certificates of a cluster's clients, and the
// users of its etcd.
#pragma once

#include <memory>
#include <string>

#include "adapters/backup/member.hpp"
#include "adapters/etcd/user_admin.hpp"
#include "tools/quorate/clients/clients.hpp"
#include "tools/quorate/remote/remote.hpp"

namespace quorate::cli {

// It must not outlive its Remote.
struct ClientSession {
    std::unique_ptr<Clients> clients;
    ServingMember member;
    etcd::UserAdmin users;
};

// A user of the same name may have come with migrated data, but this role is always the client's.
inline std::string role_of_client(const std::string& name) { return "quorate-client-" + name; }

// Changes nothing. `verb`: for the message that names where to run it instead.
Result<ClientSession> open_client_session(Remote& target, const std::string& verb);

// False also when the member does not say.
bool authentication_is_known_on(const ClientSession& session);

}  // namespace quorate::cli
