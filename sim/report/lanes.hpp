// A life as lanes in a terminal: one line for each transition, one lane for each thing that
// changes, legible without colour. Values that only grow, such as applied entries, are shown but
// are no transition. `legend` explains the letters; docs/how-it-works/simulator.md has the same
// text.
#pragma once

#include <string>
#include <vector>

#include "core/base/instant.hpp"
#include "sim/world/onlooker.hpp"

namespace quorate::sim {

// One replica at one instant.
struct ReplicaGlimpse {
    char pod = '.';
    char role = '.';  // of etcd
    std::uint64_t term = 0;
    std::uint64_t applied = 0;
    char disk = '.';
    std::string phase;  // of the agent; empty: it does not run
    bool authority = false;

    // Equal apart from values that only grow.
    bool same(const ReplicaGlimpse& other) const {
        return pod == other.pod && role == other.role && term == other.term && disk == other.disk &&
               phase == other.phase && authority == other.authority;
    }
};

struct Glimpse {
    Instant at;
    std::uint64_t record = 0;  // its revision
    std::uint32_t desired = 0;
    std::string work;    // of the agent with authority: "1 repairing", "1 2:catching_up"
    std::string faults;  // the active ones, by id
    std::vector<ReplicaGlimpse> replicas;

    bool same(const Glimpse& other) const;
};
Glimpse glimpse_of(const World& world, std::size_t replicas);

inline constexpr std::size_t columns_max = 160;  // of a line with three replicas
std::string legend();
std::string lanes_heading(std::size_t replicas);
// `what` is text that no lane shows. It is cut, so that it needs no line of its own.
std::string lanes_line(const Glimpse& glimpse, const std::string& what);

class Lanes final : public Onlooker {
  public:
    explicit Lanes(std::string& into) : into_(into) { into_ += legend(); }

    void said(const World& world, const std::string& line) override;
    void decided(const World& world, std::uint8_t o, const Event& event,
                 const Decision& decision) override;
    void happened(const World& world, const Happening& what) override;

  private:
    static constexpr std::size_t heading_every = 40;

    void draw(const Glimpse& now);

    std::string& into_;
    Glimpse shown_;
    std::string rules_;  // of this event's decisions; printed only if they changed something
    std::string news_;   // printed in any case
    std::size_t lines_ = 0;
};

}  // namespace quorate::sim
