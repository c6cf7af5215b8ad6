#include "tools/simulator/life.hpp"

#include <chrono>
#include <fstream>
#include <iostream>
#include <memory>

#include "incident/account.hpp"
#include "sim/report/lanes.hpp"
#include "sim/report/story.hpp"
#include "sim/run/twice.hpp"
#include "sim/script/script.hpp"
#include "sim/world/world.hpp"
#include "tools/simulator/crash.hpp"
#include "tools/simulator/verdict.hpp"

namespace quorate::cli {

namespace {

constexpr int conformance = 15;

// Collects the incident page of a life. It also has the events of journals that were lost later.
class Reporter final : public sim::Onlooker {
  public:
    void said(const sim::World& world, const std::string& line) override {
        const auto note = [&](std::string_view mark, incident::Kind kind, const char* prefix) {
            if (line.starts_with(mark))
                injected_.push_back(
                    {world.kernel.now, std::nullopt, kind, prefix + line.substr(mark.size())});
        };
        note("FAULT ", incident::Kind::injected, "");
        note("END   ", incident::Kind::routine, "end of: ");
        note("VIOLATION ", incident::Kind::injected, "broken guarantee: ");
        if (!line.starts_with("---- expect") && !line.starts_with("---- wait"))
            note("---- ", incident::Kind::injected, "");
    }
    void decided(const sim::World& world, std::uint8_t o, const Event& event,
                 const Decision& decision) override {
        while (accounts_.size() <= o)
            accounts_.emplace_back(Ordinal{static_cast<std::uint32_t>(accounts_.size())});
        accounts_[o].add(event, decision, world.kernel.now);
    }
    void happened(const sim::World&, const sim::Happening&) override {}

    // Returns `verdict`, unless the file cannot be written.
    Result<int> write(const std::string& file, const std::string& name, int verdict) const {
        if (file.empty()) return verdict;
        incident::Incident life = incident::incident_of(accounts_, injected_);
        life.name = name;
        life.simulated = true;
        std::ofstream out(file);
        out << incident::page_of(life) << std::flush;
        if (!out) return bad_input(file + ": cannot be written");
        return verdict;
    }

  private:
    std::vector<incident::Account> accounts_;
    std::vector<incident::Entry> injected_;
};

// Collects the text that follows the verdict, while the life runs.
class Narration {
  public:
    explicit Narration(Detail detail) {
        if (detail == Detail::lanes) onlooker_ = std::make_unique<sim::Lanes>(text_);
        if (detail == Detail::story) onlooker_ = std::make_unique<sim::Story>(text_);
    }
    sim::Onlooker* onlooker() const { return onlooker_.get(); }
    const std::string& text() const { return text_; }

  private:
    std::string text_;
    std::unique_ptr<sim::Onlooker> onlooker_;
};

}  // namespace

namespace {

int status_of(const sim::LivedScript& lived) {
    if (!lived.outcome.good) return lived.outcome.exit_code;
    return lived.differs.empty() ? 0 : conformance;
}

// A scenario of a known gap holds its claim, and is no PASS.
const char* word_for(const sim::LivedScript& lived, bool holds) {
    if (!holds) return "FAIL ";
    return lived.outcome.ending.starts_with(sim::name_of(sim::Ending::gap)) ? "GAP " : "PASS ";
}

// How the life differs from its claim and from its golden block.
std::string what_differs(const sim::LivedScript& lived) {
    std::string text;
    for (const std::string& line : {lived.outcome.failure, lived.differs})
        if (!line.empty()) text += "  " + line + "\n";
    return text;
}

}  // namespace

Result<int> live(const sim::Tape& tape, Detail detail, Lives lives, const std::string& report) {
    const Narration narration(detail);
    Reporter reporter;
    sim::Onlooker* onlooker = report.empty() ? narration.onlooker() : &reporter;
    expect_crash_of(tape.seed);
    const auto begin = std::chrono::steady_clock::now();
    const sim::RunVerdict verdict =
        lives == Lives::twice ? sim::run_twice(tape) : sim::run_tape(tape, {.onlooker = onlooker});
    const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begin;
    std::cout << verdict_line(verdict, took.count(), verdict.coverage.cells()) << "\n"
              << details_of(verdict) << narration.text() << std::flush;
    return reporter.write(report, "seed " + std::to_string(tape.seed), verdict.exit_code());
}

Result<int> live_scenario(const std::string& text, Detail detail, const std::string& report) {
    const Narration narration(detail);
    Reporter reporter;
    const sim::LivedScript lived =
        sim::live_script(text, report.empty() ? narration.onlooker() : &reporter);
    const int exit = status_of(lived);
    std::cout << word_for(lived, exit == 0) << lived.outcome.claim << "\n"
              << what_differs(lived) << narration.text() << std::flush;
    return reporter.write(report, "a scenario", exit);
}

Result<int> rewrite_scenario(const std::string& file, const std::string& text) {
    const sim::LivedScript lived = sim::live_script(text);
    const bool good = lived.outcome.good;
    if (good) {
        std::ofstream out(file);
        out << sim::with_golden(text, lived.transcript) << std::flush;
        if (!out) return bad_input(file + ": cannot be written");
    }
    std::cout << word_for(lived, good) << lived.outcome.claim << "\n"
              << what_differs(lived) << std::flush;
    return good ? 0 : status_of(lived);
}

}  // namespace quorate::cli
