#include "adapters/agent/control_plane.hpp"

#include <csignal>
#include <utility>

#include "core/rules/readiness.hpp"

namespace quorate::agent {

ControlPlane::ControlPlane(Loop& loop, const std::optional<process::KeptProgram>& spec,
                           process::Keeper::Hooks hooks) {
    if (!spec) return;
    program_.emplace(loop, *spec, std::move(hooks));
    passed_on_.emplace(loop, std::initializer_list<int>{SIGHUP, SIGUSR1, SIGUSR2});
    passed_on_->listen([this](int number) { program_->signal(number); });
}

std::optional<ControlPlaneReport> ControlPlane::report() const {
    if (!program_) return std::nullopt;
    return ControlPlaneReport{program_->running(), program_->pid(), program_->exits(),
                              program_->last_exit()};
}

void ControlPlane::follow(const State& state, const MemberStatus& own) {
    if (!program_) return;
    // It stops first, for a restart as for a removal. While a stop waits for the quorum, it serves.
    if (state.facts.stop_requested) return program_->leave([] {});
    // Usable: etcd serves linearizable reads (S15), and the core is not about to stop it.
    const bool usable = is_ready(state, own) && state.process.phase == ProcessPhase::serving;
    program_->allow_start(usable);
}

void ControlPlane::stop(std::function<void()> then) {
    program_ ? program_->stop(std::move(then)) : then();
}

void ControlPlane::leave(std::function<void()> then) {
    program_ ? program_->leave(std::move(then)) : then();
}

}  // namespace quorate::agent
