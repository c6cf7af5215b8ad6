// Selects the steps of an agent that are reported outside its log.
#pragma once

#include <vector>

#include "adapters/ports/notices.hpp"
#include "core/model/decision.hpp"

namespace quorate::agent {

// In the order in which they are taken, without looks, waits and writes of the record.
std::vector<Notice> notices_of(const Decision& decision, Ordinal self);

}  // namespace quorate::agent
