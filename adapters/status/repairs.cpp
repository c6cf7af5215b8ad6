#include "adapters/status/repairs.hpp"

#include <algorithm>

namespace quorate::agent {

void add_repairs(ClusterStatus& status, const std::vector<AgentStatus>& answers) {
    const auto replica_of = [](const WaitingRepair& repair) { return repair.approval.replica; };
    for (const bool is_own : {true, false})
        for (const AgentStatus& answer : answers)
            for (const WaitingRepair& repair : answer.self.agent->repairs)
                if ((replica_of(repair) == answer.self.ordinal) == is_own &&
                    std::ranges::count(status.repairs, replica_of(repair), replica_of) == 0)
                    status.repairs.push_back(repair);
    const auto revision_of = [](const AgentStatus& one) { return one.view.record_revision; };
    status.maintenance = std::ranges::max_element(answers, {}, revision_of)->view.maintenance;
    for (MemberReport& member : status.members)
        if (status.maintenance && member.ordinal == status.maintenance->replica)
            member.phase = "maintenance";
}

bool asks_before_repairs(const ClusterStatus& status) {
    const auto asks = [](const MemberReport& one) { return one.agent && one.agent->asks_first; };
    const auto repairs = [](const MemberReport& one) {
        return one.agent && !one.agent->asks_first;
    };
    return std::ranges::any_of(status.members, asks) &&
           std::ranges::none_of(status.members, repairs);
}

}  // namespace quorate::agent
