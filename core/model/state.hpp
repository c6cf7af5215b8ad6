// All that one agent's core knows and does. A plain value, which can be copied, compared, hashed
// and replayed. Only the functions of core/step.hpp change it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/ids.hpp"
#include "core/base/instant.hpp"
#include "core/base/now.hpp"
#include "core/base/small_map.hpp"
#include "core/model/child.hpp"
#include "core/model/command.hpp"
#include "core/model/next_step.hpp"
#include "core/model/observation.hpp"
#include "core/model/peer.hpp"
#include "core/model/policy.hpp"
#include "core/model/record.hpp"

namespace quorate {

// The newest answer of one replica's client port, and what earlier ones add to it.
struct ProbeFact {
    MemberStatus status;
    Instant at;
    Instant quiet_since;    // when it was last known to be healthy; only valid while it is not
    Instant healthy_since;  // when it last became healthy; zero: never
    bool operator==(const ProbeFact&) const = default;
};

// The highest commit index that any member of an epoch has reported to this agent.
struct CommitSeen {
    Epoch epoch;
    LogIndex index;
    bool operator==(const CommitSeen&) const = default;
};

// The result of the last comparison of the voters' hashes.
enum class HashVerdict : std::uint8_t {
    none,  // no comparison, or the hashes were not comparable
    equal,
    minority,   // a majority agrees; Facts::diverged has the others
    undecided,  // they differ, and no majority shows which is right
};
struct HashJudgement {
    HashVerdict verdict = HashVerdict::none;
    std::uint32_t answered = 0;
    Instant at;
    bool operator==(const HashJudgement&) const = default;
};

// The compact revisions of the voters at the last comparison, if they were not all the same.
struct CompactionsApart {
    Revision lowest;
    Revision highest;
    Revision newest;  // the newest revision of any voter then; 0: they were the same
    bool operator==(const CompactionsApart&) const = default;
};

// Counts learners in a row that held other content than the leader at one revision. Then the leader
// serves data that is not in its log (docs/etcd-facts.md#empty-joiner), and the next learner would
// differ as well.
struct LearnersDiffered {
    MemberId last;
    std::uint32_t count = 0;
    bool operator==(const LearnersDiffered&) const = default;
};

// The reports of one other agent: the highest position of each identity. The agent knows its own
// replica first-hand, and remembers the others. Kept over lives of this agent.
struct PeerFact {
    PeerReport report;  // its `content` is the last that was reported; newer reports may have none
    Instant at;
    Instant content_at;           // when that content was last reported
    Instant content_compared_at;  // when its hashes were compared, by this agent's clock
    bool operator==(const PeerFact&) const = default;
};

// The number of examinations of the volume that have failed in a row, and the error of the last
// one. A disk that cannot be read says nothing about its content.
struct DiskUnread {
    std::string why;
    std::uint32_t times = 0;
    bool operator==(const DiskUnread&) const = default;
};

// The number of attempts to set this volume's data aside that have failed in a row, and the error
// of the last one.
struct NotSetAside {
    std::string why;
    std::uint32_t times = 0;
    bool operator==(const NotSetAside&) const = default;
};

// Exits of etcd for a cause that has no class, all alike, since it last served.
struct RepeatedExit {
    std::string text;  // the last line, without the digits of times and addresses
    std::uint32_t times = 0;
    Instant since;
    bool data_was_replaced = false;  // meanwhile, so the data is not the cause
    bool operator==(const RepeatedExit&) const = default;
};

struct SizeSample {
    Instant at;
    Bytes size;
    bool operator==(const SizeSample&) const = default;
};

// How the database of this replica's member develops.
struct SpaceFacts {
    std::optional<Revision> compacted;  // as it was last seen
    Bytes growth;                       // of the pages in use, lately, in one probe period
    // The last compaction, and the fewest pages in use since: live data, and the history that was
    // kept. Absent: no compaction was seen.
    std::optional<SizeSample> floor;
    // Of StorageStatus::live: a few, far apart, the oldest first; kept over lives.
    std::vector<SizeSample> live_sizes;
    std::optional<Instant> wasteful_since;
    bool defragments_at_start = false;  // the former life of this agent stopped etcd for that
    bool was_defragmented = false;      // or was meant to be, and has been wasteful ever since
    // The last other replica that seemed to stop for that, and when it should be done.
    Ordinal defragmenting;
    Instant defragmenting_until;
    Bytes largest_file;  // of the members that answered last
    // The revision at which the last compaction was refused for its recreated keys; 0: it was not.
    Revision unsafe_revision;
    bool own_etcd_defragments = false;  // it was started to do that, and has not answered yet
    bool operator==(const SpaceFacts&) const = default;
};

// What this agent knows of operations beyond the record, in this life.
struct OperationFacts {
    std::optional<Operation> request;  // the last one that this agent was given
    Instant requested_at;
    OperationId cancel;  // that a person last asked this agent to cancel
    Instant cancel_at;
    Instant stage_seen_at;  // when this agent first saw the record's operation in its stage
    Instant turn_seen_at;   // when it first saw the record's turn with its holder, or with none
    OperationId prepared;   // the last operation for which each of these commands has succeeded
    OperationId installed;
    OperationId kept;
    OperationId impossible;  // for which PrepareData or InstallData was refused for good
    std::string failure;     // of the last of these commands; empty: it succeeded
    Instant hand_over_denied_at;
    std::optional<SetDowngrade> downgrade_set;  // the last one, if it was done
    LogIndex version_lowered;                   // its first VersionLowered
    bool operator==(const OperationFacts&) const = default;
};

// What the store of the backup has shown since a member last served.
struct BackupWitness {
    AskBackup question;              // empty: it was not asked
    Instant at;                      // of the last outcome
    std::optional<BackupRead> read;  // absent: it has not answered
    bool operator==(const BackupWitness&) const = default;
};

// An entry that another member has committed, and that the log of this replica's member
// contradicts.
struct HistoryConflict {
    Ordinal by;
    LogPosition entry;
    bool operator==(const HistoryConflict&) const = default;
};

// What places the log of this replica's member in a history (core/facts/history.hpp).
struct OwnHistory {
    ClusterId cluster_id;
    MemberId member_id;
    LogPosition committed;     // the entries up to this index are committed; none has a later term
    LogPosition first_served;  // since the volume was examined; zero: it has not served
    std::optional<HistoryConflict> conflict;
    bool operator==(const OwnHistory&) const = default;
};

// The limit of a stop that waits for the quorum (StopRequested::waits_at_most).
struct StopLimit {
    Instant asked_at;
    Span waits_at_most;
    bool operator==(const StopLimit&) const = default;
};

// What all voters had reached while the running etcd of this replica served. Only a replica with a
// site or a tie-breaker notes it (core/facts/acknowledged.hpp).
struct VotersReached {
    LogIndex applied;  // by each voter; 0: this etcd has not served beside all voters
    LogIndex commit;   // by any voter
    bool operator==(const VotersReached&) const = default;
};

// The agent's knowledge, folded from its events. An instant beside a fact says how old it is.
struct Facts {
    Settings settings;
    Instant started_at;
    std::uint64_t entropy = 0;
    Lineage fresh_lineage;

