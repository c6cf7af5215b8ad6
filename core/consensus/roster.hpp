// The list of servers in the shared state: which machine has which replica. A server gets the
// lowest free ordinal when it joins, and gives it up only after its member has left the cluster.
#pragma once

#include <optional>
#include <string>

#include "core/consensus/change.hpp"

namespace quorate::consensus {

// How a server names itself to the others. It keeps this name until it is removed.
struct ServerName {
    Ordinal replica;
    ServerId id;
    std::uint64_t admission = 0;
    bool operator==(const ServerName&) const = default;
};

// nullopt: no such server is listed.
std::optional<ServerName> server_named(const SharedState& state, const std::string& name);
std::optional<ServerName> server_with_id(const SharedState& state, ServerId id);

// The state had listed this server, and no longer does. That is final, so an old state may say it.
// False for a server that has joined after this state.
bool was_removed(const SharedState& state, const ServerName& server);

// Refuses a machine that asks for the server `id` with a token that may have been replaced, with
// another key than that server's, or with the key of another server.
std::optional<Refused> check_credentials(ServerId id, const Credentials& credentials,
                                         const SharedState& state);

// The changes AdmitServer and RemoveServer. Each may be repeated. With a refusal, `state` is
// unchanged.
std::optional<Refused> admit(const AdmitServer& server, SharedState& state);
std::optional<Refused> remove(const RemoveServer& server, SharedState& state);

// Drops the servers that are not desired, and whose data the cluster no longer needs. They set that
// data aside when they learn of it.
void unlist_departed(SharedState& state);

Desired with_replica(Desired desired, Ordinal replica);
Desired without_replica(Desired desired, Ordinal replica);

}  // namespace quorate::consensus
