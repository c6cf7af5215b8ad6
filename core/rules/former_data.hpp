// Which former data of a volume is deleted next: data that was set aside, copies from before an
// upgrade, and former journals. core/lifecycles/retention.cpp says when.
#pragma once

#include <optional>
#include <span>

#include "core/model/command.hpp"
#include "core/model/lost_writes.hpp"

namespace quorate {

// Two segments of etcd's log, which etcd creates in advance, and some space for the journal and the
// logs. With less, etcd may end at any moment.
inline constexpr Bytes volume_room_min{std::uint64_t{160} << 20};

// The oldest folder for the first of these causes; nullopt: all stay. A folder that holds lost
// writes always stays, and counts for none of them (S28).
// - Three later copies from before an upgrade exist. One upgrade from 3.4 to 3.7 makes so many.
// - It was set aside more than two weeks ago, which is enough to notice a loss, or takes more than
//   4 GiB together with the later ones, which is the quota of two etcds. The two newest stay.
// - Its disk has less than `volume_room_min` free.
std::optional<DeleteFormerData> next_deletion(std::span<const FormerFolder> newest_first);

}  // namespace quorate
