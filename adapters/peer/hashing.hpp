// How one agent asks another for the hash of its member's database file. The first request begins
// the work, and the same request is repeated until it has ended. So an agent that hangs is noticed
// within one deadline, however large the file is.
#pragma once

#include <cstdint>
#include <optional>

#include "core/model/members.hpp"

namespace quorate::peer {

struct HashRequest {
    std::uint64_t id = 0;  // random for each comparison, so that no earlier result answers it
    MemberId member;
    Revision revision;
    bool operator==(const HashRequest&) const = default;
};

// nullopt: the work goes on. Not answered: the agent cannot make this hash.
using HashProgress = std::optional<ContentHash>;

}  // namespace quorate::peer
