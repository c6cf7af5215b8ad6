// Commands: what the core asks adapters to do, as data. Each is safe to repeat, names its
// preconditions, and has a deadline after which its outcome is `unknown`.
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"
#include "core/model/disk.hpp"
#include "core/model/members.hpp"
#include "core/model/record.hpp"
#include "core/model/tiebreak.hpp"

namespace quorate {

// For this replica's volume and its etcd process.
struct ExamineDisk {
    bool operator==(const ExamineDisk&) const = default;
};
struct SetAsideData {
    std::string reason;  // kebab-case; becomes part of the name under which the data is kept
    bool operator==(const SetAsideData&) const = default;
};
struct StampVolume {
    VolumeIdentity identity;
    bool operator==(const StampVolume&) const = default;
};
struct StartEtcd {
    std::string name;
    std::string initial_cluster;  // "name=peer_url,..."
    std::string token;
    bool founding = false;  // initial-cluster-state `new`; etcd ignores it when a WAL exists
    std::vector<std::string> flags;  // those that this release needs, from etcd_versions
    bool operator==(const StartEtcd&) const = default;
};
struct StopEtcd {
    Span grace;
    MemberId successor = {};  // gets the leadership first, if this member leads; 0: etcd chooses
    bool operator==(const StopEtcd&) const = default;
};
// Copies the survivor's data directory, forces a new cluster of one member on the copy, out of
// reach of clients and peers, and raises its revision. Then restores that under a new token into a
// directory beside and renames it into place. Safe to repeat after a crash at any point.
struct RebuildEtcd {
    Epoch epoch;  // the new one
    std::string token;
    std::string name;
    std::string peer_url;
    LogIndex bump;
    bool operator==(const RebuildEtcd&) const = default;
};

// Makes a data directory for a cluster of one member from the source of a restore, beside the
// volume's data, which etcd may still use. Ends at once when that is done already. Refused as
// `not_possible`: the source cannot be used. After any other outcome the command is repeated.
struct PrepareData {
    OperationId operation;
    Lineage lineage;
    Epoch epoch;  // the new one
    std::string token;
    std::string name;
    std::string peer_url;
    Revision served;  // the highest revision that this agent has seen any member report
    bool keeps_revisions = false;
    bool operator==(const PrepareData&) const = default;
};
// Sets the volume's data aside, moves the prepared data in, and stamps the identity. Safe to repeat
// after a crash at any point. Refused as `not_possible`: the prepared data is gone, and nothing was
// changed.
struct InstallData {
    OperationId operation;
    VolumeIdentity identity;
    bool operator==(const InstallData&) const = default;
};
// Deletes what is left of the source and the prepared data of a restore that has ended. They are
// copies, and no member has served them.
struct DiscardPreparedData {
    OperationId operation;
    bool operator==(const DiscardPreparedData&) const = default;
};
// Makes the configuration of a rollout the one that replicas start with from now on. Safe to
// repeat, also by another agent.
struct KeepGeneration {
    OperationId generation;
    bool operator==(const KeepGeneration&) const = default;
};

// The cluster record and the lease.
struct WriteRecord {
    RecordRevision expected;  // the revision to replace; 0: there must be no record
    ClusterRecord record;     // replaces it; its own revision is higher
    Fence fence;              // 0: written without authority
    bool operator==(const WriteRecord&) const = default;
};
struct AcquireLease {
    Span ttl;
    bool operator==(const AcquireLease&) const = default;
};
struct ReleaseLease {
    Fence fence;
    bool operator==(const ReleaseLease&) const = default;
};

// Requests to etcd, through the client port of replica `via`. An adapter sends one that has a fence
// only while the lease with that fence is still held.
struct ListMembers {
    Ordinal via;
    bool operator==(const ListMembers&) const = default;
};
struct AddLearner {
    Ordinal via;
    Ordinal ordinal;
    std::string peer_url;
    Fence fence;
    bool operator==(const AddLearner&) const = default;
};
struct PromoteMember {
    Ordinal via;
    MemberId member_id;
    Fence fence;
    bool operator==(const PromoteMember&) const = default;
};
struct RemoveMember {
    Ordinal via;
    MemberId member_id;
    Fence fence;
    bool operator==(const RemoveMember&) const = default;
};
struct MoveLeader {
    Ordinal via;  // the leader's
    MemberId to;
    Fence fence;
    bool operator==(const MoveLeader&) const = default;
};
// Compares content hashes of the named replicas at one revision: the lowest that any of them has
// reached. A learner is asked on its peer port (docs/etcd-facts.md#learners).
struct CompareContent {
    std::vector<Ordinal> replicas;
    Span hashing = {};  // what large databases add to `command_deadline`
    bool operator==(const CompareContent&) const = default;
};
struct DisarmCorrupt {
    Ordinal via;
    Fence fence;
    std::vector<MemberId> accused;  // disarms their alarms; 0: the one without a name
    bool operator==(const DisarmCorrupt&) const = default;
};

// Deletes the revisions before `at`. Ends when their pages are free. At revision 0 it commits an
// entry that changes nothing. With fence 0 it needs no lease.
struct Compact {
    Ordinal via;
    Revision at;
    Fence fence;
    bool operator==(const Compact&) const = default;
};
// Returns the free pages of one member to its file system. The member answers no requests
// meanwhile.
struct Defragment {
    Ordinal replica;
    Fence fence;
    bool operator==(const Defragment&) const = default;
};
struct DisarmNospace {
    Ordinal via;
    Fence fence;
    bool operator==(const DisarmNospace&) const = default;
};

// Moves the leadership away from this replica's member, before a planned stop. It needs no lease.
// Refused as `not_possible`: etcd does not allow the agent to do that.
struct HandOver {
    MemberId to;
    bool operator==(const HandOver&) const = default;
};

// Lists the store of the backup, for the newest revision that it has of this cluster
// (witnessed_revision() in core/rules/backup/choice.hpp).
struct AskBackup {
    Lineage lineage;
    Epoch epoch;
    ClusterId cluster_id;
    std::string home;
    bool operator==(const AskBackup&) const = default;
};

// Deletes one FormerFolder of this replica's volume. Done also if it is gone.
struct DeleteFormerData {
    std::string path;
    DeletionCause cause = DeletionCause::expired;
    bool operator==(const DeleteFormerData&) const = default;
};

// Writes the database of the stopped etcd anew without these records, and changes no key
// (core/rules/membership_repair.hpp). Refused: the database is as it was.
struct RepairMembers {
    LogIndex consistent_index;     // that the database must have
    std::vector<MemberId> unlist;  // from bucket members; the replay adds those that are members
    std::vector<MemberId> unmark;  // from bucket members_removed
    bool operator==(const RepairMembers&) const = default;
};

// Gives the place the configuration for a rollout that raises etcd's election timeout.
struct PrepareGeneration {
    OperationId generation;
    Span election_timeout;
    bool operator==(const PrepareGeneration&) const = default;
};

// Enables or cancels etcd's downgrade, through this replica's member. An enabling is done, with
// VersionLowered, only once the leader has lowered the cluster version, and is refused until then.
// A cancellation is also done if there was no downgrade (docs/etcd-facts.md#downgrades).
struct SetDowngrade {
    OperationId operation;
    Downgrade downgrade;
    bool operator==(const SetDowngrade&) const = default;
};

// The replicas whose client ports are probed from now on; replaces the previous set.
struct ProbeReplicas {
    std::vector<Ordinal> replicas;
    bool operator==(const ProbeReplicas&) const = default;
};
// The agents that are asked what they remember, each until it has answered; replaces the previous
// set.
struct AskPeers {
    std::vector<Ordinal> peers;
    bool operator==(const AskPeers&) const = default;
};
// Arms the only timer of the core; replaces the previous instant.
struct WakeAt {
    Instant at;
    bool operator==(const WakeAt&) const = default;
};
// Runs the program that copies the store and every change after it to the backup store, or stops
// it; replaces the previous order.
struct RunBackup {
    bool wanted = false;
    bool operator==(const RunBackup&) const = default;
};
// Ends the agent's process as soon as its etcd has ended.
struct ExitAgent {
    std::string reason;
    bool operator==(const ExitAgent&) const = default;
};

// Append new commands at the end: digests and field numbers depend on the position.
using CommandBody =
    std::variant<ExamineDisk, SetAsideData, StampVolume, StartEtcd, StopEtcd, RebuildEtcd,
                 WriteRecord, AcquireLease, ReleaseLease, ListMembers, AddLearner, PromoteMember,
                 RemoveMember, MoveLeader, CompareContent, DisarmCorrupt, ProbeReplicas, WakeAt,
                 ExitAgent, Compact, Defragment, DisarmNospace, AskPeers, RunBackup, PrepareData,
                 InstallData, DiscardPreparedData, KeepGeneration, HandOver, AskBackup,
                 DeleteFormerData, RepairMembers, PrepareGeneration, SetDowngrade, BreakTie,
                 GiveUpHalf>;

struct Command {
    CommandId id;
    Instant deadline;
    CommandBody body;
    bool operator==(const Command&) const = default;
};

// False for WakeAt, ProbeReplicas, AskPeers, RunBackup and ExitAgent: no CommandEnded follows them.
bool has_outcome(const CommandBody& body);

// The type as text, such as "RemoveMember", for logs, explanations and the timeline.
const char* name_of(const CommandBody& body);

}  // namespace quorate
