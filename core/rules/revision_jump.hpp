// How far a restore or a rebuild raises the revision, so that no client sees one twice (S8).
//
// No replica that is left need know how far the lost members came: it may have been off for days
// while they took writes. So the jump is not sized by what was seen, but by the time.
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/base/instant.hpp"

namespace quorate {

// Beyond the highest revision that is known. It grows with the time, so that a snapshot that is
// restored again does not begin where it did the last time.
constexpr std::int64_t revision_jump(Instant now) {
    constexpr Instant year_2026{1'767'225'600'000'000};
    constexpr std::int64_t writes_a_second = 100;
    const std::int64_t seconds_since = (now - year_2026).us / 1'000'000;
    return 1'000'000 + std::max<std::int64_t>(seconds_since, 0) * writes_a_second;
}

}  // namespace quorate
