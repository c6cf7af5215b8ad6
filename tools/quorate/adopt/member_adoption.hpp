// Carries out the steps of core/rules/server_adoption.hpp on this machine: `quorate adopt apply`,
// and `quorate adopt undo`.
#pragma once

#include "adapters/server/adopting.hpp"
#include "tools/cli/failure.hpp"
#include "tools/quorate/adopt/plan.hpp"

namespace quorate::cli {

struct AdoptionRequest {
    Manager goal = Manager::quorate;
    // Absent for an undo, and for an adoption whose unit starts Quorate already.
    std::optional<AdoptionPlan> plan = {};
    agent::OwnersAccess access = {};
    std::optional<servers::Token> join_token = {};
    std::uint16_t port_base = servers::default_port_base;
    bool is_forced = false;
    Span timeout = {};  // for the whole of it, and once more for the way back
};

// `quorate adopt run` for this unit, without those options.
std::vector<std::string> run_words(const EtcdUnit& unit, const machine::Layout& layout);

// Keeps the password, and writes the drop-in. The unit runs the agent from its next start on.
Result<void> put_agent_into(const EtcdUnit& unit, const machine::Layout& layout,
                            const agent::OwnersEtcd& etcd, SystemUser user);

// Prints its steps.
Result<void> hand_over_member(const EtcdUnit& unit, const machine::Layout& layout,
                              AdoptionRequest request);

}  // namespace quorate::cli
