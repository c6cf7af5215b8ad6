// Which small files of changes become one. A backup writes a file every few seconds, and a reader
// pays one request for each. So the files of ten minutes are merged, and later those of four hours.
// A merged file keeps the time of each file in it, so these times only decide the grouping, and a
// wrong clock loses nothing.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"

namespace quorate {

struct ChangeFile {
    Revision first;
    Revision last;
    Instant saved_at;  // since the Unix epoch
    Bytes size;        // in the store
    bool can_be_merged = true;
};

struct MergeRules {
    Span short_period = minutes(10);
    Span long_period = hours(4);
    // A period is merged this long after its end, when a replica has sent what it had queued.
    Span delay = minutes(5);
    // A reader that has listed the small files gets this long to read them.
    Span deletion_delay = minutes(2);
    // A reader holds a whole file in memory to check its signature, and reads several at once.
    Bytes size_max{4 << 20};
};

// Positions in a list, without `end`.
struct FileRange {
    std::size_t begin = 0;
    std::size_t end = 0;
    bool operator==(const FileRange&) const = default;
};

// `chain`: the files that lead from a snapshot to its newest change, in order. Each range has at
// least two files, and each of them begins where the one before it ends. So the merged file holds
// every record of the files that it replaces.
std::vector<FileRange> plan_merges(std::span<const ChangeFile> chain, Instant now,
                                   const MergeRules& rules);

}  // namespace quorate
