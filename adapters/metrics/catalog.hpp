// Every metric of Quorate. The code can export only what this table has, and
// docs/reference/metrics.md is generated from the table.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace quorate::metrics {

// The sections of the reference.
enum class Subject { replica, cluster, space, agents, backup, backup_program };

struct Metric {
    Subject subject;
    std::string_view name;    // a counter's name ends in _total, and all others are gauges
    std::string_view labels;  // separated by spaces
    std::string_view help;
};

// clang-format off
inline constexpr Metric catalog[] = {
    {Subject::replica,        "quorate_agent_up",                              "replica",             "1 while the agent answers; otherwise only this metric and quorate_etcd_running are served"},
    {Subject::replica,        "quorate_ready",                                 "replica",             "1 when this member serves linearizable reads and its data is not suspected of being inconsistent"},
    {Subject::replica,        "quorate_etcd_running",                          "replica",             "1 while the etcd process is running"},
    {Subject::replica,        "quorate_etcd_metrics_up",                       "replica",             "1 if etcd has answered in time, so that its own metrics are on this page"},
    {Subject::replica,        "quorate_etcd_exits",                            "replica",             "number of times etcd has exited since the agent started"},
    {Subject::replica,        "quorate_parked",                                "replica",             "1 while the agent waits for manual intervention"},
    {Subject::replica,        "quorate_losses",                                "replica",             "losses of acknowledged writes that no person has accepted"},
    {Subject::replica,        "quorate_claim_fails",                           "replica claim",       "1 while a check of this replica refutes the claim"},
    {Subject::replica,        "quorate_claim_unknown",                         "replica claim",       "1 while this replica lacks evidence for the claim"},
    {Subject::replica,        "quorate_stop_deferred",                         "replica",             "1 while the agent was asked to stop and keeps etcd serving"},
    {Subject::replica,        "quorate_certificate_expires_timestamp_seconds", "replica certificate", "when a certificate that Quorate manages expires, as Unix time in seconds"},
    {Subject::replica,        "quorate_node_info",                             "replica on_node",     "always 1; names the node that runs this replica; only in Kubernetes"},
    {Subject::replica,        "quorate_control_plane_running",                 "replica",             "1 while the control plane is running; only in a pod that has one"},
    {Subject::replica,        "quorate_control_plane_exits",                   "replica",             "unexpected exits of the control plane since the agent started"},
    {Subject::cluster,        "quorate_desired_replicas",                      "replica",             "desired number of replicas"},
    {Subject::cluster,        "quorate_authority",                             "replica",             "1 while this agent may change membership"},
    {Subject::cluster,        "quorate_repair_waiting",                        "replica",             "1 while a repair waits for approval"},
    {Subject::cluster,        "quorate_maintenance_ends_timestamp_seconds",    "replica",             "when the cluster's maintenance ends, as Unix time in seconds; 0 if there is none"},
    {Subject::cluster,        "quorate_site_loss_cost",                        "replica",             "what the loss of this replica's site costs: 0 nothing, 1 a stop, 2 a stop and the last writes, 3 all voters; NaN unless every voter has a site"},
    {Subject::cluster,        "quorate_restore_running",                       "replica",             "1 while a restore runs"},
    {Subject::cluster,        "quorate_rollout_running",                       "replica",             "1 while a rolling restart runs"},
    {Subject::cluster,        "quorate_operation_failed",                      "replica",             "1 if the last restore or rolling restart has failed"},
    {Subject::space,          "quorate_quota_bytes",                           "replica",             "size of the database at which etcd refuses writes"},
    {Subject::space,          "quorate_quota_used_ratio",                      "replica",             "share of the quota that live data and history take together"},
    {Subject::space,          "quorate_live_data_bytes",                       "replica",             "size of the keys and values without history; NaN: not measured"},
    {Subject::space,          "quorate_disk_free_bytes",                       "replica",             "free space on the disk of etcd's data; NaN: not measured"},
    {Subject::space,          "quorate_database_full_in_seconds",              "replica",             "time until live data reaches the quota or fills the disk; +Inf: no such trend"},
    {Subject::agents,         "quorate_event_seq",                             "replica",             "sequence number of the last event in the journal"},
    {Subject::agents,         "quorate_rules_total",                           "rule verdict",        "rules applied, by ID and verdict"},
    {Subject::agents,         "quorate_commands_total",                        "command",             "commands issued, by name"},
    {Subject::agents,         "quorate_peer_reports_total",                    "peer",                "reports received from other agents, by replica"},
    {Subject::agents,         "quorate_peer_reports_refused_total",            "reason",              "reports between agents that were refused, by reason"},
    {Subject::agents,         "quorate_peers_silent_seconds",                  "replica",             "time since the last report from another agent, if the cluster should have other replicas"},
    {Subject::backup,         "quorate_backup_enabled",                        "replica",             "1 while the cluster has a remote backup"},
    {Subject::backup,         "quorate_backup_continuous",                     "replica",             "1 while that backup is a continuous one"},
    {Subject::backup,         "quorate_backup_problem",                        "replica",             "1 while this agent runs the backup and it fails, is behind or failed a drill"},
    {Subject::backup,         "quorate_backup_due_timestamp_seconds",          "replica",             "when the next snapshot is due, as Unix time in seconds; 0 if unknown here"},
    {Subject::backup_program, "quorate_backup_stored_timestamp_seconds",       "",                    "time up to which all changes have been backed up, as Unix time in seconds; 0 if never"},
    {Subject::backup_program, "quorate_backup_proven_timestamp_seconds",       "",                    "when the backup's hash last matched a member's, as Unix time in seconds; 0 if never"},
    {Subject::backup_program, "quorate_backup_snapshot_timestamp_seconds",     "",                    "when the last snapshot was taken, as Unix time in seconds; 0 if never"},
    {Subject::backup_program, "quorate_backup_snapshot_bytes",                 "",                    "size of the last snapshot in the backup store"},
    {Subject::backup_program, "quorate_backup_drill_timestamp_seconds",        "",                    "when a restore drill of the newest snapshot last succeeded, as Unix time in seconds; 0 if never"},
    {Subject::backup_program, "quorate_backup_drill_failed",                   "",                    "1 when the last restore drill failed"},
    {Subject::backup_program, "quorate_backup_stored_bytes_total",             "",                    "bytes written to the backup store"},
};
// clang-format on

// The name of a metric. A name that the table lacks does not compile.
class Listed {
  public:
    consteval Listed(const char* name)  // NOLINT(google-explicit-constructor): takes literals
        : row_(*std::ranges::find(catalog, std::string_view(name), &Metric::name)) {}

    std::string name() const { return std::string(row_.name); }
    std::string help() const { return std::string(row_.help); }

  private:
    Metric row_;
};

}  // namespace quorate::metrics
