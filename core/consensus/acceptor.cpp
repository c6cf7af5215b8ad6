#include "core/consensus/acceptor.hpp"

#include <algorithm>

#include "core/rules/quorum.hpp"

namespace quorate::consensus {
namespace {

// nullptr: the replica is to leave, or its volume holds no member.
const ReplicaEntry* entry_that_stays(const SharedState& state, Ordinal replica) {
    if (!state.record || !state.desired.includes(replica)) return nullptr;
    const ReplicaEntry* entry = state.record->replicas.find(replica);
    return entry != nullptr && entry->claim == VolumeClaim::holding ? entry : nullptr;
}

}  // namespace

Acceptor founding_acceptor(AcceptorName name, Desired desired) {
    Proposal first;
    first.acceptors = {name};
    first.state.desired = desired;
    return {name, Ballot{}, first};
}

bool promise(Acceptor& acceptor, Ballot ballot) {
    if (ballot <= acceptor.promised) return false;
    acceptor.promised = ballot;
    return true;
}

bool accept(Acceptor& acceptor, const Proposal& proposal) {
    if (proposal.rank.ballot < acceptor.promised) return false;
    return keep_chosen(acceptor, proposal);
}

bool keep_chosen(Acceptor& acceptor, const Proposal& chosen) {
    if (acceptor.accepted && chosen.rank <= acceptor.accepted->rank) return false;
    acceptor.promised = std::max(acceptor.promised, chosen.rank.ballot);
    acceptor.accepted = chosen;
    return true;
}

bool is_majority(const AcceptorSet& agreeing, const AcceptorSet& set) {
    const auto agrees = [&](const AcceptorName& name) {
        return std::ranges::find(agreeing, name) != agreeing.end();
    };
    return static_cast<std::size_t>(std::ranges::count_if(set, agrees)) >= quorum(set.size());
}

bool is_quorum(const AcceptorSet& agreeing, const Proposal& proposal) {
    return is_majority(agreeing, proposal.acceptors) &&
           (proposal.former.empty() || is_majority(agreeing, proposal.former));
}

GrowthCounts growth_of(const Proposal& proposal) {
    return {proposal.rank.give_ups, proposal.reconfigurations, proposal.state.admissions};
}

// No acceptor is added without the only one, and no server is admitted without the only one.
bool is_from_before_others_joined(const Proposal& proposal, const GrowthCounts& other) {
    const bool has_one_acceptor = proposal.acceptors.size() == 1 && proposal.former.empty();
    const bool has_one_server = proposal.state.servers.size() == 1;
    return has_one_acceptor && proposal.rank.give_ups == other.give_ups &&
           (proposal.reconfigurations < other.reconfigurations ||
            (has_one_server && proposal.state.admissions < other.admissions));
}

bool is_behind_memory(const Proposal& proposal, const GrowthCounts& remembered) {
    const bool has_one_acceptor = proposal.acceptors.size() == 1 && proposal.former.empty();
    return is_from_before_others_joined(proposal, remembered) ||
           (has_one_acceptor && proposal.rank.give_ups < remembered.give_ups);
}

AcceptorSet wanted_acceptors(const AcceptorSet& current, const SharedState& state,
                             const Writer& writer) {
    AcceptorSet wanted = current;
    std::erase_if(wanted, [&](const AcceptorName& name) {
        const bool is_wiped = name.replica == writer.name.replica && name != writer.name;
        return is_wiped || entry_that_stays(state, name.replica) == nullptr;
    });
    const ReplicaEntry* own = entry_that_stays(state, writer.name.replica);
    const bool votes = own != nullptr && writer.voter.value != 0 && own->member_id == writer.voter;
    // The only member of a new epoch does not serve yet, and may not have been an acceptor before.
    const bool founds = own != nullptr && wanted.empty() &&
                        state.record->founders == std::vector{writer.name.replica} &&
                        state.record->stage == RecordStage::forming;
    if ((votes || founds) && std::ranges::find(wanted, writer.name) == wanted.end())
        wanted.insert(std::ranges::upper_bound(wanted, writer.name), writer.name);
    return wanted.empty() ? current : wanted;
}

}  // namespace quorate::consensus
