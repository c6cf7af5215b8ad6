// The facts and the steps of core/rules/server_adoption.hpp that only a static pod has, for one run
// of `quorate adopt apply` or `undo`.
#pragma once

#include "tools/quorate/systemd/etcd_unit.hpp"

namespace quorate::cli {

class PodHandover {
  public:
    PodHandover(const EtcdUnit& unit, const machine::Layout& layout)
        : unit_(unit), layout_(layout) {}

    // Refused: the pod has other flags than the unit, perhaps another data directory, or its etcd
    // is older than `written`, the cluster version in the member's data.
    Result<void> check_way_back(const agent::OwnersEtcd& etcd, Version written) const;

    void begin() { is_declared_ = false; }  // for each goal
    StaticPodFacts observe(const UnitState& unit, bool is_last_agent);
    // Refused: the pod's etcd still runs long after its manifest has gone, although it was killed.
    Result<void> check_pod_ends() const;

    Result<void> declare(Manager goal);
    Result<void> stop_unit() const;
    void kill_etcd() const;  // of the pod

    std::string outcome_of_undo(const std::string& member, const ServerAdoptionFacts& facts) const;

  private:
    const EtcdUnit& unit_;
    const machine::Layout& layout_;
    bool is_declared_ = false;
    bool is_local_again_ = false;
    std::optional<Instant> lingers_at_;
    std::optional<Instant> runs_without_manifest_since_;
};

}  // namespace quorate::cli
