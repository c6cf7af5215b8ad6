// What the verbs `client` and `auth` work with: the certificates of a cluster's clients, and the
// users of its etcd.
#pragma once

#include <memory>
#include <string>

#include "adapters/backup/member.hpp"
#include "adapters/etcd/user_admin.hpp"
#include "tools/quorate/clients/clients.hpp"
#include "tools/quorate/clients/rights.hpp"
#include "tools/quorate/remote/remote.hpp"

namespace quorate::cli {

// It must not outlive its Remote.
struct ClientSession {
    std::unique_ptr<Clients> clients;
    ServingMember member;
    etcd::UserAdmin users;
    ClusterRights rights;  // when the session was opened
};

// Changes nothing. `verb`: for the message that names where to run it instead.
Result<ClientSession> open_client_session(Remote& target, const std::string& verb);
// Also refused while a restore runs: it has copied the users already, and would undo the change.
Result<ClientSession> open_session_for_change(Remote& target, const std::string& verb);

Result<bool> authentication_is_on(const ServingMember& member, Span deadline);

}  // namespace quorate::cli
