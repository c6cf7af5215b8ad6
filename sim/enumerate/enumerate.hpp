// Exhaustive tests of small lives. A reference is a short life in which one thing goes as it
// should. Each of its commands is a boundary. At each edge of each boundary every fault of a list
// happens once, in a life of its own; nothing is sampled. All oracles judge these lives, for safety
// and for convergence.
//
// Equal cases are tried only once. The commands of one decision share its commit. Between the
// commit and the first effect no time passes: a fault that does not stop the agent meets the same
// world at all these edges. When an agent stops, it loses the commands that were released and have
// had no effect yet, so that is the same case as after-commit.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/run/run.hpp"

namespace quorate::sim {

struct Reference {
    std::string name;
    Tape tape;
    RunVerdict verdict;              // of the life without a further fault
    std::vector<Released> commands;  // all of them, because their numbers count all
};

// Reads a reference from the text of a tape. nullopt: the text is no tape, or its life fails
// without any further fault.
std::optional<Reference> reference_of(const std::string& name, const std::string& text,
                                      std::string& why);

// The commands that act on something outside of the agent, from the first fault of the reference
// on.
std::vector<Released> boundaries_of(const Reference& reference);

// One kind of fault in the enumeration, and the edges at which it is tried.
struct BoundaryFault {
    const char* name = "";
    std::vector<Edge> edges;
    // The episodes for this boundary; empty: the fault makes no sense there.
    std::function<std::vector<Episode>(const Reference&, const Released&)> at;
};
const std::vector<BoundaryFault>& boundary_faults();
const BoundaryFault* boundary_fault(const std::string& name);

struct BoundaryCase {
    const BoundaryFault* fault = nullptr;
    std::string where;  // "command 57 AddLearner of replica 0, in-flight, agent-dies"
    std::uint32_t command = 0;
    Tape tape;
};
std::vector<BoundaryCase> cases_of(const Reference& reference, const BoundaryFault& fault);

// The cases with a second fault after the first one. It is tried at each edge of the next
// `pair_commands` boundaries in the life with the first fault. Pairs use only faults that stop, cut
// off or silence something.
inline constexpr std::size_t pair_commands = 6;
const std::vector<const BoundaryFault*>& pair_faults();
std::vector<BoundaryCase> cases_behind(const BoundaryCase& first, const BoundaryFault& second);

// The results of one fault in all lives of one reference.
struct BoundaryCell {
    std::string reference;
    std::string fault;
    std::uint64_t lives = 0;
    std::uint64_t took = 0;  // lives in which the fault applied
    std::uint64_t parked = 0;
    std::uint64_t failed = 0;
};
struct BoundaryFailure {
    BoundaryCase life;
    RunVerdict verdict;
};
struct EnumerateReport {
    std::vector<BoundaryCell> cells;
    std::uint64_t gaps = 0;  // lives that ended in a known gap
    std::vector<BoundaryFailure> failures;
    std::uint64_t boundaries = 0;
    std::uint64_t lives = 0;
    std::uint64_t digest = 0;  // of all lives, independent of the order in which they ended

    int exit_code() const;  // of the most severe failure: docs/reference/commands.md#exit-codes
};

struct EnumerateOptions {
    std::vector<const BoundaryFault*> faults;  // empty: all
    bool pairs = false;
    unsigned jobs = 1;
    // Runs only one of so many cases, with different ones for each fault. If a fault applied in
    // none of them, further cases are run until it does.
    std::size_t one_of = 1;
    // Runs a tape. Tests of the enumeration pass a function with another core.
    std::function<RunVerdict(const Tape&)> run = [](const Tape& tape) { return run_tape(tape); };
};
EnumerateReport enumerate(const std::vector<Reference>& references,
                          const EnumerateOptions& options);

// For example "PASS 17 references, 402 boundaries, ...". `cells_text` has a line for each cell.
std::string text_of(const EnumerateReport& report);
std::string cells_text(const EnumerateReport& report);
// The failure, its place, and the tape that reproduces it.
std::string text_of(const BoundaryFailure& failure);

// Reads lines of the form "reference TAB fault TAB reason"; '#' begins a comment. Each names a
// fault that cannot apply to a reference.
struct BoundaryWaiver {
    std::string reference;  // "*": any
    std::string fault;
};
std::vector<BoundaryWaiver> boundary_waivers(const std::string& text);
// Cells in which a fault never applied and that are not waived, and waivers that are not needed.
std::vector<std::string> unmet(const EnumerateReport& report,
                               const std::vector<BoundaryWaiver>& waivers);

}  // namespace quorate::sim
