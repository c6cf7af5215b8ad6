// What a request to stop (SIGTERM) means for an agent, as the place in which it runs explains it:
// a restart that can wait for the quorum, or an end that cannot.
#pragma once

#include <optional>

#include "core/model/policy.hpp"

namespace quorate {

enum class StopTiming {
    not_yet,             // another replica must be replaced first; the place is to be asked again
    when_quorum_allows,  // the replica comes back, and its place waits for it
    now,
    at_once,  // the whole cluster is being removed, and the removal waits for this process
};

struct StopTerms {
    StopTiming timing = StopTiming::now;
    std::optional<Desired> desired;  // as read for this answer; nullopt: there is none to read
    Span waits_at_most = {};         // StopRequested::waits_at_most
};

}  // namespace quorate
