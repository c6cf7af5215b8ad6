// Checks operations and planned stops: S23, S24 and S25.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/model/command.hpp"
#include "sim/oracles/findings.hpp"
#include "sim/world/network.hpp"
#include "sim/world/parts.hpp"

namespace quorate::sim {

class OperationChecks : private PartOfOracles {
  public:
    OperationChecks(World& world, Findings& findings) : PartOfOracles(world, findings) {}

    void stopping(std::uint8_t o);  // its agent has decided to stop etcd
    void installing(std::uint8_t o, OperationId restore);
    void keeping(OperationId rollout);
    void recorded(const ClusterRecord& record);
    void record_changed();  // by a fault

  private:
    void report(const char* id, std::string what);  // unless the record is in doubt
    bool is_about_to_stop(std::uint8_t o) const;
    void check_restarts(const ClusterRecord& record);
    void check_end_of_restore(const Operation& restore);

    std::map<std::uint64_t, OperationStage> stages_;  // the latest of each operation, by its id
    std::set<std::uint64_t> cancelled_restores_;
    // The incarnation of each etcd whose planned stop was decided, plus one.
    std::array<std::uint64_t, Network::size> stopping_{};
    std::array<Instant, Network::size> stopped_at_{};
    std::array<bool, Network::size> stopped_without_record_{};
    Instant older_record_at_;
    std::optional<Instant> lock_out_opened_at_;  // of its rollout that is open
};

}  // namespace quorate::sim
