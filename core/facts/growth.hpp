// Removes from an answer what grows by itself, such as log positions. Adapters post an answer when
// the rest of it has changed, and at the heartbeat. The real adapters and the simulated ones use
// these functions, so both post the same.
#pragma once

#include <optional>

#include "core/model/members.hpp"
#include "core/model/peer.hpp"

namespace quorate {

// A rule may react at once to what is left.
std::optional<ContentFound> without_growth(std::optional<ContentFound> found);
PeerReport without_growth(PeerReport report);

// The answer is to be posted before the heartbeat. Of this agent's own member, that includes a
// compaction and a change of its size by a sixty-fourth of the quota.
bool is_news(const MemberStatus& posted, const MemberStatus& status, Bytes quota);

}  // namespace quorate
