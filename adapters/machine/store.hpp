// The store of a cluster on one machine, in the files that its agents share.
#pragma once

#include "adapters/machine/layout.hpp"
#include "adapters/machine/lease.hpp"
#include "adapters/machine/seal.hpp"
#include "adapters/ports/record_store.hpp"

namespace quorate::machine {

class FileStore final : public RecordStore {
  public:
    FileStore(Layout layout, Ordinal self, Seal seal = {})
        : layout_(std::move(layout)), lease_(layout_.lease(), self), seal_(std::move(seal)) {}

    Result<std::optional<Desired>> desired() override;
    Result<std::optional<ClusterRecord>> record() override;
    Result<Swapped> swap(const WriteRecord& write) override;
    Result<Fence> acquire(Span ttl) override;
    Result<void> renew(Fence fence, Span ttl) override;
    Result<void> release(Fence fence) override;
    Result<bool> holds(Fence fence, Span margin) override;
    std::optional<Ordinal> holder() override;

  private:
    Layout layout_;
    Lease lease_;
    const Seal seal_;
};

}  // namespace quorate::machine
