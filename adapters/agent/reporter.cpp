#include "adapters/agent/reporter.hpp"

#include <algorithm>
#include <utility>

#include "adapters/agent/backup.hpp"
#include "adapters/config/quota.hpp"
#include "adapters/status/claims.hpp"
#include "adapters/status/conditions_of.hpp"
#include "adapters/status/losses.hpp"
#include "adapters/status/pages.hpp"
#include "adapters/status/status_json.hpp"
#include "core/explain.hpp"
#include "core/facts/evidence.hpp"
#include "core/rules/readiness.hpp"

namespace quorate::agent {
namespace {

constexpr Span jump_worth_logging = seconds(10);
// However often the port is scraped, etcd is asked only once in this time.
constexpr Span etcd_metrics_kept = seconds(1);

// This member's list of members may be from before a rebuild, so the record must agree.
bool has_desired_size(const Facts& facts) {
    if (!facts.desired || !facts.own_list || !facts.record) return false;
    std::size_t recorded = 0;
    for (const auto& [ordinal, entry] : facts.record->replicas)
        if (entry.member_id != MemberId{}) ++recorded;
    const std::size_t voters = voters_of(*facts.own_list).size();
    return voters == facts.desired->size() && recorded >= voters;
}

std::vector<LostWrites> losses_known_to(Ordinal self, const StatusExtras& known,
                                        const ReplicaEvidence& evidence) {
    std::vector<KeptFolder> kept;
    for (const Kept& one : known.former_data.kept)
        kept.push_back({one.path, one.reason, one.at});
    std::vector<LostWrites> all = lost_writes_on(self, kept);
    if (const auto lost = lost_writes_in(known.backup, evidence)) all.push_back(*lost);
    return all;
}

}  // namespace

Reporter::Reporter(Loop& loop, const AgentConfig& config, const Settings& settings,
                   const Place& place, log::Log& log, Hooks hooks)
    : loop_(loop),
      config_(config),
      settings_(settings),
      place_(place),
      log_(log),
      hooks_(std::move(hooks)),
      metrics_(config.self),
      etcd_metrics_(etcd_metrics_tasks_, hooks_.etcd_metrics, etcd_metrics_kept),
      etcd_metrics_tasks_(loop, 1) {
    if (config.control_plane) metrics_.control_plane_is(false, 0);
}

Result<void> Reporter::start() {
    auto pages = http::Server::start(loop_, config_.network.pages,
                                     {.answer_later = std::bind_front(&Reporter::answer, this)});
    if (pages)
        pages_ = std::move(*pages);
    else
        log_.line(log::Level::warning, "cannot serve probes and metrics: " + pages.error().where +
                                           ": " + pages.error().what);
    service_ =
        QUORATE_TRY(Service::start(config_, hooks_.checks(), [this](const Observation& request) {
            loop_.post([this, request] { hooks_.post(request); });
        }));
    return {};
}

void Reporter::stop() {
    pages_.reset();
    etcd_metrics_tasks_.stop();
    service_.reset();
}

void Reporter::decided(const Record& record) {
    metrics_.decided(record.decision);
    const std::string number = "event=" + std::to_string(record.event.seq.value) + " ";
    if (const auto* ended = std::get_if<CommandEnded>(&record.event.observation)) {
        const bool well = std::holds_alternative<Done>(ended->outcome);
        log_.line(well ? log::Level::info : log::Level::warning,
                  number + explain(record.event.observation));
    }
    if (std::ranges::any_of(record.decision.hits,
                            [](const RuleHit& hit) { return hit.machine != Machine::look; }))
        log_.line(log::Level::info, number + "\"" + explain(record.decision) + "\"");
    if (const auto notices = place_.notices())
        for (Notice& notice : notices_of(record.decision, config_.self))
            notices->report(std::move(notice));
    if (auto step = step_in(record.decision); !step.empty()) last_step_ = std::move(step);
    if (service_) service_->decided(record);
}

void Reporter::peer_reported(Ordinal peer) {
    metrics_.peer_reported(peer);
    peer_reported_at_ = clock::since_boot();
}

StatusExtras Reporter::extras() const {
    StatusExtras all = hooks_.extras();
    all.authority = place_.store()->holder();
    all.size_reached = size_reached_;
    return all;
}

std::vector<ClaimVerdict> Reporter::claims(StatusExtras extras) const {
    extras.evidence = hooks_.checks().evidence();
    const auto own = status_of(hooks_.state(), extras);
    return own ? own_claims(*own) : std::vector<ClaimVerdict>();
}

void Reporter::publish() {
    const State& state = hooks_.state();
    const std::optional<Desired>& desired = state.facts.desired;
    const bool expects_peers =
        config_.policy.peers_wait != Span{} && desired && desired->size() > 1;
    if (!expects_peers) peer_reported_at_ = clock::since_boot();
    const Epoch epoch = state.facts.record ? state.facts.record->epoch : Epoch{};
    if (std::exchange(epoch_, epoch) != epoch) size_reached_.reset();
    // The last promotion is still checked while the member already votes; that is no repair.
    if (has_desired_size(state.facts) && state.cluster.phase != ClusterPhase::growing)
        size_reached_ = desired->size();
    StatusExtras now = extras();
    if (place_.conditions()) publish_conditions(now);
    if (service_) service_->publish(state, std::move(now));
}

void Reporter::publish_conditions(const StatusExtras& now) {
    std::vector<Condition> all =
        conditions_of(hooks_.state(), {now.latest, last_step_, now.control_plane, now.problems});
    all.push_back(problem_.condition());
    if (summary_) all.push_back(*summary_);
    place_.conditions()->are(std::move(all));
}

// Once a second, and not at each event: it needs the whole status.
void Reporter::judge_health(const std::vector<Finding>& findings, const Prompt& prompt,
                            Instant now) {
    StatusExtras known = extras();
    known.evidence = hooks_.checks().evidence();
    known.quota = quota_in_force(config_.extra_arguments);
    const auto own = status_of(hooks_.state(), known);
    if (!own) return;
    problem_.update(problem_condition(*own, findings, prompt), now);
    summary_ = summary_condition(summary_of(*own, config_.release));
    publish_conditions(known);
}

void Reporter::tick(Instant now) {
    const Span jump = jumps_.jumped();
    if (jump > jump_worth_logging || jump < Span{-jump_worth_logging.us})
        log_.line(log::Level::warning,
                  "the system clock jumped by " + std::to_string(jump.us / 1'000'000) +
                      " s; the agent's timeouts are not affected, but certificate validity may be");
    const StatusExtras known = hooks_.extras();
    auto findings = findings_of(diagnosis_of(hooks_.state(), known.latest));
    findings.insert(findings.end(), known.problems.begin(), known.problems.end());
    std::ranges::move(problems_of(known.backup), std::back_inserter(findings));
    const auto fails = [](const CheckResult& one) { return one.truth == Truth::fails; };
    const ReplicaEvidence evidence = hooks_.checks().evidence();
    if (std::ranges::any_of(evidence.results, fails))
        std::ranges::move(risks_in(claims(known)), std::back_inserter(findings));
    const Prompt prompt = prompt_of(settings_.home, config_.paths.volume.parent_path());
    for (const LostWrites& lost : losses_known_to(config_.self, known, evidence))
        findings.push_back(finding_of(lost, prompt));
    for (Notice& notice : announcer_.news(findings, prompt, now)) {
        log_.line(log::Level::warning, notice.text);
        if (const auto notices = place_.notices()) notices->report(std::move(notice));
    }
    for (Notice& notice : problem_ends_.news(findings, now)) {
        log_.line(log::Level::info, notice.text);
        if (const auto notices = place_.notices()) notices->report(std::move(notice));
    }
    if (place_.conditions()) judge_health(findings, prompt, now);
}

void Reporter::answer(const http::Call& call, http::Respond respond) {
    if (call.path != "/metrics") return respond(page(call.path));
    etcd_metrics_.get([this, respond = std::move(respond)](const http::Page& of_etcd) {
        metrics_.etcd_metrics_are(of_etcd.status == 200);
        http::Page all = page("/metrics");
        all.body += of_etcd.body;
        respond(all);
    });
}

http::Page Reporter::page(std::string_view path) {
    const State& state = hooks_.state();
    StatusExtras now = extras();
    if (path == "/status") {
        // This thread must not wait for the checks, so only the next reader gets their results.
        hooks_.checks().renew();
        now.evidence = hooks_.checks().evidence();
        return {200, status_text(status_of(state, now)), "application/json"};
    }
    const auto answer = now.latest.find(config_.self.value);
    MemberStatus own = answer == now.latest.end() ? MemberStatus{} : answer->second;
    if (first_unready(now.problems) != nullptr) own.serves = false;
    if (path == "/metrics") {
        metrics_.ready_is(is_ready(state, own));
        metrics_.claims_are(claims(now));
        metrics_.losses_are(losses_known_to(config_.self, now, hooks_.checks().evidence()).size());
        if (const std::string node = place_.node(); !node.empty()) metrics_.node_is(node);
        metrics_.peers_silent(clock::since_boot() - peer_reported_at_);
        metrics_.backup_is({.enabled = !now.backup.store.empty(),
                            .continuous = !now.backup.store.empty() && now.backup.continuous,
                            .has_problem = !problems_of(now.backup).empty(),
                            .next_snapshot = now.backup.progress.next_snapshot});
        return {200, metrics_.text() + backup_metrics(now.backup), metrics::content_type};
    }
    const Beside beside = !now.control_plane           ? Beside::nothing
                          : now.control_plane->running ? Beside::running
                                                       : Beside::down;
    return probe_page(path, state, own, beside);
}

}  // namespace quorate::agent
