// One event and the core's decision on it, as text. `explain` and the live view show it.
#pragma once

#include <string>
#include <vector>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"

namespace quorate {

struct Explained {
    EventSeq seq;
    Instant at;
    std::string observation;
    std::vector<std::string> rules;
    std::string reason;  // empty: no decision was made
    std::vector<std::string> commands;
    bool is_main = false;  // about a fault, or causes an Event
    bool operator==(const Explained&) const = default;
};

}  // namespace quorate
