// Puts the source of a restore on the volume of its seed (adapters/seed/staged_source.hpp): on a
// machine by writing there, through kubectl by sending it to `quorate restore receive` in the pod.
#pragma once

#include "adapters/base/result.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/quorate/remote/remote.hpp"
#include "tools/quorate/restore/plan.hpp"

namespace quorate::cli {

struct UploadPlace {
    Ordinal seed;
    Bytes quota;  // of its etcd, as its agent reports it
};

// Through kubectl, the plan's source must be a plain snapshot in a file. Fails as fetch_source()
// and agent::check_source() do.
Result<void> upload_source(const Remote& target, const UploadPlace& place, OperationId id,
                           const RestorePlan& plan);

void add_restore_receive(const Verb& restore);

}  // namespace quorate::cli
