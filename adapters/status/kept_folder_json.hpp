// The JSON of set-aside data, in the status of an agent and in the answer of a volume.
#pragma once

#include "adapters/json/codec.hpp"
#include "adapters/status/agent_status.hpp"

namespace quorate {

template <>
struct JsonFields<agent::KeptFolder> {
    static void of(auto& field, auto& x) {
        field("folder", x.folder);
        field("why", x.why);
        field("at_us", x.at);
        field("bytes", x.bytes);
        field("epoch", x.epoch);
    }
};

}  // namespace quorate
