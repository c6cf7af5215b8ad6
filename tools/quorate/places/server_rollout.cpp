#include "tools/quorate/places/server_rollout.hpp"

#include <iostream>

#include "adapters/agent/etcd_start.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/machine/desired.hpp"
#include "adapters/server/setup/starting_config.hpp"
#include "core/base/limits.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/remote/operation.hpp"

namespace quorate::cli {
namespace {

// nullopt: it cannot be read.
std::optional<std::uint32_t> desired_replicas_in(const machine::Layout& layout) {
    const auto desired = machine::read_desired(layout.desired());
    return desired && *desired ? std::optional((*desired)->size()) : std::nullopt;
}

bool has_same_change(const machine::Layout& layout, const Operation& running,
                     const machine::SetupChange& change) {
    const auto other = read_generation(layout, running.id);
    return change != machine::SetupChange() && other && *other == change;
}

}  // namespace

Result<void> roll_out(ServerRemote& target, const RolloutRequest& request, Span timeout) {
    Operation operation;
    operation.id = request.id;
    operation.title = request.title;
    operation.what = Rollout{request.change.only};
    const machine::Layout& layout = target.layout();
    const auto running = unfinished_rollout(layout);
    if (running && running->stage != OperationStage::reverting) {
        if (!has_same_change(layout, *running, request.change))
            return refuse_beside(target, *running);
        return watch_operation(target, running->id, timeout);
    }
    if (runs_no_replica(layout)) {
        QUORATE_TRY(change_without_restart(target, request.change));
        std::cout << request.title << ": done; no replica runs, so none was restarted" << std::endl;
        return {};
    }
    if (desired_replicas_in(layout).value_or(3) < 3)
        warn("with fewer than 3 replicas, the cluster does not serve while a replica restarts");
    QUORATE_TRY(target.change_config([&](machine::SharedConfig& config, const auto&) {
        config.generations[request.id] = {request.change, clock::wall()};
        return Result<void>();
    }));
    const Result<void> done = run_operation(target, operation, timeout);
    if (done || done.error().cause != FailureCause::refusal) return done;
    // The same command on another server may have been first, as in a playbook.
    if (const auto other = last_operation(target).value_or(std::nullopt);
        other && other->id != request.id && other->stage < OperationStage::reverting &&
        !has_ended(*other) && has_same_change(layout, *other, request.change)) {
        machine::discard_generation(target.config_changer(), request.id);
        return watch_operation(target, other->id, timeout);
    }
    const auto refusal = printed_now(done.error());
    if (unfinished_rollout(layout).value_or(Operation()).id != request.id)
        machine::discard_generation(target.config_changer(), request.id);
    return refusal;
}

Result<void> change_without_restart(const ServerRemote& target,
                                    const machine::SetupChange& change) {
    return target.change_config([&](machine::SharedConfig& config, const auto&) -> Result<void> {
        config.setup = QUORATE_TRY(with_change(config.setup, change));
        return {};
    });
}

bool runs_no_replica(const machine::Layout& layout) {
    if (must_run(layout) && !is_paused(layout)) return false;
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value)
        if (const machine::Layout server = layout.of_replica(replica);
            is_held(server.agent_lock(replica)) ||
            agent::generation_of_running_etcd(machine::paths_of(server, replica)))
            return false;
    return true;
}

}  // namespace quorate::cli
