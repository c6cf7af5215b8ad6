#include "core/rules/restore_order.hpp"

namespace quorate {

RestoreVerdict restore_verdict(const RestoreOrderCase& input) {
    using Action = RestoreAction;
    if (!input.order_is_known)
        return {Action::wait, "waiting for the API server to say whether a restore is ordered"};
    if (!input.order) return {Action::start, ""};
    const RestoreOrder& order = *input.order;
    if (!order.stopped_at)
        return {Action::start,
                "ignoring the order to restore: this pod was started before all pods had stopped"};
    if (input.record && *input.record != *order.stopped_at) return {Action::start, ""};
    if (input.now >= order.expires_at)
        return {Action::start,
                "ignoring the order to restore: it has expired by this node's clock"};
    if (!input.record)
        return {Action::wait, "a restore is ordered; waiting for the cluster record"};
    if (input.self != Ordinal{0})
        return {Action::wait, "waiting for replica 0 to restore a snapshot"};
    if (!input.has_snapshot)
        return {Action::start, "ignoring the order to restore: its snapshot is not on this volume"};
    return {Action::restore, ""};
}

}  // namespace quorate
