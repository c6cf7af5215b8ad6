// Runs seeds and scenarios with one seeded mistake switched on, until a property that is named for
// it reports it. A mutant that no property reports shows that an oracle is missing.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace quorate::mutants {

struct Mutant {
    std::string name;
    std::string mistake;
    std::string equivalent;  // why nothing can distinguish it from the right code; else empty
    std::string canary;      // a mistake in an oracle: with it this mutant is unreported ...
    std::string detector;    // ... by this id
    std::vector<std::string> killers;
    std::vector<std::string> scenarios;
    std::vector<std::string> boundaries;  // "wiped-follower agent-dies": reference and fault
    std::uint64_t seeds = 0;
    std::string place = {};               // of its seeds' lives: as in generate.py; empty for pods
    std::vector<std::string> known = {};  // lives that killed it before; they run first
};

const std::vector<Mutant>& all_mutants();

// A life that failed, reduced (sim/shrink).
struct Reduced {
    bool done = false;
    bool minimal = false;
    double processor_seconds = 0;
    std::uint64_t lives = 0;
    std::uint64_t episodes_left = 0;
    std::uint64_t replicas_left = 0;
};

struct Death {
    bool killed = false;
    std::string id;           // of the property that reported it
    std::string where;        // "seed 17", "seed 17 on servers", "repair/a.scn", a boundary case
    std::string what;         // the text of the report
    std::string others;       // ids that reported something but are not named for this mutant
    std::uint64_t seeds = 0;  // searched, the last one included; 0: a known life killed it
    double seconds = 0;
    Reduced reduced;
};

struct Search {
    std::string scenarios;  // folder of the corpus
    std::uint64_t first_seed = 1;
    unsigned jobs = 1;
    bool shrink = false;  // reduces the life of each seed that killed
};

// One death for each mutant, in the same order. Each mutant runs in a process of its own, so a
// crash is just another kind of death. `on_death` is called with each death.
std::vector<Death> search(const std::vector<Mutant>& mutants, const Search& how,
                          const std::function<void(const Mutant&, const Death&)>& on_death);

// Runs these lives and `seeds` seeds without any mistake. Nothing may be killed.
Death control(const std::vector<std::string>& lives, std::uint64_t seeds, const Search& how);

}  // namespace quorate::mutants
