#include <algorithm>
#include <csignal>
#include <iostream>
#include <thread>

#include "tools/simulator/verbs.hpp"
#include "tools/simulator/xv.hpp"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

std::atomic<bool> is_interrupted = false;

struct Asked {
    std::vector<std::string> files;
    std::vector<std::string> etcd;
    XvOptions options;
};

std::vector<fs::path> scenario_files(const std::vector<std::string>& named) {
    std::vector<fs::path> files;
    for (const std::string& one : named) {
        if (!fs::is_directory(one)) {
            files.emplace_back(one);
            continue;
        }
        for (const auto& entry : fs::recursive_directory_iterator(one))
            if (entry.path().extension() == ".scn") files.push_back(entry.path());
    }
    std::sort(files.begin(), files.end());
    return files;
}

Result<int> run(Asked& asked) {
    XvOptions& options = asked.options;
    if (asked.files.empty()) asked.files = {"scenarios/xv"};
    for (const std::string& one : asked.files)
        if (!fs::exists(one))
            return bad_input(one +
                             ": no such file; specify a scenario, or run this from the "
                             "directory that contains scenarios/xv");
    options.files = scenario_files(asked.files);
    const auto all = xv::releases_at_hand();
    for (const std::string& wanted : asked.etcd) {
        const xv::Release* release = xv::find_release(all, wanted);
        if (release == nullptr)
            return bad_input("--etcd " + wanted +
                             " is not installed; tools/etcd-versions builds it");
        options.releases.push_back(*release);
    }
    if (asked.etcd.empty()) options.releases = all;
    if (options.files.empty() || options.releases.empty())
        return bad_input("there is nothing to run: no scenario, or no etcd");
    // The first Ctrl-C ends the run after the current scenarios, the second at once; etcd ends with
    // this process.
    std::signal(SIGINT, [](int) {
        is_interrupted = true;
        std::signal(SIGINT, SIG_DFL);
    });
    const XvReport report = run_xv(options, is_interrupted, [](const XvResult& result) {
        std::cout << text_of(result) << std::endl;
    });
    std::cout << text_of(report) << std::endl;
    return report.exit_code();
}

}  // namespace

void add_xv(const Verb& program) {
    auto asked = std::make_shared<Asked>();
    asked->options.jobs = std::max(2U, std::thread::hardware_concurrency());
    const Verb verb =
        program.add_verb("xv", "runs the same scenarios on real etcd and on its model");
    verb.add_option("files", asked->files, "scenarios or folders of them; default: scenarios/xv");
    verb.add_option("--etcd", asked->etcd,
                    "a release, or a minor version such as 3.6 for its newest installed release; "
                    "default: all installed")
        .one_value_each_time();
    verb.add_flag("--model-only", asked->options.model_only,
                  "compares the model with the saved results, without starting etcd");
    verb.add_flag("--rewrite", asked->options.rewrite,
                  "saves the results from real etcd in the scenario files");
    verb.add_option("--times", asked->options.times, "number of runs on real etcd")
        .in_range(1U, 1000U);
    verb.add_option("--jobs", asked->options.jobs, "number of clusters to run in parallel")
        .show_default()
        .in_range(1U, 64U);
    verb.add_flag("--trace", asked->options.trace, "prints every step");
    verb.add_flag("--keep", asked->options.keep, "keeps etcd's files; --trace prints where");
    verb.runs_with_status([asked] { return run(*asked); });
}

}  // namespace quorate::cli
