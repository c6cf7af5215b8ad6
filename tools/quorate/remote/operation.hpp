// Asks the agents for an operation (core/model/operation.hpp) and watches it, on a machine and
// through kubectl. The agents carry it out whether or not anybody watches.
//
//     Operation request{new_operation_id(), {}, {}, "restart of all replicas", "", Rollout{}};
//     return run_operation(target, request, timeout);
#pragma once

#include <optional>

#include "adapters/base/random.hpp"
#include "adapters/base/result.hpp"
#include "core/base/instant.hpp"
#include "core/model/operation.hpp"
#include "tools/cli/failure.hpp"

namespace quorate::cli {

class Remote;

// request_operation, then watch_operation.
Result<void> run_operation(Remote& target, const Operation& request, Span timeout);

// Returns once the request is in the record. When an agent ends meanwhile, asks another. Refused,
// with the agent's reason: nothing was begun. Unavailable: no agent could be asked, and nothing was
// begun. Unknown: an agent was asked and has not answered, so the operation may run.
Result<void> request_operation(Remote& target, const Operation& request);

// Prints each step to stdout. Succeeds when the operation is done and the cluster is steady
// again, at whatever size; for the restart of one replica, as soon as that is done. Otherwise
// the cause is `other`, `cancelled`, `timed_out` (`refusal` when the cluster is
// parked then), or `unreachable` when the `up` of the directory has ended. A timeout or a signal
// ends only the watching. `timeout` begins anew with each step, such as each restarted replica.
Result<void> watch_operation(Remote& target, OperationId id, Span timeout);

// What the cluster is left with when this operation fails or is cancelled, as a clause.
const char* state_after_withdrawal(const Operation& operation);

// Says that this operation must end first.
std::unexpected<Failure> refuse_beside(const Remote& target, const Operation& running);

// The operation of the record, also an ended one. nullopt: there has never been one.
Result<std::optional<Operation>> last_operation(Remote& target);

// Returns once the operation has ended or is being reverted. Fails as request_operation does.
Result<void> cancel_operation(Remote& target, OperationId id);

}  // namespace quorate::cli
