// An agent's metrics, for Prometheus.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "core/model/decision.hpp"
#include "core/model/state.hpp"
#include "core/rules/claims.hpp"

namespace quorate::metrics {

inline constexpr const char* content_type = "text/plain; version=0.0.4";

// The page of a replica whose agent does not answer.
std::string text_without_agent(Ordinal self, bool etcd_runs);

struct BackupSummary {
    bool enabled = false;
    bool continuous = false;
    bool has_problem = false;
    Instant next_snapshot = {};  // wall time; zero: this agent does not know it
};

class Metrics {
  public:
    explicit Metrics(Ordinal self);
    ~Metrics();
    Metrics(const Metrics&) = delete;
    Metrics& operator=(const Metrics&) = delete;

    void decided(const Decision& decision);
    void state_is(const State& state);
    void ready_is(bool ready);
    void etcd_metrics_are(bool included);
    void disk_has_free(std::optional<Bytes> free);  // nullopt: not measured
    // As far as the evidence of this replica goes.
    void claims_are(const std::vector<ClaimVerdict>& claims);
    // In data that this replica has set aside, or in the backup that it has read.
    void losses_are(std::size_t count);
    void node_is(const std::string& node);  // called only in Kubernetes
    void backup_is(const BackupSummary& backup);
    // Called only if there is a control plane. Before the first call it has no metrics.
    void control_plane_is(bool running, std::uint32_t exits);
    // Called only if the agent manages certificates; "peer" is peer.crt.
    void certificate_ends(const std::string& name, Instant wall);
    void peer_reported(Ordinal peer);
    void peer_refused(const char* why);
    // For how long no other agent has reported, although other replicas are desired.
    void peers_silent(Span since);

    std::string text() const;  // the exposition format, 0.0.4

  private:
    struct Families;
    std::unique_ptr<Families> families_;
};

}  // namespace quorate::metrics
