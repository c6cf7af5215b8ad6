// The control plane beside this replica's etcd, if one is configured. Without one, every call
// succeeds at once. It runs while etcd is usable, stops before etcd does, and gets the signals that
// the agent has no use for. While etcd is down it keeps running, and reconnects by itself.
#pragma once

#include <functional>
#include <optional>

#include "adapters/process/keeper.hpp"
#include "adapters/status/control_plane_report.hpp"
#include "core/model/state.hpp"

namespace quorate::agent {

class ControlPlane {
  public:
    ControlPlane(Loop& loop, const std::optional<process::KeptProgram>& spec,
                 process::Keeper::Hooks hooks);

    std::optional<ControlPlaneReport> report() const;  // nullopt: none is configured

    // Starts or stops it. `own`: the newest answer of this replica's etcd.
    void follow(const State& state, const MemberStatus& own);
    // Both call `then` when it has ended. After leave() it is never started again.
    void stop(std::function<void()> then);
    void leave(std::function<void()> then);
    void kill() { program_.reset(); }

  private:
    std::optional<process::Keeper> program_;
    std::optional<Signals> passed_on_;
};

}  // namespace quorate::agent
