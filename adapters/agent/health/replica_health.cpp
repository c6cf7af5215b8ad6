#include "adapters/agent/health/replica_health.hpp"

#include <string_view>
#include <utility>

#include "adapters/agent/peers.hpp"
#include "adapters/clock/clock.hpp"
#include "core/rules/operations.hpp"
#include "core/rules/slow_disks.hpp"

namespace quorate::agent {

ReplicaHealth::ReplicaHealth(Loop& loop, const AgentConfig& config, Tasks& tasks, Members& members,
                             const Prober& prober, Hooks hooks)
    : config_(config),
      tasks_(tasks),
      prober_(prober),
      post_(std::move(hooks.post)),
      health_(loop, config, members, prober),
      scrub_(loop, config) {
    if (config.certificates)
        certificates_.emplace(loop, tasks, *config.certificates, std::move(hooks.certificates));
}

std::vector<Finding> ReplicaHealth::problems(const State& state) const {
    std::vector<Finding> all = health_.problems(state);
    if (refused_stamp_ && state.replica.phase == ReplicaPhase::claiming)
        all.push_back(*refused_stamp_);
    if (!etcd_is_refused()) return all;
    // The certificate is why connections fail, and a restart would not help.
    std::erase_if(all, [](const Finding& one) { return one.unready == "NoNewConnections"; });
    all.insert(all.begin(), certificates_->problem())->replica = config_.self;
    return all;
}

// The prober may use connections that are older than the certificate. New connections to this
// replica's etcd fail when its certificate has expired or is missing; then it does not serve.
std::map<std::uint32_t, MemberStatus> ReplicaHealth::latest() const {
    auto all = prober_.latest();
    const auto own = all.find(config_.self.value);
    if (own != all.end() && etcd_is_refused()) own->second.serves = false;
    return all;
}

MemberStatus ReplicaHealth::own_status() const {
    const auto all = latest();
    const auto own = all.find(config_.self.value);
    return own == all.end() ? MemberStatus{} : own->second;
}

NextStep ReplicaHealth::certificate_warning(const State& state,
                                            const std::vector<std::string>& etcd_trusts) const {
    if (!certificates_) return {};
    const NextStep warning = certificates_->warning();
    if (!warning.advice.empty() || running_rollout(state.facts) != nullptr) return warning;
    return certificates_->unfinished_rotation(etcd_trusts);
}

bool ReplicaHealth::etcd_is_refused() const {
    return certificates_ && config_.tls && certificates_->etcd_is_refused();
}

void ReplicaHealth::start() {
    if (certificates_) certificates_->start();
}

void ReplicaHealth::tick(const State& state, pid_t etcd) {
    health_.tick(state, etcd);
    scrub_.tick(etcd, own_status());
    if (scrub_.damage() != posted_verdict_.damage) post_verdict(state);
}

void ReplicaHealth::preview(const State& state, Observation& observation) {
    if (auto* exited = std::get_if<EtcdExited>(&observation))
        health_.etcd_exited(state, exited->exit);
    if (const auto* seen = std::get_if<RecordSeen>(&observation))
        if (seen->record && seen->record->operation) expect(state, *seen->record->operation);
    if (const auto* requested = std::get_if<OperationRequested>(&observation))
        expect(state, requested->operation);
    if (const auto* ended = std::get_if<CommandEnded>(&observation)) note_start(state, *ended);
}

// The core repeats a start, and the last step before it, until it succeeds, and keeps no cause.
void ReplicaHealth::note_start(const State& state, const CommandEnded& ended) {
    const Command* command = state.in_flight.find(ended.id);
    if (command == nullptr) return;
    // A repair that this release can do without is no problem once etcd starts.
    if (std::holds_alternative<StartEtcd>(command->body)) {
        refused_stamp_.reset();
        return health_.start_ended(ended);
    }
    const bool repairs = std::holds_alternative<RepairMembers>(command->body);
    if (!repairs && !std::holds_alternative<StampVolume>(command->body)) return;
    const std::string what =
        repairs ? "etcd's database marks members as removed, and the repair failed: "
                : "its volume cannot be prepared for etcd: ";
    const auto* refusal = std::get_if<Refused>(&ended.outcome);
    if (refusal == nullptr) return refused_stamp_.reset();
    refused_stamp_ = Finding{Topic::replica,
                             config_.self,
                             refused_stamp_ ? refused_stamp_->since : clock::wall(),
                             what + refusal->text,
                             "keeps the data and tries again",
                             {"check that the volume is writable and has room"}};
}

// The core must doubt this replica's health before it learns of a rollout.
void ReplicaHealth::expect(const State& state, const Operation& operation) {
    if (!std::holds_alternative<Rollout>(operation.what) || has_ended(operation) ||
        std::exchange(expected_rollout_, operation.id) == operation.id)
        return;
    health_.check_anew();
    post_verdict(state);
}

void ReplicaHealth::follow(const State& state) {
    health_.follow(state);
    const auto& record = state.facts.record;
    if (record && record->operation && has_ended(*record->operation))
        clean_up_after(record->operation->id);
    else if (const Rollout* rollout = running_rollout(state.facts);
             rollout != nullptr && rollout->previous != OperationId{})
        clean_up_after(rollout->previous);
    post_verdict(state);
}

void ReplicaHealth::post_sync_time() {
    const auto median = health_.sync_time();
    if (!median) return;
    SyncsTimed timed{*median};
    if (*median >= sync_is_slow_from && config_.generation.election_timeouts)
        std::tie(timed.election_timeout, timed.election_timeout_max) =
            config_.generation.election_timeouts();
    if (posted_syncs_ && !is_news(*posted_syncs_, timed)) return;
    posted_syncs_ = timed;
    post_(timed);
}

void ReplicaHealth::post_verdict(const State& state) {
    const std::vector<Finding> all = problems(state);
    const Finding* unready = first_unready(all);
    const HealthChecked verdict{unready != nullptr ? unready->what : health_.doubt(state),
                                health_.storage_fails(), scrub_.damage()};
    if (std::exchange(posted_verdict_, verdict) != verdict) post_(verdict);
}

void ReplicaHealth::clean_up_after(OperationId id) {
    if (std::exchange(ended_operation_, id) == id) return;
    if (certificates_) certificates_->forget_ca_stage();
    tasks_.run([&discard = config_.generation.discard, id] {
        discard(id);
        return std::function<void()>([] {});
    });
}

void ReplicaHealth::peer_was_refused(const char* why) {
    if (certificates_ && std::string_view(why) == peer::name_of(peer::Doubt::expired))
        certificates_->check_soon();
}

}  // namespace quorate::agent
