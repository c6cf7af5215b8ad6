// Which backups may be deleted from a store, and why the others stay. The caller lists and deletes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/rules/backup/stored_backup.hpp"

namespace quorate {

// The newest snapshot of each of the last N hours, days, weeks (from Monday) and months that have
// one, in UTC; the last N of all; and everything from `within`. 0: no rule of this kind.
struct Retention {
    std::uint32_t last = 0;
    std::uint32_t hourly = 0;
    std::uint32_t daily = 0;
    std::uint32_t weekly = 0;
    std::uint32_t monthly = 0;
    Span within = {};
};

struct PruneRequest {
    Retention keep;
    Instant now;  // since the Unix epoch
    // The index of the snapshot that was just taken: only backups with its lineage, name and key
    // are looked at, and none that a person might miss is deleted. nullopt: a person prunes the
    // whole store, each cluster by itself.
    std::optional<std::size_t> after = {};
};

struct RetentionVerdict {
    bool is_judged = false;    // false: it is another cluster's
    std::string reasons = {};  // why it stays, such as "last, daily"
    // Why it stays although no rule may keep it, which a person should know.
    enum class Oddity { none, dated_after_now, before_shrinking, order_unknown };
    Oddity oddity = Oddity::none;

    bool may_go() const { return is_judged && reasons.empty(); }
};

// One verdict for each backup of the store.
std::vector<RetentionVerdict> judge_backups(std::span<const StoredBackup> store,
                                            const PruneRequest& request);

// An object whose snapshot has no manifest: an upload or a deletion was interrupted, or the upload
// is still running. These fields are all that its name holds.
struct Leftover {
    std::string timeline_tag;  // timeline_tag() of the writer
    Revision revision;
    Instant begun_at;
};

// What the name of a snapshot keeps of its timeline.
std::string timeline_tag(ClusterId timeline);

// True only if it is a day old and a cluster that is being pruned has a snapshot of that state or
// a later one, in the same timeline.
bool may_delete(const Leftover& leftover, std::span<const StoredBackup> store,
                const PruneRequest& request);

}  // namespace quorate
