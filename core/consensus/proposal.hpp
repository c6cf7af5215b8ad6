// What agents agree on where no host keeps it for them: the desired replicas, the cluster record,
// the lease, the list of servers and a few files. Together these are one value, and each write
// proposes the whole of it (docs/development/decisions/record-without-a-host.md).
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"
#include "core/base/small_map.hpp"
#include "core/consensus/key_list.hpp"
#include "core/model/policy.hpp"
#include "core/model/record.hpp"

namespace quorate::consensus {

// The lease has no end, because clocks differ. It is free for an agent that has seen it unchanged
// for `ttl`.
struct StoredLease {
    std::optional<Ordinal> holder;
    Fence fence;
    Span ttl;
    std::uint64_t renewals = 0;
    bool operator==(const StoredLease&) const = default;
};

// Random, and drawn when a machine asks to join.
using ServerId = Strong<struct ServerIdTag, std::uint64_t>;

struct ListedServer {
    std::string name;  // for people
    ServerId id;
    std::uint64_t admission = 0;  // SharedState::admissions just after it has joined
    ServerKey key = {};
    bool is_untrusted = false;  // it is locked out, and listed only until its member is removed
    UnknownFields unknown = {};
    bool operator==(const ListedServer&) const = default;
};

// Settings, the CA, the token and the like. The core does not read them.
struct SharedFile {
    std::string name;
    std::string text;
    bool operator==(const SharedFile&) const = default;
};
using SharedFiles = std::vector<SharedFile>;  // sorted by name

struct SharedState {
    Desired desired;
    std::optional<ClusterRecord> record;
    StoredLease lease;
    // The desired ones, and those that were removed and still have a member.
    SmallMap<Ordinal, ListedServer> servers;
    std::uint64_t admissions = 0;  // how many servers have ever joined
    SharedFiles files;
    std::uint64_t files_revision = 0;  // one more for each change of them
    UnknownFields unknown = {};
    bool operator==(const SharedState&) const = default;
};

// Random, and drawn when a volume is first used. A wiped volume has forgotten its promises, and
// with another id it is not taken for the acceptor that made them.
using AcceptorId = Strong<struct AcceptorIdTag, std::uint64_t>;

struct AcceptorName {
    Ordinal replica;
    AcceptorId id;
    auto operator<=>(const AcceptorName&) const = default;
};
using AcceptorSet = std::vector<AcceptorName>;  // sorted

struct Ballot {
    std::uint64_t round = 0;
    std::uint64_t proposer = 0;  // random for each life of an agent, so no ballot is used twice
    auto operator<=>(const Ballot&) const = default;
};

// The order of proposals. One that ranks higher continues each lower one that was chosen, unless a
// give-up lies between them.
struct Rank {
    std::uint64_t give_ups = 0;  // how often a person has given up a majority of the acceptors
    Ballot ballot;
    std::uint64_t index = 0;  // one more than that of the proposal that it continues
    auto operator<=>(const Rank&) const = default;
};

struct Proposal {
    Rank rank;
    AcceptorSet acceptors;
    AcceptorSet former;  // not empty: the acceptors change, and both sets must agree
    SharedState state;
    // How often the acceptors have changed. A change counts once both sets have agreed on it.
    std::uint64_t reconfigurations = 0;
    UnknownFields unknown = {};
    bool operator==(const Proposal&) const = default;
};

}  // namespace quorate::consensus
