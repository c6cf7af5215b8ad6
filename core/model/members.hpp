// Answers of etcd: the member list, one member's status, and hashes of its content.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"

namespace quorate {

// How far an answer can be trusted. Only a quorum gives a `linearizable` one (S12).
enum class Freshness { local, linearizable };

struct ListedMember {
    MemberId id;
    std::string name;                    // empty: the member never started
    std::vector<std::string> peer_urls;  // sorted
    bool learner = false;
    bool operator==(const ListedMember&) const = default;
};

struct MemberList {
    Freshness freshness = Freshness::local;
    ClusterId cluster_id;
    std::vector<ListedMember> members;  // sorted by id
    Term term = {};  // raft's at the time of the answer; 0: unknown, as in any local list
    bool operator==(const MemberList&) const = default;
};

// What only a member's own agent finds out about its database.
struct StorageStatus {
    Revision compacted;               // the history begins here; 0: it was never compacted
    bool has_kube_apiserver = false;  // the keys are those of a Kubernetes control plane
    // The continuous backup has read the changes up to here; 0: unknown. Absent: it is off.
    std::optional<Revision> backed_up = {};
    std::optional<Bytes> disk_free = {};  // absent: not measured yet
    // The newest record of each key that exists, without etcd's pages around them. Absent: not
    // measured yet.
    std::optional<Bytes> live = {};
    bool operator==(const StorageStatus&) const = default;
};

// The result of one probe of a replica's client port.
struct MemberStatus {
    // It answered Status. If not, only `unresolved`, `machine_is_away` and `published_after` can be
    // set below.
    bool answers = false;
    bool serves = false;  // a linearizable read through this member succeeded in this probe
    MemberId member_id;
    ClusterId cluster_id;
    MemberId leader;  // 0: none known
    Term term;
    LogIndex index;  // committed
    LogIndex applied;
    Revision revision;
    Bytes db_size;
    Version version;
    bool learner = false;
    bool alarm_nospace = false;
    bool alarm_corrupt = false;
    std::vector<MemberId> accused;  // by CORRUPT alarms; 0: an alarm that names no member
    Bytes db_size_in_use;           // what defragmentation would leave of db_size
    // The replica's host name did not resolve, so it was not asked. It may serve: this is not
    // silence.
    bool unresolved = false;
    bool refuses_agents = false;  // its authentication is on, and the agents may do nothing
    // The replica is a server, and all of it is off or out of reach. Unlike a pod it is not made
    // anew, but may return with its data.
    bool machine_is_away = false;
    std::optional<StorageStatus> storage = {};  // only of this agent's member, while it serves
    Version storage_version = {};  // the minor release that can read its data; 0: before 3.6
    // Only of this agent's member, in the first seconds after its start: it is a learner whose name
    // is published, and its client port is still closed. How long it had run when that was first
    // seen; zero: that is not so.
    Span published_after = {};
    bool operator==(const MemberStatus&) const = default;
};

// What a member that serves under its owner's manager has reported of itself.
struct RunningMember {
    MemberId id;
    ClusterId cluster_id;
    LogPosition position;  // its log is on disk at least up to here
    Version version;
};

// HashKV of one member. Comparable only for equal revision and equal compact revision.
struct ContentHash {
    MemberId member_id;
    bool answered = false;
    Revision revision;          // the member's newest revision
    Revision compact_revision;  // -1: never compacted
    std::uint32_t hash = 0;
    bool operator==(const ContentHash&) const = default;
};

}  // namespace quorate
