// Plays scenarios on real etcd and on the simulator's model of it, and compares the results.
#pragma once

#include <atomic>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "sim/xv/scenario.hpp"
#include "tools/xv/releases.hpp"

namespace quorate::cli {

struct XvOptions {
    std::vector<std::filesystem::path> files;
    std::vector<xv::Release> releases;
    bool model_only = false;  // compares the model with real etcd's results in the files
    bool rewrite = false;     // writes real etcd's results into the files
    bool trace = false;
    bool keep = false;  // keeps etcd's directories
    unsigned jobs = 1;
    unsigned times = 1;  // how often real etcd plays each scenario
};

struct XvResult {
    std::string file;
    Version version;
    std::string trouble;    // empty: real etcd and the model agree with the file
    std::string real_only;  // why the model does not play it
    std::size_t yield = 0;  // different outcomes of the model in `seeds` orders of races
    std::uint64_t seeds = 0;
    std::vector<sim::xv::Trace> seen;  // on real etcd

    bool good() const { return trouble.empty(); }
};

struct XvReport {
    std::vector<XvResult> results;

    std::size_t failed() const;
    int exit_code() const;  // 15: a discrepancy
};

using OnXvResult = std::function<void(const XvResult&)>;
XvReport run_xv(const XvOptions& options, const std::atomic<bool>& stop,
                const OnXvResult& on_progress);

std::string text_of(const XvResult& result);
std::string text_of(const XvReport& report);  // the verdict

}  // namespace quorate::cli
