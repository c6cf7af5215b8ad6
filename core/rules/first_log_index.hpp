// The index at which the raft log of a restored or rebuilt cluster begins.
//
// A simple token of etcd ends with the index of its login. A member waits until it has applied that
// index, and only then looks the token up (auth/simple_token.go isValidSimpleToken, 3.4 to 3.7). So
// the new log must begin above every index of the clusters before it. A former token is then
// refused at once, which makes its client log in again, and no new token can equal a former one.
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"

namespace quorate {

// `reached`: the highest index that the snapshot and the volume show. Both may be far behind the
// lost members, and behind an earlier restore, so the index grows with the time, faster than etcd
// appends entries. `reached` decides where a clock is or was wrong.
constexpr LogIndex first_log_index(LogIndex reached, Instant now) {
    constexpr Instant year_2026{1'767'225'600'000'000};
    constexpr std::uint64_t entries_a_second = 100'000;
    constexpr std::uint64_t unseen_entries = 1'000'000;
    // A damaged snapshot may hold any number, and the log needs room to grow.
    constexpr std::uint64_t reached_max = std::uint64_t{1} << 60;
    const auto seconds_since =
        static_cast<std::uint64_t>(std::max<std::int64_t>((now - year_2026).us / 1'000'000, 0));
    return LogIndex{std::max(seconds_since * entries_a_second,
                             std::min(reached.value, reached_max) + unseen_entries)};
}

}  // namespace quorate
