// Reports between agents: what each knows of its own replica, and what it remembers of the others.
// The cluster record is written rarely, so a disk that was rolled back is found by the agents that
// remember how far its log had reached. And only one agent compares the members' content; the
// others learn from its reports which members are in doubt (S14).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"
#include "core/base/small_map.hpp"
#include "core/model/features.hpp"

namespace quorate {

// The identity under which a replica's etcd ran, and how far its log is known to be on disk.
struct Remembered {
    Epoch epoch;
    MemberId member_id;    // 0: nothing is remembered
    Nonce nonce;           // of the start that reached the position; evidence for a person
    LogPosition position;  // the log is synced up to here, and may be longer
    bool operator==(const Remembered&) const = default;
};

// The result of the sender's last comparison of the voters' hashes, for each member that answered.
// When no majority shows which content is right, all of them are in doubt.
struct ContentFound {
    Epoch epoch;
    Instant at;  // by the sender's clock; only identifies and orders its comparisons
    Span age;    // of the comparison when the report was sent
    std::vector<MemberId> doubted;
    std::vector<MemberId> agreed;
    bool operator==(const ContentFound&) const = default;
};

// What a volume held when its agent last examined it. All zero: no data that etcd could use.
struct Reach {
    Epoch epoch;
    LogPosition last;  // of the last entry in the log
    LogIndex commit;   // a quorum has had the entries up to here
    // DiskReport::revision, until the member has served again. Only if agents know of backups.
    Revision revision = {};
    // Not empty: the log has every entry that its member has acknowledged, and these are the voters
    // (core/facts/acknowledged.hpp).
    std::vector<MemberId> voters = {};
    LogIndex commit_seen = {};  // with `voters`: the highest commit that the agent saw of any voter
    bool operator==(const Reach&) const = default;
};

struct PeerReport {
    Lineage lineage;
    std::uint64_t boot = 0;      // random; another one for each life of the sender
    std::uint64_t sequence = 0;  // +1 for each report of that life
    Remembered self;
    SmallMap<Ordinal, Remembered> others;
    Lineage founded;  // the founded cluster that the sender knows; empty: none
    std::optional<ContentFound> content = std::nullopt;  // nullopt: it has no result that counts
    RecordRevision record = {};  // the newest record of `founded` that the sender knows; 0: none
    std::optional<Reach> reach = std::nullopt;  // nullopt: not examined in this life of the sender
    LogPosition first_served = {};              // OwnHistory::first_served of the member in `self`
    std::optional<Span> sync_time = {};         // SyncsTimed::median; nullopt: not measured yet
    FeatureLevel feature_level = {};            // of the sender's build
    std::string site = {};                      // Settings::site of the sender
    bool operator==(const PeerReport&) const = default;
};

// Both agents know a founded cluster, but not the same one. Then neither uses the other's report.
inline bool of_other_clusters(const PeerReport& one, const PeerReport& other) {
    return !one.founded.value.empty() && !other.founded.value.empty() &&
           one.founded != other.founded;
}

}  // namespace quorate
