// The state with which an agent continues its journal. It comes from the same pass over the records
// as the verdict of replay.hpp, so an agent accepts exactly the journals that replay.
#pragma once

#include <string_view>

#include "core/model/state.hpp"
#include "replay/replay.hpp"

namespace quorate::replay {

struct Resumed {
    Verdict verdict;  // without `changed`: the events of another release are not decided again
    State state;      // after the last record; of no use unless the verdict agrees
};

Resumed resume(const Source& source, std::string_view release);

}  // namespace quorate::replay
