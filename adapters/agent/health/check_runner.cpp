#include "adapters/agent/health/check_runner.hpp"

#include <algorithm>
#include <chrono>

#include "adapters/clock/clock.hpp"

namespace quorate::agent {
namespace {

// A second attempt after this pause keeps a lost packet, or a file that is being replaced, from
// showing as a fault.
constexpr std::chrono::milliseconds pause_before_second_attempt{50};
constexpr Span period_after_a_fault = seconds(5);
// For a person: how old a result may be that has passed, and one that has not.
constexpr Span passed_is_fresh_for = seconds(3);
constexpr Span fault_is_fresh_for = milliseconds(200);
// A check that ends sooner than this is worth waiting for, whatever it found last.
constexpr Span quick_run = milliseconds(500);
// A slow check runs for at most a tenth of the time, however often a person asks.
constexpr std::int64_t pauses_per_run = 10;
// For this long a result that has passed stands, even if the next run hangs.
constexpr Span outlasts_slow_run_for = seconds(10);
// The store of a backup answers in seconds, and a new snapshot takes longer.
constexpr Span store_patience = seconds(30);

}  // namespace

CheckRunner::~CheckRunner() {
    for (Entry& entry : entries_)
        entry.thread.request_stop();
    for (Entry& entry : entries_)
        if (entry.thread.joinable()) entry.thread.join();
}

void CheckRunner::follow(std::vector<RunnableCheck> checks, bool may_run) {
    std::unique_lock lock(mutex_);
    may_run_ = may_run;
    for (Entry& entry : entries_)
        entry.is_wanted = false;
    for (RunnableCheck& check : checks) {
        const auto known = std::ranges::find_if(entries_, [&](const Entry& one) {
            return one.check.check == check.check && one.check.target == check.target;
        });
        if (known == entries_.end()) {
            entries_.push_back({std::move(check)});
            continue;
        }
        if (known->check.subject != check.subject) {
            known->outcome.reset();
            known->thread.request_stop();
        }
        known->check = std::move(check);
        known->is_wanted = true;
    }
    for (Entry& entry : entries_)
        if (!entry.is_wanted) entry.thread.request_stop();
    lock.unlock();
    start_due_checks();
}

void CheckRunner::start_due_checks() {
    const std::lock_guard guard(mutex_);
    entries_.remove_if([](const Entry& one) { return !one.is_wanted && !one.running_since; });
    const Instant now = clock::since_boot();
    for (Entry& entry : entries_) {
        const Span period = entry.outcome && has_passed(*entry.outcome)
                                ? row_of(entry.check.check).period
                                : period_after_a_fault;
        if (!entry.outcome || now >= entry.began + entry.took + period) start(entry, now);
    }
}

void CheckRunner::renew() {
    const std::lock_guard guard(mutex_);
    const Instant now = clock::since_boot();
    for (Entry& entry : entries_) {
        const bool passed = entry.outcome && has_passed(*entry.outcome);
        const Span fresh_for = passed ? std::max(passed_is_fresh_for, entry.took * pauses_per_run)
                                      : entry.took + fault_is_fresh_for;
        if (!entry.outcome || now >= entry.began + fresh_for) start(entry, now);
    }
}

void CheckRunner::await_renewal() {
    std::unique_lock lock(mutex_);
    const Instant until = clock::since_boot() + patience;
    while (true) {
        const Instant now = clock::since_boot();
        Instant end = now;
        for (const Entry& entry : entries_)
            if (entry.running_since &&
                (!entry.outcome || has_passed(*entry.outcome) || entry.took < quick_run))
                end = std::max(end, std::min(until, *entry.running_since + patience));
        if (end <= now) return;
        ended_.wait_for(lock, std::chrono::microseconds((end - now).us));
    }
}

void CheckRunner::start(Entry& entry, Instant now) {
    if (entry.running_since || !entry.is_wanted || !(may_run_ || entry.check.runs_always)) return;
    entry.running_since = now;
    // The former thread has released the mutex for the last time, so its end is not far.
    entry.thread = std::jthread([this, &entry, check = entry.check](const std::stop_token& stop) {
        run(entry, check, stop);
    });
}

void CheckRunner::run(Entry& entry, const RunnableCheck& check, const std::stop_token& stop) {
    CheckOutcome outcome = check.run(stop);
    if (outcome.truth == Truth::fails && !stop.stop_requested()) {
        std::this_thread::sleep_for(pause_before_second_attempt);  // no event announces a recovery
        outcome = check.run(stop);
    }
    const std::lock_guard guard(mutex_);
    const Instant began = *std::exchange(entry.running_since, std::nullopt);
    ended_.notify_all();
    if (stop.stop_requested()) return;
    if (!entry.outcome || has_passed(*entry.outcome)) entry.since = clock::wall();
    entry.outcome = std::move(outcome);
    entry.began = began;
    entry.took = clock::since_boot() - began;
}

std::vector<CheckResult> CheckRunner::results() const {
    const std::lock_guard guard(mutex_);
    const Instant now = clock::since_boot();
    std::vector<CheckResult> results;
    for (const Entry& entry : entries_) {
        if (!entry.outcome || !entry.is_wanted) continue;
        const Check check = entry.check.check;
        CheckResult& result = results.emplace_back(
            CheckResult{check, entry.outcome->truth, self_, entry.check.target, now - entry.began});
        if (!has_passed(*entry.outcome)) {
            result.since = entry.since;
            result.what = entry.outcome->what;
            result.next_step = entry.outcome->next_step;
            continue;
        }
        const Span usual =
            reads_a_store(check) ? store_patience + entry.took * pauses_per_run : patience;
        if (entry.running_since && now >= *entry.running_since + usual &&
            result.age > outlasts_slow_run_for) {
            result.truth = Truth::unknown;
            result.what = std::string("its check that ") + row_of(check).shows + " takes too long";
        }
    }
    return results;
}

}  // namespace quorate::agent
