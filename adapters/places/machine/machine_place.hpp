// The place of an agent that `quorate up` starts: all agents share one directory and 127.0.0.1.
#pragma once

#include <memory>
#include "adapters/base/warn.hpp"
#include "adapters/machine/layout.hpp"
#include "adapters/machine/seal.hpp"
#include "adapters/places/machine/setup.hpp"
#include "adapters/places/place.hpp"

namespace quorate::machine {

// The paths, addresses and settings of this replica, without its etcd and the programs beside it.
agent::AgentConfig config_of(const Layout& layout, Ordinal self, const Setup& setup);

// All that this replica starts with: the settings of the directory, or those of a rolling restart
// that is under way. `seal`: of the record there. Refused: its etcd cannot be used.
Result<agent::AgentConfig> starting_config(const Layout& layout, Ordinal self, const Seal& seal,
                                           const ChangeSharedFiles& change_files);

class MachinePlace final : public agent::Place {
  public:
    // Refused: there is no cluster in the directory, or as starting_config().
    static Result<std::unique_ptr<agent::Place>> open(const Layout& layout, Ordinal self,
                                                      const Warn& warn);

    MachinePlace(Layout layout, agent::AgentConfig config, const Warn& warn);

    agent::AgentConfig config() const override { return config_; }
    agent::AgentResult prepare(agent::AgentConfig&) override { return {}; }
    agent::AgentResult finish(agent::AgentResult ended) override;
    std::shared_ptr<RecordStore> store() const override { return store_; }
    std::unique_ptr<StoreWatch> watch(Loop& loop) const override;
    Result<StopTerms> stop_terms() override;
    bool has_long_grace() const override { return false; }
    std::shared_ptr<Notices> notices() const override { return nullptr; }
    std::shared_ptr<Conditions> conditions() const override { return nullptr; }

  private:
    const Layout layout_;
    const agent::AgentConfig config_;
    const std::shared_ptr<RecordStore> store_;
};

}  // namespace quorate::machine
