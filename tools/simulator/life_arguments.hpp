// What the verbs of `quorate sim` share: the options that choose a life, and its reduction.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "sim/run/run.hpp"
#include "sim/shrink/shrink.hpp"
#include "tools/cli/command_line.hpp"

namespace quorate::cli {

struct LifeArguments {
    std::uint64_t seed = 1;
    std::string tape;  // a file, instead of the seed
    Duration until;
    std::string etcd;
    std::string faults;
    std::uint32_t replicas = 0;  // 0: the seed decides
    bool servers = false;
    bool adopts = false;
    bool grows = false;
    bool idles = false;
    bool is_in_vcluster = false;
    bool asks_first = false;
    bool has_sites = false;
    bool has_tiebreak = false;

    // All but the seed and the tape.
    void add_options(const Verb& verb);
};

Result<sim::RunOptions> options_of(const LifeArguments& asked);
Result<sim::Tape> tape_of(const LifeArguments& asked);

// nullopt: the file cannot be read.
std::optional<std::string> text_in(const std::string& file);

unsigned processors();

// A life may crash the process during the reduction. Then it starts again, with a process for each
// life. Prints its failure, and returns the exit code.
int reduced_by(const std::function<Result<void>(const sim::ShrinkOptions&)>& reduce);

}  // namespace quorate::cli
