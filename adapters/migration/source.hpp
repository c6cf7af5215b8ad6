// A store whose content moves into a new etcd while it goes on to serve: kine's table in a
// database, or another etcd.
#pragma once

#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/etcd/client.hpp"
#include "adapters/revisions/change.hpp"
#include "core/base/ids.hpp"
#include "core/base/instant.hpp"
#include "core/rules/backup/losses.hpp"

namespace quorate::migration {

// A revision without a change, because its write was undone, needs one in etcd: there the next
// number comes only with a write. Then it is of this key.
inline constexpr const char* unused_revision_key = "quorate-unused-revision";

struct News {
    std::vector<etcd::Change> changes;  // whole revisions, in order; none is missing
    revisions::LeaseTimes leases;       // that these changes name
};

class Source {
  public:
    virtual ~Source() = default;

    // For people, without credentials: "kine in PostgreSQL at db:5432".
    virtual std::string name() const = 0;

    // Writes all of it, as of one moment, as a database of etcd with the same revisions, by
    // revisions::SnapshotWriter. Returns the newest one.
    virtual Result<Revision> copy(const std::filesystem::path& to) = 0;
    // The same, and `see` gets each key and lease of the copy, possibly on another thread.
    virtual Result<Revision> copy_and_show(const std::filesystem::path& to,
                                           const disk::SeeRecord& see) {
        const auto newest = copy(to);
        if (!newest) return newest;
        const auto walked = disk::walk_db(to, see);
        return walked ? newest : std::unexpected(walked.error());
    }

    // What was written after the copy or the last call; waits up to `patience` when there is
    // nothing. Refused: it can no longer be followed, so begin with a new copy.
    virtual Result<News> news(Span patience) = 0;

    // From now on it refuses every write, also after a restart, and can still be read. Returns its
    // newest revision. What was written before comes with news().
    virtual Result<Revision> close() = 0;
    // Its newest revision, read again after close(). Fails when it is no longer closed, or when its
    // users have changed since the copy.
    virtual Result<Revision> closed_at() = 0;
    // Takes writes again. Does nothing when it is not closed.
    virtual Result<void> reopen() = 0;
    virtual Result<bool> is_closed() = 0;
    // The revision of its last write, also while it is open. 0: not known.
    virtual Result<Revision> last_write() { return Revision{}; }
    // Whether it is the running etcd with this id. Unavailable: that is not known.
    virtual Result<bool> is_cluster(ClusterId) { return false; }

    // All its other leases. No change shows a lease that has no key.
    virtual Result<revisions::LeaseTimes> leases_except(const std::set<std::int64_t>&) {
        return {};
    }

    // What it holds now that no copy has. Ask again after close(), which does not stop such writes.
    virtual Result<std::vector<Loss>> losses() { return {}; }

    // The processes or sessions that are connected now, for people. etcd does not list them.
    virtual Result<std::vector<std::string>> clients() { return {}; }
};

}  // namespace quorate::migration
