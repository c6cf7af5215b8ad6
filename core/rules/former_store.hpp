// What a command that founds or joins does with the stopped store that its cluster replaces: kine's
// SQLite database, or this machine's member of the etcd of k3s.
//
// The store is closed before it is copied, and marked as replaced before the new server first runs.
// So a command that was killed can be repeated, and a later one cannot begin with outdated data.
#pragma once

#include <optional>

#include "core/base/ids.hpp"

namespace quorate {

enum class FormerStoreState {
    absent,
    open,      // its program could start on it
    closed,    // its data is set aside, and its program fails to start
    replaced,  // closed, and a cluster may have later writes
};

// Where the log of a member ends.
struct LogEnd {
    ClusterId cluster;
    LogPosition last;
};

struct FormerStoreFacts {
    FormerStoreState state = FormerStoreState::absent;
    bool is_in_use = false;
    bool is_server = false;             // this machine, of the new cluster
    bool began_with_it = false;         // that server has founded the cluster with this store
    std::optional<LogEnd> own = {};     // nullopt: it is no member with a readable log
    std::optional<LogEnd> copied = {};  // by the founder; nullopt: this machine is the founder
};

enum class FormerStoreStep {
    none,
    close_and_copy,
    close_and_mark,
    refuse_absent,
    refuse_in_use,
    refuse_outdated,
    refuse_not_copied,
    refuse_incomparable,
    refuse_ahead,
};

// The rule of a vote in raft: a log that is behind none of a majority has every committed entry. A
// member that has given this vote is closed, so the old etcd then has no quorum left.
constexpr FormerStoreStep step_of_joiner(const FormerStoreFacts& facts) {
    using enum FormerStoreStep;
    if (!facts.own || facts.own->cluster != facts.copied->cluster) return refuse_incomparable;
    if (facts.own->last > facts.copied->last) return refuse_ahead;
    return facts.is_server ? close_and_mark : none;  // a join that fails changes nothing
}

constexpr FormerStoreStep former_store_step(const FormerStoreFacts& facts) {
    using enum FormerStoreState;
    using enum FormerStoreStep;
    // One line may be run at every start.
    if (facts.is_server && (facts.state == absent || facts.state == replaced)) return none;
    if (facts.state == absent) return refuse_absent;
    if (facts.is_in_use) return refuse_in_use;
    if (facts.copied) return step_of_joiner(facts);
    if (facts.state == replaced) return refuse_outdated;
    if (!facts.is_server) return close_and_copy;
    return facts.state == closed && facts.began_with_it ? close_and_mark : refuse_not_copied;
}

}  // namespace quorate
