// Whether a starting pod carries out an order to restore, waits for it, or starts with its data.
//
// An order takes effect only on the cluster as it was stopped. It names the revision that the
// cluster record had when the last pod was gone, and no pod starts etcd without changing the
// record. So once any replica has served again, the order is void for good.
#pragma once

#include <optional>
#include <string>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"

namespace quorate {

struct RestoreOrder {
    std::string token;     // of the plan
    std::string snapshot;  // its name, for people
    Epoch epoch;           // of the cluster that is to be replaced
    Instant expires_at;    // wall time
    // Of the record, when all pods were gone. nullopt: they are still being stopped.
    std::optional<RecordRevision> stopped_at = {};
    bool operator==(const RestoreOrder&) const = default;
};

struct RestoreOrderCase {
    Ordinal self;
    Instant now;                  // wall time
    bool order_is_known = false;  // the API server has said whether there is one
    std::optional<RestoreOrder> order = {};
    std::optional<RecordRevision> record = {};  // nullopt: not known; 0: there is no record
    bool has_snapshot = false;                  // this volume has the snapshot of the order's token
};

enum class RestoreAction { start, wait, restore };

struct RestoreVerdict {
    RestoreAction action;
    const char* because;  // for the log; empty: nothing worth a line
};

RestoreVerdict restore_verdict(const RestoreOrderCase& input);

}  // namespace quorate
