#include "core/consensus/lock_out.hpp"

#include <algorithm>

#include "core/base/mix.hpp"
#include "core/consensus/roster.hpp"
#include "core/rules/adoption.hpp"

namespace quorate::consensus {
namespace {

// A key with a number just beyond the list's counts as admitted later. It has one if all disks have
// gone back, or if a thief had it signed.
std::uint64_t admissions_skipped(std::uint64_t random) {
    return (std::uint64_t{1} << 20) + (random >> 16);
}

std::optional<Refused> other_work_in(const std::optional<ClusterRecord>& record) {
    if (!record || !is_founded(*record))
        return Refused{Refusal::precondition, "the cluster has not formed yet"};
    if (is_adopting(record))
        return Refused{Refusal::precondition, "not all members are adopted; adopt them first"};
    const std::optional<Operation>& running = record->operation;
    if (running && running->stage < OperationStage::reverting)
        return Refused{Refusal::precondition, "another operation is under way: " + running->title};
    return std::nullopt;
}

}  // namespace

bool has_begun(const LockOut& change, const SharedState& state) {
    if (!state.record || !state.record->operation) return false;
    return state.record->operation->id == change.restarts.id;
}

std::optional<Refused> lock_out(const LockOut& change, SharedState& state) {
    if (has_begun(change, state)) return std::nullopt;
    if (auto refusal = other_work_in(state.record)) return refusal;
    if (change.files.expected != state.files_revision)
        return Refused{Refusal::conflict, "another server has changed the shared files"};
    SharedState next = state;
    for (const ServerId id : change.untrusted) {
        const auto server = server_with_id(next, id);
        if (!server) return Refused{Refusal::conflict, "the list of servers has just changed"};
        if (auto refusal = remove({id}, next)) return refusal;
        next.servers[server->replica].is_untrusted = true;
    }
    for (const auto& [replica, server] : next.servers)
        if (!server.is_untrusted && !next.desired.includes(replica))
            return Refused{Refusal::precondition,
                           "server " + server.name +
                               " is still being removed, and would get the "
                               "new secrets; name it in this command, or wait"};
    for (const Ordinal replica : next.desired.ordinals())
        if (!next.servers.contains(replica))
            return Refused{
                Refusal::precondition,
                "replica " + std::to_string(replica.value) +
                    " has no server, and the restarts would wait for it; if none is joining, "
                    "the untrusted machine has changed the list: restore on new machines"};
    next.admissions += admissions_skipped(change.random);
    next.files = change.files.files;
    // A request to join may wait in a queue with a revision that a thief has chosen.
    next.files_revision += 1 + (mix(change.random, 0) >> 16);
    next.record->operation = change.restarts;
    next.record->operation->epoch = next.record->epoch;
    ++next.record->revision.value;
    state = std::move(next);
    return std::nullopt;
}

KeyList keys_that_stay(const LockOut& change, const Acceptor& own) {
    KeyList staying = trusted_keys(own.accepted->state);
    staying.admissions = UINT64_MAX;  // so no key counts as admitted later
    for (const ServerId id : change.untrusted)
        if (const auto server = server_with_id(own.accepted->state, id))
            staying.keys.erase(server->replica);
    return staying;
}

bool needs_other_votes(const KeyList& staying, const Proposal& accepted) {
    const auto lacks_majority = [&](const AcceptorSet& all) {
        AcceptorSet left = all;
        std::erase_if(left, [&](const auto& name) { return !staying.keys.contains(name.replica); });
        return !all.empty() && !is_majority(left, all);
    };
    return lacks_majority(accepted.acceptors) || lacks_majority(accepted.former);
}

std::optional<Refused> check_votes_follow_list(const LockOut& change, const KeyList& staying,
                                               const Proposal& accepted) {
    if (staying.keys.size() <= change.untrusted.size() || !needs_other_votes(staying, accepted))
        return std::nullopt;
    return Refused{
        Refusal::precondition,
        "the servers that stay lack a majority of the votes; block the untrusted machine in a "
        "firewall, since it can remove their members, and wait until all members vote. If they "
        "do, that machine has changed the votes: restore on new machines"};
}

std::optional<Refused> check_all_answer(const KeyList& staying, const AcceptorSet& answering,
                                        const Proposal& accepted) {
    const SharedState& state = accepted.state;
    std::string names;
    for (const auto& [replica, server] : state.servers)
        if (staying.keys.contains(replica) &&
            std::ranges::count(answering, replica, &AcceptorName::replica) == 0)
            names += (names.empty() ? "" : ", ") + server.name;
    if (!names.empty())
        return Refused{
            Refusal::precondition,
            "no answer from server " + names +
                ", which would go on trusting the old keys; start it. Or add its name to "
                "this command, and reinstall its system before it has a network again"};
    // The servers that stay would count on a vote that is gone, and refuse those that they need.
    for (const auto& [replica, server] : state.servers)
        for (const AcceptorSet* set : {&accepted.acceptors, &accepted.former})
            for (const AcceptorName& name : *set)
                if (name.replica == replica && staying.keys.contains(replica) &&
                    std::ranges::count(answering, name) == 0)
                    return Refused{Refusal::precondition,
                                   "server " + server.name +
                                       " has a new disk, and is still joining; wait for that, or "
                                       "add its name to this command"};
    return std::nullopt;
}

KeyList trusted_keys(const SharedState& state) {
    KeyList list{{}, state.admissions};
    for (const auto& [replica, server] : state.servers)
        if (!server.is_untrusted) list.keys[replica] = server.key;
    return list;
}

std::optional<KeyList> key_list_of(const Acceptor& acceptor) {
    if (acceptor.promised_keys) return acceptor.promised_keys->list;
    if (!acceptor.accepted) return std::nullopt;
    const Proposal& accepted = *acceptor.accepted;
    KeyList list = trusted_keys(accepted.state);
    if (!needs_other_votes(list, accepted)) return list;
    for (const AcceptorName& name : accepted.former)
        if (const ListedServer* server = accepted.state.servers.find(name.replica))
            list.keys[name.replica] = server->key;
    return list;
}

}  // namespace quorate::consensus
