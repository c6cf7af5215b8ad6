// Keeps the feature level in the record at the lowest level among the builds of the replicas. The
// level rises only when every replica has reported, and falls as soon as an older build returns.
#pragma once

#include <optional>
#include <span>

#include "core/lifecycles/turn.hpp"
#include "core/model/state.hpp"

namespace quorate {

std::optional<Turn<FeaturesState>> turn_features(const State& state);

std::span<const RuleText> features_rules();

}  // namespace quorate
