// S14: voters with different content are noticed within two checks, as long as an agent can compare
// them. A member that an agent found to differ is not reported ready by another agent that could
// know it. S15: a replica that is reported ready has just served a linearizable read.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "core/model/observation.hpp"
#include "sim/oracles/findings.hpp"
#include "sim/world/cluster.hpp"
#include "sim/world/parts.hpp"

namespace quorate::sim {

class Contents : private PartOfOracles {
  public:
    Contents(World& world, Findings& findings) : PartOfOracles(world, findings) {}

    void observed(std::uint8_t agent, CommandId asked, const ContentCompared& compared);
    void audit();

  private:
    // A voter whose content differs from the leader's, and since when the agent beside that leader
    // could have found it.
    struct Differing {
        std::uint8_t leader = 0;
        std::uint64_t life = 0;  // of the agent beside the leader
        MemberId id;
        Instant since;
        Instant noticed_at;  // the last time; when the voters change, the content is compared anew
    };
    // A member that a comparison by one agent found to differ, and not from a minority.
    struct Suspect {
        std::uint64_t life = 0;  // of the agent that found it
        CommandId asked;         // the comparison
        Instant asked_at;        // by the agent's clock
        bool taken = false;      // the agent has judged the result
        MemberId id;
        std::uint64_t list = 0;  // a digest of the member list at that time
        Instant found_at;
        bool reported = false;  // the member's agent must know it
        Instant in_touch_at;    // when the agent that found it could last report it
        Instant ready_since;    // reported ready all the same since then; zero: it is not
    };

    void watch(std::uint8_t leader);
    void check_ready(std::uint8_t o);
    void check_suspect(std::uint8_t finder, std::uint8_t o);
    static bool was_dropped(const State& finder, Suspect& suspect);
    bool must_know(std::uint8_t finder, std::uint8_t o, Suspect& suspect) const;
    bool in_touch(std::uint8_t finder, std::uint8_t o, const Suspect& suspect) const;
    static bool asks_anew(const State& state);
    bool noticed(const Differing& one) const;
    bool truly_differs(std::uint8_t o) const;
    std::uint64_t list_of(std::uint8_t leader) const;

    std::array<std::optional<Differing>, Network::size> differing_{};
    using Suspects = std::array<std::optional<Suspect>, Network::size>;
    std::array<Suspects, Network::size> suspects_{};  // by finder, then by replica
    Bytes largest_file_;  // so far; an agent may not know yet that it has shrunk
};

}  // namespace quorate::sim
