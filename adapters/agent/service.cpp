#include "adapters/agent/service.hpp"

#include <chrono>
#include <condition_variable>
#include <deque>
#include <mutex>

#include "adapters/agent/health/disk_probe.hpp"
#include "adapters/agent/health/health.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/config/quota.hpp"
#include "adapters/config/settings.hpp"
#include "adapters/disk/separate_wal.hpp"
#include "adapters/journal/journal.hpp"
#include "adapters/questions/agent_socket.hpp"
#include "adapters/seed/private_etcd.hpp"
#include "adapters/status/causes.hpp"
#include "adapters/status/explained_of.hpp"
#include "adapters/status/prompt.hpp"
#include "adapters/status/status.hpp"
#include "core/base/limits.hpp"
#include "core/facts/evidence.hpp"
#include "core/rules/approval.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/maintenance.hpp"
#include "core/rules/quorum.hpp"
#include "core/rules/recovery_plan.hpp"
#include "core/rules/take_over.hpp"

namespace quorate::agent {
namespace {

// Enough for a live view and for `explain --last`; older ones are read from the journal.
constexpr std::size_t recent_max = 400;

// Probes are of this life of the agent. Reports outlast it, but an idle cluster sends none.
std::optional<Span> no_contact_for(const State& state, const RecoveryPlan& plan) {
    const Facts& facts = state.facts;
    if (plan.survivors.front().ordinal != facts.settings.self) return std::nullopt;
    Instant contact;
    for (const Ordinal replica : plan.silent) {
        if (const PeerFact* peer = facts.peers.find(replica)) contact = std::max(contact, peer->at);
        const ProbeFact* probe = facts.probes.find(replica);
        if (probe == nullptr) continue;
        if (probe->status.answers) return std::nullopt;
        if (probe->healthy_since != Instant{}) contact = std::max(contact, probe->quiet_since);
    }
    if (contact == Instant{}) return std::nullopt;
    return std::max<Instant>(clock::wall(), state.now) - contact;
}

// The reason why this agent cannot rebuild a cluster; empty: it can.
std::string blocked_by(const AgentConfig& config) {
    const auto tool = restore_tool(config.etcd, config.etcd_version);
    if (tool) return {};
    return tool.error().where + ": " + tool.error().what;
}

}  // namespace

struct Service::Shared {
    std::mutex mutex;
    State state;
    StatusExtras extras;
    Instant published_at;  // since boot; the main thread publishes every second
    std::deque<Explained> recent;
    AgentConfig config;
    std::function<void(Observation)> post;
    std::condition_variable published;
    bool is_ending = false;
    DiskProbe disk;
    ClaimChecks* checks = nullptr;
    std::unique_ptr<questions::AgentSocket> socket;

    std::optional<AgentStatus> status(const questions::Status& asked) {
        if (asked.renews_evidence) checks->renew();
        const auto stalled = disk.stalled_for(disk::running_wal_of({config.paths.volume}));
        if (asked.renews_evidence && !stalled) checks->await_renewal();
        return known_status(asked.renews_evidence, stalled);
    }

    questions::MemberService serving() {
        const auto status = known_status(false, std::nullopt);
        questions::MemberService service;
        if (status && status->self.ready && status->self.role == Role::voter)
            service = {status->self.member_id, status->view.voters};
        if (status && service.voters == 0) {
            service.denies_agent = status->self.agent->denies_agent;
            for (const Finding& finding : status->view.diagnosis.findings)
                if (finding.replica == config.self && service.trouble.empty())
                    service.trouble = finding.what;
        }
        if (status) service.stop_waits_for = status->self.agent->stop_waits_for;
        return service;
    }

