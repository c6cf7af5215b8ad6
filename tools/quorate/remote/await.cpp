#include "tools/quorate/remote/await.hpp"

#include <algorithm>
#include <chrono>
#include <iostream>
#include <thread>

#include "adapters/base/word_for.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/config/settings.hpp"
#include "adapters/status/findings.hpp"
#include "tools/cli/replica_names.hpp"
#include "tools/quorate/print/status_text.hpp"
#include "tools/quorate/remote/remote.hpp"

namespace quorate::cli {
namespace {

constexpr Span quiet_for = seconds(3);
// Longer than the restart or the join of one member takes when all goes well.
constexpr Span stuck_after = seconds(15);

Result<void> did_not_come(const Awaited& awaited, const ClusterStatus& status, Span timeout) {
    std::string line = "not " + awaited.state;
    if (awaited.replicas) line += " with " + std::to_string(*awaited.replicas) + " replicas";
    line += " after " + agent::to_text(timeout) + ": phase is " + word_for(status.phase) +
            ", desired " + number_or_dash(status.desired) + ", ready:";
    const std::size_t before = line.size();
    for (const MemberReport& member : status.members)
        if (member.ready)
            line += (line.size() == before ? " replica " : ", replica ") +
                    std::to_string(member.ordinal.value);
    if (line.size() == before) line += " none";
    const auto late =
        printed_now(status.parked ? FailureCause::refusal : FailureCause::timed_out, line);
    if (running_operation(status) != nullptr) std::cerr << render_operation(status);
    std::cerr << render_unknown_claims(status);
    print_problems(status);
    return late;
}

}  // namespace

Polling::Polling(const Remote& target, Span timeout) : target_(&target), timeout_(timeout) {}

Polling::Polling(Span timeout, Span pause) : timeout_(timeout), pause_(pause) {}

bool Polling::next() {
    if (!began_) {
        began_ = clock::since_boot();
        return true;
    }
    const Span waited = clock::since_boot() - *began_;
    if (waited >= timeout_ || cluster_has_stopped()) return false;
    const Span pause = target_ != nullptr ? target_->polling_pause(waited) : pause_;
    std::this_thread::sleep_for(std::chrono::microseconds(pause.us));  // there is no event
    return true;
}

bool Polling::until(const std::function<bool()>& is_done) {
    if (!began_) restart_timeout();
    while (!is_done())
        if (!next()) return false;
    return true;
}

void Polling::restart_timeout() { began_ = clock::since_boot(); }

bool Polling::cluster_has_stopped() const {
    return target_ != nullptr && !target_->check_running();
}

Progress::Progress(std::ostream& steps, std::function<Instant()> now)
    : steps_(steps), now_(std::move(now)), quiet_until_(now_() + quiet_for) {}

bool Progress::is_moving() const { return moved_at_ && now_() < *moved_at_ + stuck_after; }

void Progress::show_step(const agent::OperationReport& report) {
    const auto line_of = [](const agent::OperationReport& one) {
        return one.operation.title + ": " + agent::progress_text(one);
    };
    agent::OperationReport brief = report;
    brief.waits_for.clear();
    if (shown_.insert(line_of(brief)).second) {
        moved_at_ = now_();
        if (!report.step.empty()) steps_ << with_names(line_of(brief)) << std::endl;
    } else if (!is_moving() && shown_.insert(line_of(report)).second) {
        steps_ << with_names(line_of(report)) << std::endl;
    }
    if (report.total > 0) bar_.show(report.operation.title, report.done, report.total);
}

void Progress::show_readiness(const ClusterStatus& status) {
    const auto ready = std::ranges::count(status.members, true, &MemberReport::ready);
    const std::size_t desired = desired_of(status).size();
    if (desired > 0) bar_.show("replicas that serve", static_cast<std::size_t>(ready), desired);
}

void Progress::show_problems(const ClusterStatus& status) {
    // After a restore the replicas join one by one, each as a new member.
    for (const MemberReport& member : status.members)
        if (member.ready && have_served_.insert(member.member_id).second && moved_at_)
            moved_at_ = now_();
    if (now_() < quiet_until_) return;
    const auto* running = running_operation(status);
    const bool restores = running != nullptr && agent::is_restore(running->operation);
    for (const Finding& one : status.problems) {
        if (one.topic < Topic::quorum && is_moving()) continue;
        if (restores && one.next_step.is(ActionKind::plan_restore)) continue;
        // The agent of a removed replica stops answering shortly before it ends.
        if (one.topic == Topic::agent && one.replica && status.desired &&
            !desired_of(status).includes(*one.replica))
            continue;
        // Each start of a member looks like a problem for a few seconds.
        const bool is_young = one.since != Instant{} && clock::wall() < one.since + seconds(10);
        if (is_young &&
            (one.topic == Topic::member || one.topic == Topic::replica || one.topic == Topic::risk))
            continue;
        const std::string line = "waiting: " + agent::headline_of(one) +
                                 (one.topic == Topic::work ? "; Quorate " + one.doing : "");
        if (!shown_.insert(line).second) continue;
        // Most problems pass by themselves, as in any restart, and need no next step.
        if (one.topic < Topic::quorum)
            std::cerr << with_names(line) << std::endl;
        else
            std::cerr << render_problems({one}, status.prompt, Colour::none);
        quiet_until_ = now_() + quiet_for;
    }
}

void print_problems(const ClusterStatus& status) {
    std::cerr << render_problems(status.problems, status.prompt, Colour::none);
}

bool has_come(const Awaited& awaited, const ClusterStatus& status) {
    if (awaited.replicas && status.desired != awaited.replicas) return false;
    // A cluster that is parked because it lost its quorum counts too.
    if (awaited.state == "quorum-lost") return status.quorum_lost;
    // One parked replica counts, although the cluster is only degraded.
    if (awaited.state == "parked") return status.parked.has_value();
    // An agent that still runs, but does not answer, is among the problems.
    if (awaited.state == "paused")
        return status.desired == 0U && status.members.empty() && status.problems.empty();
    // The members that a rebuild or a restore is about to replace do not count.
    if (awaited.state == "serving")
        return status.phase != agent::Phase::rebuilding &&
               status.phase != agent::Phase::restoring &&
               std::ranges::any_of(status.members, agent::serves_clients);
    if (awaited.state == "healthy") return is_healthy(status);
    return word_for(status.phase) == awaited.state;
}

Result<void> await(Remote& target, const Awaited& awaited, Span timeout) {
    Progress progress(std::cerr);
    Polling polling(target, timeout);
    // An API server that fails for a moment does not end the wait.
    Result<ClusterStatus> status = unavailable("no agent answers", "");
    OperationId awaited_operation;
    bool saw_rebuild = false;
    while (polling.next()) {
        status = target.status();
        if (!status) continue;
        if (const auto& last = status->operation;
            last && last->operation.id == awaited_operation && has_ended(last->operation))
            progress.show_step(*last);
        if (has_come(awaited, *status)) {
            std::cerr << render_summary(*status, Colour::none) << std::flush;
            return {};
        }
        if (status->phase == agent::Phase::rebuilding) {
            saw_rebuild = true;
        } else if (saw_rebuild && std::ranges::any_of(status->members, agent::serves_clients)) {
            saw_rebuild = false;
            std::cerr << "the rebuilt cluster serves; it is steady once each other replica has "
                         "joined or is removed"
                      << std::endl;
        }
        if (const auto* operation = running_operation(*status)) {
            progress.show_step(*operation);
            awaited_operation = operation->operation.id;
        } else if (awaited.state == "steady" || awaited.state == "healthy") {
            progress.show_readiness(*status);
        }
        progress.show_problems(*status);
    }
    if (polling.cluster_has_stopped() && target.prompt().is_on_server)
        return failure_of(FailureCause::unreachable,
                          "this server has stopped; start it, or wait on another one");
    if (polling.cluster_has_stopped())
        return failure_of(
            FailureCause::unreachable,
            target.name() + ": the cluster is no longer running; start it with quorate up");
    return did_not_come(awaited, QUORATE_TRY(status), timeout);
}

bool lacks_evidence(const ClusterStatus& status) {
    return status.phase == agent::Phase::steady && status.problems.empty() &&
           std::ranges::count(status.claims, Truth::unknown, &ClaimVerdict::truth) > 0;
}

Result<ClusterStatus> status_with_evidence(Remote& target) {
    Result<ClusterStatus> status = target.status();
    for (Polling polling(target, evidence_patience);
         status && lacks_evidence(*status) && polling.next();)
        status = target.status();
    return status;
}

}  // namespace quorate::cli
