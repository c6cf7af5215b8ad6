#include "adapters/process/keeper.hpp"

#include <algorithm>
#include <random>
#include <utility>

#include "adapters/clock/clock.hpp"
#include "adapters/process/child.hpp"

namespace quorate::process {
namespace {

// A child that may exit and does so sooner would be started again without a pause, for ever.
constexpr Span shortest_run = seconds(1);

std::string seconds_of(Span span) {
    const std::int64_t tenths = span.us / 100'000;
    return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " s";
}

std::string describe_exit(const ChildExit& exit) {
    return exit.signal != 0 ? "signal " + std::to_string(exit.signal)
                            : "exit status " + std::to_string(exit.status);
}

// A random span from three quarters to five quarters, so that replicas that failed together do not
// come back together.
Span with_jitter(Span span) {
    static std::minstd_rand random{std::random_device{}()};
    std::uniform_int_distribution<std::int64_t> part(span.us * 3 / 4, span.us * 5 / 4);
    return Span{part(random)};
}

}  // namespace

Keeper::Keeper(Loop& loop, KeptProgram program, Hooks hooks)
    : loop_(loop),
      program_(std::move(program)),
      hooks_(std::move(hooks)),
      start_timer_(loop),
      kill_timer_(loop) {}

Keeper::~Keeper() = default;

pid_t Keeper::pid() const { return child_ ? child_->pid() : 0; }

void Keeper::allow_start(bool allowed) {
    may_start_ = allowed;
    if (may_start_ && !leaving_ && !child_ && !backing_off_) start();
}

void Keeper::start() {
    hooks_.before_start();
    Spec spec;
    spec.program = program_.program;
    spec.arguments = program_.arguments;
    spec.environment = program_.environment;
    spec.log = program_.log;
    spec.pid_file = program_.pid_file;
    spec.output = program_.log.empty() ? Output::inherited : Output::kept;
    spec.signal_when_orphaned = program_.signal_when_orphaned;
    auto child =
        Child::spawn(loop_, std::move(spec), [this](const ChildExit& exit) { ended(exit); });
    started_at_ = clock::since_boot();
    if (!child) {
        const std::string why = child.error().where + ": " + child.error().what;
        return hooks_.starts_again({ExitClass::unknown, 1, 0, why}) ? fail(why) : hooks_.warn(why);
    }
    child_ = std::move(*child);
    hooks_.note(program_.name + ": started, pid " + std::to_string(child_->pid()));
    hooks_.changed();
}

void Keeper::ended(const ChildExit& exit) {
    const std::string how = describe_exit(exit);
    const bool has_succeeded = program_.may_exit && exit.signal == 0 && exit.status == 0;
    kill_timer_.cancel();
    child_.reset();
    if (!stopping_ && !hooks_.starts_again(exit)) return;
    if (!std::exchange(stopping_, false) && !has_succeeded)
        return fail("exited unexpectedly, " + how);
    hooks_.note(program_.name + ": stopped, " + how);
    if (when_away_.empty()) start_after(started_at_ + shortest_run - clock::since_boot());
    hooks_.changed();
    for (const auto& then : std::exchange(when_away_, {}))
        then();
}

void Keeper::start_after(Span pause) {
    backing_off_ = true;
    start_timer_.set(std::max(pause, Span{}), [this] {
        backing_off_ = false;
        allow_start(may_start_);
    });
}

void Keeper::fail(const std::string& why) {
    ++exits_;
    last_exit_ = why;
    // After so long a run, this is a new failure and not a repetition of the last one.
    if (clock::since_boot() >= started_at_ + program_.backoff.max) failures_in_a_row_ = 0;
    const Span wait = with_jitter(backoff(program_.backoff, ++failures_in_a_row_));
    hooks_.warn(program_.name + ": " + why + "; restarting in " + seconds_of(wait));
    start_after(wait);
    hooks_.changed();
}

void Keeper::stop(std::function<void()> then) {
    may_start_ = false;
    start_timer_.cancel();
    backing_off_ = false;
    if (!child_) return then();
    when_away_.push_back(std::move(then));
    if (std::exchange(stopping_, true)) return;
    hooks_.changed();
    signal(SIGTERM);
    renew_grace();
}

void Keeper::renew_grace() {
    if (!stopping_) return;
    kill_timer_.set(program_.grace, [this] {
        hooks_.warn(program_.name + ": still running " + seconds_of(program_.grace) +
                    " after SIGTERM: killed");
        signal(SIGKILL);
    });
}

void Keeper::leave(std::function<void()> then) {
    leaving_ = true;
    stop(std::move(then));
}

void Keeper::signal(int number) {
    if (child_) static_cast<void>(child_->signal(number).has_value());
}

}  // namespace quorate::process
