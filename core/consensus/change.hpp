// The changes that an agent can ask of the shared state, and what each does to it. They follow the
// rules of the stores that a host keeps (adapters/ports/record_store.hpp).
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/consensus/proposal.hpp"
#include "core/model/command.hpp"
#include "core/model/members.hpp"
#include "core/model/outcome.hpp"

namespace quorate::consensus {

// Changes nothing. Afterwards the agent knows every write that had ended before.
struct Read {};
struct RenewLease {
    Fence fence;
};
struct SetDesired {
    Desired desired;
};
// A person vouches that the acceptors of these replicas are lost for good, and the others go on
// without them. Writes that only the lost ones had are gone. It is refused unless `lost` is exactly
// the acceptors that are silent, and the others are no quorum.
struct GiveUpAcceptors {
    std::vector<Ordinal> lost;  // sorted
};

// What a machine has proven when it asks to be listed.
struct Credentials {
    ServerKey key = {};
    // SharedState::files_revision of the token that it has shown, which may be replaced before the
    // change is made. Absent: it is on this machine, and has shown none.
    std::optional<std::uint64_t> token_revision = {};
};

// Lists a server and makes its replica desired (roster.hpp).
struct AdmitServer {
    std::string name;
    ServerId id;
    ServerId replaces;  // the listed server of the same name, which is lost; 0: none
    Credentials credentials = {};
};
// Its replica is no longer desired. It stays listed until its member is removed.
struct RemoveServer {
    ServerId id;
};
// Every listed server is desired again, unless it is locked out.
struct CancelRemovals {};
// Compare-and-swap on SharedState::files_revision.
struct WriteFiles {
    std::uint64_t expected = 0;
    SharedFiles files;
};

// Sets the claim of a member to `adopting`, `returning` or `foreign` (set_claim.hpp).
struct SetClaim {
    VolumeClaim claim = VolumeClaim::adopting;
    Ordinal replica;
    std::string name;
    ServerId id;
    RunningMember member;  // needed for a server that is not listed yet
    Credentials credentials = {};
};

// Begins a lock-out (lock_out.hpp).
struct LockOut {
    std::vector<ServerId> untrusted;  // empty: no listed server is affected
    WriteFiles files;                 // without a token
    Operation restarts;
    std::uint64_t random = 0;  // decides the numbers of later admissions
};

using Change = std::variant<Read, WriteRecord, AcquireLease, RenewLease, ReleaseLease, SetDesired,
                            GiveUpAcceptors, AdmitServer, RemoveServer, CancelRemovals, WriteFiles,
                            SetClaim, LockOut, GiveUpHalf>;

// The replicas that the change gives up. nullptr: it is no give-up.
const std::vector<Ordinal>* lost_in(const Change& change);

struct Asker {
    Ordinal replica;
    bool lease_has_expired = false;  // this agent has seen it unchanged for its ttl
};

// Applies the change to a state that a quorum has reported. With a refusal, `state` is unchanged.
std::optional<Refused> apply(const Change& change, const Asker& asker, SharedState& state);

}  // namespace quorate::consensus
