#include "adapters/agent/side_program.hpp"

#include <csignal>
#include <random>
#include <utility>

#include "adapters/clock/clock.hpp"

namespace quorate::agent {
namespace {

std::string seconds_of(Span span) {
    const std::int64_t tenths = span.us / 100'000;
    return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " s";
}

std::string text_of(const ChildExit& exit) {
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

SideProgram::SideProgram(Loop& loop, SideProgramSpec spec, Hooks hooks)
    : loop_(loop),
      spec_(std::move(spec)),
      hooks_(std::move(hooks)),
      start_timer_(loop),
      kill_timer_(loop) {}

SideProgram::~SideProgram() = default;

void SideProgram::set_command(std::vector<std::string> arguments,
                              std::vector<std::string> environment) {
    spec_.arguments = std::move(arguments);
    spec_.environment = std::move(environment);
    failures_in_a_row_ = 0;
}

void SideProgram::etcd_is(EtcdUse use) {
    etcd_ = use;
    if (etcd_ == EtcdUse::usable && !leaving_ && !child_ && !backing_off_) start();
}

void SideProgram::start() {
    process::Spec spec;
    spec.program = spec_.program;
    spec.arguments = spec_.arguments;
    spec.environment = spec_.environment;
    spec.log = spec_.log;
    spec.output = spec_.log.empty() ? process::Output::inherited : process::Output::kept;
    auto child = process::Child::spawn(loop_, std::move(spec),
                                       [this](const ChildExit& exit) { ended(exit); });
    started_at_ = clock::since_boot();
    if (!child) return start_later(child.error().where + ": " + child.error().what);
    child_ = std::move(*child);
    hooks_.log_line(log::Level::info,
                    spec_.name + ": started, pid " + std::to_string(child_->pid()));
    hooks_.changed();
}

void SideProgram::ended(const ChildExit& exit) {
    kill_timer_.cancel();
    child_.reset();
    if (!std::exchange(stopping_, false))
        return start_later("exited unexpectedly, " + text_of(exit));
    hooks_.log_line(log::Level::info, spec_.name + ": stopped, " + text_of(exit));
    hooks_.changed();
    for (const auto& then : std::exchange(when_away_, {}))
        then();
}

void SideProgram::start_later(const std::string& why) {
    ++exits_;
    last_exit_ = why;
    // After so long a run, this is a new failure and not a repetition of the last one.
    if (clock::since_boot() >= started_at_ + spec_.backoff.max) failures_in_a_row_ = 0;
    const Span wait = with_jitter(backoff(spec_.backoff, ++failures_in_a_row_));
    hooks_.log_line(log::Level::warning,
                    spec_.name + ": " + why + "; restarting in " + seconds_of(wait));
    hooks_.changed();
    backing_off_ = true;
    start_timer_.set(wait, [this] {
        backing_off_ = false;
        etcd_is(etcd_);
    });
}

void SideProgram::stop(std::function<void()> then) {
    etcd_ = EtcdUse::not_usable;  // until the next call of etcd_is()
    start_timer_.cancel();
    backing_off_ = false;
    if (!child_) return then();
    when_away_.push_back(std::move(then));
    if (std::exchange(stopping_, true)) return;
    hooks_.changed();
    static_cast<void>(child_->signal(SIGTERM).has_value());
    kill_timer_.set(spec_.grace, [this] {
        if (!stopping_) return;
        hooks_.log_line(
            log::Level::warning,
            spec_.name + ": still running " + seconds_of(spec_.grace) + " after SIGTERM: killed");
        static_cast<void>(child_->signal(SIGKILL).has_value());
    });
}

void SideProgram::leave(std::function<void()> then) {
    leaving_ = true;
    stop(std::move(then));
}

ControlPlaneReport SideProgram::report() const {
    return {running(), child_ ? child_->pid() : 0, exits_, last_exit_};
}

void SideProgram::signal(int number) {
    if (child_) static_cast<void>(child_->signal(number).has_value());
}

}  // namespace quorate::agent
