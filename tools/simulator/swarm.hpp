// Runs many simulated lives in parallel processes. Lives do not depend on each other, so any number
// of processes can share the seeds. A life that crashes its process counts as a failure.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/instant.hpp"
#include "sim/run/run.hpp"

namespace quorate::cli {

// Parses "1..20000"; nullopt: not of this form, or the last seed is below the first.
std::optional<std::pair<std::uint64_t, std::uint64_t>> parse_seeds(const std::string& text);

struct SwarmOptions {
    std::uint64_t first = 1;
    std::uint64_t last = std::numeric_limits<std::uint64_t>::max();
    unsigned jobs = 1;
    sim::RunOptions life;  // of each seed
    // Only the tests of the swarm set another core.
    Step (*core)(State, const Event&) = &quorate::step;
};

struct SwarmReport {
    std::uint64_t lives = 0;
    std::uint64_t parked = 0;
    std::uint64_t events = 0;
    std::uint64_t digest = 0;  // of all lives; independent of the order in which they ended
    Span virtual_time;
    sim::OracleCounts counts;
    std::array<sim::Episodes::Count, sim::faults_count> injected{};
    sim::Coverage coverage;
    sim::ExcuseTally excuses;
    std::vector<sim::RunVerdict> failures;  // by seed
    std::vector<sim::RunVerdict> gaps;      // by seed

    // The worst failure: safety before liveness, then the lowest seed. Null: nothing failed.
    const sim::RunVerdict* gravest() const;
    int exit_code() const;
};

// Runs until all seeds are used or `stop` is set; lives that have begun are finished. `on_verdict`
// is called after each life, with the report so far.
SwarmReport run_swarm(
    const SwarmOptions& options, const std::atomic<bool>& stop,
    const std::function<void(const SwarmReport&, const sim::RunVerdict&)>& on_verdict);

// What was forgiven, how often each oracle had something to check, and how many coverage cells were
// reached.
std::string text_of(const SwarmReport& report);

}  // namespace quorate::cli
