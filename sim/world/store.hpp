// The host's store for a cluster: the desired replicas, the cluster record with compare-and-swap,
// and the lease with its fence. Its own answers are always current; what agents see of
// it may be old. It follows the rules of the real stores: tests/contract/store tests both.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/model/command.hpp"
#include "core/model/policy.hpp"
#include "core/model/record.hpp"

namespace quorate::sim {

class Store {
  public:
    Desired desired;
    std::optional<ClusterRecord> record;

    // False: another write changed the record first, or a later grant overtook the fence. That the
    // lease has expired is no reason to refuse.
    bool swap(const WriteRecord& write) {
        if (write.fence.value != 0 && write.fence < fence_) return false;
        const RecordRevision current = record ? record->revision : RecordRevision{};
        if (write.expected != current) return false;
        if (record) earlier_.push_back(*record);
        if (earlier_.size() > remembered) earlier_.erase(earlier_.begin());
        record = write.record;
        return true;
    }

    // The host's own store was restored from a backup that is so many writes old.
    bool go_back(std::size_t writes) {
        if (!record || writes == 0 || writes > earlier_.size()) return false;
        earlier_.resize(earlier_.size() - writes + 1);
        record = earlier_.back();
        earlier_.pop_back();
        return true;
    }
    bool lose_record() {
        const bool there = record.has_value();
        record.reset();
        return there;
    }

    std::optional<Fence> acquire(std::uint8_t by, Span ttl, Instant now) {
        if (holder_ && *holder_ != by && now < expires_) return std::nullopt;
        holder_ = by;
        fence_ = Fence{fence_.value + 1};
        expires_ = now + ttl;
        return fence_;
    }
    // Also after it has expired, as long as no other agent has acquired it.
    bool renew(std::uint8_t by, Fence fence, Span ttl, Instant now) {
        if (holder_ != by || fence_ != fence) return false;
        expires_ = now + ttl;
        return true;
    }
    void release(std::uint8_t by, Fence fence) {
        if (holder_ == by && fence_ == fence) holder_.reset();
    }
    // A holder that is no agent of this cluster takes the lease; false: the lease was free.
    bool steal(Span ttl, Instant now) {
        const bool held = holder_.has_value();
        holder_ = stranger;
        fence_ = Fence{fence_.value + 1};
        expires_ = now + ttl;
        return held;
    }
    bool holds(std::uint8_t by, Fence fence, Instant now) const {
        return holder_ == by && fence_ == fence && now < expires_;
    }
    Fence fence() const { return fence_; }
    // Without a host the agents grant the lease themselves (sim/world/servers.hpp).
    void mirror_lease(std::optional<Ordinal> holder, Fence fence, Instant expires) {
        holder_.reset();
        if (holder) holder_ = static_cast<std::uint8_t>(holder->value);
        fence_ = fence;
        expires_ = expires;
    }

  private:
    static constexpr std::uint8_t stranger = 255;
    static constexpr std::size_t remembered = 12;

    std::vector<ClusterRecord> earlier_;  // oldest first
    std::optional<std::uint8_t> holder_;
    Fence fence_;
    Instant expires_;
};

}  // namespace quorate::sim
