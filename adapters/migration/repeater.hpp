// Repeats the changes of a source in the new etcd, one transaction for each revision, so that every
// number stays as it was.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/etcd/client.hpp"
#include "adapters/migration/source.hpp"
#include "adapters/revisions/log_hash.hpp"
#include "adapters/revisions/record.hpp"

namespace quorate::migration {

class Repeater {
  public:
    // Copies the source to `base`, from which the new etcd is then restored.
    static Result<Repeater> begin(Source& source, const std::filesystem::path& base);

    Revision reached() const { return reached_; }

    // Refused: the new etcd made another revision, because a client writes to it or a lease ended
    // there. Then its numbers differ from the source's: begin again with a new copy.
    // False: no request can repeat a change, or a lease has another time; a new copy brings these.
    // Unavailable: call it again with the same news, through any member.
    Result<bool> repeat(etcd::Client& target, const News& news);

    // Leases must not end in the new etcd, since that would be a revision of its own. Call it every
    // few seconds.
    void renew_leases(etcd::Client& target);

    std::set<std::int64_t> leases_with_keys() const;
    // Gives each of these its full time, and grants those that the new etcd lacks.
    Result<void> add_leases(etcd::Client& target, const revisions::LeaseTimes& leases);

    // Compares what was read from the source with the content of the new etcd, by its own hash.
    // That reads the whole store, which takes too long while writes are stopped. So after one equal
    // hash `repeat` reads each change back, and while all of them match only the revision is left
    // to compare.
    Result<void> compare(etcd::Client& target);

  private:
    struct Lease {
        Span time;               // to live
        Instant renewed;         // since boot
        std::uint64_t keys = 0;  // that have it
    };

    void see(const revisions::RecordKey& key, std::string_view record);
    Result<void> grant(etcd::Client& target, std::int64_t lease, Span time);
    static void renew_if_due(etcd::Client& target, std::int64_t id, Lease& lease);
    Result<bool> write(etcd::Client& target, const std::vector<etcd::Change>& revision);
    Result<void> compare_hashes(etcd::Client& target);

    Revision reached_;
    bool is_verified_ = false;  // all up to `reached_` was hashed or read back, and is equal
    Revision compacted_{-1};    // as the new etcd last reported it; -1: never compacted
    bool is_in_doubt_ = false;  // the write of the next revision failed, but may have been made
    Instant leases_checked_;    // since boot; a pass may take longer than a lease lives
    revisions::LogHash log_;
    std::map<std::int64_t, Lease> leases_;
    std::unordered_map<std::string, std::int64_t> leased_;  // keys that have a lease
};

}  // namespace quorate::migration
