// One simulated life from a seed: the cluster forms, faults happen and end, and then the cluster
// must be as desired, or parked for a proven reason. The same options give the same digest on every
// machine.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "core/base/instant.hpp"
#include "core/invariants.hpp"
#include "sim/coverage/coverage.hpp"
#include "sim/oracles/oracles.hpp"
#include "sim/run/conclude.hpp"
#include "sim/tape/tape.hpp"

namespace quorate::sim {

using RunOptions = TapeOptions;

class Checkpoints;

const char* name_of(Ending ending);  // "PASS converged"

enum class Stop : std::uint8_t { at_the_end, at_the_first_violation };

// The numbers of a verdict.
struct Figures {
    Ending ending = Ending::converged;
    std::uint64_t seed = 0;
    std::uint64_t digest = 0;
    std::uint64_t deeds = 0;
    std::uint64_t events = 0;
    std::uint64_t faults = 0;
    std::uint64_t faults_at_commands = 0;
    std::uint64_t decisions = 0;
    std::uint64_t acknowledged = 0;
    Span virtual_time;
    Span settled_after;  // since the faults ended
    Instant broken_at;   // of the first violation
    OracleCounts counts;
    std::array<Episodes::Count, faults_count> injected{};
    Coverage coverage;
};

struct RunVerdict : Figures {
    std::string what;  // the first violation, or why it did not settle
    std::vector<Violation> violations;

    // Nothing new was found: true also for a known gap.
    bool good() const { return exit_code() == 0; }
    std::string name() const;  // of the ending; a gap has its own: "GAP another_history"
    int exit_code() const;     // docs/reference/commands.md#exit-codes
    // The id of the broken promise: "S5", "L1" for a cluster that did not settle, "SIM" for a fault
    // of the simulator itself. Empty: no promise is broken.
    std::string broken() const;
    // The failure without what differs from life to life. Failures with the same signature count as
    // one mistake. Empty: nothing failed.
    std::string signature() const;
};

// The name of the ending, or "FAIL " and the signature. The last line of a golden block.
std::string ending_of(const RunVerdict& verdict);

struct LifeOptions {
    Stop stop = Stop::at_the_end;
    // The core to run; tests of the simulator itself pass another one.
    Step (*core)(State, const Event&) = &quorate::step;
    Onlooker* onlooker = nullptr;
    std::function<void(const World&)> look = {};  // called with the world at the end
    std::vector<Released>* released_into = nullptr;
    bool leaps = true;                   // false: each heartbeat is an event of its own
    Checkpoints* checkpoints = nullptr;  // gets copies of the life while it runs
};
RunVerdict run_tape(const Tape& tape, const LifeOptions& options = {});
RunVerdict run_seed(const RunOptions& options);

// Lives the tape, and adds to `into` the commands that agents release until the faults end.
RunVerdict run_noted(const Tape& tape, std::vector<Released>& into);

// "PASS converged seed=7 digest=... : why", and a line for each violation.
std::string text_of(const RunVerdict& verdict);

}  // namespace quorate::sim