    // `stalled`: for how long a write to etcd's disk has been hanging.
    std::optional<AgentStatus> known_status(bool with_evidence, std::optional<Span> stalled) {
        const std::lock_guard guard(mutex);
        StatusExtras now = extras;
        now.quota = quota_in_force(config.extra_arguments);
        now.snapshot_count = config.snapshot_count;
        if (with_evidence) now.evidence = checks->evidence();
        now.disk_stalls = stalled.has_value();
        if (stalled && first_unready(now.problems) == nullptr)
            now.problems.emplace_back(causes::disk_hangs(config)).since = clock::wall() - *stalled;
        for (auto it = recent.rbegin(); it != recent.rend() && !now.last_decision; ++it)
            if (!it->reason.empty()) now.last_decision = *it;
        if (const Span age = clock::since_boot() - published_at; age >= hangs_after) {
            now.problems = {causes::agent_is_stuck(config)};
            now.problems.front().since = clock::wall() - age;
            now.is_stuck = true;
            // Its probes are as old as its last step.
            for (auto& [ordinal, answer] : now.latest)
                answer = {};
        }
        return status_of(state, now);
    }

    std::vector<Explained> recently() {
        const std::lock_guard guard(mutex);
        std::vector<Explained> found;
        for (const Explained& one : recent)
            if (!one.reason.empty()) found.push_back(one);
        return found;
    }

    // Refused until every replica has had time to report. Otherwise the plan could change right
    // after it was approved.
    Result<void> may_recover() const {
        if (state.cluster.phase == ClusterPhase::parked) return {};
        if (state.cluster.phase == ClusterPhase::quorum_lost)
            return failure_of(
                FailureCause::too_early,
                "still waiting for replicas to report how recent their data is; try again in " +
                    to_text(state.facts.settings.policy.survivors_wait),
                "recover");
        const Policy& policy = state.facts.settings.policy;
        if (!some_member_serves(state.facts))
            return failure_of(FailureCause::too_early,
                              "no member is serving, but quorum only counts as lost after " +
                                  to_text(policy.quorum_lost_after) + "; try again then",
                              "recover");
        return refused(
            "quorum is not lost; there is nothing to recover. If members have failed just now, "
            "repeat this in a few seconds",
            "recover");
    }

    Result<RecoveryOffer> plan(const questions::RecoveryPlan& asked) {
        const std::lock_guard guard(mutex);
        const auto foreseen = asked.is_take_over ? record_after_give_up(state) : std::nullopt;
        if (auto may = may_recover(); !may && !foreseen) return std::unexpected(may.error());
        const auto made = foreseen ? recovery_plan(state, *foreseen) : recovery_plan(state);
        if (!made)
            return failure_of(
                FailureCause::no_survivor,
                "no replica has reported a usable volume; bring one back or restore a "
                "snapshot",
                "recover");
        return RecoveryOffer{*made, blocked_by(config), no_contact_for(state, *made)};
    }

    Result<void> approved(const std::string& token) {
        const Prompt prompt = prompt_of(config.home, config.paths.volume.parent_path());
        {
            const std::lock_guard guard(mutex);
            if (auto may = may_recover(); !may) return may;
            const auto made = recovery_plan(state);
            if (!made || !approves_recovery(token, *state.facts.record))
                return refused(
                    spell(prompt, {"the plan id does not match the current plan; review it",
                                   StepAction{ActionKind::plan_recovery}}),
                    "recover");
            if (state.facts.desired && survivor_is_scaled_away(*made, *state.facts.desired)) {
                const std::uint32_t best = made->survivors.front().ordinal.value;
                return refused("the best survivor, replica " + std::to_string(best) +
                                   ", was removed by a scale-down; " +
                                   spell(prompt, {"bring it back", scale_to(best + 1)}),
                               "recover");
            }
        }
        if (const std::string blocked = blocked_by(config); !blocked.empty())
            return refused("nothing was approved: " + blocked, "recover");
        post(RecoveryApproved{token});
        return {};
    }

