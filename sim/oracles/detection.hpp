// L4: an agent notices what is wrong and visible within two checks of the content: a CORRUPT alarm,
// a volume that is not the one its member last ran on, or a learner without progress. Different
// content without an alarm is S14.
#pragma once

#include <array>
#include <cstdint>

#include "sim/oracles/findings.hpp"
#include "sim/world/network.hpp"
#include "sim/world/parts.hpp"

namespace quorate::sim {

class Detection : private PartOfOracles {
  public:
    Detection(World& world, Findings& findings) : PartOfOracles(world, findings) {}

    void audit();

  private:
    // Since when an agent could have seen it without interruption. `of` identifies the agent and
    // what it could see.
    struct Sight {
        std::uint64_t of = 0;
        Instant since;
        Instant noticed_at;  // the last time
    };

    // True: an agent could have seen it for longer than `bound`.
    bool overdue(Sight& sight, std::uint64_t of, Span bound);
    void look_at_alarm(std::uint8_t o);
    void look_at_volume(std::uint8_t o);
    void look_at_learner();
    bool must_notice(bool can_see);
    bool sees(std::uint8_t agent) const;
    bool reaches_its_etcd(std::uint8_t agent);
    bool acting_clock_stands() const;
    bool reads_the_store(std::uint8_t agent) const;
    Span bound() const;

    std::array<Sight, Network::size> alarms_{};
    Sight learner_;
    std::array<Sight, Network::size> volumes_{};
};

}  // namespace quorate::sim
