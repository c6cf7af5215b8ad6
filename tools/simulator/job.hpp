// A swarm that is spread over the pods of a Kubernetes Job. Each pod lives one part of the seeds
// and prints a report, which `gather` finds in the pods' logs. Pure.
#pragma once

#include <cstdint>
#include <istream>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/oracles/excuses.hpp"

namespace quorate::cli {

inline constexpr unsigned job_pods_max = 10'000;

struct SeedRange {
    std::uint64_t first = 0;
    std::uint64_t last = 0;
    bool operator==(const SeedRange&) const = default;
};

struct JobPart {
    unsigned index = 0;
    unsigned count = 1;
};

// Parses "2/8"; nullopt: not of this form, or there is no such part.
std::optional<JobPart> parse_part(const std::string& text);
// Parts differ by one seed at most. There must be a seed for each.
SeedRange seeds_of(JobPart part, SeedRange all);

// In JSON, for kubectl apply. `swarm`: the options of `quorate sim swarm`, with --seeds.
std::string job_manifest(const std::string& image, unsigned pods,
                         const std::vector<std::string>& swarm);

struct PartReport {
    JobPart part;
    std::string job;  // equal in all parts of a Job: its options and the simulator's commit
    std::uint64_t lives = 0;
    int exit_code = 0;
    std::vector<std::string> failures = {};             // a line for each life
    std::map<std::string, std::string> scenarios = {};  // reduced failures, by their file names
    std::vector<std::string> gaps = {};                 // a line for each life
    sim::ExcuseTally excuses = {};
};
std::string line_of(const PartReport& report);

struct Gathered {
    PartReport sum;                 // with the exit code of the gravest failure
    std::vector<unsigned> missing;  // the parts without a report
    std::string trouble;            // not empty: the logs are not those of one Job
};
// Skips all other lines. A pod that ran twice counts once.
Gathered gather(std::istream& logs);

}  // namespace quorate::cli
