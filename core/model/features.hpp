// What lets builds of different ages run in one cluster (docs/development/formats.md). A build has
// a feature level, and a cluster uses only the features of the lowest level among its replicas. A
// build that meets the fields of a higher level keeps them.
#pragma once

#include <cstdint>
#include <string>

#include "core/base/ids.hpp"

namespace quorate {

// Level 0 is written as nothing, so that builds from before there were levels have it too.
using FeatureLevel = Strong<struct FeatureLevelTag, std::uint32_t>;

// Raise this level with each change that an older agent or server would misread or ignore.
inline constexpr FeatureLevel feature_level_of_build{1};

// Agents of this level obey `repairs=ask` and a maintenance. Commit 1df5d050 cannot read a record
// that has any level, so the record has this level only during a maintenance.
inline constexpr FeatureLevel level_of_repairs{1};

// The fields of a struct that a newer build has written, as protobuf. core/wire writes them back
// unchanged, and nothing else reads them.
using UnknownFields = Strong<struct UnknownFieldsTag, std::string>;

}  // namespace quorate
