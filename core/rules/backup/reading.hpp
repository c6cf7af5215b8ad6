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

}  // namespace quorate
