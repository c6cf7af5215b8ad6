// A place for tests of the agent alone, without a server or an API server. Its agents share one
// directory, keep the record in a file, and listen on loopback without TLS. tests/contract/store
// holds it to the rules of the real stores.
#pragma once

#include "adapters/machine/layout.hpp"
#include "adapters/places/place.hpp"

namespace quorate::test {

class FileStore : public RecordStore {
  public:
    FileStore(machine::Layout layout, Ordinal self) : layout_(std::move(layout)), self_(self) {}

    Result<std::optional<Desired>> desired() override;
    Result<std::optional<ClusterRecord>> record() override;
    Result<Swapped> swap(const WriteRecord& write) override;
    Result<Fence> acquire(Span ttl) override;
    Result<void> renew(Fence fence, Span ttl) override;
    Result<void> release(Fence fence) override;
    Result<bool> holds(Fence fence, Span margin) override;
    std::optional<Ordinal> holder() override;

  private:
    const machine::Layout layout_;
    const Ordinal self_;
};

// Replica K listens on 127.0.0.(K+1), at the ports of a server.
agent::AgentConfig config_on_loopback(const machine::Layout& layout, Ordinal self,
                                      std::uint16_t port_base);

class FilePlace final : public agent::Place {
  public:
    FilePlace(machine::Layout layout, agent::AgentConfig config)
        : layout_(std::move(layout)), config_(std::move(config)) {}

    agent::AgentConfig config() const override { return config_; }
    agent::AgentResult prepare(agent::AgentConfig&) override { return {}; }
    agent::AgentResult finish(agent::AgentResult ended) override { return ended; }
    std::shared_ptr<RecordStore> store() const override { return store_; }
    std::unique_ptr<StoreWatch> watch(Loop& loop) const override;
    Result<StopTerms> stop_terms() override;
    bool has_long_grace() const override { return false; }
    std::vector<PlaceCheck> checks() const override { return {}; }
    std::shared_ptr<Notices> notices() const override { return nullptr; }
    std::shared_ptr<Conditions> conditions() const override { return nullptr; }

  private:
    const machine::Layout layout_;
    const agent::AgentConfig config_;
    const std::shared_ptr<RecordStore> store_ = std::make_shared<FileStore>(layout_, config_.self);
};

}  // namespace quorate::test
