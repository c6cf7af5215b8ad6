#include "tools/quorate/remote/operation.hpp"

#include <algorithm>
#include <functional>
#include <iostream>

#include "adapters/base/random.hpp"
#include "adapters/config/settings.hpp"
#include "adapters/status/status_json.hpp"
#include "core/rules/operations.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/certificates.hpp"
#include "tools/quorate/remote/last_words.hpp"
#include "tools/quorate/remote/remote.hpp"

namespace quorate::cli {
namespace {

using agent::OperationReport;

// Longer than an agent tries to write a request to the record, and than a restart of all agents.
constexpr Span handover_patience = seconds(60);

// The agents that answer; agents whose member serves come first.
std::vector<Ordinal> agents_to_ask(const ClusterStatus& status) {
    std::vector<Ordinal> agents;
    for (const bool ready : {true, false})
        for (const MemberReport& member : status.members)
            if (member.agent && member.ready == ready && member.phase != "stuck")
                agents.push_back(member.ordinal);
    return agents;
}

// Asks one agent after the other until one has answered. Asking twice is asking once.
Result<void> submit_to_an_agent(Remote& target,
                                const std::function<Result<std::string>(Ordinal)>& ask,
                                const std::function<bool(const OperationReport&)>& has_arrived) {
    const std::string see_status = "; see " + target.command("status");
    std::string silence;
    std::size_t attempts = 0;
    for (Polling polling(target, handover_patience); polling.next();) {
        const auto status = target.status();
        if (!status && status.error().kind == FailureKind::refused && attempts == 0)
            return std::unexpected(status.error());
        if (!status) continue;
        if (status->operation && has_arrived(*status->operation)) return {};
        const std::vector<Ordinal> agents = agents_to_ask(*status);
        if (agents.empty() && status->desired == 0U && attempts == 0)
            return failure_of(FailureCause::refusal,
                              "the cluster is paused, so no agent runs; resume it first");
        if (agents.empty()) continue;
        const auto refusal = ask(agents[attempts++ % agents.size()]);
        if (refusal && refusal->empty()) return {};
        if (refusal) return failure_of(FailureCause::refusal, *refusal + see_status);
        silence = text_of(refusal.error());
    }
    if (attempts == 0)
        return from_cluster(unavailable("no agent answers" + see_status, "").error());
    return failure_of(target.cause_of_unconfirmed_request(),
                      {FailureKind::unknown,
                       "no agent has confirmed the request (" + silence + ")" + see_status, ""});
}

std::string how_to_go_on(const Remote& target, bool can_be_cancelled) {
    return "the agents go on; to follow: " + target.command("wait") +
           (can_be_cancelled ? "; to cancel: " + target.command("abort") : "");
}

Result<void> report_unsuccessful(const Operation& operation) {
    const std::string state = state_after_withdrawal(operation);
    if (operation.failure.empty())
        return failure_of(FailureCause::cancelled, operation.title + ": cancelled; " + state);
    return failure_of(FailureCause::other,
                      operation.title + ": failed: " + operation.failure + "; " + state);
}

// What a watcher knows of one operation. It keeps the report of the newest record, because the
// agent that made it may be the next one to restart.
class Watched {
  public:
    explicit Watched(OperationId id) : id_(id) {}

    void see(const ClusterStatus& status) {
        for (const MemberReport& member : status.members)
            if (member.agent) have_answered_.insert(member.ordinal);
        const auto& report = status.operation;
        if (!report || has_ended()) return;
        if (status.operation_revision < revision_) return;
        if (const auto* second = std::get_if<Rollout>(&report->operation.what);
            second != nullptr && second->previous == id_) {
            id_ = report->operation.id;
            ++followed_;
        }
        if (report->operation.id == id_) {
            report_ = report;
            revision_ = status.operation_revision;
        } else if (report_) {
            is_replaced_ = true;
        }
    }

    const std::optional<OperationReport>& report() const { return report_; }
    bool has_ended() const { return report_ && quorate::has_ended(report_->operation); }
    // Grows with each step.
    std::tuple<int, OperationStage, std::uint32_t> position() const {
        if (!report_) return {};
        return {followed_, report_->operation.stage, report_->done};
    }
    bool is_replaced() const { return is_replaced_; }
    bool has_answered(Ordinal replica) const { return have_answered_.contains(replica); }

