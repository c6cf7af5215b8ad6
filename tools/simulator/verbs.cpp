#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iostream>
#include <iterator>
#include <set>
#include <sstream>
#include <thread>

#include "core/base/limits.hpp"
#include "core/rules/etcd_versions.hpp"
#include "sim/enumerate/enumerate.hpp"
#include "sim/report/report.hpp"
#include "sim/run/run.hpp"
#include "sim/shrink/shrink.hpp"
#include "tools/cli/commit.hpp"
#include "tools/cli/duration.hpp"
#include "tools/simulator/apart.hpp"
#include "tools/simulator/job.hpp"
#include "tools/simulator/life.hpp"
#include "tools/simulator/swarm.hpp"
#include "tools/simulator/verbs.hpp"
#include "tools/simulator/verdict.hpp"

namespace quorate::cli {
namespace {

// docs/reference/commands.md#exit-codes; failures of simulated lives have 10 to 15.
constexpr auto simulator_fault = static_cast<Exit>(14);

struct Asked {
    std::uint64_t seed = 1;
    std::string until;
    std::string tape;
    std::string scenario;
    std::string etcd;
    std::string faults;
    std::string bundles;
    std::string waivers;
    std::string report;
    std::vector<std::string> lives;
    std::string reference = "scenarios/reference";
    bool pairs = false;
    bool cells = false;
    bool servers = false;
    bool adopts = false;
    bool grows = false;
    std::uint32_t replicas = 0;
    bool trace = false;
    bool story = false;
    bool twice = false;
    bool rewrite = false;
    std::string seeds;
    std::string part;
    std::string image;
    unsigned pods = 10;
    double minutes = 0;
    unsigned jobs = std::max(1U, std::thread::hardware_concurrency());
};

// "3.6" is the newest release of that line that the simulator has a model of.
std::optional<Version> simulated(const std::string& line) {
    const Version wanted = parse_version(line);
    std::optional<Version> found;
    for (const Version& one : sim::simulated_versions()) {
        const bool same_line = one.major == wanted.major && one.minor == wanted.minor;
        if (same_line && (wanted.patch == 0 || wanted.patch == one.patch)) found = one;
    }
    return found;
}

// nullopt: an option is invalid, and the error was printed.
std::optional<sim::RunOptions> options_of(const Asked& asked) {
    sim::RunOptions options;
    options.seed = asked.seed;
    options.replicas = asked.replicas;
    if (asked.servers) options.place = sim::PlaceKind::servers;
    options.adopts = asked.adopts;
    options.grows = asked.grows;
    const auto no = [](const std::string& why) {
        fail(Exit::usage, why);
        return std::nullopt;
    };
    if (!asked.until.empty()) {
        const auto until = duration_of("--until", asked.until);
        if (!until) return std::nullopt;
        options.until = *until;
    }
    if (!asked.etcd.empty()) {
        options.version = simulated(asked.etcd);
        if (!options.version)
            return no("--etcd: \"" + asked.etcd + "\" is not 3.4, 3.5, 3.6 or 3.7");
    }
    if (!asked.faults.empty()) {
        std::string unknown;
        const auto faults = sim::parse_faults(asked.faults, unknown);
        if (!faults)
            return no("--faults: \"" + unknown +
                      "\" is neither a fault nor a fault family; example: " + "wipe,network");
        options.faults = *faults;
    }
    return options;
}

std::optional<std::string> text_in(const std::string& file) {
    std::ifstream in(file);
    if (!in) return std::nullopt;
    return std::string(std::istreambuf_iterator<char>(in), {});
}

// The requested life: from a seed or from a file. nullopt: the error was printed.
std::optional<sim::Tape> tape_of(const Asked& asked) {
    if (asked.tape.empty()) {
        const auto options = options_of(asked);
        if (!options) return std::nullopt;
        return sim::draw_tape(*options);
    }
    const auto text = text_in(asked.tape);
    if (!text) {
        fail(Exit::usage, asked.tape + ": cannot be read");
        return std::nullopt;
    }
    std::string why;
    auto tape = sim::parse_tape(*text, why);
    if (!tape) fail(Exit::usage, asked.tape + ": " + why);
    return tape;
}

Detail detail_for(const Asked& asked) {
    return asked.trace ? Detail::lanes : asked.story ? Detail::story : Detail::verdict;
}

Exit run(const Asked& asked) {
    if (!asked.scenario.empty()) {
        const auto text = text_in(asked.scenario);
        if (!text) return fail(Exit::usage, asked.scenario + ": cannot be read");
        if (asked.rewrite) return rewrite_scenario(asked.scenario, *text);
        return live_scenario(*text, detail_for(asked), asked.report);
    }
    const auto tape = tape_of(asked);
    if (!tape) return Exit::usage;
    return live(*tape, detail_for(asked), asked.twice ? Lives::twice : Lives::once, asked.report);
}

// A life may crash the process during the reduction. Then it starts again, with a process for each
// life.
Exit reduced_by(const std::function<Exit(const sim::ShrinkOptions&)>& reduce) {
    const auto exit = do_apart([&] { return static_cast<int>(reduce({})); });
    return exit ? static_cast<Exit>(*exit) : reduce({.run = run_apart});
}

Exit shrink(const Asked& asked) {
    const auto tape = tape_of(asked);
    if (!tape) return Exit::usage;
    const auto begin = std::chrono::steady_clock::now();
    return reduced_by([&](const sim::ShrinkOptions& options) {
        const auto shrunk = sim::shrink(*tape, options);
        if (!shrunk)
            return fail(Exit::usage, "this simulation does not fail: there is nothing to reduce");
        const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begin;
        std::cout << (shrunk->verdict.ending == sim::Ending::crashed
                          ? sim::text_of(shrunk->tape, sim::text_of(shrunk->verdict))
                          : sim::as_scenario(shrunk->tape));
        std::cerr << shrunk->tape.episodes.size() << " of " << tape->episodes.size()
                  << " faults left after " << shrunk->lives << " simulations in " << took.count()
                  << " s" << (shrunk->minimal ? "" : "; not minimal: the run limit was reached")
                  << std::endl;
        return Exit::ok;
    });
}

std::atomic<bool> stop = false;

// Prints each failure, and a line of progress once a second, on stderr.
class Progress {
  public:
    void operator()(const SwarmReport& report, const sim::RunVerdict& verdict) {
        if (!verdict.good()) std::cerr << sim::text_of(verdict) << std::endl;
        const auto now = Clock::now();
        if (now < shown_ + std::chrono::seconds(1)) return;
        shown_ = now;
        const std::chrono::duration<double> took = now - begin_;
        std::cerr << progress_line(report, took.count(), report.coverage.cells() - cells_)
                  << std::endl;
        cells_ = report.coverage.cells();
    }

