// One event and the core's decision on it, as text. `explain`, the live view and the API use it.
#pragma once

#include <string>
#include <vector>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"

namespace quorate::api {

struct Explained {
    EventSeq seq;
    Instant at;
    std::string observation;
    std::vector<std::string> rules;
    std::string reason;  // empty: no decision was made
    std::vector<std::string> commands;
    bool is_main = false;  // about a fault, or causes an Event; not sent to clients
    bool operator==(const Explained&) const = default;
};

}  // namespace quorate::api
