// Checks the consensus of agents that have no host: S26.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <utility>

#include "core/consensus/acceptor.hpp"
#include "core/consensus/roster.hpp"
#include "sim/oracles/findings.hpp"
#include "sim/world/network.hpp"
#include "sim/world/parts.hpp"

namespace quorate::sim {

class Agreement : private PartOfOracles {
  public:
    Agreement(World& world, Findings& findings) : PartOfOracles(world, findings) {}

    void loaded(const consensus::Acceptor& acceptor);  // a server starts with it
    void synced(const consensus::Acceptor& acceptor);
    // A copy of a machine is taken for its original, whose later promises it lacks. `evidence`:
    // what that original has done to show the mistake; null: nothing.
    void copy_takes_part(std::uint8_t at, std::uint8_t original, const char* evidence);
    // The server sets all its data aside. `is_apart`: Servers::is_apart().
    void removed(const consensus::ServerName& server, bool is_apart);
    void give_up_is_asked(std::uint8_t o) { gives_up_ = o; }
    void round_begins(std::uint8_t o) { index_before_round_[o] = newest_.rank.index; }
    // The round of this agent has ended with a quorum. False: a later proposal was chosen first.
    bool chosen(std::uint8_t o, const consensus::Proposal& proposal);
    // The last proposal for which chosen() returned true lacks a write that was chosen before it.
    bool went_back() const { return went_back_; }

  private:
    using Progress = std::pair<consensus::Ballot, consensus::Rank>;  // promised and accepted
    static Progress progress_of(const consensus::Acceptor& acceptor);

    std::optional<std::uint8_t> gives_up_;  // with its next proposal
    consensus::Proposal newest_;
    std::array<std::uint64_t, Network::size> index_before_round_{};
    std::map<consensus::AcceptorId, Progress> synced_;
    std::map<consensus::AcceptorId, consensus::GrowthCounts> growth_;
    Instant rolled_back_at_;  // when an acceptor last started with less than it had
    bool went_back_ = false;
};

}  // namespace quorate::sim
