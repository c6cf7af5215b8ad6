// Runs the checks of the claims, each on a thread of its own, and keeps their newest results. A
// check runs once in its period, every few seconds while it does not pass, and when a person asks.
// So an idle agent does little, and `status` shows what is true now. Thread-safe.
#pragma once

#include <condition_variable>
#include <functional>
#include <list>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "adapters/ports/checks.hpp"

namespace quorate::agent {

struct RunnableCheck {
    Check check;
    std::optional<Ordinal> target;
    // What is checked, such as a process or a member. A result counts only for an equal subject.
    std::string subject;
    std::function<CheckOutcome(std::stop_token)> run;  // never twice at once
    bool runs_always = false;                          // also while the other checks may not run
};

class CheckRunner {
  public:
    // Less than a client waits for an agent's status.
    static constexpr Span patience = seconds(1);

    explicit CheckRunner(Ordinal self) : self_(self) {}
    ~CheckRunner();  // waits for the checks that run

    // Replaces the set of checks. While `may_run`, starts those that are due. Call it every second.
    void follow(std::vector<RunnableCheck> checks, bool may_run);
    // Instead of follow(), while the checks are the same.
    void start_due_checks();

    // A person asks: starts the checks whose results are not from the last moment.
    void renew();
    // Returns when those have ended, or have run for `patience`. It does not wait for a check that
    // has just failed slowly, as one of a machine that is away does.
    void await_renewal();

    // An old result that passed is `unknown` while its check takes much longer than usual.
    std::vector<CheckResult> results() const;

  private:
    struct Entry {
        RunnableCheck check;
        bool is_wanted = true;
        std::optional<CheckOutcome> outcome = {};
        Instant since = {};  // wall time; CheckResult::since
        // These are since boot, and of the run that gave `outcome`.
        Instant began = {};
        Span took = {};
        std::optional<Instant> running_since = {};
        std::jthread thread = {};
    };

    void start(Entry& entry, Instant now);
    void run(Entry& entry, const RunnableCheck& check, const std::stop_token& stop);

    const Ordinal self_;
    mutable std::mutex mutex_;
    std::condition_variable ended_;
    bool may_run_ = false;
    std::list<Entry> entries_;  // threads hold references to them
};

}  // namespace quorate::agent
