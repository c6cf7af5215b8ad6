// What the member list of a peer port says about the name of one member. A member publishes its
// name after each start, and opens its client port when it has applied that request
// (docs/etcd-facts.md#learners).
#pragma once

#include <cstdint>
#include <string_view>

namespace quorate::etcd {

enum class Publication : std::uint8_t {
    unknown,
    none,  // the member has never published its name, so its client port is closed
    of_learner,
    of_voter,
};

// `members`: the answer to GET /members.
Publication publication_in(std::string_view members, std::string_view peer_url);

}  // namespace quorate::etcd
