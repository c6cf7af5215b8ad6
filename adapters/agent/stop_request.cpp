#include "adapters/agent/stop_request.hpp"

#include <csignal>
#include <cstdlib>
#include <utility>

#include "adapters/clock/clock.hpp"

namespace quorate::agent {
namespace {

constexpr Span stop_ask_period = seconds(1);
// Longer than a call to any store takes.
constexpr Span last_write_wait = seconds(6);
// Enough to stop the control plane, hand over leadership and, in a scale-down, remove the member.
constexpr Span stop_limit = seconds(60);
// The controller that empties a namespace looks again 5 s after it has deleted the pods. If they
// are all still there, its next look comes after half of their grace period.
constexpr Span removal_limit = seconds(2);

}  // namespace

StopRequest::StopRequest(Loop& loop, Place& place, Span desired_wait, log::Log& log, Hooks hooks)
    : loop_(loop),
      place_(place),
      desired_wait_(desired_wait),
      log_(log),
      hooks_(std::move(hooks)),
      signals_(loop, {SIGTERM, SIGINT}),
      ask_again_(loop),
      limit_(loop) {}

void StopRequest::listen() {
    signals_.listen([this](int) {
        if (signalled_at_) return;
        signalled_at_ = clock::since_boot();
        tasks_.emplace(loop_, 1);
        ask();
    });
}

void StopRequest::ask() {
    tasks_->run([this] {
        return std::function<void()>([this, terms = place_.stop_terms()] {
            terms ? answered(*terms) : unanswered(terms.error());
            if (posted_ != StopRequested{}) ask_again_.set(stop_ask_period, [this] { ask(); });
        });
    });
}

// The number of desired replicas comes first: it decides whether this is a restart or a removal.
void StopRequest::answered(const StopTerms& terms) {
    if (terms.desired) hooks_.desired_is(*terms.desired);
    if (terms.timing == StopTiming::not_yet) return;
    if (terms.timing == StopTiming::when_quorum_allows) return defer(terms.waits_at_most);
    if (terms.timing == StopTiming::at_once) exit_after(removal_limit);
    begin_stop();
}

// While the meaning is unknown, etcd serves. After a while the stop counts as a restart, which
// costs no voter.
void StopRequest::unanswered(const Failure& failure) {
    if (posted_ && posted_->may_wait) return;
    if (clock::since_boot() >= *signalled_at_ + desired_wait_) {
        log_.line(log::Level::warning,
                  "cannot read the desired replica count, so this stop is treated as a restart: "
                  "etcd stops, but its member is not removed; " +
                      failure.where + ": " + failure.what);
        return place_.has_long_grace() ? defer({}) : begin_stop();
    }
    // The core does not defer a stop that it has begun.
    if (!posted_ && !place_.has_long_grace())
        hooks_.post(posted_.emplace(StopRequested{.desired_unread = true}));
}

void StopRequest::defer(Span at_most) {
    if (!posted_)
        hooks_.post(posted_.emplace(StopRequested{.may_wait = true, .waits_at_most = at_most}));
}

void StopRequest::begin_stop() { hooks_.post(posted_.emplace(StopRequested{})); }

// Does what SIGKILL at the end of a short grace period would. etcd loses nothing by that.
void StopRequest::exit_after(Span limit) {
    const Instant at = clock::since_boot() + limit;
    if (exit_at_ && *exit_at_ <= at) return;
    exit_at_ = at;
    limit_.set(limit, [this] {
        log_.line(log::Level::warning, "exit: asked to stop; the stop did not finish in time");
        std::_Exit(EXIT_SUCCESS);
    });
}

// After etcd has ended, the agent only has to write etcd's last position to the record. If it may
// no longer do that, or the store is down, it would try until it is killed. To exit now is like a
// crash when nothing runs: the record keeps an older high-water mark (S8).
void StopRequest::tick(const State& state, bool etcd_runs) {
    const bool stops = signalled_at_ && state.facts.stop_requested;
    if (stops && place_.has_long_grace()) exit_after(stop_limit);
    const bool idle = !etcd_runs && state.process.phase == ProcessPhase::stopped &&
                      state.replica.phase == ReplicaPhase::examining;
    const Instant now = clock::since_boot();
    if (!stops || !idle) idle_since_ = now;
    if (stops && now >= *signalled_at_ + desired_wait_ && now >= idle_since_ + last_write_wait)
        hooks_.leave("stopping; could not save the final log position in the cluster record");
}

}  // namespace quorate::agent
