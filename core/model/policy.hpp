// All settings, with their defaults. Times that only tests shorten are here too.
#pragma once

#include <bit>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"
#include "core/model/features.hpp"

namespace quorate {

struct Policy {
    Span probe_period = seconds(1);        // how often each replica's client port is probed
    Span heartbeat_period = seconds(30);   // how often an unchanged answer is posted again
    Span unresponsive_after = minutes(2);  // a member that is silent for so long is replaced
    Span stability_window = seconds(5);    // as etcd's HealthInterval; between two attempts
    Span restart_backoff_min = milliseconds(200);  // the first wait before etcd is started again
    Span restart_backoff_max = seconds(30);
    Span retry_period = milliseconds(500);     // the wait before a command is issued again
    Span catch_up_period = milliseconds(100);  // how often a learner's content is compared
    Span learner_stuck_after = minutes(2);     // a learner without progress for so long is removed
    Span quorum_lost_after = seconds(30);      // no member has served for so long
    Span survivors_wait = seconds(10);         // time for better survivors to return before parking
    Span hash_check_period = minutes(1);       // how often the voters' content is compared
    // How old the high-water mark in the record may become. The other agents remember how far the
    // log was a second ago, so the record is needed only after all agents were lost at once.
    Span high_water_period = minutes(5);
    Span authority_ttl = seconds(10);     // a lease that is not renewed for so long is free
    Span authority_stagger = seconds(2);  // how much later each next agent asks for it
    Span command_deadline = seconds(10);
    Span stop_grace = seconds(10);  // from SIGTERM to SIGKILL of etcd
    // How long a start of etcd waits for what other agents remember of this volume; 0: it does not
    // ask them. Time for one attempt that hangs until its deadline (1 s), the pause before the next
    // (at most 1 s), and the answer to that one (1 s).
    Span peers_wait = seconds(3);
    bool record_copies = true;  // each start of etcd leaves a copy of the record on its volume
    // For how long etcd must fail to start in the same way before its data counts as damaged;
    // 0: never.
    Span damaged_after = seconds(10);
    bool compacts = true;  // the history, when it threatens the quota and no client compacts it
    // For how long much of a database file must be unused before it is defragmented; 0: never.
    // Longer than the period of kube-apiserver's compaction, after which free pages are used again.
    Span defragment_after = minutes(15);
    // What a member is given a second for when it sends, copies or reads its whole database. Limits
    // of time grow by that (core/facts/sizes.hpp); 0: they do not.
    Bytes slowest_rate = {20 << 20};
    bool asks_first = false;  // a repair waits for a person's approval (core/rules/repairs.hpp)
    bool operator==(const Policy&) const = default;
};

struct ReplicaAddress {
    std::string name;  // also the member's name
    std::string peer_url;
    std::string client_url;
    bool operator==(const ReplicaAddress&) const = default;
};

// The settings of an agent, which it reads only when it starts.
struct Settings {
    Ordinal self;
    std::vector<ReplicaAddress> addresses;  // index = ordinal
    Version etcd_version;
    Policy policy;
    Bytes quota;            // of the database; 0: etcd's default
    std::string home;       // ClusterRecord::home of the records that this agent makes
    bool backs_up = false;  // this agent knows a store for backups
    // The rollout whose configuration this agent has started with (generation_to_start() in
    // core/rules/operations.hpp); 0: the configuration that the place keeps.
    OperationId generation = {};
    // Not empty: why that configuration could not be used. The agent runs with the kept one.
    std::string generation_failure = {};
    // Not empty: a new cluster is never founded empty. It begins with a restore of this title.
    std::string begins_with = {};
    bool etcd_compacts = false;  // it runs with --auto-compaction-retention
    // On servers: a person has given this one up, and that replica has gone on without it.
    std::optional<Ordinal> given_up_by = {};
    FeatureLevel feature_level = {};  // of this agent's build
    std::string site = {};            // of this replica (core/rules/sites.hpp); empty: it has none
    std::string leader_site = {};     // the site that is to lead; empty: any site may lead
    // Random, and another one each time that a person sets a tie-breaker. Empty: there is none.
    std::string tiebreak = {};
    bool operator==(const Settings&) const = default;

    // Ordinals from this number on have no address, and can be neither probed nor added.
    std::uint32_t addressable() const { return static_cast<std::uint32_t>(addresses.size()); }
    // Only for an addressable replica.
    const ReplicaAddress& address_of(Ordinal replica) const { return addresses[replica.value]; }
};

// etcd v3.6 quota.go DefaultQuotaBytes.
inline constexpr Bytes default_quota{2ULL << 30};
inline Bytes quota_of(const Settings& settings) {
    return settings.quota.value == 0 ? default_quota : settings.quota;
}

// StatefulSet's podManagementPolicy.
enum class PodManagement { ordered, parallel };

// The replicas that should exist: the first `replicas` ordinals, without the vacant ones. Rules ask
// for members of this set, and do not read these numbers.
struct Desired {
    std::uint32_t replicas = 0;
    PodManagement policy = PodManagement::parallel;
    // One bit for each ordinal. Only a server can leave from the middle; a StatefulSet has no gaps.
    std::uint32_t vacant = 0;
    bool operator==(const Desired&) const = default;

    std::uint32_t size() const {
        return replicas - static_cast<std::uint32_t>(std::popcount(vacant));
    }
    bool is_paused() const { return replicas == 0; }
    bool includes(Ordinal replica) const {
        return replica.value < replicas && (replica.value >= 32 || !(vacant >> replica.value & 1));
    }
    // The replica is to leave the cluster. A pause removes no replica.
    bool removes(Ordinal replica) const { return !is_paused() && !includes(replica); }
    std::vector<Ordinal> ordinals() const {
        std::vector<Ordinal> all;
        all.reserve(replicas);
        for (Ordinal replica{0}; replica.value < replicas; ++replica.value)
            if (includes(replica)) all.push_back(replica);
        return all;
    }
    // Replicas that are created in order cannot wait for each other, so the first founds alone.
    std::vector<Ordinal> founders() const {
        return policy == PodManagement::ordered ? std::vector{Ordinal{0}} : ordinals();
    }
};

}  // namespace quorate
