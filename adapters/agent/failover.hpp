// Carries out HandOver for a leader whose process has ended (P13, P14). Its followers would wait
// for their election timeout, so the agent sends the message that the leader would have sent. Raft
// is safe under any election, and after any failure here the followers elect a leader as usual.
#pragma once

#include <cstdint>
#include <map>

#include "adapters/agent/members.hpp"

namespace quorate::agent {

struct CrashedLeader {
    MemberId id;
    Version version;
    MemberId successor;                              // is asked first
    std::map<std::uint32_t, MemberStatus> replicas;  // their last answers, by ordinal
};

// Done: another member leads. Blocks for less than two seconds, unless a name does not resolve.
etcd::Answer<Done> hand_over_for(const CrashedLeader& leader, Members& members);

}  // namespace quorate::agent
