// One verdict on this replica from its three sources: the probes, the checks of Health, and the
// certificates. People get it as problems, the kubelet as readiness, and the core as HealthChecked.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "adapters/agent/certificates.hpp"
#include "adapters/agent/health/health.hpp"
#include "adapters/agent/health/scrub.hpp"
#include "adapters/agent/prober.hpp"
#include "core/model/observation.hpp"

namespace quorate::agent {

class ReplicaHealth {
  public:
    struct Hooks {
        std::function<void(Observation)> post;
        Certificates::Hooks certificates;
    };
    ReplicaHealth(Loop& loop, const AgentConfig& config, Tasks& tasks, Members& members,
                  const Prober& prober, Hooks hooks);

    std::vector<Finding> problems(const State& state) const;
    std::map<std::uint32_t, MemberStatus> latest() const;  // newest answers, by ordinal
    MemberStatus own_status() const;
    Span sync_time_so_far() const { return health_.sync_time_so_far(); }
    std::optional<Span> sync_time() const { return health_.sync_time(); }
    std::optional<Bytes> disk_free() const { return health_.disk_free(); }
    // `etcd_trusts`: fingerprints of the CAs that etcd was started with. No advice: no warning.
    NextStep certificate_warning(const State& state,
                                 const std::vector<std::string>& etcd_trusts) const;

    void start();
    void tick(const State& state, pid_t etcd);  // every second
    // Call it before the core gets the observation. It may add a cause, or post another first.
    void preview(const State& state, Observation& observation);
    // Posts HealthChecked if the verdict has changed, and cleans up after an ended operation.
    void follow(const State& state);
    void post_sync_time();  // as SyncsTimed, if it is news
    void peer_was_refused(const char* why);

  private:
    bool etcd_is_refused() const;
    void expect(const State& state, const Operation& operation);
    void note_start(const State& state, const CommandEnded& ended);
    void post_verdict(const State& state);
    void clean_up_after(OperationId id);

    const AgentConfig& config_;
    Tasks& tasks_;
    const Prober& prober_;
    const std::function<void(Observation)> post_;
    Health health_;
    Scrub scrub_;
    std::optional<Certificates> certificates_;
    std::optional<Finding> refused_stamp_;
    HealthChecked posted_verdict_;
    std::optional<SyncsTimed> posted_syncs_;
    OperationId expected_rollout_;
    OperationId ended_operation_;
};

}  // namespace quorate::agent
