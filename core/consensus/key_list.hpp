// Which keys a server takes for those of the other servers. Each server makes a key when it joins,
// and the agreed list names it. A certificate of the cluster's CA proves no identity: every server
// has the CA's key, and so has the thief of any server's disk.
//
// A list may be older than a server that calls: the machine was off, or its disk went back. So the
// server that admits another one signs its key and the number of that admission. A chain of such
// signatures leads from every later server to one in the old list.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/ids.hpp"
#include "core/base/small_map.hpp"

namespace quorate::consensus {

// The SHA-256 of a public key, in hex.
using ServerKey = Strong<struct ServerKeyTag, std::string>;

struct KeyList {
    SmallMap<Ordinal, ServerKey> keys;
    std::uint64_t admissions = 0;  // SharedState::admissions
    bool operator==(const KeyList&) const = default;
};

// How many admissions a list may have missed. A listed thief can have any number signed, but not
// one in each such range, and a lock-out moves the list to a random one.
inline constexpr std::uint64_t admissions_missed_max = 1 << 10;

struct AdmittedKey {
    ServerKey key;
    std::uint64_t admission = 0;  // as the next key of its chain has signed it; 0: none has
};
// The first is the key that the other end of a connection has proven to hold.
using KeyChain = std::vector<AdmittedKey>;

enum class Standing : std::uint8_t {
    listed,
    admitted_later,  // a listed server vouches for it; it may bring a newer list
    unlisted,
};

// `replica`: the one that the other end claims to be.
Standing standing_of(Ordinal replica, const KeyChain& chain, const KeyList& list);

// No key acts as a listed server but its own, whichever server vouches for it.
bool may_act_as(Ordinal replica, const KeyChain& chain, const KeyList& list);

}  // namespace quorate::consensus
