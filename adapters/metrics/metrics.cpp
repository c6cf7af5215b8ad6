#include "adapters/metrics/metrics.hpp"

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>

#include <limits>

#include "adapters/base/word_for.hpp"
#include "core/explain.hpp"
#include "core/parked.hpp"
#include "core/rules/operations.hpp"
#include "core/rules/space.hpp"

namespace quorate::metrics {

struct Metrics::Families {
    explicit Families(Ordinal self) : label{{"replica", std::to_string(self.value)}} {}

    prometheus::Gauge& gauge(const std::string& name, const std::string& help,
                             prometheus::Labels more = {}) const {
        more.insert(label.begin(), label.end());
        return prometheus::BuildGauge().Name(name).Help(help).Register(*registry).Add(more);
    }
    prometheus::Family<prometheus::Counter>& counters(const std::string& name,
                                                      const std::string& help) const {
        return prometheus::BuildCounter().Name(name).Help(help).Register(*registry);
    }

    std::shared_ptr<prometheus::Registry> registry = std::make_shared<prometheus::Registry>();
    prometheus::Labels label;

    prometheus::Gauge& ready = gauge("quorate_ready",
                                     "1 when this member serves linearizable reads and its data is "
                                     "not suspected of being inconsistent");
    prometheus::Gauge& etcd_running =
        gauge("quorate_etcd_running", "1 while the etcd process is running");
    prometheus::Gauge& etcd_exits =
        gauge("quorate_etcd_exits", "number of times etcd has exited since the agent started");
    prometheus::Gauge& authority =
        gauge("quorate_authority", "1 while this agent may change membership");
    prometheus::Gauge& parked =
        gauge("quorate_parked", "1 while the agent waits for manual intervention");
    prometheus::Gauge& restoring = gauge("quorate_restore_running", "1 while a restore runs");
    prometheus::Gauge& restarting =
        gauge("quorate_rollout_running", "1 while a rolling restart runs");
    prometheus::Gauge& operation_failed =
        gauge("quorate_operation_failed", "1 if the last restore or rolling restart has failed");
    prometheus::Gauge& stop_deferred = gauge(
        "quorate_stop_deferred", "1 while the agent was asked to stop and keeps etcd serving");
    prometheus::Gauge& desired = gauge("quorate_desired_replicas", "desired number of replicas");
    prometheus::Gauge& peers_silent = gauge(
        "quorate_peers_silent_seconds",
        "time since the last report from another agent, if the cluster should have other replicas");
    prometheus::Gauge& quota_used = gauge(
        "quorate_quota_used_ratio", "share of the quota that live data and history take together");
    prometheus::Gauge& live =
        gauge("quorate_live_data_bytes",
              "size of the keys and values without history; NaN: not measured");
    prometheus::Gauge& full_in =
        gauge("quorate_database_full_in_seconds",
              "time until live data reaches the quota or fills the disk; +Inf: no such trend");
    prometheus::Gauge& event =
        gauge("quorate_event_seq", "sequence number of the last event in the journal");
    prometheus::Family<prometheus::Counter>& rules =
        counters("quorate_rules_total", "rules applied, by ID and verdict");
    prometheus::Family<prometheus::Counter>& commands =
        counters("quorate_commands_total", "commands issued, by name");
    prometheus::Family<prometheus::Counter>& peer_reports =
        counters("quorate_peer_reports_total", "reports received from other agents, by replica");
    prometheus::Family<prometheus::Counter>& peer_refusals =
        counters("quorate_peer_reports_refused_total",
                 "reports between agents that were refused, by reason");
};

Metrics::Metrics(Ordinal self) : families_(std::make_unique<Families>(self)) {}
Metrics::~Metrics() = default;

std::string Metrics::text() const {
    return prometheus::TextSerializer().Serialize(families_->registry->Collect());
}

void Metrics::decided(const Decision& decision) {
    for (const RuleHit& hit : decision.hits)
        families_->rules
            .Add({{"rule", rule_name(hit.rule)},
                  {"verdict", hit.verdict == Verdict::taken ? "taken" : "refused"}})
            .Increment();
    for (const Command& command : decision.commands)
        families_->commands.Add({{"command", name_of(command.body)}}).Increment();
}

void Metrics::peer_reported(Ordinal peer) {
    families_->peer_reports.Add({{"peer", std::to_string(peer.value)}}).Increment();
}

void Metrics::peer_refused(const char* why) {
    families_->peer_refusals.Add({{"reason", why}}).Increment();
}

void Metrics::peers_silent(Span since) {
    families_->peers_silent.Set(static_cast<double>(since.us) / 1e6);
}

void Metrics::control_plane_is(bool running, std::uint32_t exits) {
    families_->gauge("quorate_control_plane_running", "1 while the control plane is running")
        .Set(running ? 1 : 0);
    families_
        ->gauge("quorate_control_plane_exits",
                "unexpected exits of the control plane since the agent started")
        .Set(exits);
}

void Metrics::certificate_ends(const std::string& name, Instant wall) {
    families_
        ->gauge("quorate_certificate_expires_timestamp_seconds",
                "when the certificate expires, as Unix time in seconds", {{"certificate", name}})
        .Set(static_cast<double>(wall.us) / 1e6);
}

void Metrics::claims_are(const std::vector<ClaimVerdict>& claims) {
    for (const ClaimVerdict& one : claims) {
        const prometheus::Labels claim{{"claim", word_for(one.claim)}};
        families_
            ->gauge("quorate_claim_fails", "1 while a check of this replica refutes the claim",
                    claim)
            .Set(one.truth == Truth::fails ? 1 : 0);
        families_
            ->gauge("quorate_claim_unknown", "1 while this replica lacks evidence for the claim",
                    claim)
            .Set(one.truth == Truth::unknown ? 1 : 0);
    }
}

void Metrics::losses_are(std::size_t count) {
    families_
        ->gauge("quorate_losses", "losses of acknowledged writes that no person has accepted", {})
        .Set(static_cast<double>(count));
}

void Metrics::node_is(const std::string& node) {
    families_
        ->gauge("quorate_node_info", "always 1; names the node that runs this replica",
                {{"on_node", node}})
        .Set(1);
}

void Metrics::backup_is(const BackupSummary& backup) {
    families_->gauge("quorate_backup_enabled", "1 while the cluster has a backup")
        .Set(backup.enabled ? 1 : 0);
    families_->gauge("quorate_backup_continuous", "1 while that backup is a continuous one")
        .Set(backup.continuous ? 1 : 0);
    families_
        ->gauge("quorate_backup_problem",
                "1 while this agent runs the backup and it fails, is behind or failed a drill")
        .Set(backup.has_problem ? 1 : 0);
    families_
        ->gauge("quorate_backup_due_timestamp_seconds",
                "when the next snapshot is due, as Unix time in seconds; 0 if unknown here")
        .Set(static_cast<double>(backup.next_snapshot.us) / 1e6);
}

void Metrics::ready_is(bool ready) { families_->ready.Set(ready ? 1 : 0); }

void Metrics::state_is(const State& state) {
    const Facts& facts = state.facts;
    families_->etcd_running.Set(facts.etcd_running ? 1 : 0);
    families_->etcd_exits.Set(facts.exits);
    families_->authority.Set(state.lease.phase == LeasePhase::holding ? 1 : 0);
    families_->parked.Set(parked(state) ? 1 : 0);
    families_->restoring.Set(running_restore(facts) != nullptr ? 1 : 0);
    families_->restarting.Set(running_rollout(facts) != nullptr ? 1 : 0);
    families_->operation_failed.Set(stage_is(facts, OperationStage::failed) ? 1 : 0);
    families_->stop_deferred.Set(facts.stop_is_deferred ? 1 : 0);
    families_->desired.Set(facts.desired ? facts.desired->size() : 0);
    families_->event.Set(static_cast<double>(state.seq.value));
    const ProbeFact* own = facts.probes.find(facts.settings.self);
    const auto live = own && own->status.storage ? own->status.storage->live : std::nullopt;
    families_->live.Set(live ? static_cast<double>(live->value)
                             : std::numeric_limits<double>::quiet_NaN());
    if (own && own->status.answers)
        families_->quota_used.Set(static_cast<double>(own->status.db_size_in_use.value) /
                                  static_cast<double>(quota_of(facts.settings).value));
    const auto forecast = space_forecast(state);
    families_->full_in.Set(forecast ? static_cast<double>(forecast->full_in.us) / 1e6
                                    : std::numeric_limits<double>::infinity());
}

}  // namespace quorate::metrics
