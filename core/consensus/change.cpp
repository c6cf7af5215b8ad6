#include "core/consensus/change.hpp"

#include "core/consensus/lock_out.hpp"
#include "core/consensus/roster.hpp"
#include "core/consensus/set_claim.hpp"

namespace quorate::consensus {
namespace {

Refused not_while_adopting() {
    return {Refusal::precondition, "not all members are adopted; adopt them first"};
}

struct Apply {
    const Asker& asker;
    SharedState& state;

    std::optional<Refused> operator()(const Read&) const { return std::nullopt; }
    std::optional<Refused> operator()(const WriteRecord& write) const {
        // An earlier attempt was interrupted, and another agent has finished it.
        if (state.record == write.record) return std::nullopt;
        const RecordRevision current = state.record ? state.record->revision : RecordRevision{};
        const bool is_overtaken = write.fence.value != 0 && write.fence < state.lease.fence;
        if (is_overtaken || write.expected != current)
            return Refused{Refusal::conflict, "the cluster record has changed"};
        state.record = write.record;
        return std::nullopt;
    }
    std::optional<Refused> operator()(const AcquireLease& acquire) const {
        // An agent may have asked before it saw that a member is given back.
        if (is_adopting(state.record)) return not_while_adopting();
        StoredLease& lease = state.lease;
        if (lease.holder && lease.holder != asker.replica && !asker.lease_has_expired)
            return Refused{Refusal::conflict, "another agent holds the lease"};
        lease = {asker.replica, Fence{lease.fence.value + 1}, acquire.ttl, 0};
        return std::nullopt;
    }
    std::optional<Refused> operator()(const RenewLease& renew) const {
        if (!holds(renew.fence))
            return Refused{Refusal::conflict, "another agent has taken the lease"};
        ++state.lease.renewals;
        return std::nullopt;
    }
    std::optional<Refused> operator()(const ReleaseLease& release) const {
        if (holds(release.fence)) state.lease.holder.reset();
        return std::nullopt;
    }
    std::optional<Refused> operator()(const SetDesired& set) const {
        if (is_adopting(state.record)) return not_while_adopting();
        state.desired = set.desired;
        return std::nullopt;
    }
    std::optional<Refused> operator()(const GiveUpAcceptors&) const {
        return Refused{Refusal::precondition, "a majority of the agents answers"};
    }
    std::optional<Refused> operator()(const GiveUpHalf&) const {
        return (*this)(GiveUpAcceptors{});
    }
    std::optional<Refused> operator()(const AdmitServer& server) const {
        return admit(server, state);
    }
    std::optional<Refused> operator()(const RemoveServer& server) const {
        if (is_adopting(state.record)) return not_while_adopting();
        return remove(server, state);
    }
    std::optional<Refused> operator()(const SetClaim& change) const {
        return set_claim(change, asker, state);
    }
    std::optional<Refused> operator()(const CancelRemovals&) const {
        for (const auto& [replica, server] : state.servers)
            if (!server.is_untrusted) state.desired = with_replica(state.desired, replica);
        return std::nullopt;
    }
    std::optional<Refused> operator()(const LockOut& change) const {
        return lock_out(change, state);
    }
    std::optional<Refused> operator()(const WriteFiles& write) const {
        if (state.files == write.files) return std::nullopt;
        if (write.expected != state.files_revision)
            return Refused{Refusal::conflict, "another server has changed the shared files"};
        state.files = write.files;
        ++state.files_revision;
        return std::nullopt;
    }

  private:
    bool holds(Fence fence) const {
        return state.lease.holder == asker.replica && state.lease.fence == fence;
    }
};

}  // namespace

const std::vector<Ordinal>* lost_in(const Change& change) {
    if (const auto* half = std::get_if<GiveUpHalf>(&change)) return &half->lost;
    const auto* give_up = std::get_if<GiveUpAcceptors>(&change);
    return give_up == nullptr ? nullptr : &give_up->lost;
}

std::optional<Refused> apply(const Change& change, const Asker& asker, SharedState& state) {
    auto refusal = std::visit(Apply{asker, state}, change);
    if (!refusal) unlist_departed(state);
    return refusal;
}

}  // namespace quorate::consensus
