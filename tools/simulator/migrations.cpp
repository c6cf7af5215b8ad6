// quorate sim migrations: simulated migrations from kine, with faults.
#include <iostream>

#include "sim/migration/life.hpp"
#include "tools/simulator/swarm.hpp"
#include "tools/simulator/verbs.hpp"

namespace quorate::cli {
namespace {

Exit live_migrations(const std::string& range) {
    const auto seeds = parse_seeds(range);
    if (!seeds)
        return fail(Exit::usage, "--seeds: \"" + range + "\" is not a range such as 1..20000");
    const auto [first, last] = *seeds;
    for (std::uint64_t seed = first;; ++seed) {
        const sim::MigrationLife life = sim::live_migration(seed);
        if (!life.broken.empty()) {
            std::cout << "FAIL seed=" << seed << " " << life.broken << "\n" << life.story;
            return Exit::failed;
        }
        if (seed != last) continue;
        std::cout << "PASS seeds=" << range << "\n" << (first == last ? life.story : "");
        return Exit::ok;
    }
}

}  // namespace

void add_migrations(const Verb& program) {
    auto seeds = std::make_shared<std::string>("1..20000");
    const Verb verb = program.add_verb("migrations", "simulates migrations from kine under faults");
    verb.add_option("--seeds", *seeds, "range of seeds; 7..7 prints each step of seed 7")
        .show_default();
    verb.runs([seeds] { return live_migrations(*seeds); });
}

}  // namespace quorate::cli
