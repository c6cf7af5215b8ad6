// The status of a whole cluster, merged from the reports of its agents. What an agent reports about
// itself wins over what others saw from outside. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "adapters/status/agent_status.hpp"
#include "adapters/status/findings.hpp"
#include "core/model/record.hpp"

namespace quorate::agent {

// docs/reference/status.md describes the fields.
struct ClusterStatus {
    std::optional<Lineage> lineage = {};  // absent, as the next two: no record is known
    std::optional<Epoch> epoch = {};
    std::optional<RecordRevision> record_revision = {};
    std::string home = {};
    std::optional<std::uint32_t> desired = {};
    Phase phase = Phase::unknown;
    std::optional<Ordinal> authority = {};
    std::vector<MemberReport> members = {};  // by ordinal
    std::vector<OtherMember> other_members = {};
    std::optional<ParkedReport> parked = {};
    std::vector<Finding> problems = {};  // from symptoms to causes
    bool quorum_lost = false;
    std::optional<LastDecision> last_decision = {};

    std::optional<OperationReport> operation = {};  // the last one, also if it has ended
    RecordRevision operation_revision = {};         // of the record that `operation` is from

    BackupReport backup = {};
    std::optional<Ordinal> backup_replica = {};  // whose agent runs the backup
    std::string backup_step = {};                // how to turn it on, while there is none

    Prompt prompt = {};                         // where the reader of this status types commands
    std::uint32_t vacant = 0;                   // as Desired::vacant
    std::vector<Ordinal> acceptors = {};        // as Known::acceptors
    std::map<Ordinal, std::string> nodes = {};  // in Kubernetes: where each pod runs

    std::map<Ordinal, ReplicaEvidence> evidence = {};
    // add_claims() sets these two.
    std::vector<ClaimVerdict> claims = {};
    std::optional<Span> restorable_age = {};  // of the newest state that a replica has read back

    // As `backup_replica` and `restorable_age`, for the second store.
    std::optional<Ordinal> second_backup_replica = {};
    std::optional<Span> second_restorable_age = {};

    std::vector<WaitingRepair> repairs = {};  // at most one for each replica
    std::optional<Maintenance> maintenance = {};
};

// None if their number is unknown.
Desired desired_of(const ClusterStatus& status);

// ClusterStatus::backup_step in Kubernetes.
inline constexpr const char* backup_step_in_pods =
    "to turn it on, set quorate.backup in the Helm values; the pods get it within two minutes";

// What is known of a cluster whether or not its agents answer.
struct Known {
    std::optional<std::uint32_t> desired = {};
    std::optional<Ordinal> authority = {};
    std::optional<ClusterRecord> record = {};
    std::vector<Ordinal> agents = {};  // replicas whose agent has a pid file
    std::uint32_t vacant = 0;          // as Desired::vacant
    // The servers that count for the record's majority. Empty: no servers keep the record.
    std::vector<Ordinal> acceptors = {};
};

// The replica that holds the lease, from the agents' answers, for when the lease cannot be read. An
// agent knows at once when it takes or releases the lease itself. Of another replica it knows only
// the state at the time when it last wanted the lease itself, so this counts only while that
// replica's agent does not answer. nullopt: no replica holds it, as far as the agents know.
std::optional<Ordinal> lease_holder_in(const std::vector<AgentStatus>& answers);

ClusterStatus merge(const Known& known, const std::vector<AgentStatus>& answers);

// The next steps of `parked` and of the problems, so that a place can make them more exact.
std::vector<NextStep*> next_steps_in(ClusterStatus& status);

// Steady, without a problem, and all claims hold.
bool is_healthy(const ClusterStatus& status);

// Its members serve reads, and refuse writes because the data has moved to another cluster.
bool is_closed_by_migration(const ClusterStatus& status);

// nullptr: none runs.
const OperationReport* running_operation(const ClusterStatus& status);

}  // namespace quorate::agent