  private:
    OperationId id_;
    int followed_ = 0;  // from the first rollout of a lock-out to its second
    std::optional<OperationReport> report_;
    RecordRevision revision_;
    bool is_replaced_ = false;
    std::set<Ordinal> have_answered_;
};

bool has_settled(const Operation& done, const ClusterStatus& status) {
    const auto* rollout = std::get_if<Rollout>(&done.what);
    if (rollout != nullptr && rollout->only) return true;
    // A later operation may keep the cluster busy.
    if (status.operation && status.operation->operation.id != done.id) return true;
    return status.phase == agent::Phase::steady || status.desired == 0U;
}

// The servers without which a restore has ended, once all others serve. Unlike a pod, a server that
// is lost does not come back by itself, so the cluster would never be steady.
std::vector<Replica> servers_left_out(Remote& target, const Watched& watched,
                                      const ClusterStatus& status) {
    const auto* restore = std::get_if<Restore>(&watched.report()->operation.what);
    if (restore == nullptr || !restore->without_quorum || !watched.has_ended() ||
        !target.prompt().is_on_server)
        return {};
    std::vector<Replica> silent;
    for (const Replica& replica : target.replicas()) {
        const auto member =
            std::ranges::find(status.members, replica.ordinal, &MemberReport::ordinal);
        if (!watched.has_answered(replica.ordinal))
            silent.push_back(replica);
        else if (member == status.members.end() || !member->ready)
            return {};
    }
    return silent;
}

}  // namespace

Result<void> run_operation(Remote& target, const Operation& request, Span timeout) {
    {
        const LastWords words("interrupted; the operation may have begun: see " +
                              target.command("status"));
        QUORATE_TRY(request_operation(target, request));
    }
    return watch_operation(target, request.id, timeout);
}

Result<void> request_operation(Remote& target, const Operation& request) {
    QUORATE_TRY(from_cluster(agent::request_in(agent::request_text(request))));
    return submit_to_an_agent(
        target, [&](Ordinal agent) { return target.ask(agent, questions::Request{request}); },
        [&](const OperationReport& report) { return report.operation.id == request.id; });
}

Result<void> watch_operation(Remote& target, OperationId id, Span timeout) {
    bool can_be_cancelled = true;
    std::optional<LastWords> words("stopped watching; " + how_to_go_on(target, can_be_cancelled));
    Watched watched(id);
    Progress progress(std::cout);
    Result<ClusterStatus> status = unavailable("no agent answers", "");
    Polling polling(target, timeout);
    while (polling.next()) {
        status = target.status();
        if (!status) continue;
        const auto before = watched.position();
        watched.see(*status);
        if (watched.position() > before) polling.restart_timeout();
        if (!watched.report()) continue;
        if (!watched.report()->can_be_cancelled && std::exchange(can_be_cancelled, false))
            words.emplace("stopped watching; " + how_to_go_on(target, can_be_cancelled));
        const Operation& operation = watched.report()->operation;
        const bool is_withdrawn = operation.stage == OperationStage::reverting
                                      ? watched.is_replaced()
                                      : operation.stage > OperationStage::done;
        if (is_withdrawn) return report_unsuccessful(operation);
        if (watched.is_replaced())
            return failure_of(FailureCause::other,
                              operation.title +
                                  ": has ended, but another operation began before its "
                                  "result was seen; see " +
                                  target.command("explain"));
        progress.show_step(*watched.report());
        if (watched.has_ended() && has_settled(operation, *status)) return {};
        if (watched.has_ended() && is_lock_out(operation) && status->parked)
            return failure_of(FailureCause::refusal,
                              operation.title + ": done, but the cluster waits for a person; see " +
                                  target.command("status"));
        const auto left_out = servers_left_out(target, watched, *status);
        for (const Replica& server : left_out)
            std::cout << server.name << " has not answered; if it is lost for good, run: "
                      << target.command("server remove " + server.host) << std::endl;
        if (!left_out.empty()) return {};
        progress.show_problems(*status);
    }
    if (polling.cluster_has_stopped() && target.prompt().is_on_server)
        return failure_of(
            FailureCause::unreachable,
            "this server has stopped; the operation goes on without it. Follow it with "
            "quorate wait on another server");
    if (polling.cluster_has_stopped())
        return failure_of(
            FailureCause::unreachable,
            "the cluster is no longer running; an unfinished operation goes on after " +
                target.command("up"));
    const std::string after = " after " + agent::to_text(timeout) + "; ";
    const std::string title = watched.report() ? watched.report()->operation.title : "operation";
    const auto late = printed_now(
        status && status->parked ? FailureCause::refusal : FailureCause::timed_out,
        title + (watched.has_ended()
                     ? ": done, but the cluster is not steady" + after + "see " +
                           target.command("status")
                     : ": not finished" + after + how_to_go_on(target, can_be_cancelled)));
    if (status) print_problems(*status);
    return late;
}

const char* state_after_withdrawal(const Operation& operation) {
    if (agent::is_restore(operation)) return "the cluster keeps its former data";
    if (std::holds_alternative<Downgrade>(operation.what)) return "no replica was restarted";
    if (is_lock_out(operation))
        return "the old CA may still be trusted, so the lock-out is not complete; run it again";
    if (is_ca_rotation(operation))
        return "a CA that has changed stays changed, and members and clients keep working";
    return "restarted replicas go back to their former configuration";
}

std::unexpected<Failure> refuse_beside(const Remote& target, const Operation& running) {
    return failure_of(FailureCause::refusal, "another operation is under way: " + running.title +
                                                 "; nothing was changed. Follow it with " +
                                                 target.command("wait") + ", or cancel it with " +
                                                 target.command("abort"));
}

Result<std::optional<Operation>> last_operation(Remote& target) {
    const ClusterStatus status = QUORATE_TRY(target.status());
    if (status.operation) return std::optional(status.operation->operation);
    if (status.phase == agent::Phase::unknown)
        return from_cluster(
            unavailable("no agent answers; see " + target.command("status"), "").error());
    return std::optional<Operation>();
}

Result<void> cancel_operation(Remote& target, OperationId id) {
    return submit_to_an_agent(
        target, [&](Ordinal agent) { return target.ask(agent, questions::Cancel{id}); },
        [&](const OperationReport& report) {
            return report.operation.id == id && report.operation.stage >= OperationStage::reverting;
        });
}

}  // namespace quorate::cli
