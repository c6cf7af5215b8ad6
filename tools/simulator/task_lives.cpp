// quorate sim migrations, backups, lock-outs and kubeadm: simulated lives of what runs outside of
// the agents, with faults.
#include <iostream>

#include "sim/backup/life.hpp"
#include "sim/kubeadm/life.hpp"
#include "sim/lock_out/life.hpp"
#include "sim/migration/life.hpp"
#include "tools/simulator/swarm.hpp"
#include "tools/simulator/verbs.hpp"

namespace quorate::cli {
namespace {

template <class Live>
Result<void> live_seeds(const std::string& range, const Live& live) {
    const auto seeds = parse_seeds(range);
    if (!seeds) return bad_input("--seeds: \"" + range + "\" is not a range such as 1..20000");
    const auto [first, last] = *seeds;
    for (std::uint64_t seed = first;; ++seed) {
        const auto life = live(seed);
        if (!life.broken.empty()) {
            std::cout << "FAIL seed=" << seed << " " << life.broken << "\n" << life.story;
            return already_printed(FailureCause::other);
        }
        if (seed != last) continue;
        std::cout << "PASS seeds=" << range << "\n" << (first == last ? life.story : "");
        return {};
    }
}

template <class Live>
void add_lives(const Verb& verb, const char* default_seeds, const Live& live) {
    auto seeds = std::make_shared<std::string>(default_seeds);
    verb.add_option("--seeds", *seeds, "range of seeds; 7..7 prints each step of seed 7")
        .show_default();
    verb.runs([seeds, live] { return live_seeds(*seeds, live); });
}

}  // namespace

void add_migrations(const Verb& program) {
    add_lives(program.add_verb("migrations", "simulates migrations from kine under faults"),
              "1..20000", [](std::uint64_t seed) { return sim::live_migration(seed); });
}

void add_backups(const Verb& program) {
    add_lives(program.add_verb("backups", "simulates continuous backups to a store with faults"),
              "1..2000", [](std::uint64_t seed) { return sim::live_backup(seed); });
}

void add_lock_outs(const Verb& program) {
    add_lives(program.add_verb("lock-outs", "simulates servers that lock out a thief, with faults"),
              "1..2000", sim::live_lock_out);
}

void add_kubeadm_lives(const Verb& program) {
    add_lives(
        program.add_verb("kubeadm", "simulates adoptions of kubeadm's static pods, with faults"),
        "1..20000", sim::live_kubeadm);
}

}  // namespace quorate::cli
