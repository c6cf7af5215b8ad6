#include "core/rules/approval.hpp"

#include <span>

#include "core/rules/recovery_plan.hpp"

namespace quorate {
namespace {

// Tries each of `gone` as lost and as silent.
bool matches_an_earlier_plan(const std::string& token, ClusterRecord record,
                             std::span<const Ordinal> gone) {
    if (gone.empty()) {
        const auto plan = plan_recovery(record);
        return plan && plan->token == token;
    }
    if (matches_an_earlier_plan(token, record, gone.subspan(1))) return true;
    record.replicas[gone.front()].claim = VolumeClaim::holding;
    return matches_an_earlier_plan(token, std::move(record), gone.subspan(1));
}

}  // namespace

bool approves_recovery(const std::string& token, const ClusterRecord& record) {
    const auto plan = plan_recovery(record);
    return plan && matches_an_earlier_plan(token, record, plan->gone);
}

}  // namespace quorate
