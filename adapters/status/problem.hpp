// Something that is wrong with a replica, as its own agent reports it in `self.problems`.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "core/base/instant.hpp"

namespace quorate::agent {

struct Problem {
    std::string what;
    Instant since = {};                     // wall time; zero: unknown
    std::string doing = {};                 // what Quorate does about it
    std::string step = {};                  // what a person can do
    std::vector<std::string> command = {};  // joined by spaces, a line for a shell; may be empty
    // Not empty: the replica is not ready, even if its etcd answers probes. This is the reason in
    // the pod's condition.
    std::string unready = {};
    // etcd has just denied a read that went through a quorum, so it serves its other clients.
    bool serves_clients = false;
};

// Null: none of them keeps the replica from being ready.
inline const Problem* first_unready(const std::vector<Problem>& problems) {
    const auto found = std::find_if(problems.begin(), problems.end(),
                                    [](const Problem& one) { return !one.unready.empty(); });
    return found == problems.end() ? nullptr : &*found;
}

}  // namespace quorate::agent
