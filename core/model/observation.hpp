// Observations: what adapters saw. Adapters decide nothing: they post what changed, and repeat the
// rest at a slow heartbeat. The engine makes an observation an Event by adding its number and
// instant. Events are the only input of the core.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"
#include "core/model/child.hpp"
#include "core/model/disk.hpp"
#include "core/model/members.hpp"
#include "core/model/outcome.hpp"
#include "core/model/peer.hpp"
#include "core/model/policy.hpp"
#include "core/model/record.hpp"
#include "core/model/tiebreak.hpp"

namespace quorate {

// An etcd that an earlier life of the agent has started, and that still runs.
struct RunningEtcd {
    std::int32_t pid = 0;
    std::optional<VolumeIdentity> identity;  // of its volume; absent: it cannot be read
    bool operator==(const RunningEtcd&) const = default;
};

// The first event of each life of an agent: of each run of its process. All randomness of the core
// comes from `entropy`.
struct AgentStarted {
    Settings settings;
    std::uint64_t entropy = 0;
    Lineage fresh_lineage;  // used only if this agent founds the cluster
    std::optional<RunningEtcd> running = {};
    bool operator==(const AgentStarted&) const = default;
};
struct DesiredSeen {
    Desired desired;
    bool operator==(const DesiredSeen&) const = default;
};
struct RecordSeen {
    std::optional<ClusterRecord> record;  // nullopt: the store has none
    std::string unreadable;               // why it cannot be read; empty: it can
    bool operator==(const RecordSeen&) const = default;
};
// The newest answer of one replica's client port, posted when it changed and at the heartbeat.
// While this replica is not serving, each RecordSeen makes the adapter probe all replicas again. So
// an answer that is posted after a RecordSeen comes from a probe that began after it.
struct ReplicaProbed {
    Ordinal ordinal;
    MemberStatus status;
    bool operator==(const ReplicaProbed&) const = default;
};
// The member list that this replica's own etcd knows, when it changed.
struct MembersSeen {
    MemberList list;
    bool operator==(const MembersSeen&) const = default;
};
struct EtcdExited {
    ChildExit exit;
    bool operator==(const EtcdExited&) const = default;
};
struct LeaseLost {
    Fence fence;
    std::string why;
    bool operator==(const LeaseLost&) const = default;
};
struct TimerFired {
    bool operator==(const TimerFired&) const = default;
};
// The agent got SIGTERM or SIGINT. The desired replicas, not the signal, decide whether it restarts
// or its member is removed.
struct StopRequested {
    bool desired_unread = false;  // the agent could not read the desired replicas first
    // The replica will be started again and has a long grace period, as a pod in a rollout has. So
    // its etcd serves until the quorum can spare it. A later request without this ends the wait.
    bool may_wait = false;
    // With `may_wait`, where no grace period ends the wait: how long the agent waits for each
    // replica that is away. 0: it waits until it is killed.
    Span waits_at_most = {};
    bool operator==(const StopRequested&) const = default;
};
struct RecoveryApproved {
    std::string token;
    bool operator==(const RecoveryApproved&) const = default;
};
// A person asks for an operation. Asking twice with one id is asking once.
struct OperationRequested {
    Operation operation;
    bool operator==(const OperationRequested&) const = default;
};
struct CancelRequested {
    OperationId operation;
    bool operator==(const CancelRequested&) const = default;
};
// The result of the agent's checks of its own replica, when it has changed. A member can serve on
// the connections that it has and yet be unable to carry the cluster through a restart of another.
struct HealthChecked {
    std::string problem;         // empty: there is none
    bool storage_fails = false;  // etcd's files are gone, or its disk takes no writes or hangs
    std::string damage = {};     // why etcd could not start again from its files, while it runs
    bool operator==(const HealthChecked&) const = default;
};
// The former data on this replica's volume, newest first. Posted when next_deletion()
// (core/rules/former_data.hpp) has another result than for the last one, and after each deletion.
struct FormerDataSeen {
    std::vector<FormerFolder> folders;
    bool operator==(const FormerDataSeen&) const = default;
};
// How long etcd's disk takes to sync, and what may be done about that. Posted when is_news()
// (core/rules/slow_disks.hpp) says so.
struct SyncsTimed {
    Span median;
    Span election_timeout = {};      // that the place keeps
    Span election_timeout_max = {};  // 0: this place does not raise it
    bool operator==(const SyncsTimed&) const = default;
};
// The setting `leader_site` has changed while the agent runs.
struct LeaderSiteSet {
    std::string site;  // empty: any site may lead
    bool operator==(const LeaderSiteSet&) const = default;
};
// An observation that a newer release wrote. The agent keeps its bytes and parks, because it cannot
// know what it means.
struct UnknownObservation {
    std::uint32_t tag = 0;
    std::string bytes;
    bool operator==(const UnknownObservation&) const = default;
};

// The result of a command besides its outcome.
struct Nothing {
    bool operator==(const Nothing&) const = default;
};
struct EtcdSpawned {
    std::int32_t pid = 0;
    bool operator==(const EtcdSpawned&) const = default;
};
struct LeaseGranted {
    Fence fence;
    bool operator==(const LeaseGranted&) const = default;
};
struct LearnerAdded {
    MemberId member_id;
    MemberList list;
    bool operator==(const LearnerAdded&) const = default;
};
struct ContentCompared {
    Revision revision;  // the one at which all were hashed
    SmallMap<Ordinal, ContentHash> hashes;
    bool operator==(const ContentCompared&) const = default;
};
struct BackupRead {
    bool is_off = false;   // the cluster has no backup
    Revision newest = {};  // 0: the store has nothing of this cluster
    bool operator==(const BackupRead&) const = default;
};
struct VersionLowered {
    LogIndex index;  // a member that has applied this entry knows the lower cluster version
    bool operator==(const VersionLowered&) const = default;
};
using CommandResult =
    std::variant<Nothing, DiskReport, EtcdSpawned, LeaseGranted, MemberList, LearnerAdded,
                 ContentCompared, BackupRead, VersionLowered, TieBroken>;

struct CommandEnded {
    CommandId id;
    std::variant<Done, Refused, Unknown> outcome;
    CommandResult result;
    bool operator==(const CommandEnded&) const = default;
};

// A report from another agent, over a connection that proved which replica it belongs to. Posted
// when this agent asked for it, when more than positions changed, and at the heartbeat while
// positions move.
struct PeerReported {
    Ordinal from;
    PeerReport report;
    bool operator==(const PeerReported&) const = default;
};

// Append new observations at the end: field numbers depend on the position.
using Observation =
    std::variant<AgentStarted, DesiredSeen, RecordSeen, ReplicaProbed, MembersSeen, EtcdExited,
                 LeaseLost, TimerFired, StopRequested, RecoveryApproved, CommandEnded,
                 UnknownObservation, PeerReported, OperationRequested, CancelRequested,
                 HealthChecked, FormerDataSeen, SyncsTimed, RepairsSet, RepairApproved,
                 MaintenanceRequested, LeaderSiteSet, TiebreakSet>;

struct Event {
    EventSeq seq;
    Instant at;
    Observation observation;
    bool operator==(const Event&) const = default;
};

// The type as text, such as "ReplicaProbed", for logs, explanations and the timeline.
const char* name_of(const Observation& observation);

}  // namespace quorate
