// The findings of the oracles in one life, and how often each check had something to check, so that
// one that never applies is noticed.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/instant.hpp"
#include "core/invariants.hpp"
#include "sim/oracles/excuses.hpp"
#include "sim/world/parts.hpp"

namespace quorate::sim {

// An agent notices the end of another process by its next probe at the earliest, and a command that
// is in flight then still arrives. Findings must allow for this time.
inline constexpr Span unknowable = seconds(3);

struct OracleCounts {
    std::uint64_t removals = 0;    // S1
    std::uint64_t voters_out = 0;  // S2: removals of voters
    std::uint64_t able = 0;        // S3: times at which some leader could commit
    std::uint64_t founded = 0;     // S3
    std::uint64_t leaders = 0;     // S4: leaders that were compared with acknowledged writes
    std::uint64_t acknowledged = 0;
    std::uint64_t restarts = 0;       // S5: starts of an identity that had run before
    std::uint64_t remembered = 0;     // S5: rollbacks that another agent remembered
    std::uint64_t promotions = 0;     // S9
    std::uint64_t disarms = 0;        // S13: of NOSPACE
    std::uint64_t released = 0;       // S16
    std::uint64_t replayed = 0;       // S17
    std::uint64_t stamps = 0;         // S5: claims of a volume
    std::uint64_t set_aside = 0;      // S6
    std::uint64_t left_behind = 0;    // S6: ... of these, whole data of a removed member
    std::uint64_t orders = 0;         // S7: rebuilds ordered
    std::uint64_t rebuilds = 0;       // S8
    std::uint64_t fenced = 0;         // S11, S12: changes of the cluster as they arrive
    std::uint64_t defragmented = 0;   // S13
    std::uint64_t returned = 0;       // lost volumes that came back with other data
    std::uint64_t cuts = 0;           // times at which some link was cut
    std::uint64_t commands_most = 0;  // S21: of one agent in a minute
    std::uint64_t starts_most = 0;    // S21: of one etcd in a minute
    std::uint64_t versions = 0;       // S18: starts on data whose cluster version is known
    std::uint64_t upgrades = 0;       // S18: ... of these, the first of a newer minor release
    std::uint64_t mixed = 0;          // S18: ... of these, beside members of another minor release
    std::uint64_t lists = 0;          // S10: member lists that a leader applied
    std::uint64_t entries = 0;        // S10: records that were written
    std::uint64_t processes = 0;      // S10: processes that were started
    std::uint64_t differing = 0;      // S14: looks at voters that differ and could be compared
    std::uint64_t suspects = 0;       // S14: looks at members that their own agents found to differ
    std::uint64_t suspects_reported =
        0;                           // S14: looks at members that another agent found to differ
    std::uint64_t ready = 0;         // S15: looks at replicas that are reported ready
    std::uint64_t observations = 0;  // S22: observations of more than the agent's own replica
    std::uint64_t accused = 0;       // L4: looks at CORRUPT alarms
    std::uint64_t unheard = 0;       // L4: looks at etcds that no agent can connect to
    std::uint64_t amnesiacs = 0;     // L4: looks at volumes that are not what their member ran on
    std::uint64_t stuck = 0;         // L4: looks at learners that are silent for too long
    std::uint64_t scalings = 0;      // L6: scalings that nothing disturbed
    std::uint64_t outages = 0;       // L8: looks at healthy members without the store
    std::uint64_t ended = 0;         // L11: commands that got their outcome
    std::uint64_t unfinished = 0;    // L11: looks at agents that have begun something
    std::uint64_t proposals = 0;     // S26: that were chosen; only without a host
    std::uint64_t give_ups = 0;      // S26: ... of these, by a person
    std::uint64_t take_overs = 0;    // S35: rebuilds after a won tie
    InvariantCounts core;
    ExcuseCounts excused{};
};

// Counters that a few hundred lives must raise. Otherwise the check behind them has proven nothing.
struct OracleCounter {
    const char* name;
    std::uint64_t OracleCounts::*place;
};
inline constexpr OracleCounter oracle_counters[] = {
    {"S1 removals", &OracleCounts::removals},
    {"S2 voters removed", &OracleCounts::voters_out},
    {"S3 number of times a member could commit", &OracleCounts::able},
    {"S3 clusters founded", &OracleCounts::founded},
    {"S4 leaders checked for acknowledged writes", &OracleCounts::leaders},
    {"S4 acknowledged writes", &OracleCounts::acknowledged},
    {"S5 restarts of a member", &OracleCounts::restarts},
    {"S5 rollbacks that a reachable agent could detect", &OracleCounts::remembered},
    {"S9 promotions", &OracleCounts::promotions},
    {"S16 commands released", &OracleCounts::released},
    {"S17 records replayed", &OracleCounts::replayed},
    {"S5 volumes claimed", &OracleCounts::stamps},
    {"S6 data set aside", &OracleCounts::set_aside},
    {"S6 intact data of removed members set aside", &OracleCounts::left_behind},
    {"S7 rebuilds ordered", &OracleCounts::orders},
    {"S8 rebuilds", &OracleCounts::rebuilds},
    {"S11 S12 cluster changes checked when they reach etcd", &OracleCounts::fenced},
    {"S10 member lists applied", &OracleCounts::lists},
    {"S10 records written", &OracleCounts::entries},
    {"S10 processes started", &OracleCounts::processes},
    {"S14 checks of voters whose content differs", &OracleCounts::differing},
    {"S14 checks of members that their own agent found to differ", &OracleCounts::suspects},
    {"S14 checks of members that another agent found to differ", &OracleCounts::suspects_reported},
    {"S15 checks of replicas that are reported ready", &OracleCounts::ready},
    {"S22 observations beyond an agent's own replica", &OracleCounts::observations},
    {"L4 checks of CORRUPT alarms", &OracleCounts::accused},
    {"L4 checks of members that no agent can connect to", &OracleCounts::unheard},
    {"L4 checks of volumes that changed since their member ran", &OracleCounts::amnesiacs},
    {"L4 checks of stuck learners", &OracleCounts::stuck},
    {"L6 undisturbed scaling operations", &OracleCounts::scalings},
    {"L8 checks of healthy members during an API outage", &OracleCounts::outages},
    {"L11 commands that ended", &OracleCounts::ended},
    {"L11 checks of agents with unfinished work", &OracleCounts::unfinished},
    {"faults: volumes that came back changed", &OracleCounts::returned},
    {"faults: links cut", &OracleCounts::cuts},
};

inline void add(OracleCounts& to, const OracleCounts& more) {
    for (const OracleCounter& counter : oracle_counters)
        to.*counter.place += more.*counter.place;
    to.take_overs += more.take_overs;
}

inline std::string name(std::uint8_t o) { return "replica " + std::to_string(int{o}); }

class Findings : private PartOfWorld {
  public:
    explicit Findings(World& world) : PartOfWorld(world) {}

    void report(const char* id, std::string what);
    // The only way to forgive: true if the excuse `holds` and its row names the promise. Ask last,
    // when the check would otherwise report or watch, because each true answer is counted.
    bool excused(Excuse excuse, const char* promise, bool holds) {
        if (!holds || !applies_to(excuse, promise)) return false;
        ++counts.excused[static_cast<std::size_t>(excuse)];
        return true;
    }
    const std::vector<Violation>& found() const { return found_; }
    Instant found_at() const { return found_at_; }  // of the first finding

    OracleCounts counts;

  private:
    std::vector<Violation> found_;
    Instant found_at_;
};

}  // namespace quorate::sim
