// The verbs of `quorate sim` that take one life, or the reference scenarios.
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <iostream>
#include <sstream>

#include "sim/enumerate/enumerate.hpp"
#include "sim/report/report.hpp"
#include "tools/simulator/life.hpp"
#include "tools/simulator/life_arguments.hpp"
#include "tools/simulator/verbs.hpp"
#include "tools/simulator/verdict.hpp"

namespace quorate::cli {
namespace {

struct RunArguments : LifeArguments {
    std::string scenario;
    std::string report;
    std::vector<std::string> lives;
    std::string reference = "scenarios/reference";
    bool pairs = false;
    bool cells = false;
    bool trace = false;
    bool story = false;
    bool twice = false;
    bool rewrite = false;
    unsigned jobs = processors();
};

Detail detail_for(const RunArguments& asked) {
    return asked.trace ? Detail::lanes : asked.story ? Detail::story : Detail::verdict;
}

Result<int> run(const RunArguments& asked) {
    if (!asked.scenario.empty()) {
        const auto text = text_in(asked.scenario);
        if (!text) return bad_input(asked.scenario + ": cannot be read");
        if (asked.rewrite) return rewrite_scenario(asked.scenario, *text);
        return live_scenario(*text, detail_for(asked), asked.report);
    }
    const auto tape = QUORATE_TRY(tape_of(asked));
    return live(tape, detail_for(asked), asked.twice ? Lives::twice : Lives::once, asked.report);
}

Result<int> shrink(const RunArguments& asked) {
    const auto tape = QUORATE_TRY(tape_of(asked));
    const auto begin = std::chrono::steady_clock::now();
    return reduced_by([&](const sim::ShrinkOptions& options) -> Result<void> {
        const auto shrunk = sim::shrink(tape, options);
        if (!shrunk) return bad_input("this simulation does not fail: there is nothing to reduce");
        const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begin;
        std::cout << (shrunk->verdict.ending == sim::Ending::crashed
                          ? sim::text_of(shrunk->tape, sim::text_of(shrunk->verdict))
                          : sim::as_scenario(shrunk->tape));
        std::cerr << shrunk->tape.episodes.size() << " of " << tape.episodes.size()
                  << " faults left after " << shrunk->lives << " simulations in " << took.count()
                  << " s" << (shrunk->minimal ? "" : "; not minimal: the run limit was reached")
                  << std::endl;
        return {};
    });
}

Result<void> explain_life(const RunArguments& asked) {
    const auto tape = QUORATE_TRY(tape_of(asked));
    std::cout << sim::explained(tape);
    return {};
}

// A life is named by its seed or by a file that holds it.
Result<sim::Tape> life_named(const RunArguments& asked, const std::string& name) {
    RunArguments one = asked;
    const bool seed = name.find_first_not_of("0123456789") == name.npos;
    if (seed)
        one.seed = std::strtoull(name.c_str(), nullptr, 10);
    else
        one.tape = name;
    return tape_of(one);
}

Result<void> diff(const RunArguments& asked) {
    const sim::Tape a = QUORATE_TRY(life_named(asked, asked.lives.at(0)));
    const sim::Tape b = QUORATE_TRY(life_named(asked, asked.lives.at(1)));
    const std::string difference = sim::first_difference(a, b);
    std::cout << (difference.empty() ? "the simulations are identical\n" : difference);
    return {};
}

// The file itself, or all .scn files of a folder, sorted by name.
std::vector<std::filesystem::path> references_in(const std::string& path) {
    std::vector<std::filesystem::path> files;
    std::error_code error;
    if (!std::filesystem::is_directory(path, error)) return {path};
    for (const auto& entry : std::filesystem::directory_iterator(path, error))
        if (entry.path().extension() == ".scn") files.push_back(entry.path());
    std::sort(files.begin(), files.end());
    return files;
}

Result<std::vector<sim::Reference>> references_of(const RunArguments& asked) {
    std::vector<sim::Reference> references;
    for (const std::filesystem::path& file : references_in(asked.reference)) {
        std::string why = "cannot be read";
        const auto text = text_in(file);
        auto one = text ? sim::reference_of(file.stem(), *text, why) : std::nullopt;
        if (!one) return bad_input(why, file);
        references.push_back(std::move(*one));
    }
    if (!references.empty()) return references;
    return bad_input("no reference scenario found; specify a file or a folder", asked.reference);
}

Result<sim::EnumerateOptions> boundaries_asked(const RunArguments& asked) {
    sim::EnumerateOptions options;
    options.pairs = asked.pairs;
    options.jobs = asked.jobs;
    std::istringstream in(asked.faults);
    for (std::string name; std::getline(in, name, ',');) {
        options.faults.push_back(sim::boundary_fault(name));
        if (options.faults.back() != nullptr) continue;
        std::string known;
        for (const sim::BoundaryFault& one : sim::boundary_faults())
            known += std::string(known.empty() ? "" : ", ") + one.name;
        return bad_input("--faults: \"" + name + "\" is not one of " + known);
    }
    return options;
}

Result<int> enumerate(const RunArguments& asked) {
    const auto options = QUORATE_TRY(boundaries_asked(asked));
    const auto references = QUORATE_TRY(references_of(asked));
    const sim::EnumerateReport report = sim::enumerate(references, options);
    std::cout << text_of(report) << '\n';
    if (asked.cells) std::cout << cells_text(report);
    for (const sim::BoundaryFailure& failure : report.failures)
        std::cout << text_of(failure);
    std::cout.flush();
    return report.exit_code();
}

// The product does not contain the seeded mistakes: they are in a program that only a developer's
// build directory has.
Result<void> mutants(const std::string& scenarios) {
    std::error_code error;
    const std::filesystem::path self = std::filesystem::read_symlink("/proc/self/exe", error);
    const std::filesystem::path build = self.parent_path().parent_path().parent_path();
    const std::string program = build / "tests/mutants/quorate-mutants";
    if (error || ::access(program.c_str(), X_OK) != 0)
        return bad_input(
            "the mutants are not built; in a checkout run: ninja -C build "
            "tests/mutants/quorate-mutants");
    ::execl(program.c_str(), program.c_str(), "--scenarios", scenarios.c_str(), "--jobs", "2",
            nullptr);
    return failure_of(FailureCause::other, program + " cannot be run");
}

}  // namespace

void add_sim_verbs(const Verb& program) {
    auto asked = std::make_shared<RunArguments>();
    const auto add_which = [&](const Verb& of) {
        of.add_option("--seed", asked->seed,
                      "random seed; the same seed gives the same simulation");
        of.add_option("--tape", asked->tape, "replay the simulation in this file")
            .excludes({"--seed"});
        asked->add_options(of);
    };
    const Verb one =
        program.add_verb("run", "runs one simulation with faults, from a seed or a file");
    add_which(one);
    one.add_option("--scenario", asked->scenario, "a scenario file with expectations")
        .excludes({"--seed", "--tape"});
    one.add_flag("--rewrite", asked->rewrite, "writes the actual result into the scenario file")
        .needs("--scenario");
    one.add_flag("--trace", asked->trace, "prints a trace in columns, one line per transition");
    one.add_flag("--story", asked->story, "describes every decision in words")
        .excludes({"--trace"});
    one.add_flag("--check-determinism", asked->twice,
                 "runs the simulation twice and prints any difference")
        .excludes({"--trace", "--story", "--scenario"});
    one.add_option("--report", asked->report, "writes the simulation to this file as an HTML page")
        .excludes({"--trace", "--story", "--rewrite", "--check-determinism"});
    one.runs_with_status([asked] { return run(*asked); });
    const Verb less =
        program.add_verb("shrink", "reduces a failing simulation to as few faults as possible");
    add_which(less);
    less.runs_with_status([asked] { return shrink(*asked); });
    add_swarm_verbs(program);
    auto scenarios = std::make_shared<std::string>("scenarios");
    const Verb mistakes = program.add_verb(
        "mutants", "checks that deliberately injected bugs are detected (for developers)");
    mistakes.add_option("--scenarios", *scenarios, "folder of the .scn files")
        .existing_directory()
        .show_default();
    mistakes.runs([scenarios] { return mutants(*scenarios); });
    const Verb every = program.add_verb(
        "enumerate", "runs short reference scenarios, injecting each fault at each command");
    every.add_option("--reference", asked->reference, "reference scenario, or a folder of them")
        .show_default();
    every.add_option("--faults", asked->faults,
                     "only these faults, such as agent-dies,answer-lost");
    every.add_flag("--pairs", asked->pairs, "also injects a second fault after the first");
    every.add_flag("--cells", asked->cells, "prints the outcome of each fault");
    every.add_option("--jobs", asked->jobs, "number of parallel simulations").in_range(1U, 256U);
    every.runs_with_status([asked] { return enumerate(*asked); });
    const Verb why =
        program.add_verb("explain", "shows which guarantee was violated and what each agent knew");
    add_which(why);
    why.runs([asked] { return explain_life(*asked); });
    const Verb two = program.add_verb("diff", "shows where two simulations diverge");
    two.add_option("LIFE", asked->lives, "two seeds or files").required().values(2);
    two.runs([asked] { return diff(*asked); });
    add_migrations(program);
    add_lock_outs(program);
    add_kubeadm_lives(program);
    add_backups(program);
    add_xv(program);
}

}  // namespace quorate::cli