    std::optional<Desired> desired;
    bool record_known = false;  // the store was read in this life
    std::optional<ClusterRecord> record;
    std::string record_unreadable;

    Instant examined_at;
    std::optional<DiskReport> disk;  // nullopt: not examined since etcd last ran or data was moved
    bool etcd_running = false;
    std::int32_t etcd_pid = 0;
    std::optional<ChildExit> last_exit;
    std::uint32_t exits = 0;  // of etcd, in this life of the agent
    Nonce stamped;            // last nonce known to be durable on the volume
    Epoch rebuilt;            // the last epoch that this volume was rebuilt for, in this life

    SmallMap<Ordinal, ProbeFact> probes;
    std::optional<Instant> none_serves_since;  // nullopt while some member serves
    std::optional<MemberList> list;            // linearizable only
    bool list_current = false;                 // nothing may have changed it since it was read
    Instant list_at;
    std::optional<MemberList> own_list;  // as this replica's etcd knows it: a hint, not evidence

    std::optional<ContentCompared> content;  // the last comparison of a learner with the leader
    Instant content_at;
    SmallMap<MemberId, std::string> diverged;  // differ from a majority; text: why one is kept
    Instant hashes_at;                         // when voters were last compared

    bool stop_requested = false;
    std::optional<std::string> approved_token;
    std::string halted_because;   // not empty: why this agent makes no decisions beyond its replica
    CommitSeen commit_seen;       // clients may have seen revisions up to it (S8)
    HashJudgement judged;         // forgotten when the voters change
    bool desired_unread = false;  // asked to stop, and the desired replicas were not read since
    Instant list_refused_at;  // when a request for the list last failed; zero: the last one did not
    Instant slept_at;         // when this agent last found its timer much too late: it had slept
    Revision compacted;       // up to here, by the last compaction that this agent saw done
    LearnersDiffered learners_differed;
    SmallMap<Ordinal, PeerFact> peers;
    Instant peers_asked_at;   // in this life; zero: not asked
    Instant rebuild_seen_at;  // when this life first saw the order to rebuild; zero: there is none
    std::optional<ClusterRecord> record_before;  // of earlier lives, until the store has one as new
    // The revision in the store while this agent knows a newer record; 0: the store has no record.
    // Either this is a stale read, or the store was restored from a backup (the simulated fault
    // `record back`) or has lost the record (`lose record`).
    std::optional<RecordRevision> record_there;
    Instant record_behind_at;  // since when
    // The members that answered the last comparison of voters. Empty without `peers_wait`.
    std::vector<MemberId> compared;
    // Members that an earlier comparison doubted and that did not answer the last one.
    std::vector<MemberId> still_doubted;
    DiskUnread disk_unread;
    bool record_unwritten = false;  // the last write of the record failed, and not by a conflict
    NotSetAside not_set_aside;
    Instant exited_at;  // when this replica's etcd last ended, in this life; zero: it never did
    std::optional<Reach> reach;  // of this replica's volume; kept while etcd runs on it
    // The older record of `record_there`, while this volume proves no newer one.
    std::optional<ClusterRecord> record_older;
    OperationFacts operations;
    bool stop_is_deferred = false;  // StopRequested::may_wait, until `stop_requested` holds
    std::string health_problem;
    std::optional<RunningEtcd> found_etcd;  // AgentStarted::running, until that etcd has ended
    RepeatedExit repeated_exit;
    SpaceFacts space;
    CompactionsApart compactions_apart;
    BackupWitness backup;
    OwnHistory history;
    std::vector<FormerFolder> former_data;  // empty after a deletion, until it is seen again
    bool repair_has_ended = false;  // RepairMembers was done or refused since the last examination
    std::optional<SyncsTimed> syncs;
    std::optional<PrepareGeneration> prepared_generation;  // the last one that was done
    std::optional<Instant> storage_fails_since;            // HealthChecked::storage_fails
    std::string damage;                                    // HealthChecked::damage
    RepairFacts repairs;
    std::optional<StopLimit> stop_limit;
    VotersReached voters_reached;
    TieFacts tie;
    bool operator==(const Facts&) const = default;
};

enum class ReplicaPhase : std::uint8_t {
    examining,           // reads the volume and compares it with the record
    gathering,           // no cluster yet: each agent records whether its volume is empty
    claiming,            // the volume gets its next nonce (lifecycle `volume`)
    serving,             // etcd is wanted
    setting_aside,       // moves data out of the way
    awaiting_admission,  // has asked to be added as a learner
    rebuilding,          // is the survivor of a forced rebuild
    idle,                // is not desired, or the cluster is paused
    leaving,             // the agent is about to exit
    parked,
};
struct ReplicaState {
    ReplicaPhase phase = ReplicaPhase::examining;
    Instant retry_at;    // no command is repeated before this
    Instant written_at;  // when this agent last wrote its entry, or acted on a change of it
    std::uint32_t exits_seen = 0;  // how many of facts.exits were handled
    bool condemned = false;        // etcd refused this data, or said that its member was removed
    std::string reason;            // why data is set aside, admission asked, or the replica parked
    NextStep next_step = NextStep();  // for the operator, while parked
    bool operator==(const ReplicaState&) const = default;
};

// How one start of etcd claims the volume: its nonce is announced in the record, stamped on the
// volume and confirmed in the record. So a crash between two of these steps does not look like a
// disk that was rolled back.
enum class VolumePhase : std::uint8_t { open, announcing, stamping, confirming, claimed };
struct VolumeState {
    VolumePhase phase = VolumePhase::open;
    Nonce nonce;               // of the current start
    std::uint64_t nonces = 0;  // how many were drawn from entropy
    Instant retry_at;
    bool operator==(const VolumeState&) const = default;
};

enum class ProcessPhase : std::uint8_t { stopped, starting, serving, draining, backing_off };
struct ProcessState {
    ProcessPhase phase = ProcessPhase::stopped;
    std::uint32_t failures = 0;  // failed starts and exits since etcd last served
    Instant retry_at;
    bool operator==(const ProcessState&) const = default;
};

enum class MemberPhase : std::uint8_t {
    unknown,   // listed, not probed yet
    joining,   // a learner that has not started
    learning,  // a learner that answers
    voting,    // a voter that serves
    suspect,   // a member that is silent for less than the limit
    failed,    // silent beyond the limit, or its volume or content is lost
};
struct MemberState {
    MemberPhase phase = MemberPhase::unknown;
    Ordinal ordinal;
    Instant since;
    bool operator==(const MemberState&) const = default;
};

enum class ClusterPhase : std::uint8_t {
    following,  // another agent has authority, or none has
    steady,     // holding authority, nothing to do
    growing,
    shrinking,
    repairing,
    quorum_lost,  // better survivors may still return
    rebuilding,   // an approved rebuild is under way
    parked,
};
struct ClusterState {
    ClusterPhase phase = ClusterPhase::following;
    Instant since;
    std::string reason;
    NextStep next_step = NextStep();
    Instant retry_at;  // the record is not written again before this
    bool operator==(const ClusterState&) const = default;
};

enum class ChangePhase : std::uint8_t {
    idle,
    moving_leader,  // first phase of a removal: moves leadership if the member leads
    removing,
    expelling,  // its identity is removed from the record; its agent sets the data aside
    adding,
    admitting,  // the record gets what the learner needs to start
    catching_up,
    promoting,
    verifying,
};
struct ChangeState {
    ChangePhase phase = ChangePhase::idle;
    Ordinal ordinal;  // no_replica: the member belongs to none
    MemberId member_id;
    Instant since;     // of this phase
    Instant progress;  // when the learner last came closer to the goal
    Revision reached;
    Instant retry_at;
    Revision goal;        // the leader's at the first comparison; the learner must reach it
    LogIndex goal_index;  // a member that applied this index has reached the goal
    Instant entry_at;     // when an entry was last committed for the learner's sake
    bool operator==(const ChangeState&) const = default;
};

enum class LeasePhase : std::uint8_t { without, acquiring, holding, releasing };
struct LeaseState {
    LeasePhase phase = LeasePhase::without;
    Fence fence;
    std::optional<Instant> work_since;  // since when there is work for an agent with authority
    Instant retry_at;
    bool operator==(const LeaseState&) const = default;
};

// The CORRUPT alarm, or the doubt that should have raised it.
enum class AlarmPhase : std::uint8_t { clear, raised, disarming, parked };
struct AlarmState {
    AlarmPhase phase = AlarmPhase::clear;
    Instant since;  // of this phase
    Instant retry_at;
    std::string reason;  // while parked
    NextStep next_step = NextStep();
    bool operator==(const AlarmState&) const = default;
};

// The NOSPACE alarm, and the compactions that prevent it.
enum class SpacePhase : std::uint8_t {
    enough,
    wanting,  // an alarm stands; the agent with authority compacts
    compacting,
    defragmenting,
    disarming,
    parked,
};
struct SpaceState {
    SpacePhase phase = SpacePhase::enough;
    Instant since;  // of this phase
    Instant retry_at;
    Revision compacting_at;                   // the last revision that was chosen
    std::uint32_t compactions = 0;            // done for this alarm; each leaves less
    SmallMap<Ordinal, Instant> defragmented;  // when each replica was, since the last compaction
    std::string reason;                       // while parked
    NextStep next_step = NextStep();
    std::uint32_t steps_back = 0;  // from `compacting_at`, to a revision that is safe
    bool operator==(const SpaceState&) const = default;
};

// The continuous backup of the cluster, which one agent makes for all.
enum class BackupPhase : std::uint8_t { off, running };
struct BackupState {
    BackupPhase phase = BackupPhase::off;
    bool operator==(const BackupState&) const = default;
};

// How a person's request, or its cancellation, gets into the record.
enum class RequestPhase : std::uint8_t { idle, recording, cancelling };
struct RequestState {
    RequestPhase phase = RequestPhase::idle;
    Instant request_at;   // OperationFacts::requested_at of the last request that was taken up
    Instant cancel_at;    // the same for a cancellation
    OperationId refused;  // the operation whose request or cancellation was last refused
    std::string refusal;
    Instant retry_at;
    bool operator==(const RequestState&) const = default;
};

enum class RestorePhase : std::uint8_t {
    idle,
    preparing,   // the seed makes the data; etcd still serves
    holding,     // etcd stays stopped
    installing,  // the seed moves the data in and opens the next epoch
    parked,
};
struct RestoreState {
    RestorePhase phase = RestorePhase::idle;
    OperationId discarded;  // the last restore whose prepared data this life has deleted
    Instant retry_at;
    std::string reason;  // while parked
    NextStep next_step = NextStep();
    bool operator==(const RestoreState&) const = default;
};

enum class RolloutPhase : std::uint8_t { idle, rolling, keeping, parked };
struct RolloutState {
    RolloutPhase phase = RolloutPhase::idle;
    Instant retry_at;
    std::string reason;  // while parked
    NextStep next_step = NextStep();
    bool operator==(const RolloutState&) const = default;
};

// A planned stop of this replica: for a rollout, to defragment, or because its pod is replaced.
enum class RestartPhase : std::uint8_t {
    idle,
    waiting,   // for the turn, and for a quorum that can spare this member
    checking,  // has the turn, and checks the quorum once more
    ending,    // the agent stops etcd and exits
};
struct RestartState {
    RestartPhase phase = RestartPhase::idle;
    Instant since;  // when the stop was first wanted
    Instant retry_at;
    bool defragments = false;  // while ending: that is the purpose of the restart
    Instant handed_over_at;    // the last attempt
    bool operator==(const RestartState&) const = default;
};

// The deletion of former data on this replica's volume.
enum class RetentionPhase : std::uint8_t { keeping };
struct RetentionState {
    RetentionPhase phase = RetentionPhase::keeping;
    Instant retry_at;
    bool operator==(const RetentionState&) const = default;
};

// What is done about a leader whose disk is slow.
enum class TuningPhase : std::uint8_t { idle, preparing };
struct TuningState {
    TuningPhase phase = TuningPhase::idle;
    Instant retry_at;
    Instant handed_over_at;  // the last time, because of a storage that fails
    bool operator==(const TuningState&) const = default;
};

// The preparation of a downgrade. Its stage is in the record.
enum class DowngradePhase : std::uint8_t { watching };
struct DowngradeState {
    DowngradePhase phase = DowngradePhase::watching;
    Instant retry_at;
    bool operator==(const DowngradeState&) const = default;
};

// The feature level itself is in the record.
enum class FeaturesPhase : std::uint8_t { watching };
struct FeaturesState {
    FeaturesPhase phase = FeaturesPhase::watching;
    FeatureLevel seen;  // in the record
    Instant seen_at;    // when the record changed to that level
    Instant retry_at;
    Instant asks_at;  // the other agents are not asked again before this
    bool operator==(const FeaturesState&) const = default;
};

// How a person's request gets into the record. The maintenance itself is in the record.
enum class MaintenancePhase : std::uint8_t { idle, recording };
struct MaintenanceState {
    MaintenancePhase phase = MaintenancePhase::idle;
    Instant request_at;   // RepairFacts::requested_at of the last request that was taken up
    std::string refusal;  // of that request; empty: it was not refused
    Instant retry_at;
    Instant handed_over_at;  // the last attempt
    bool operator==(const MaintenanceState&) const = default;
};

struct State {
    EventSeq seq;  // of the last event
    Now now;       // when that event happened
    Facts facts;
    ReplicaState replica;
    VolumeState volume;
    ProcessState process;
    SmallMap<MemberId, MemberState> members;
    ClusterState cluster;
    ChangeState change;
    LeaseState lease;
    CommandId last_command;
    SmallMap<CommandId, Command> in_flight;
    std::vector<Ordinal> probed;     // the replicas that are probed now
    std::optional<Instant> wake_at;  // the timer last armed
    bool exiting = false;            // ExitAgent was issued
    AlarmState alarm;
    SpaceState space;
    BackupState backup;
    RequestState request;
    RestoreState restore;
    RolloutState rollout;
    RestartState restart;
    RetentionState retention;
    TuningState tuning;
    DowngradeState downgrade;
    FeaturesState features;
    MaintenanceState maintenance;
    bool operator==(const State&) const = default;
};

// Instantiated in state.cpp. Otherwise some hundred files would each compile the code that copies a
// state.
extern template class SmallMap<Ordinal, ProbeFact>;
extern template class SmallMap<MemberId, std::string>;
extern template class SmallMap<Ordinal, PeerFact>;
extern template class SmallMap<MemberId, MemberState>;
extern template class SmallMap<CommandId, Command>;
extern template class SmallMap<Ordinal, Instant>;
extern template class SmallMap<Ordinal, ReplicaEntry>;

}  // namespace quorate
