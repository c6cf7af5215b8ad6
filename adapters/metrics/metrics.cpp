#include "adapters/metrics/metrics.hpp"

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "adapters/base/word_for.hpp"
#include "adapters/metrics/catalog.hpp"
#include "core/explain.hpp"
#include "core/parked.hpp"
#include "core/rules/maintenance.hpp"
#include "core/rules/operations.hpp"
#include "core/rules/repairs.hpp"
#include "core/rules/site_loss.hpp"
#include "core/rules/sites.hpp"
#include "core/rules/space.hpp"

namespace quorate::metrics {

struct Metrics::Families {
    explicit Families(Ordinal self) : label{{"replica", std::to_string(self.value)}} {}

    prometheus::Gauge& gauge(const Listed& metric, prometheus::Labels more = {}) const {
        more.insert(label.begin(), label.end());
        return prometheus::BuildGauge()
            .Name(metric.name())
            .Help(metric.help())
            .Register(*registry)
            .Add(more);
    }
    prometheus::Family<prometheus::Counter>& counters(const Listed& metric) const {
        return prometheus::BuildCounter()
            .Name(metric.name())
            .Help(metric.help())
            .Register(*registry);
    }

    std::shared_ptr<prometheus::Registry> registry = std::make_shared<prometheus::Registry>();
    prometheus::Labels label;

    prometheus::Gauge& ready = gauge("quorate_ready");
    prometheus::Gauge& etcd_running = gauge("quorate_etcd_running");
    prometheus::Gauge& etcd_exits = gauge("quorate_etcd_exits");
    prometheus::Gauge& authority = gauge("quorate_authority");
    prometheus::Gauge& parked = gauge("quorate_parked");
    prometheus::Gauge& restoring = gauge("quorate_restore_running");
    prometheus::Gauge& restarting = gauge("quorate_rollout_running");
    prometheus::Gauge& operation_failed = gauge("quorate_operation_failed");
    prometheus::Gauge& stop_deferred = gauge("quorate_stop_deferred");
    prometheus::Gauge& repair_waiting = gauge("quorate_repair_waiting");
    prometheus::Gauge& maintenance_ends = gauge("quorate_maintenance_ends_timestamp_seconds");
    prometheus::Gauge& site_loss = gauge("quorate_site_loss_cost");
    prometheus::Gauge& quota = gauge("quorate_quota_bytes");
    prometheus::Gauge& desired = gauge("quorate_desired_replicas");
    prometheus::Gauge& peers_silent = gauge("quorate_peers_silent_seconds");
    prometheus::Gauge& quota_used = gauge("quorate_quota_used_ratio");
    prometheus::Gauge& live = gauge("quorate_live_data_bytes");
    prometheus::Gauge& full_in = gauge("quorate_database_full_in_seconds");
    prometheus::Gauge& event = gauge("quorate_event_seq");
    prometheus::Family<prometheus::Counter>& rules = counters("quorate_rules_total");
    prometheus::Family<prometheus::Counter>& commands = counters("quorate_commands_total");
    prometheus::Family<prometheus::Counter>& peer_reports = counters("quorate_peer_reports_total");
    prometheus::Family<prometheus::Counter>& peer_refusals =
        counters("quorate_peer_reports_refused_total");
};

Metrics::Metrics(Ordinal self) : families_(std::make_unique<Families>(self)) {
    families_->gauge("quorate_agent_up").Set(1);
}
Metrics::~Metrics() = default;

std::string Metrics::text() const {
    return prometheus::TextSerializer().Serialize(families_->registry->Collect());
}

std::string text_without_agent(Ordinal self, bool etcd_runs) {
    prometheus::Registry registry;
    const auto set = [&](const Listed& metric, bool value) {
        prometheus::BuildGauge()
            .Name(metric.name())
            .Help(metric.help())
            .Register(registry)
            .Add({{"replica", std::to_string(self.value)}})
            .Set(value ? 1 : 0);
    };
    set("quorate_agent_up", false);
    set("quorate_etcd_running", etcd_runs);
    return prometheus::TextSerializer().Serialize(registry.Collect());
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
    families_->gauge("quorate_control_plane_running").Set(running ? 1 : 0);
    families_->gauge("quorate_control_plane_exits").Set(exits);
}

void Metrics::certificate_ends(const std::string& name, Instant wall) {
    families_->gauge("quorate_certificate_expires_timestamp_seconds", {{"certificate", name}})
        .Set(static_cast<double>(wall.us) / 1e6);
}

void Metrics::claims_are(const std::vector<ClaimVerdict>& claims) {
    for (const ClaimVerdict& one : claims) {
        const prometheus::Labels claim{{"claim", word_for(one.claim)}};
        families_->gauge("quorate_claim_fails", claim).Set(one.truth == Truth::fails ? 1 : 0);
        families_->gauge("quorate_claim_unknown", claim).Set(one.truth == Truth::unknown ? 1 : 0);
    }
}

void Metrics::losses_are(std::size_t count) {
    families_->gauge("quorate_losses").Set(static_cast<double>(count));
}

void Metrics::node_is(const std::string& node) {
    families_->gauge("quorate_node_info", {{"on_node", node}}).Set(1);
}

void Metrics::backup_is(const BackupSummary& backup) {
    families_->gauge("quorate_backup_enabled").Set(backup.enabled ? 1 : 0);
    families_->gauge("quorate_backup_continuous").Set(backup.continuous ? 1 : 0);
    families_->gauge("quorate_backup_problem").Set(backup.has_problem ? 1 : 0);
    families_->gauge("quorate_backup_due_timestamp_seconds")
        .Set(static_cast<double>(backup.next_snapshot.us) / 1e6);
}

void Metrics::etcd_metrics_are(bool included) {
    families_->gauge("quorate_etcd_metrics_up").Set(included ? 1 : 0);
}

void Metrics::disk_has_free(std::optional<Bytes> free) {
    families_->gauge("quorate_disk_free_bytes")
        .Set(free ? static_cast<double>(free->value) : std::numeric_limits<double>::quiet_NaN());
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
    families_->desired.Set(facts.desired ? static_cast<double>(facts.desired->size()) : 0);
    families_->repair_waiting.Set(waiting_repairs(state).empty() ? 0 : 1);
    const Maintenance* maintenance = running_maintenance(state);
    const Instant maintenance_ends = maintenance == nullptr ? Instant{} : maintenance->ends_at;
    families_->maintenance_ends.Set(static_cast<double>(maintenance_ends.us) / 1e6);
    const std::vector<std::string> sites = sites_of_voters(facts);
    const bool knows_sites = !sites.empty() && !std::ranges::contains(sites, std::string());
    families_->site_loss.Set(knows_sites
                                 ? std::to_underlying(cost_of_losing(facts.settings.site, sites))
                                 : std::numeric_limits<double>::quiet_NaN());
    families_->quota.Set(static_cast<double>(quota_of(facts.settings).value));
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
