// A journal record as text.
#pragma once

#include "adapters/status/explained.hpp"
#include "core/model/decision.hpp"
#include "core/model/observation.hpp"

namespace quorate::agent {

Explained explained_of(const Event& event, const Decision& decision);

}  // namespace quorate::agent
