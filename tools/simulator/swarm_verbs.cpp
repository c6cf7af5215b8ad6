// The verbs of `quorate sim` that run many lives: here, or spread over the pods of a Job.
#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <set>
#include <sstream>

#include "sim/report/report.hpp"
#include "tools/cli/commit.hpp"
#include "tools/simulator/job.hpp"
#include "tools/simulator/life_arguments.hpp"
#include "tools/simulator/swarm.hpp"
#include "tools/simulator/verbs.hpp"
#include "tools/simulator/verdict.hpp"

namespace quorate::cli {
namespace {

// docs/reference/commands.md#exit-codes; failures of simulated lives have 10 to 15.
constexpr int simulator_fault = 14;

struct SwarmArguments : LifeArguments {
    std::string seeds;
    double minutes = 0;
    unsigned jobs = processors();
    std::string failures;  // a folder
    std::string waivers;
    std::string part;
    std::string image;
    unsigned pods = 10;
};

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

Result<SwarmReport> run_many(const SwarmArguments& asked) {
    SwarmOptions options;
    options.life = QUORATE_TRY(options_of(asked));
    options.jobs = asked.jobs;
    if (!asked.seeds.empty()) {
        const auto seeds = parse_seeds(asked.seeds);
        if (!seeds)
            return bad_input("--seeds: \"" + asked.seeds + "\" is not a range such as 1..20000");
        options.first = seeds->first;
        options.last = seeds->second;
    } else if (asked.minutes <= 0) {
        return bad_input("specify --seeds A..B or --minutes M");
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

Result<void> keep_failure(const std::filesystem::path& folder, const std::string& name,
                          const std::string& scenario) {
    const std::string file = folder / name;
    std::error_code error;  // the write fails then
    std::filesystem::create_directories(folder, error);
    if (!(std::ofstream(file) << scenario << std::flush))
        return failure_of(FailureCause::other, file + ": cannot be written");
    std::cout << file
              << ": is reduced to the faults that matter; quorate sim run --tape replays it\n";
    return {};
}

// Writes a file such as "S5-seed-24258.scn"; none when the life does not fail again.
Result<void> write_bundle(const SwarmArguments& asked, const sim::RunVerdict& verdict,
                          const sim::Tape& tape, const sim::ShrinkOptions& options) {
    const auto shrunk = sim::shrink(tape, options);
    if (!shrunk) return {};
    return keep_failure(asked.failures,
                        verdict.broken() + "-seed-" + std::to_string(verdict.seed) + ".scn",
                        shrunk->verdict.ending == sim::Ending::crashed
                            ? sim::bundle_of_crash(tape, shrunk->tape, shrunk->verdict, release())
                            : sim::bundle(tape, shrunk->tape, release()));
}

// One bundle for each distinct failure, not for each life that shows it.
void write_bundles(const SwarmArguments& asked, const SwarmReport& report) {
    std::set<std::string> known;
    for (const sim::RunVerdict& verdict : report.failures) {
        if (!known.insert(verdict.signature()).second) continue;
        SwarmArguments one = asked;
        one.seed = verdict.seed;
        const auto tape = tape_of(one);
        if (!tape) continue;
        static_cast<void>(reduced_by([&](const sim::ShrinkOptions& options) {
            return write_bundle(asked, verdict, *tape, options);
        }));
    }
}

// The options that choose the lives of a swarm, as they are typed.
std::vector<std::string> swarm_words(const SwarmArguments& asked) {
    std::vector<std::string> words;
    for (const auto& [option, value] :
         {std::pair("--seeds", asked.seeds), std::pair("--until", asked.until.text),
          std::pair("--etcd", asked.etcd), std::pair("--faults", asked.faults),
          std::pair("--replicas", asked.replicas == 0 ? "" : std::to_string(asked.replicas))})
        if (!value.empty()) words.insert(words.end(), {option, value});
    for (const auto& [flag, is_set] :
         {std::pair("--servers", asked.servers), std::pair("--adopting", asked.adopts),
          std::pair("--growing", asked.grows), std::pair("--idle", asked.idles),
          std::pair("--vcluster", asked.is_in_vcluster), std::pair("--asking", asked.asks_first),
          std::pair("--sites", asked.has_sites), std::pair("--tiebreak", asked.has_tiebreak)})
        if (is_set) words.emplace_back(flag);
    return words;
}

Result<SeedRange> seeds_for(const SwarmArguments& asked, unsigned pods) {
    const auto seeds = parse_seeds(asked.seeds);
    if (seeds && seeds->second - seeds->first >= pods - 1)
        return SeedRange{seeds->first, seeds->second};
    return bad_input("--seeds: \"" + asked.seeds +
                     "\" is not a range such as 1..20000 with a seed for each of " +
                     std::to_string(pods) + " pods");
}

Result<void> print_job(const SwarmArguments& asked) {
    QUORATE_TRY(options_of(asked));
    QUORATE_TRY(seeds_for(asked, asked.pods));
    std::cout << job_manifest(asked.image, asked.pods, swarm_words(asked)) << std::flush;
    return {};
}

// Succeeds also if lives fail, because Kubernetes would only run them again.
Result<void> live_part(SwarmArguments asked) {
    const auto part = parse_part(asked.part);
    if (!part) return bad_input("--part: \"" + asked.part + "\" is not a part such as 0/8");
    const auto all = QUORATE_TRY(seeds_for(asked, part->count));
    PartReport own{*part, std::string("commit ") + commit()};
    for (const std::string& word : swarm_words(asked))
        own.job += " " + word;
    const SeedRange seeds = seeds_of(*part, all);
    asked.seeds = std::to_string(seeds.first) + ".." + std::to_string(seeds.last);
    const auto report = QUORATE_TRY(run_many(asked));
    if (stop)
        return failure_of(FailureCause::other,
                          "interrupted before all seeds of this part were run");
    own.lives = report.lives;
    own.exit_code = report.exit_code();
    for (const sim::RunVerdict& failure : report.failures)
        own.failures.push_back(sim::text_of(failure));
    for (const sim::RunVerdict& gap : report.gaps)
        own.gaps.push_back(sim::text_of(gap));
    own.excuses = report.excuses;
    if (!asked.failures.empty()) write_bundles(asked, report);
    std::error_code none;  // without failures there is no folder
    for (const auto& file : std::filesystem::directory_iterator(asked.failures, none))
        own.scenarios[file.path().filename()] = text_in(file.path()).value_or("");
    std::cout << line_of(own) << std::flush;
    return {};
}

Result<int> gather_parts(const SwarmArguments& asked) {
    const auto [sum, missing, trouble] = gather(std::cin);
    if (!trouble.empty())
        return bad_input("stdin: " + trouble +
                         "; give it the output of kubectl logs --selector "
                         "job-name=quorate-sim --tail=-1 once the Job is complete");
    const char* finished = sum.gaps.empty() ? "PASS" : "GAP";
    const char* outcome = sum.exit_code != 0 ? "FAIL" : missing.empty() ? finished : "UNFINISHED";
    std::cout << outcome << " seeds=" << sum.lives << " failed=" << sum.failures.size()
              << " pods=" << sum.part.count - missing.size() << "\n"
              << sum.job << "\n";
    for (const std::string& failure : sum.failures)
        std::cout << failure << "\n";
    for (const std::string& gap : sum.gaps)
        std::cout << gap << "\n";
    std::cout << sim::text_of(sum.excuses);
    for (const auto& [name, scenario] : sum.scenarios)
        QUORATE_TRY(
            keep_failure(asked.failures.empty() ? "failures" : asked.failures, name, scenario));
    std::cout.flush();
    if (missing.empty()) return sum.exit_code;
    const auto unfinished =
        printed_now(FailureCause::other,
                    std::to_string(missing.size()) + " of " + std::to_string(sum.part.count) +
                        " pods have not reported, the first is that of index " +
                        std::to_string(missing.front()) + "; see kubectl get pods");
    return sum.exit_code == 0 ? Result<int>(unfinished) : sum.exit_code;
}

Result<int> swarm(const SwarmArguments& asked) {
    if (!asked.part.empty()) {
        QUORATE_TRY(live_part(asked));
        return 0;
    }
    const auto begin = std::chrono::steady_clock::now();
    const auto report = QUORATE_TRY(run_many(asked));
    const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begin;
    std::cout << verdict_line(report, took.count()) << "\n";
    for (const sim::RunVerdict& failure : report.failures)
        std::cout << sim::text_of(failure) << "\n";
    for (const sim::RunVerdict& gap : report.gaps)
        std::cout << sim::text_of(gap) << "\n";
    std::cout << text_of(report) << std::flush;
    if (!asked.failures.empty()) write_bundles(asked, report);
    return report.exit_code();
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

Result<int> coverage(const SwarmArguments& asked) {
    std::vector<std::string> waived;
    if (!asked.waivers.empty()) {
        const auto text = text_in(asked.waivers);
        if (!text) return bad_input(asked.waivers + ": cannot be read");
        waived = waivers_in(*text);
    }
    const auto report = QUORATE_TRY(run_many(asked));
    const sim::CoverageReport met = sim::report_of(report.coverage, waived);
    std::cout << (met.never.empty() ? "PASS " : "FAIL ") << report.coverage.cells()
              << " distinct cases covered in " << report.lives << " simulations, "
              << met.never.size() << " required cases missing\n"
              << met.text
              << "faults: times requested, times applied and, for lasting faults, times they had "
                 "an effect:\n";
    for (std::size_t i = 0; i < sim::faults_count; ++i) {
        const auto& kind = sim::kind_of(static_cast<sim::Fault>(i));
        const auto& count = report.injected[i];
        std::cout << "  " << kind.verb << ": " << count.asked << ", " << count.took
                  << (count.felt == 0 ? "" : ", " + std::to_string(count.felt))
                  << (count.took == 0 ? "  <- never" : "") << '\n';
    }
    if (!report.failures.empty()) return report.exit_code();
    return met.never.empty() ? 0 : simulator_fault;
}

}  // namespace

void add_swarm_verbs(const Verb& program) {
    auto asked = std::make_shared<SwarmArguments>();
    const Verb many = program.add_verb("swarm", "runs many simulations");
    many.add_option("--seeds", asked->seeds, "range of seeds, such as 1..20000");
    many.add_option("--minutes", asked->minutes, "how long to run");
    many.add_option("--jobs", asked->jobs, "number of parallel simulations")
        .show_default()
        .in_range(1U, 256U);
    asked->add_options(many);
    many.add_option("--failures", asked->failures, "folder for a report on each failure");
    many.add_option("--part", asked->part, "for a pod of `job`: its part of the seeds, such as 0/8")
        .needs("--seeds")
        .excludes({"--minutes"});
    many.runs_with_status([asked] { return swarm(*asked); });
    const Verb job = program.add_verb("job", "prints a Kubernetes Job that runs a swarm in pods");
    job.add_option("--image", asked->image, "the simulator's image").required();
    job.add_option("--seeds", asked->seeds, "range of seeds, such as 1..20000").required();
    job.add_option("--pods", asked->pods, "number of pods; each uses one processor")
        .show_default()
        .in_range(1U, job_pods_max);
    asked->add_options(job);
    job.runs([asked] { return print_job(*asked); });
    const Verb logs =
        program.add_verb("gather", "reads that Job's logs from stdin, and sums them up");
    logs.add_option("--failures", asked->failures,
                    "folder for a report on each failure; default: failures");
    logs.runs_with_status([asked] { return gather_parts(*asked); });
    const Verb cells =
        program.add_verb("coverage", "reports what the simulations cover and what they miss");
    cells.add_option("--seeds", asked->seeds, "range of seeds, such as 1..20000");
    cells.add_option("--minutes", asked->minutes, "how long to run");
    cells.add_option("--jobs", asked->jobs, "number of parallel simulations").in_range(1U, 256U);
    cells.add_option("--waivers", asked->waivers, "file that lists what cannot be covered");
    asked->add_options(cells);
    cells.runs_with_status([asked] { return coverage(*asked); });
}

}  // namespace quorate::cli
