// The store of an agent on a server. Each call is a round of the consensus among the servers
// (core/consensus), which the server process of this machine carries out.
#pragma once

#include <atomic>

#include "adapters/machine/layout.hpp"
#include "adapters/ports/record_store.hpp"
#include "core/consensus/protocol.hpp"

namespace quorate::servers {

class ServerStore final : public RecordStore {
  public:
    ServerStore(machine::Layout layout, Ordinal self) : layout_(std::move(layout)), self_(self) {}

    Result<std::optional<Desired>> desired() override;
    Result<std::optional<ClusterRecord>> record() override;
    Result<Swapped> swap(const WriteRecord& write) override;

    Result<Fence> acquire(Span ttl) override;
    Result<void> renew(Fence fence, Span ttl) override;
    Result<void> release(Fence fence) override;
    Result<bool> holds(Fence fence, Span margin) override;
    std::optional<Ordinal> holder() override;

  private:
    Result<consensus::ChangeReply> ask(consensus::Change change);
    Result<consensus::SharedState> make(consensus::Change change);

    const machine::Layout layout_;
    const Ordinal self_;
    std::atomic<Ordinal> holder_ = no_replica;  // as of the last answer
};

}  // namespace quorate::servers