  private:
    using Clock = std::chrono::steady_clock;
    std::size_t cells_ = 0;
    Clock::time_point begin_ = Clock::now();
    Clock::time_point shown_ = begin_;
};

// nullopt: the arguments are invalid, and the error was printed.
std::optional<SwarmReport> run_many(const Asked& asked) {
    const auto life = options_of(asked);
    if (!life) return std::nullopt;
    SwarmOptions options;
    options.life = *life;
    options.jobs = asked.jobs;
    if (!asked.seeds.empty()) {
        const auto seeds = parse_seeds(asked.seeds);
        if (!seeds) {
            fail(Exit::usage, "--seeds: \"" + asked.seeds + "\" is not a range such as 1..20000");
            return std::nullopt;
        }
        options.first = seeds->first;
        options.last = seeds->second;
    } else if (asked.minutes <= 0) {
        fail(Exit::usage, "specify --seeds A..B or --minutes M");
        return std::nullopt;
    }
    // Ctrl-C ends the swarm and keeps what it has found.
    std::signal(SIGINT, [](int) { stop = true; });
    const auto begin = std::chrono::steady_clock::now();
    Progress progress;
    return run_swarm(options, stop, [&](const SwarmReport& so_far, const sim::RunVerdict& verdict) {
        progress(so_far, verdict);
        const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begin;
        if (asked.minutes > 0 && took.count() >= asked.minutes * 60) stop = true;
    });
}

Exit keep_failure(const std::filesystem::path& folder, const std::string& name,
                  const std::string& scenario) {
    const std::string file = folder / name;
    std::error_code error;  // the write fails then
    std::filesystem::create_directories(folder, error);
    if (!(std::ofstream(file) << scenario << std::flush))
        return fail(Exit::failed, file + ": cannot be written");
    std::cout << file
              << ": is reduced to the faults that matter; quorate sim run --tape replays it\n";
    return Exit::ok;
}

// Writes a file such as "S5-seed-24258.scn"; none when the life does not fail again.
Exit write_bundle(const Asked& asked, const sim::RunVerdict& verdict, const sim::Tape& tape,
                  const sim::ShrinkOptions& options) {
    const auto shrunk = sim::shrink(tape, options);
    if (!shrunk) return Exit::ok;
    return keep_failure(asked.bundles,
                        verdict.broken() + "-seed-" + std::to_string(verdict.seed) + ".scn",
                        shrunk->verdict.ending == sim::Ending::crashed
                            ? sim::bundle_of_crash(tape, shrunk->tape, shrunk->verdict, release())
                            : sim::bundle(tape, shrunk->tape, release()));
}

// One bundle for each distinct failure, not for each life that shows it.
void write_bundles(const Asked& asked, const SwarmReport& report) {
    std::set<std::string> known;
    for (const sim::RunVerdict& verdict : report.failures) {
        if (!known.insert(verdict.signature()).second) continue;
        Asked one = asked;
        one.seed = verdict.seed;
        const auto tape = tape_of(one);
        if (!tape) continue;
        static_cast<void>(reduced_by([&](const sim::ShrinkOptions& options) {
            return write_bundle(asked, verdict, *tape, options);
        }));
    }
}

// The options that choose the lives of a swarm, as they are typed.
std::vector<std::string> swarm_words(const Asked& asked) {
    std::vector<std::string> words;
    for (const auto& [option, value] :
         {std::pair("--seeds", asked.seeds), std::pair("--until", asked.until),
          std::pair("--etcd", asked.etcd), std::pair("--faults", asked.faults),
          std::pair("--replicas", asked.replicas == 0 ? "" : std::to_string(asked.replicas))})
        if (!value.empty()) words.insert(words.end(), {option, value});
    for (const auto& [flag, is_set] :
         {std::pair("--servers", asked.servers), std::pair("--adopting", asked.adopts),
          std::pair("--growing", asked.grows)})
        if (is_set) words.emplace_back(flag);
    return words;
}

// nullopt: the error was printed.
std::optional<SeedRange> seeds_for(const Asked& asked, unsigned pods) {
    const auto seeds = parse_seeds(asked.seeds);
    if (seeds && seeds->second - seeds->first >= pods - 1)
        return SeedRange{seeds->first, seeds->second};
    fail(Exit::usage, "--seeds: \"" + asked.seeds +
                          "\" is not a range such as 1..20000 with a seed for each of " +
                          std::to_string(pods) + " pods");
    return std::nullopt;
}

Exit print_job(const Asked& asked) {
    if (!options_of(asked) || !seeds_for(asked, asked.pods)) return Exit::usage;
    std::cout << job_manifest(asked.image, asked.pods, swarm_words(asked)) << std::flush;
    return Exit::ok;
}

// Succeeds also if lives fail, because Kubernetes would only run them again.
Exit live_part(Asked asked) {
    const auto part = parse_part(asked.part);
    if (!part) return fail(Exit::usage, "--part: \"" + asked.part + "\" is not a part such as 0/8");
    const auto all = seeds_for(asked, part->count);
    if (!all) return Exit::usage;
    PartReport own{*part, std::string("commit ") + commit()};
    for (const std::string& word : swarm_words(asked))
        own.job += " " + word;
    const SeedRange seeds = seeds_of(*part, *all);
    asked.seeds = std::to_string(seeds.first) + ".." + std::to_string(seeds.last);
    const auto report = run_many(asked);
    if (!report) return Exit::usage;
    if (stop) return fail(Exit::failed, "interrupted before all seeds of this part were run");
    own.lives = report->lives;
    own.exit_code = report->exit_code();
    for (const sim::RunVerdict& failure : report->failures)
        own.failures.push_back(sim::text_of(failure));
    if (!asked.bundles.empty()) write_bundles(asked, *report);
    std::error_code none;  // without failures there is no folder
    for (const auto& file : std::filesystem::directory_iterator(asked.bundles, none))
        own.scenarios[file.path().filename()] = text_in(file.path()).value_or("");
    std::cout << line_of(own) << std::flush;
    return Exit::ok;
}

Exit gather_parts(const Asked& asked) {
    const auto [sum, missing, trouble] = gather(std::cin);
    if (!trouble.empty())
        return fail(Exit::usage, "stdin: " + trouble +
                                     "; give it the output of kubectl logs --selector "
                                     "job-name=quorate-sim --tail=-1 once the Job is complete");
    const char* outcome = sum.exit_code != 0 ? "FAIL" : missing.empty() ? "PASS" : "UNFINISHED";
    std::cout << outcome << " seeds=" << sum.lives << " failed=" << sum.failures.size()
              << " pods=" << sum.part.count - missing.size() << "\n"
              << sum.job << "\n";
    for (const std::string& failure : sum.failures)
        std::cout << failure << "\n";
    for (const auto& [name, scenario] : sum.scenarios)
        if (const Exit kept =
                keep_failure(asked.bundles.empty() ? "failures" : asked.bundles, name, scenario);
            kept != Exit::ok)
            return kept;
    std::cout.flush();
    if (!missing.empty())
        fail(Exit::failed, std::to_string(missing.size()) + " of " +
                               std::to_string(sum.part.count) +
                               " pods have not reported, the first is that of index " +
                               std::to_string(missing.front()) + "; see kubectl get pods");
    return sum.exit_code == 0 && !missing.empty() ? Exit::failed : static_cast<Exit>(sum.exit_code);
}

Exit swarm(const Asked& asked) {
    if (!asked.part.empty()) return live_part(asked);
    const auto begin = std::chrono::steady_clock::now();
    const auto report = run_many(asked);
    if (!report) return Exit::usage;
    const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begin;
    std::cout << verdict_line(*report, took.count()) << "\n";
    for (const sim::RunVerdict& failure : report->failures)
        std::cout << sim::text_of(failure) << "\n";
    std::cout << text_of(*report) << std::flush;
    if (!asked.bundles.empty()) write_bundles(asked, *report);
    return static_cast<Exit>(report->exit_code());
}

// Each line is a name and a reason, such as "H25 reason"; '#' begins a comment. The name is the
// text up to the first tab, or the first word.
std::vector<std::string> waivers_in(const std::string& text) {
    std::vector<std::string> names;
    std::istringstream in(text);
    for (std::string line; std::getline(in, line);) {
        if (line.empty() || line.front() == '#') continue;
        const std::size_t tab = line.find('\t');
        names.push_back(line.substr(0, tab != line.npos ? tab : line.find(' ')));
    }
    return names;
}

Exit coverage(const Asked& asked) {
    std::vector<std::string> waived;
    if (!asked.waivers.empty()) {
        const auto text = text_in(asked.waivers);
        if (!text) return fail(Exit::usage, asked.waivers + ": cannot be read");
        waived = waivers_in(*text);
    }
    const auto report = run_many(asked);
    if (!report) return Exit::usage;
    const sim::CoverageReport met = sim::report_of(report->coverage, waived);
    std::cout << (met.never.empty() ? "PASS " : "FAIL ") << report->coverage.cells()
              << " distinct cases covered in " << report->lives << " simulations, "
              << met.never.size() << " required cases missing\n"
              << met.text
              << "faults: times requested, times applied and, for lasting faults, times they had "
                 "an effect:\n";
    for (std::size_t i = 0; i < sim::faults_count; ++i) {
        const auto& kind = sim::kind_of(static_cast<sim::Fault>(i));
        const auto& count = report->injected[i];
        std::cout << "  " << kind.verb << ": " << count.asked << ", " << count.took
                  << (count.felt == 0 ? "" : ", " + std::to_string(count.felt))
                  << (count.took == 0 ? "  <- never" : "") << '\n';
    }
    if (!report->failures.empty()) return static_cast<Exit>(report->exit_code());
    return met.never.empty() ? Exit::ok : simulator_fault;
}

Exit explain_life(const Asked& asked) {
    const auto tape = tape_of(asked);
    if (!tape) return Exit::usage;
    std::cout << sim::explained(*tape);
    return Exit::ok;
}

// A life is named by its seed or by a file that holds it.
std::optional<sim::Tape> life_named(const Asked& asked, const std::string& name) {
    Asked one = asked;
    const bool seed = name.find_first_not_of("0123456789") == name.npos;
    if (seed)
        one.seed = std::strtoull(name.c_str(), nullptr, 10);
    else
        one.tape = name;
    return tape_of(one);
}

Exit diff(const Asked& asked) {
    const auto a = life_named(asked, asked.lives.at(0));
    const auto b = a ? life_named(asked, asked.lives.at(1)) : std::nullopt;
    if (!a || !b) return Exit::usage;
    const std::string difference = sim::first_difference(*a, *b);
    std::cout << (difference.empty() ? "the simulations are identical\n" : difference);
    return Exit::ok;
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

// nullopt: the arguments are invalid, and the error was printed.
std::optional<std::vector<sim::Reference>> references_of(const Asked& asked) {
    std::vector<sim::Reference> references;
    for (const std::filesystem::path& file : references_in(asked.reference)) {
        std::string why = "cannot be read";
        const auto text = text_in(file);
        auto one = text ? sim::reference_of(file.stem(), *text, why) : std::nullopt;
        if (!one) {
            fail(Exit::usage, file.string() + ": " + why);
            return std::nullopt;
        }
        references.push_back(std::move(*one));
    }
    if (!references.empty()) return references;
    fail(Exit::usage,
         asked.reference + ": no reference scenario found; specify a file or a folder");
    return std::nullopt;
}

std::optional<sim::EnumerateOptions> boundaries_asked(const Asked& asked) {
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
        fail(Exit::usage, "--faults: \"" + name + "\" is not one of " + known);
        return std::nullopt;
    }
    return options;
}

Exit enumerate(const Asked& asked) {
    const auto options = boundaries_asked(asked);
    const auto references = options ? references_of(asked) : std::nullopt;
    if (!references) return Exit::usage;
    const sim::EnumerateReport report = sim::enumerate(*references, *options);
    std::cout << text_of(report) << '\n';
    if (asked.cells) std::cout << cells_text(report);
    for (const sim::BoundaryFailure& failure : report.failures)
        std::cout << text_of(failure);
    std::cout.flush();
    return static_cast<Exit>(report.exit_code());
}

// The product does not contain the seeded mistakes: they are in a program that only a developer's
// build directory has.
Exit mutants(const std::string& scenarios) {
    std::error_code error;
    const std::filesystem::path self = std::filesystem::read_symlink("/proc/self/exe", error);
    const std::filesystem::path build = self.parent_path().parent_path().parent_path();
    const std::string program = build / "tests/mutants/quorate-mutants";
    if (error || ::access(program.c_str(), X_OK) != 0)
        return fail(Exit::usage,
                    "the mutants are not built; in a checkout run: ninja -C build "
                    "tests/mutants/quorate-mutants");
    ::execl(program.c_str(), program.c_str(), "--scenarios", scenarios.c_str(), "--jobs", "2",
            nullptr);
    return fail(Exit::failed, program + " cannot be run");
}

}  // namespace

void add_sim_verbs(const Verb& program) {
    auto asked = std::make_shared<Asked>();
    const auto add_life = [&](const Verb& of) {
        of.add_option("--until", asked->until, "simulated time to run for, such as 300s");
        of.add_option("--replicas", asked->replicas,
                      "number of replicas; default: derived from the seed")
            .in_range(1U, limits::replicas_max);
        of.add_option("--etcd", asked->etcd,
                      "3.4, 3.5, 3.6 or 3.7; default: derived from the seed");
        of.add_option("--faults", asked->faults, "only these faults, such as wipe,network");
        of.add_flag("--servers", asked->servers,
                    "no host keeps the record; the agents agree on it");
        of.add_flag("--adopting", asked->adopts, "lives that take over an etcd that runs");
        of.add_flag("--growing", asked->grows, "a client that never compacts writes in every life");
    };
    const auto add_which = [&](const Verb& of) {
        of.add_option("--seed", asked->seed,
                      "random seed; the same seed gives the same simulation");
        of.add_option("--tape", asked->tape, "replay the simulation in this file")
            .excludes({"--seed"});
        add_life(of);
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
    one.runs([asked] { return run(*asked); });
    const Verb less =
        program.add_verb("shrink", "reduces a failing simulation to as few faults as possible");
    add_which(less);
    less.runs([asked] { return shrink(*asked); });
    const Verb many = program.add_verb("swarm", "runs many simulations");
    many.add_option("--seeds", asked->seeds, "range of seeds, such as 1..20000");
    many.add_option("--minutes", asked->minutes, "how long to run");
    many.add_option("--jobs", asked->jobs, "number of parallel simulations")
        .show_default()
        .in_range(1U, 256U);
    add_life(many);
    many.add_option("--failures", asked->bundles, "folder for a report on each failure");
    many.add_option("--part", asked->part, "for a pod of `job`: its part of the seeds, such as 0/8")
        .needs("--seeds")
        .excludes({"--minutes"});
    many.runs([asked] { return swarm(*asked); });
    const Verb job = program.add_verb("job", "prints a Kubernetes Job that runs a swarm in pods");
    job.add_option("--image", asked->image, "the simulator's image").required();
    job.add_option("--seeds", asked->seeds, "range of seeds, such as 1..20000").required();
    job.add_option("--pods", asked->pods, "number of pods; each uses one processor")
        .show_default()
        .in_range(1U, job_pods_max);
    add_life(job);
    job.runs([asked] { return print_job(*asked); });
    const Verb logs =
        program.add_verb("gather", "reads that Job's logs from stdin, and sums them up");
    logs.add_option("--failures", asked->bundles,
                    "folder for a report on each failure; default: failures");
    logs.runs([asked] { return gather_parts(*asked); });
    auto scenarios = std::make_shared<std::string>("scenarios");
    const Verb mistakes = program.add_verb(
        "mutants", "checks that deliberately injected bugs are detected (for developers)");
    mistakes.add_option("--scenarios", *scenarios, "folder of the .scn files")
        .existing_directory()
        .show_default();
    mistakes.runs([scenarios] { return mutants(*scenarios); });
    const Verb cells =
        program.add_verb("coverage", "reports what the simulations cover and what they miss");
    cells.add_option("--seeds", asked->seeds, "range of seeds, such as 1..20000");
    cells.add_option("--minutes", asked->minutes, "how long to run");
    cells.add_option("--jobs", asked->jobs, "number of parallel simulations").in_range(1U, 256U);
    cells.add_option("--waivers", asked->waivers, "file that lists what cannot be covered");
    add_life(cells);
    cells.runs([asked] { return coverage(*asked); });
    const Verb every = program.add_verb(
        "enumerate", "runs short reference scenarios, injecting each fault at each command");
    every.add_option("--reference", asked->reference, "reference scenario, or a folder of them")
        .show_default();
    every.add_option("--faults", asked->faults,
                     "only these faults, such as agent-dies,answer-lost");
    every.add_flag("--pairs", asked->pairs, "also injects a second fault after the first");
    every.add_flag("--cells", asked->cells, "prints the outcome of each fault");
    every.add_option("--jobs", asked->jobs, "number of parallel simulations").in_range(1U, 256U);
    every.runs([asked] { return enumerate(*asked); });
    const Verb why =
        program.add_verb("explain", "shows which guarantee was violated and what each agent knew");
    add_which(why);
    why.runs([asked] { return explain_life(*asked); });
    const Verb two = program.add_verb("diff", "shows where two simulations diverge");
    two.add_option("LIFE", asked->lives, "two seeds or files").required().values(2);
    two.runs([asked] { return diff(*asked); });
    add_migrations(program);
    add_backups(program);
    add_xv(program);
}

}  // namespace quorate::cli
