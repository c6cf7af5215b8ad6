// Whether one read of a member's changes has brought all that the member had. An empty read alone
// does not show an idle cluster: etcd may take minutes to deliver one large revision.
#pragma once

#include <algorithm>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"

namespace quorate {

struct ChangeRead {
    Span planned;  // how long the watch was to last
    Span took;
    Revision reached;  // by the backup, with this read
    Revision member_before;
    Revision member_after;
};

// A busy member is always a little ahead after a read that has kept up with it. A read that ended
// early or late has not kept up, so it is measured against the member's revision at its end.
inline bool was_cut_short(const ChangeRead& read) {
    const bool ended_on_time =
        read.took + milliseconds(100) >= read.planned && read.took < read.planned + seconds(1);
    return read.reached <
           (ended_on_time ? read.member_before : std::max(read.member_before, read.member_after));
}

// etcd sends a watch that keeps up one message for each revision, and a watch that lags up to 1,000
// revisions in one, ten times a second [v3.6 mvcc/watchable_store.go syncWatchers]. So the backup
// of a busy cluster lags on purpose, unless it could not catch up again. Zero: the watch keeps up.
inline Span pause_between_batches(std::int64_t revisions, Span read_in) {
    const std::int64_t per_second =
        revisions * seconds(1).us / std::max<std::int64_t>(read_in.us, 1);
    return per_second >= 100 && per_second <= 7'000 ? milliseconds(200) : Span{};
}

}  // namespace quorate
