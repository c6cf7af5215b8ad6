#include "sim/oracles/agreement.hpp"

#include <algorithm>
#include <string>

#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

RecordRevision revision_of(const consensus::Proposal& proposal) {
    return proposal.state.record ? proposal.state.record->revision : RecordRevision{};
}

}  // namespace

Agreement::Progress Agreement::progress_of(const consensus::Acceptor& acceptor) {
    return {acceptor.promised, acceptor.accepted ? acceptor.accepted->rank : consensus::Rank{}};
}

void Agreement::loaded(const consensus::Acceptor& acceptor) {
    if (progress_of(acceptor) < synced_[acceptor.name.id]) rolled_back_at_ = world_.kernel.now;
    // A volume from before a give-up comes back in the place of one that took part in it.
    const auto was_successor = [&](const consensus::AcceptorName& name) {
        return name.replica == acceptor.name.replica && name != acceptor.name;
    };
    if (acceptor.accepted && acceptor.accepted->rank.give_ups < newest_.rank.give_ups &&
        std::ranges::any_of(newest_.acceptors, was_successor))
        rolled_back_at_ = world_.kernel.now;
    growth_[acceptor.name.id] =
        acceptor.accepted ? growth_of(*acceptor.accepted) : consensus::GrowthCounts{};
}

// S30. Without such evidence the server cannot know that it speaks with a copy, whose acceptor may
// lack promises as one does that went back.
void Agreement::copy_takes_part(std::uint8_t at, std::uint8_t original, const char* evidence) {
    if (evidence != nullptr)
        findings_.report("S30",
                         name(at) + " takes a copy for " + name(original) + ", which " + evidence);
    rolled_back_at_ = world_.kernel.now;
}

// S26: only a list that was chosen removes a server.
void Agreement::removed(const consensus::ServerName& server, bool is_apart) {
    if (is_apart || server_with_id(newest_.state, server.id) != server) return;
    if (!findings_.excused(Excuse::old_acceptor, "S26", world_.oracles.lasts(rolled_back_at_)))
        findings_.report("S26", name(static_cast<std::uint8_t>(server.replica.value)) +
                                    " sets its data aside as removed, although it is listed");
}

// S26: a rollback excuses the loss of some writes, but not that of the other acceptors.
void Agreement::synced(const consensus::Acceptor& acceptor) {
    synced_[acceptor.name.id] = progress_of(acceptor);
    if (!acceptor.accepted) return;
    const consensus::Proposal& now = *acceptor.accepted;
    const consensus::GrowthCounts before = std::exchange(growth_[acceptor.name.id], growth_of(now));
    if (now.acceptors.size() == 1 && now.former.empty() && now.rank.give_ups == before.give_ups &&
        now.reconfigurations < before.reconfigurations)
        findings_.report("S26", name(static_cast<std::uint8_t>(acceptor.name.replica.value)) +
                                    " follows a server that has gone on alone");
}

// S26: a round continues every proposal that was chosen before it began, and no two states are
// chosen with one index. A volume that was rolled back has forgotten its promises, and a give-up
// gives up what only the lost acceptors had. Then the record may go back as a host's does, and the
// other promises must hold all the same.
bool Agreement::chosen(std::uint8_t o, const consensus::Proposal& proposal) {
    ++findings_.counts.proposals;
    const std::uint64_t index = proposal.rank.index;
    const bool is_rival = index == newest_.rank.index && proposal.state != newest_.state;
    // A server that has missed a give-up, whose side is lost since, counts its own as the same.
    const bool is_give_up = proposal.rank.give_ups != newest_.rank.give_ups || gives_up_ == o;
    if (gives_up_ == o) gives_up_.reset();
    const bool loses = index <= index_before_round_[o] || is_rival;
    if (!loses && index <= newest_.rank.index && !is_give_up) return false;
    const bool was_rolled_back = world_.oracles.lasts(rolled_back_at_);
    if (loses && !findings_.excused(Excuse::given_up, "S26", is_give_up) &&
        !findings_.excused(Excuse::old_acceptor, "S26", was_rolled_back))
        findings_.report("S26", name(o) + " has proposal " + std::to_string(index) +
                                    " chosen, which does not continue proposal " +
                                    std::to_string(newest_.rank.index));
    findings_.counts.give_ups += is_give_up ? 1 : 0;
    // Rounds of a server that went on alone raise the index, and leave the record as old as it was.
    const bool may_be_older =
        (is_give_up || was_rolled_back) && revision_of(proposal) <= revision_of(newest_);
    went_back_ = (loses || may_be_older) && proposal.state.record != newest_.state.record;
    if (loses) index_before_round_.fill(0);
    newest_ = proposal;
    return true;
}

}  // namespace quorate::sim