    // Posts a request or a cancellation, and waits until the core has dealt with it.
    // `taken_at` is the instant of the last one of this kind that the core has taken up.
    Result<std::string> ask_core(Observation request, OperationId id,
                                 Instant RequestState::*taken_at) {
        std::unique_lock lock(mutex);
        const Instant before = state.request.*taken_at;
        const auto is_answered = [&] {
            const OperationFacts& asked = state.facts.operations;
            return state.request.*taken_at != before && state.request.phase == RequestPhase::idle &&
                   (asked.cancel == id || (asked.request && asked.request->id == id));
        };
        if (!is_ending) post(std::move(request));
        published.wait_for(lock, std::chrono::microseconds(questions::request_patience.us),
                           [&] { return is_ending || is_answered(); });
        if (!is_answered()) return unknown("the record does not have the request yet", "");
        return state.request.refused == id ? state.request.refusal : std::string();
    }

    Result<std::string> request(const Operation& operation) {
        return ask_core(OperationRequested{operation}, operation.id, &RequestState::request_at);
    }

    Result<std::string> cancel(OperationId id) {
        if (id == OperationId{}) return "the request names no operation";
        return ask_core(CancelRequested{id}, id, &RequestState::cancel_at);
    }

    Result<void> allow_repair(const RepairApproved& approval) {
        const std::lock_guard guard(mutex);
        const bool names_replica =
            approval.replica == no_replica || approval.replica.value < limits::replicas_max;
        if (!names_replica || approval.keepers.size() > limits::replicas_max)
            return refused("the approval names a replica that cannot exist", "");
        if (is_ending) return unavailable("the agent is ending", "");
        post(approval);
        return {};
    }

    Result<std::string> request_maintenance(const MaintenanceRequested& request) {
        if (request.lasts < Span{} || request.lasts > maintenance_max)
            return "a maintenance lasts for at most " + to_text(maintenance_max);
        std::unique_lock lock(mutex);
        const Instant before = state.maintenance.request_at;
        const auto is_answered = [&] {
            return state.maintenance.request_at != before &&
                   state.maintenance.phase == MaintenancePhase::idle;
        };
        if (!is_ending) post(request);
        published.wait_for(lock, std::chrono::microseconds(questions::request_patience.us),
                           [&] { return is_ending || is_answered(); });
        if (!is_answered()) return unknown("the record does not have the request yet", "");
        return state.maintenance.refusal;
    }
};

Service::Service(std::unique_ptr<Shared> shared) : shared_(std::move(shared)) {}
Service::~Service() {
    {
        const std::lock_guard guard(shared_->mutex);
        shared_->is_ending = true;
    }
    shared_->published.notify_all();
    shared_->socket.reset();
}

Result<std::unique_ptr<Service>> Service::start(const AgentConfig& config, ClaimChecks& checks,
                                                std::function<void(Observation)> post) {
    auto shared = std::make_unique<Shared>();
    shared->config = config;
    shared->checks = &checks;
    shared->post = std::move(post);
    Shared* raw = shared.get();
    const questions::AgentAnswers answers{
        .status = std::bind_front(&Shared::status, raw),
        .serving = std::bind_front(&Shared::serving, raw),
        .recovery_plan = std::bind_front(&Shared::plan, raw),
        .approve = std::bind_front(&Shared::approved, raw),
        .request = std::bind_front(&Shared::request, raw),
        .cancel = std::bind_front(&Shared::cancel, raw),
        .decisions = std::bind_front(&Shared::recently, raw),
        .allow_repair = std::bind_front(&Shared::allow_repair, raw),
        .maintenance = std::bind_front(&Shared::request_maintenance, raw)};
    shared->socket = QUORATE_TRY(questions::AgentSocket::start(config.paths.socket, answers));
    return std::unique_ptr<Service>(new Service(std::move(shared)));
}

void Service::decided(const Record& record) {
    const Explained explained = explained_of(record.event, record.decision);
    const std::lock_guard guard(shared_->mutex);
    shared_->recent.push_back(explained);
    if (shared_->recent.size() > recent_max) shared_->recent.pop_front();
    if (!explained.reason.empty()) shared_->socket->note_decision();
}

void Service::publish(const State& state, StatusExtras extras) {
    const std::lock_guard guard(shared_->mutex);
    shared_->state = state;
    shared_->extras = std::move(extras);
    shared_->published_at = clock::since_boot();
    shared_->published.notify_all();
}

}  // namespace quorate::agent
