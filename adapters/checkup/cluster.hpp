// The check-up of a cluster of Quorate, from what its agents know already.
#pragma once

#include "adapters/status/merge.hpp"
#include "core/rules/checkup/checkup.hpp"

namespace quorate::checkup {

Checkup judge(const agent::ClusterStatus& status);

}  // namespace quorate::checkup
