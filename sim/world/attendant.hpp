// The person that approves repairs and begins maintenances, and the checks that the agents obey
// (S31, S32). The checks use only what this person has done, and none of the core's holds.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/rules/repairs.hpp"
#include "sim/world/parts.hpp"

namespace quorate::sim {

class Attendant : private PartOfWorld {
  public:
    explicit Attendant(World& world) : PartOfWorld(world) {}

    // Changes the setting `repairs` for all agents, also for their later lives.
    void set_repairs(bool asks_first);
    // As the first agent reports it that has one for this replica.
    std::optional<WaitingRepair> waiting_repair(Ordinal replica) const;
    void approve(const RepairApproved& approval);
    // `lasts` of 0 ends the maintenance. False: no agent runs that could be asked.
    bool request_maintenance(Ordinal replica, Span lasts);

    // In a drawn life with `repairs ask`. While faults are active the person is slow, misses some
    // agents, and begins maintenances. Afterwards every waiting repair is approved at once.
    void tick();

    void check(std::uint8_t agent, const Command& command);

  private:
    void check_approval(std::uint8_t agent, Ordinal replica, std::optional<MemberId> removed);
    void check_maintenance(std::uint8_t agent, Ordinal replica);
    void approve_lossless_rebuild();
    bool chance(std::uint32_t percent);

    std::vector<RepairApproval> approvals_;  // at the true time
    Instant asks_since_;
};

}  // namespace quorate::sim
