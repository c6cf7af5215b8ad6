// The reports of the agents of a healthy cluster, for tests to change.
#pragma once

#include <string>
#include <vector>

#include "adapters/status/agent_status.hpp"

namespace quorate::test {

// Replica 1 leads, and each replica is one entry behind the one before it.
inline agent::MemberReport healthy_member(std::uint32_t ordinal) {
    return {.ordinal = {ordinal},
            .name = "quorate-" + std::to_string(ordinal),
            .member_id = {0xa0 + ordinal},
            .role = agent::Role::voter,
            .leader = ordinal == 1,
            .phase = "voting",
            .ready = true,
            .client_url = "https://127.0.0.1:1",
            .revision = {5},
            .raft_index = {100 - ordinal},
            .db_size = {20480},
            .etcd_version = "3.6.16"};
}

inline std::vector<agent::AgentStatus> healthy_agents(std::uint32_t replicas) {
    agent::ClusterView view{.lineage = Lineage{"L"},
                            .epoch = Epoch{1},
                            .stage = RecordStage::formed,
                            .record_revision = {9},
                            .desired = replicas,
                            .phase = agent::Phase::following,
                            .voters = replicas};
    for (std::uint32_t i = 0; i < replicas; ++i)
        view.members.push_back(healthy_member(i));
    std::vector<agent::AgentStatus> all;
    for (agent::MemberReport self : view.members) {
        self.phase = "serving";
        self.agent.emplace().pid = 1'000 + static_cast<std::int32_t>(self.ordinal.value);
        all.push_back({self, {}, view});
    }
    return all;
}

}  // namespace quorate::test
