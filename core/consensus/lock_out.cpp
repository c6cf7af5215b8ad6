#include "core/consensus/lock_out.hpp"

#include <algorithm>

#include "core/rules/adoption.hpp"

namespace quorate::consensus {
namespace {

// If all disks have gone back, a key that was admitted since has a number beyond the list's, and
// counts as admitted later. A lock-out ends that too.
constexpr std::uint64_t admissions_skipped = 1 << 20;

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

std::optional<Refused> lock_out(const LockOut& change, SharedState& state) {
    if (state.record && state.record->operation &&
        state.record->operation->id == change.restarts.id)
        return std::nullopt;
    if (auto refusal = other_work_in(state.record)) return refusal;
    if (change.files.expected != state.files_revision)
        return Refused{Refusal::conflict, "another server has changed the shared files"};
    SharedState next = state;
    for (const ServerId id : change.untrusted) {
        if (auto refusal = remove({id}, next)) return refusal;
        if (const auto server = server_with_id(next, id))
            next.servers[server->replica].is_untrusted = true;
    }
    for (const auto& [replica, server] : next.servers)
        if (!server.is_untrusted && !next.desired.includes(replica))
            return Refused{Refusal::precondition,
                           "server " + server.name +
                               " is still being removed, and would get the "
                               "new secrets; name it in this command, or wait"};
    next.admissions += admissions_skipped;
    next.files = change.files.files;
    ++next.files_revision;
    next.record->operation = change.restarts;
    next.record->operation->epoch = next.record->epoch;
    ++next.record->revision.value;
    state = std::move(next);
    return std::nullopt;
}

std::vector<Ordinal> missing_for_lock_out(const std::vector<ServerId>& untrusted,
                                          const ServerView& view) {
    std::vector<Ordinal> missing;
    for (const auto& [replica, server] : view.state->servers)
        if (!server.is_untrusted && std::ranges::count(untrusted, server.id) == 0 &&
            std::ranges::count(view.taking_part, replica) == 0)
            missing.push_back(replica);
    return missing;
}

// One of two servers can be locked out only with its own vote.
KeyList key_list_of(const Proposal& accepted) {
    const auto is_untrusted = [&](const AcceptorName& name) {
        const ListedServer* server = accepted.state.servers.find(name.replica);
        return server != nullptr && server->is_untrusted;
    };
    AcceptorSet trusted = accepted.former;
    std::erase_if(trusted, is_untrusted);
    const bool needs_untrusted = !accepted.former.empty() && !is_majority(trusted, accepted.former);
    KeyList list{{}, accepted.state.admissions};
    for (const auto& [replica, server] : accepted.state.servers)
        if (!server.is_untrusted ||
            (needs_untrusted &&
             std::ranges::count(accepted.former, replica, &AcceptorName::replica) > 0))
            list.keys[replica] = server.key;
    return list;
}

}  // namespace quorate::consensus
