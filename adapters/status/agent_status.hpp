// What one agent reports: `self` is first-hand, and `view` is how it sees the rest of its cluster.
// status.hpp makes it, status_json.hpp carries it to a command, and merge.hpp combines the reports
// of all agents. docs/reference/status.md describes the fields.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "adapters/status/backup_report.hpp"
#include "adapters/status/control_plane_report.hpp"
#include "adapters/status/operation_report.hpp"
#include "core/findings.hpp"
#include "core/model/tiebreak.hpp"
#include "core/parked.hpp"
#include "core/rules/claims.hpp"
#include "core/rules/repairs.hpp"
#include "core/rules/space.hpp"

namespace quorate::agent {

enum class Phase : std::uint8_t {
    unknown,    // no agent answers, and nothing else tells
    following,  // only in the view of one agent: another has the lease, or none has
    forming,
    adopting,
    steady,
    growing,
    shrinking,
    repairing,
    degraded,
    quorum_lost,
    rebuilding,
    restoring,
    joining,  // after a restore, the other replicas join the one that has the data
    restarting,
    converting,   // etcd prepares a downgrade
    rolling_out,  // Kubernetes has pods to replace
    parked,
    paused,
};

inline Phase phase_during(const Operation& operation) {
    if (std::holds_alternative<Downgrade>(operation.what)) return Phase::converting;
    return is_restore(operation) ? Phase::restoring : Phase::restarting;
}

enum class Role : std::uint8_t { none, learner, voter };

// How reliably something is known (core/facts/strength.hpp).
struct EvidenceReport {
    std::string strength = {};
    std::optional<std::int64_t> age_ms = {};
};
struct AllEvidence {
    EvidenceReport members = {};
    EvidenceReport content = {};
    EvidenceReport volume = {};
    EvidenceReport record = {};
};

// Data that was set aside on a volume.
struct KeptFolder {
    std::string folder = {};
    std::string why = {};
    Instant at = {};
    Bytes bytes = {};
    std::optional<Epoch> epoch = {};
};
struct DeletedFolder {
    std::string folder = {};
    std::string because = {};
};
struct SetAsideReport {
    std::vector<KeptFolder> kept = {};  // newest first
    std::vector<DeletedFolder> deleted = {};
};

struct TiebreakReport {
    std::string id = {};
    std::string store = {};
    // Of the last attempt to read the bucket; empty: it has worked. Absent: none has ended.
    std::optional<std::string> trouble = {};
    bool is_prepared = false;  // the agent has the evidence that a take-over needs
    TieStage stage = TieStage::open;
    std::string failure = {};    // TieFacts::failure
    bool delays_return = false;  // of the other half, because its link has failed repeatedly
};

// What only a replica's own agent knows.
// The time of a request to the agent of another replica, with its answer.
struct RoundTrip {
    Ordinal to = {};
    Span time = {};
};

struct AgentReport {
    std::int32_t pid = 0;
    std::optional<std::int32_t> etcd_pid = {};
    Bytes quota = {};           // 0: no limit
    bool awaits_peers = false;  // core/rules/readiness.hpp
    AllEvidence evidence = {};
    std::optional<ControlPlaneReport> control_plane = {};
    std::optional<std::string> etcd_exit = {};  // how etcd last ended, while it does not stay up
    std::uint32_t etcd_failures = 0;
    std::vector<std::string> etcd_trusts = {};  // fingerprints of CAs
    std::optional<NextStep> certificate = {};   // a warning
    std::vector<Finding> problems = {};         // known from outside the core
    // Without TLS, the authentication of etcd 3.6 denies the agent even the member's status. Then
    // the member is not ready, but serves clients that log in.
    bool denies_agent = false;
    bool disk_stalls = false;            // a test write to etcd's disk has not ended in time
    std::optional<Span> sync_time = {};  // the median of such writes
    std::string stop_waits_for = {};     // "replica 2 to serve"; empty: no stop is deferred
    std::string refusal = {};            // of the last request that this agent was given
    SetAsideReport set_aside = {};
    Compactor compacted_by = Compactor::unknown;
    std::optional<SpaceForecast> forecast = {};
    std::uint32_t snapshot_count = 0;
    std::string build = {};           // Quorate's version and commit; empty: the build does not say
    FeatureLevel feature_level = {};  // of that build
    bool asks_first = false;          // it has repairs=ask
    std::vector<WaitingRepair> repairs = {};
    std::string leader_site = {};  // the setting
    std::optional<TiebreakReport> tiebreak = {};
    std::vector<RoundTrip> round_trips = {};
};

struct MemberReport {
    Ordinal ordinal = {};
    std::string name = {};
    MemberId member_id = {};
    Role role = Role::none;
    bool leader = false;
    std::string phase = {};  // of the replica by its own agent, otherwise of its member
    bool ready = false;
    bool resolves = true;
    std::string client_url = {};
    std::string peer_url = {};
    Revision revision = {};
    Term raft_term = {};
    LogIndex raft_index = {};  // 0: etcd does not answer
    LogIndex raft_applied_index = {};
    Bytes db_size = {};
    Bytes db_size_in_use = {};
    std::string etcd_version = {};
    std::string storage_version = {};   // such as "3.6"; empty: before that release
    bool serves_without_agent = false;  // other agents can read through it
    std::optional<AgentReport> agent = {};
    std::string site = {};  // empty: it has none, or no agent that answers knows it
};

using MemberReports = std::vector<MemberReport>;

// A member that another program has added: neither its id nor its peer URLs are a replica's.
struct OtherMember {
    MemberId member_id = {};
    std::string name = {};
    Role role = Role::none;
    std::vector<std::string> peer_urls = {};
};

struct ParkedReport {
    ParkedBy cause = ParkedBy::replica;
    std::optional<Ordinal> replica = {};  // absent: the whole cluster
    std::string reason = {};
    NextStep next_step = {};
    bool by_migration = false;  // a migration to another cluster has closed this one
};

struct LastDecision {
    Ordinal replica = {};
    EventSeq event = {};
    Instant at = {};
    std::vector<std::string> rules = {};
    std::string reason = {};
};

struct ClusterView {
    EventSeq event = {};
    std::optional<Lineage> lineage = {};  // absent, as the next two: there is no record
    std::optional<Epoch> epoch = {};
    std::optional<RecordStage> stage = {};
    std::string home = {};
    RecordRevision record_revision = {};
    std::optional<std::uint32_t> desired = {};
    std::optional<Ordinal> authority = {};
    Phase phase = Phase::unknown;
    bool quorum_lost = false;
    ChangePhase repair = ChangePhase::idle;
    std::optional<ParkedReport> parked = {};
    Diagnosis diagnosis = {};
    std::optional<LastDecision> last_decision = {};
    std::optional<OperationReport> operation = {};
    std::uint32_t voters = 0;
    std::uint32_t learners = 0;
    std::vector<MemberReport> members = {};
    std::vector<OtherMember> other_members = {};
    std::optional<Maintenance> maintenance = {};  // while its time is not over
};

// What a replica has read from the backup's store.
struct BackupEvidence {
    VerifiedBackup state = {};
    Span lag = {};  // it has all changes that are older than this
};

// What one agent contributes to the claims (core/rules/claims.hpp).
struct ReplicaEvidence {
    std::vector<CheckResult> results = {};
    std::string node = {};  // in Kubernetes; empty: not known
    std::optional<BackupEvidence> backup = {};
    std::optional<BackupEvidence> second_backup = {};
};

struct AgentStatus {
    MemberReport self = {};  // its `agent` is always present
    BackupReport backup = {};
    ClusterView view = {};
    ReplicaEvidence evidence = {};
};

// Its etcd serves, and its authentication accepts the agents and the commands.
inline bool serves_quorate(const MemberReport& member) {
    return member.ready || member.serves_without_agent;
}
inline bool serves_clients(const MemberReport& member) {
    return serves_quorate(member) || (member.agent && member.agent->denies_agent);
}
inline bool disk_stalls(const MemberReport& member) {
    return member.agent && member.agent->disk_stalls;
}

}  // namespace quorate::agent
