// Executes the agent's commands for a restore (restored_data.hpp), and deletes what abandoned
// restores have left on the volume.
//
// The data is prepared by a child process, `quorate restore prepare`. That takes minutes and holds
// all keys in memory, so it must neither delay the agent's other work and its exit, nor end the
// agent when memory runs out.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "adapters/base/loop.hpp"
#include "adapters/config/agent_config.hpp"
#include "adapters/disk/volume.hpp"
#include "adapters/process/child.hpp"
#include "core/model/command.hpp"
#include "core/model/observation.hpp"

namespace quorate::agent {

// The exit status of `quorate restore prepare` when another attempt would fail too. Its last line
// says why.
inline constexpr int status_of_unusable_source = 7;

// To be used on the thread of the loop. Each command posts exactly one CommandEnded.
class Restorer {
  public:
    struct Hooks {
        std::function<void(Observation)> post;
        std::function<std::optional<ClusterRecord>()> record;  // as the core knows it
        std::function<void(const std::string&)> log;
    };

    // `tasks`: runs the work on the volume, one task at a time.
    Restorer(Loop& loop, Tasks& tasks, const AgentConfig& config, Hooks hooks);

    void prepare(CommandId id, const PrepareData& command);
    void install(CommandId id, const InstallData& command);
    void discard(CommandId id, const DiscardPreparedData& command);

  private:
    void preparation_exited(const ChildExit& exit);
    void stop_preparation();
    void stop_when_ended(OperationId operation);
    void sweep_later();

    Loop& loop_;
    Tasks& tasks_;
    const AgentConfig& config_;
    const disk::Volume volume_;
    Hooks hooks_;
    std::unique_ptr<process::Child> preparation_;
    CommandId preparing_for_;
    Timer end_check_;
    Timer sweep_;
};

}  // namespace quorate::agent
