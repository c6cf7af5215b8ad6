#include "adapters/server/peers/store.hpp"

#include "adapters/server/peers/calls.hpp"

namespace quorate::servers {

Result<consensus::ChangeReply> ServerStore::ask(consensus::Change change) {
    auto reply = ask_change(layout_, std::move(change));
    if (reply && reply->state) holder_ = reply->state->lease.holder.value_or(no_replica);
    return reply;
}

Result<consensus::SharedState> ServerStore::make(consensus::Change change) {
    return state_after(QUORATE_TRY(ask(std::move(change))));
}

Result<std::optional<Desired>> ServerStore::desired() {
    return std::optional(QUORATE_TRY(make(consensus::Read{})).desired);
}

Result<std::optional<ClusterRecord>> ServerStore::record() {
    return QUORATE_TRY(make(consensus::Read{})).record;
}

Result<Swapped> ServerStore::swap(const WriteRecord& write) {
    const consensus::ChangeReply reply = QUORATE_TRY(ask(write));
    const auto* no = std::get_if<Refused>(&reply.outcome);
    if (no != nullptr && no->refusal == Refusal::conflict && reply.state)
        return Swapped{true, reply.state->record};
    QUORATE_TRY(state_after(reply));
    return Swapped{false, write.record};
}

Result<Fence> ServerStore::acquire(Span ttl) {
    const consensus::StoredLease lease = QUORATE_TRY(make(AcquireLease{ttl})).lease;
    if (lease.holder != self_) return refused("another agent has taken the lease", "");
    return lease.fence;
}

// The lease keeps the time to live with which it was acquired.
Result<void> ServerStore::renew(Fence fence, Span) {
    QUORATE_TRY(make(consensus::RenewLease{fence}));
    return {};
}

Result<void> ServerStore::release(Fence fence) {
    QUORATE_TRY(make(ReleaseLease{fence}));
    return {};
}

Result<bool> ServerStore::holds(Fence fence, Span margin) {
    return QUORATE_TRY(ask_view(layout_, {fence, margin})).holds_lease;
}

std::optional<Ordinal> ServerStore::holder() {
    const Ordinal holder = holder_;
    return holder == no_replica ? std::nullopt : std::optional(holder);
}

}  // namespace quorate::servers
