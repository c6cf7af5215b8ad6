#include "core/consensus/set_claim.hpp"

#include <algorithm>
#include <utility>

#include "core/consensus/roster.hpp"
#include "core/rules/adoption.hpp"

namespace quorate::consensus {
namespace {

bool changes_hands(VolumeClaim claim) {
    return claim == VolumeClaim::adopting || claim == VolumeClaim::returning;
}

// Whatever else may stop a member, or change the membership, right now.
std::optional<Refused> other_work(const SetClaim& change, const Asker& asker,
                                  const SharedState& state) {
    const auto busy = [](std::string what) { return Refused{Refusal::conflict, std::move(what)}; };
    const ClusterRecord& record = *state.record;
    for (const auto& [replica, server] : state.servers) {
        const ReplicaEntry* entry = record.replicas.find(replica);
        if (replica != change.replica && entry != nullptr && changes_hands(entry->claim))
            return busy("member " + server.name +
                        " is changing hands; if its command has ended, repeat it there");
    }
    if (state.lease.holder && !asker.lease_has_expired)
        return busy("an agent is repairing the cluster");
    if (record.rebuild) return busy("the cluster is being rebuilt");
    if (record.operation && !has_ended(*record.operation))
        return busy("an operation is under way: " + record.operation->title);
    if (record.turn) return busy("another member restarts as planned");
    return std::nullopt;
}

// A server that was listed for this replica before has left, or was given up.
std::optional<Refused> list_adopter(const SetClaim& change, SharedState& state) {
    if (change.member.id.value == 0)
        return Refused{Refusal::not_possible,
                       "the other agents no longer know this server; run quorate adopt undo, and "
                       "adopt the member again"};
    if (change.member.cluster_id != state.record->cluster_id)
        return Refused{Refusal::not_possible,
                       "this member belongs to another etcd cluster than the adopted members"};
    state.servers[change.replica] = {change.name, change.id, ++state.admissions,
                                     change.credentials.key};
    state.desired = with_replica(state.desired, change.replica);
    state.record->replicas[change.replica] = foreign_entry(change.member);
    return std::nullopt;
}

void unlist_adopter(Ordinal replica, SharedState& state) {
    state.servers.erase(replica);
    ReplicaEntry& entry = state.record->replicas[replica];
    entry = foreign_entry({entry.member_id, {}, entry.high_water, entry.etcd_version});
}

std::string scheme_of(const std::string& url) { return url.substr(0, url.find(':')); }

}  // namespace

std::optional<Refused> set_claim(const SetClaim& change, const Asker& asker, SharedState& state) {
    const ReplicaEntry* entry =
        state.record ? state.record->replicas.find(change.replica) : nullptr;
    if (entry == nullptr || !is_unadopted(change.claim))
        return Refused{Refusal::not_possible, "the record does not have this member"};
    if (auto refusal = check_credentials(change.id, change.credentials, state)) return refusal;
    const bool is_listed = server_with_id(state, change.id).has_value();
    // After its agent has left, this replica may have another one, which the change is not about.
    if (!is_listed && change.claim != VolumeClaim::adopting) return std::nullopt;
    if (is_listed && entry->claim == change.claim) return std::nullopt;
    if (is_listed && change.claim == VolumeClaim::adopting && !is_unadopted(entry->claim))
        return std::nullopt;

    if (change.claim == VolumeClaim::foreign) {
        unlist_adopter(change.replica, state);
    } else {
        // A member that changes hands already may turn round at any time.
        if (!changes_hands(entry->claim))
            if (auto refusal = other_work(change, asker, state)) return refusal;
        if (!is_listed)
            if (auto refusal = list_adopter(change, state)) return refusal;
        state.record->replicas[change.replica].claim = change.claim;
        // An agent whose lease has expired must not renew it.
        state.lease.holder.reset();
    }
    ++state.record->revision.value;
    state.record->replicas[change.replica].changed_in = state.record->revision;
    return std::nullopt;
}

Acceptor adopting_acceptor(AcceptorId id, ClusterRecord record, const SetClaim& first) {
    const auto replicas = static_cast<std::uint32_t>(record.replicas.size());
    Acceptor acceptor = founding_acceptor({first.replica, id}, {replicas, PodManagement::ordered});
    acceptor.accepted->state.record = std::move(record);
    set_claim(first, {first.replica}, acceptor.accepted->state);
    return acceptor;
}

bool has_another_agent(const SharedState& state, Ordinal self) {
    return std::ranges::any_of(state.servers,
                               [&](const auto& server) { return server.first != self; });
}

// etcd would take a member with another scheme, which then never gets a snapshot.
std::string refusal_of_new_member(const ReplicaAddress& member, const AdoptedMembers& members,
                                  const SharedState& state) {
    if (is_adopting(state.record)) return "not all members are adopted; adopt them first";
    for (const auto& [replica, server] : state.servers) {
        if (replica.value >= members.size()) continue;
        const ReplicaAddress& other = members[replica.value];
        if (other.name != server.name || other == member) continue;
        const std::string urls =
            "member " + other.name + " has the URLs " + other.peer_url + " and " + other.client_url;
        if (other.name == member.name || other.peer_url == member.peer_url)
            return urls + "; give this one the same name and URLs, or run quorate server remove " +
                   other.name + " first";
        if (scheme_of(other.peer_url) != scheme_of(member.peer_url) ||
            scheme_of(other.client_url) != scheme_of(member.client_url))
            return urls + "; give this one TLS on the same ports";
    }
    return {};
}

AdoptedMembers with_member(AdoptedMembers members, Ordinal replica, const ReplicaAddress& member) {
    for (ReplicaAddress& other : members)
        if (other.name == member.name || other.peer_url == member.peer_url) other = {};
    members.resize(std::max<std::size_t>(members.size(), replica.value + 1));
    members[replica.value] = member;
    return members;
}

}  // namespace quorate::consensus
