#include "core/consensus/roster.hpp"

#include <vector>

#include "core/base/limits.hpp"

namespace quorate::consensus {
namespace {

template <class Matches>
std::optional<ServerName> first_server(const SharedState& state, const Matches& matches) {
    for (const auto& [replica, server] : state.servers)
        if (matches(server)) return ServerName{replica, server.id, server.admission};
    return std::nullopt;
}

std::optional<Ordinal> free_ordinal(const SharedState& state) {
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value)
        if (!state.servers.contains(replica)) return replica;
    return std::nullopt;
}

bool data_is_needed(const ClusterRecord& record, Ordinal replica) {
    if (record.rebuild && record.rebuild->survivor == replica) return true;
    if (record.operation && !has_ended(*record.operation))
        if (const auto* restore = std::get_if<Restore>(&record.operation->what))
            if (restore->seed == replica) return true;
    const ReplicaEntry* entry = record.replicas.find(replica);
    return entry != nullptr && is_member(record, replica, *entry);
}

}  // namespace

std::optional<ServerName> server_named(const SharedState& state, const std::string& name) {
    return first_server(state, [&](const ListedServer& server) { return server.name == name; });
}

std::optional<ServerName> server_with_id(const SharedState& state, ServerId id) {
    return first_server(state, [&](const ListedServer& server) { return server.id == id; });
}

bool was_removed(const SharedState& state, const ServerName& server) {
    return server.admission <= state.admissions && server_with_id(state, server.id) != server;
}

std::optional<Refused> check_credentials(ServerId id, const Credentials& credentials,
                                         const SharedState& state) {
    if (credentials.token_revision.value_or(state.files_revision) != state.files_revision)
        return Refused{Refusal::not_reachable, "the cluster's token may just have changed"};
    for (const auto& [replica, server] : state.servers) {
        const bool has_key = server.key == credentials.key;
        if (server.id == id ? !has_key : has_key && server.key != ServerKey{})
            return Refused{Refusal::not_possible,
                           "this machine has only a part of the files of server " + server.name +
                               "; move its directory away, and join again"};
    }
    return std::nullopt;
}

std::optional<Refused> admit(const AdmitServer& server, SharedState& state) {
    if (auto refusal = check_credentials(server.id, server.credentials, state)) return refusal;
    if (server_with_id(state, server.id)) return std::nullopt;
    const auto namesake = server_named(state, server.name);
    if (namesake && namesake->id != server.replaces)
        return Refused{Refusal::conflict, "another server has just joined as " + server.name};
    const auto replica = namesake ? std::optional(namesake->replica) : free_ordinal(state);
    if (!replica)
        return Refused{Refusal::precondition, "the cluster has " +
                                                  std::to_string(limits::replicas_max) +
                                                  " servers, which is the most; remove one first"};
    state.servers[*replica] = {server.name, server.id, ++state.admissions, server.credentials.key};
    state.desired = with_replica(state.desired, *replica);
    return std::nullopt;
}

std::optional<Refused> remove(const RemoveServer& server, SharedState& state) {
    const auto listed = server_with_id(state, server.id);
    if (!listed || !state.desired.includes(listed->replica)) return std::nullopt;
    if (state.desired.size() == 1) return Refused{Refusal::not_possible, "it is the last server"};
    state.desired = without_replica(state.desired, listed->replica);
    return std::nullopt;
}

void unlist_departed(SharedState& state) {
    if (!state.record) return;
    std::vector<Ordinal> departed;
    for (const auto& [replica, server] : state.servers)
        if (!state.desired.includes(replica) && !data_is_needed(*state.record, replica))
            departed.push_back(replica);
    for (const Ordinal replica : departed)
        state.servers.erase(replica);
}

Desired with_replica(Desired desired, Ordinal replica) {
    while (desired.replicas <= replica.value)
        desired.vacant |= 1U << desired.replicas++;
    desired.vacant &= ~(1U << replica.value);
    return desired;
}

// The highest ordinal is never vacant, so equal sets are equal values.
Desired without_replica(Desired desired, Ordinal replica) {
    if (desired.includes(replica)) desired.vacant |= 1U << replica.value;
    while (desired.replicas > 0 && !desired.includes(Ordinal{desired.replicas - 1}))
        desired.vacant &= ~(1U << --desired.replicas);
    return desired;
}

}  // namespace quorate::consensus
