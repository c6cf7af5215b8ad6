#include "tools/simulator/swarm.hpp"

#include <poll.h>

#include <algorithm>
#include <charconv>
#include <iterator>
#include <list>

#include "core/base/mix.hpp"
#include "sim/run/twice.hpp"
#include "tools/simulator/apart.hpp"

namespace quorate::cli {
namespace {

using sim::RunVerdict;

void add(SwarmReport& report, const RunVerdict& verdict) {
    ++report.lives;
    report.events += verdict.events;
    report.virtual_time.us += verdict.virtual_time.us;
    // A sum does not depend on which life ended first.
    report.digest += mix(verdict.seed, verdict.digest);
    sim::add(report.counts, verdict.counts);
    for (std::size_t i = 0; i < report.injected.size(); ++i) {
        report.injected[i].asked += verdict.injected[i].asked;
        report.injected[i].took += verdict.injected[i].took;
        report.injected[i].felt += verdict.injected[i].felt;
    }
    report.coverage.merge(verdict.coverage);
    if (verdict.ending == sim::Ending::parked) ++report.parked;
    sim::add(report.excuses, sim::tally_of(verdict.counts.excused));
    if (verdict.good() && verdict.ending != sim::Ending::gap) return;
    std::vector<RunVerdict>& kept = verdict.good() ? report.gaps : report.failures;
    kept.insert(std::ranges::upper_bound(kept, verdict.seed, {}, &RunVerdict::seed), verdict);
}

std::optional<std::uint64_t> number_in(const std::string& text) {
    std::uint64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
    return number;
}

// Waits until a life is over, or until a signal arrives.
void wait_for_one(const std::list<LifeProcess>& processes) {
    std::vector<pollfd> lives;
    for (const LifeProcess& process : processes) {
        if (process.fd() < 0) return;  // could not be started, so it is over
        lives.push_back({process.fd(), POLLIN, 0});
    }
    ::poll(lives.data(), lives.size(), -1);
}

}  // namespace

std::optional<std::pair<std::uint64_t, std::uint64_t>> parse_seeds(const std::string& text) {
    const std::size_t dots = text.find("..");
    if (dots == std::string::npos) return std::nullopt;
    const auto first = number_in(text.substr(0, dots));
    const auto last = number_in(text.substr(dots + 2));
    if (!first || !last || *last < *first) return std::nullopt;
    return std::pair(*first, *last);
}

const RunVerdict* SwarmReport::gravest() const {
    const auto worst = std::min_element(
        failures.begin(), failures.end(),
        [](const RunVerdict& a, const RunVerdict& b) { return a.exit_code() < b.exit_code(); });
    return worst == failures.end() ? nullptr : &*worst;
}

int SwarmReport::exit_code() const { return gravest() == nullptr ? 0 : gravest()->exit_code(); }

SwarmReport run_swarm(
    const SwarmOptions& options, const std::atomic<bool>& stop,
    const std::function<void(const SwarmReport&, const RunVerdict&)>& on_verdict) {
    const auto live = [&options](std::uint64_t seed) {
        sim::RunOptions life = options.life;
        life.seed = seed;
        const sim::Tape tape = sim::draw_tape(life);
        return sim::is_lived_twice(seed) ? sim::run_twice(tape, options.core)
                                         : sim::run_tape(tape, {.core = options.core});
    };
    SwarmReport report;
    std::uint64_t next = options.first;
    bool used_up = false;
    const auto draw = [&]() -> std::optional<std::uint64_t> {
        if (stop || used_up) return std::nullopt;
        used_up = next == options.last;
        return next++;
    };
    std::list<LifeProcess> processes;
    for (unsigned i = 0; i < options.jobs; ++i)
        if (const auto seed = draw()) processes.emplace_back(live).begin(*seed);
    while (!processes.empty()) {
        wait_for_one(processes);
        for (auto process = processes.begin(); process != processes.end();) {
            if (!process->is_over()) {
                ++process;
                continue;
            }
            const RunVerdict verdict = process->end();
            add(report, verdict);
            on_verdict(report, verdict);
            const auto seed = draw();
            if (seed) process->begin(*seed);
            process = seed ? std::next(process) : processes.erase(process);
        }
    }
    return report;
}

std::string text_of(const SwarmReport& report) {
    std::string text = sim::text_of(report.excuses) + "what was checked:\n";
    for (const sim::OracleCounter& counter : sim::oracle_counters) {
        const std::uint64_t count = report.counts.*counter.place;
        text += "  " + std::to_string(count) + "  " + counter.name;
        text += count == 0 ? "  <- never exercised, so this check proves nothing\n" : "\n";
    }
    if (report.counts.take_overs > 0)
        text +=
            "  " + std::to_string(report.counts.take_overs) + "  S35 take-overs after a won tie\n";
    return text + "  " + std::to_string(report.coverage.cells()) + "  distinct cases covered\n";
}

}  // namespace quorate::cli
