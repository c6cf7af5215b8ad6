#include "core/explain.hpp"

#include <string_view>

#include "core/base/names.hpp"
#include "core/lifecycles/alarm.hpp"
#include "core/lifecycles/backup.hpp"
#include "core/lifecycles/backup_run.hpp"
#include "core/lifecycles/cluster.hpp"
#include "core/lifecycles/downgrade.hpp"
#include "core/lifecycles/features.hpp"
#include "core/lifecycles/lease.hpp"
#include "core/lifecycles/maintenance.hpp"
#include "core/lifecycles/member.hpp"
#include "core/lifecycles/membership_change.hpp"
#include "core/lifecycles/migration.hpp"
#include "core/lifecycles/process.hpp"
#include "core/lifecycles/replica.hpp"
#include "core/lifecycles/request.hpp"
#include "core/lifecycles/restart.hpp"
#include "core/lifecycles/restore.hpp"
#include "core/lifecycles/retention.hpp"
#include "core/lifecycles/rollout.hpp"
#include "core/lifecycles/space.hpp"
#include "core/lifecycles/tuning.hpp"
#include "core/lifecycles/volume.hpp"
#include "core/rules/etcd_versions.hpp"
#include "core/rules/looking.hpp"
#include "core/rules/membership_plan.hpp"
#include "core/rules/recovery_table.hpp"
#include "core/rules/version_gate.hpp"
#include "core/rules/volume_table.hpp"

namespace quorate {
namespace {

std::string ordinal_text(Ordinal ordinal) { return std::to_string(ordinal.value); }

std::string text_of(const std::variant<Done, Refused, Unknown>& outcome) {
    if (const auto* refused = std::get_if<Refused>(&outcome)) return "refused: " + refused->text;
    if (const auto* unknown = std::get_if<Unknown>(&outcome)) return "unknown: " + unknown->text;
    return "done";
}

const char* name_of(DiskShape shape) {
    switch (shape) {
        case DiskShape::empty:
            return "empty";
        case DiskShape::whole:
            return "whole";
        case DiskShape::db_without_wal:
            return "missing its WAL";
        case DiskShape::wal_without_db:
            return "missing its database file";
        case DiskShape::unreadable:
            return "damaged";
    }
    return "?";
}

struct Words {
    std::string operator()(const Nothing&) const { return {}; }
    std::string operator()(const DiskReport& disk) const {
        std::string text = std::string("; the volume is ") + name_of(disk.shape);
        if (disk.last.index.value != 0)
            text += ", last entry term " + std::to_string(disk.last.term.value) + " index " +
                    std::to_string(disk.last.index.value);
        return disk.fault.empty() ? text : text + " (" + disk.fault + ")";
    }
    std::string operator()(const EtcdSpawned& spawned) const {
        return "; etcd has pid " + std::to_string(spawned.pid);
    }
    std::string operator()(const LeaseGranted& granted) const {
        return "; fence " + std::to_string(granted.fence.value);
    }
    std::string operator()(const MemberList& list) const {
        return "; " + std::to_string(list.members.size()) + " members";
    }
    std::string operator()(const LearnerAdded& added) const {
        return "; learner " + hex(added.member_id);
    }
    std::string operator()(const ContentCompared& compared) const {
        return "; " + std::to_string(compared.hashes.size()) + " hashes at revision " +
               std::to_string(compared.revision.value);
    }
    std::string operator()(const VersionLowered&) const {
        return "; the cluster version is lowered";
    }
    std::string operator()(const TieBroken& broken) const {
        if (broken.winner.empty()) return "; no half has won";
        return "; the winner is the half of replica " + ordinal_text(broken.winner.front());
    }
    std::string operator()(const BackupRead& read) const {
        if (read.is_off) return "; there is no backup";
        if (read.newest == Revision{}) return "; the backup has nothing to compare with";
        return "; the backup reaches revision " + std::to_string(read.newest.value);
    }
};

struct Seen {
    std::string operator()(const AgentStarted& seen) const {
        return "the agent of replica " + ordinal_text(seen.settings.self) +
               " started; its etcd version is " + to_text(seen.settings.etcd_version) +
               (seen.running
                    ? "; etcd is already running as process " + std::to_string(seen.running->pid)
                    : "");
    }
    std::string operator()(const DesiredSeen& seen) const {
        return std::to_string(seen.desired.size()) + " replicas are desired";
    }
    std::string operator()(const RecordSeen& seen) const {
        if (!seen.unreadable.empty()) return "the cluster record is unreadable: " + seen.unreadable;
        if (!seen.record) return "there is no cluster record";
        return "the cluster record is at revision " + std::to_string(seen.record->revision.value);
    }
    std::string operator()(const ReplicaProbed& seen) const {
        const MemberStatus& status = seen.status;
        const std::string replica = "replica " + ordinal_text(seen.ordinal);
        if (status.unresolved) return replica + " cannot be probed: its name does not resolve";
        if (status.machine_is_away)
            return replica + " does not answer, and neither does its server";
        if (status.published_after != Span{})
            return replica + " does not answer, although it is a learner whose name is published";
        if (!status.answers) return replica + " does not answer";
        return replica +
               (status.learner  ? " answers as a learner"
                : status.serves ? " serves"
                                : " answers but does not serve reads") +
               ", term " + std::to_string(status.term.value) + " index " +
               std::to_string(status.index.value);
    }
    std::string operator()(const MembersSeen& seen) const {
        return "the local etcd lists " + std::to_string(seen.list.members.size()) + " members";
    }
    std::string operator()(const EtcdExited& seen) const {
        // The status of a reattached etcd is not known.
        const std::string how =
            seen.exit.signal != 0  ? " with signal " + std::to_string(seen.exit.signal)
            : seen.exit.status < 0 ? ""
                                   : " with status " + std::to_string(seen.exit.status);
        return "etcd exited" + how +
               (seen.exit.last_line.empty() ? "" : ": " + seen.exit.last_line);
    }
    std::string operator()(const LeaseLost& seen) const {
        return "membership lease lost: " + seen.why;
    }
    std::string operator()(const TimerFired&) const { return "time passed"; }
    std::string operator()(const StopRequested& seen) const {
        if (seen.may_wait && !seen.desired_unread) return "asked to stop when the quorum allows it";
        return seen.desired_unread ? "asked to stop; the desired replica count is unavailable"
                                   : "asked to stop";
    }
    std::string operator()(const RecoveryApproved& seen) const {
        return "recovery approved with token " + seen.token;
    }
    std::string operator()(const OperationRequested& seen) const {
        return "a person asks for: " + seen.operation.title;
    }
    std::string operator()(const CancelRequested&) const {
        return "a person asks to cancel the operation";
    }
    std::string operator()(const HealthChecked& seen) const {
        if (!seen.damage.empty()) return "the scrub found damage in etcd's files: " + seen.damage;
        return seen.problem.empty() ? "the replica passed its health checks"
                                    : "the replica failed a health check: " + seen.problem;
    }
    std::string operator()(const FormerDataSeen& seen) const {
        return "folders of former data on the volume: " + std::to_string(seen.folders.size());
    }
    std::string operator()(const SyncsTimed& seen) const {
        return "a sync of etcd's disk takes " + std::to_string(seen.median.us / 1000) + " ms";
    }
    std::string operator()(const RepairsSet& seen) const {
        return seen.asks_first ? "repairs now wait for an approval" : "repairs are now automatic";
    }
    std::string operator()(const LeaderSiteSet& seen) const {
        return seen.site.empty() ? "any site may now lead" : "site " + seen.site + " is to lead";
    }
    std::string operator()(const TiebreakSet& seen) const {
        return seen.tiebreak.empty() ? "there is no tie-breaker now" : "there is a tie-breaker now";
    }
    std::string operator()(const RepairApproved& seen) const {
        return seen.replica == no_replica
                   ? "a person approves the removal of member " + hex(seen.member)
                   : "a person approves the repair of replica " + ordinal_text(seen.replica);
    }
    std::string operator()(const MaintenanceRequested& seen) const {
        const std::string of = "maintenance of replica " + ordinal_text(seen.replica);
        if (seen.lasts == Span{}) return "a person asks to end the " + of;
        return "a person asks for a " + of + ", for " +
               std::to_string(seen.lasts.us / seconds(1).us) + " s";
    }
    std::string operator()(const CommandEnded& seen) const {
        return "command #" + std::to_string(seen.id.value) + " " + text_of(seen.outcome) +
               std::visit(Words{}, seen.result);
    }
    std::string operator()(const PeerReported& seen) const {
        std::string text = "the agent of replica " + ordinal_text(seen.from) + " reports its state";
        for (const auto& [ordinal, remembered] : seen.report.others)
            text += ", last saw replica " + ordinal_text(ordinal) + " at term " +
                    std::to_string(remembered.position.term.value) + " index " +
                    std::to_string(remembered.position.index.value);
        if (seen.report.content) text += found_text(*seen.report.content);
        return text;
    }
    static std::string found_text(const ContentFound& found) {
        std::string text;
        for (const MemberId id : found.doubted)
            text += ", suspects bad data on member " + hex(id);
        for (const MemberId id : found.agreed)
            text += ", found that member " + hex(id) + " has matching content";
        return text + ", compared " + std::to_string(found.age.us / 1'000'000) + " s ago";
    }
    std::string operator()(const UnknownObservation& seen) const {
        return "an event from a newer release, type " + std::to_string(seen.tag);
    }
};

struct Wanted {
    std::string operator()(const ExamineDisk&) const { return "examine the volume"; }
    std::string operator()(const SetAsideData& body) const {
        return "set the data aside as " + body.reason;
    }
    std::string operator()(const StampVolume&) const { return "write the nonce to the volume"; }
    std::string operator()(const StartEtcd& body) const {
        return "start etcd as " + body.name + (body.founding ? ", in a new cluster" : "");
    }
    std::string operator()(const StopEtcd& body) const {
        if (body.successor.value == 0) return "stop etcd";
        return "stop etcd; if it leads, move leadership to " + hex(body.successor) + " first";
    }
    std::string operator()(const PrepareData& body) const {
        return "prepare the restored data for epoch " + std::to_string(body.epoch.value);
    }
    std::string operator()(const InstallData&) const {
        return "set the data aside and move the restored data in";
    }
    std::string operator()(const DiscardPreparedData&) const {
        return "delete the temporary files of the restore";
    }
    std::string operator()(const KeepGeneration&) const { return "keep the new configuration"; }
    std::string operator()(const HandOver& body) const {
        return "hand the leadership over to " + hex(body.to);
    }
    std::string operator()(const AskBackup&) const { return "list the store of the backup"; }
    std::string operator()(const RebuildEtcd& body) const {
        return "rebuild the cluster as epoch " + std::to_string(body.epoch.value) +
               " from this volume";
    }
    std::string operator()(const WriteRecord& body) const {
        return "write record revision " + std::to_string(body.record.revision.value);
    }
    std::string operator()(const AcquireLease&) const { return "acquire the membership lease"; }
    std::string operator()(const ReleaseLease&) const { return "release the membership lease"; }
    std::string operator()(const ListMembers&) const { return "list members"; }
    std::string operator()(const AddLearner& body) const {
        return "add replica " + ordinal_text(body.ordinal) + " as a learner";
    }
    std::string operator()(const PromoteMember& body) const {
        return "promote member " + hex(body.member_id);
    }
    std::string operator()(const RemoveMember& body) const {
        return "remove member " + hex(body.member_id);
    }
    std::string operator()(const MoveLeader& body) const {
        return "move leadership to " + hex(body.to);
    }
    std::string operator()(const CompareContent& body) const {
        return "compare the content of " + std::to_string(body.replicas.size()) + " replicas";
    }
    std::string operator()(const DisarmCorrupt&) const { return "disarm the CORRUPT alarm"; }
    std::string operator()(const Compact& body) const {
        if (body.at == Revision{}) return "commit a no-op entry";
        return "compact up to revision " + std::to_string(body.at.value);
    }
    std::string operator()(const Defragment& body) const {
        return "defragment replica " + std::to_string(body.replica.value);
    }
    std::string operator()(const DisarmNospace&) const { return "disarm the NOSPACE alarm"; }
    std::string operator()(const ProbeReplicas& body) const {
        return "probe " + std::to_string(body.replicas.size()) + " replicas";
    }
    std::string operator()(const AskPeers& body) const {
        return "ask " + std::to_string(body.peers.size()) +
               " agents for the log positions they last saw";
    }
    std::string operator()(const RunBackup& body) const {
        return body.wanted ? "run the backup" : "stop the backup";
    }
    std::string operator()(const DeleteFormerData& body) const { return "delete " + body.path; }
    std::string operator()(const RepairMembers& body) const {
        std::string text = "repair the list of members in etcd's database";
        for (const MemberId id : body.unlist)
            text += "; etcd reads member " + hex(id) + " from its log instead";
        for (const MemberId id : body.unmark)
            text += "; " + hex(id) + " is no longer marked as removed";
        return text;
    }
    std::string operator()(const PrepareGeneration& body) const {
        return "prepare an election timeout of " + std::to_string(body.election_timeout.us / 1000) +
               " ms";
    }
    std::string operator()(const SetDowngrade& body) const {
        return (body.downgrade.cancels ? "cancel" : "enable") +
               (" the downgrade to etcd " + minor_text(body.downgrade.to));
    }
    std::string operator()(const BreakTie& body) const {
        return (body.half.empty() ? "read the winner of" : "try to win") +
               (" the tie of record revision " + std::to_string(body.tie.revision.value));
    }
    std::string operator()(const GiveUpHalf&) const { return "give the other half up"; }
    std::string operator()(const WakeAt&) const { return "set a timer"; }
    std::string operator()(const ExitAgent& body) const { return "exit: " + body.reason; }
};

// Reasons of rules that are in no table any more, but in journals of older releases.
const char* because_of_retired(RuleId rule) {
    struct Reason {
        RuleId rule;
        const char* text;
    };
    constexpr Reason reasons[] = {
        {RuleId::R01, "examines the volume before etcd starts (replaced by rule X03)"},
        {RuleId::R02,
         "there is no cluster yet; writes to the record that this volume is empty (replaced by "
         "rule X22)"},
        {RuleId::R06, "the volume is usable; assigns it a new nonce (replaced by rule X28)"},
        {RuleId::R12,
         "the volume does not hold its member's latest data; sets the data aside (replaced by rule "
         "X25)"},
        {RuleId::R14,
         "there is no data to start from; asks to join as a learner (replaced by rule X27)"},
        {RuleId::R17,
         "the replica is beyond the desired replica count, or the cluster is paused; etcd stays "
         "stopped (replaced by rule X29)"},
        {RuleId::R19,
         "a rebuild from this volume is approved; rebuilds the cluster (replaced by rule X10)"},
        {RuleId::R23,
         "writes this volume's last log position to the record (replaced by rule X06)"},
        {RuleId::R24, "the agent exits (replaced by rule X05)"},
        {RuleId::R25, "manual action is required (each cause now has its own rule)"},
        {RuleId::R28,
         "the cluster record was lost or rolled back; restores the newest version (replaced by "
         "rule X04)"},
        {RuleId::R29,
         "this volume has newer data than the approved rebuild would keep; cancels the rebuild "
         "(replaced by rule X14)"},
    };
    for (const Reason& reason : reasons)
        if (reason.rule == rule) return reason.text;
    return "";
}

}  // namespace

std::string rule_name(RuleId rule) {
    constexpr std::string_view letters = "?RPMCHADENKBUXQGOWTYJFIZ";  // of each hundred
    const auto number = static_cast<std::uint16_t>(rule);
    const std::size_t hundred = number / 100;
    int within = number % 100;
    char letter = hundred < letters.size() ? letters[hundred] : '?';
    if (letter == 'R' && within > 50) {
        letter = 'V';
        within -= 50;
    }
    return letter + std::string(within < 10 ? "0" : "") + std::to_string(within);
}

std::string machine_name(Machine machine) { return std::string(name_of_enumerator(machine)); }

std::string phase_name(Machine machine, std::uint8_t phase) {
    const auto name = [&](auto first) {
        return std::string(name_of_enumerator(static_cast<decltype(first)>(phase)));
    };
    switch (machine) {
        case Machine::replica:
            return name(ReplicaPhase{});
        case Machine::volume:
            return name(VolumePhase{});
        case Machine::process:
            return name(ProcessPhase{});
        case Machine::member:
            return name(MemberPhase{});
        case Machine::cluster:
            return name(ClusterPhase{});
        case Machine::membership_change:
            return name(ChangePhase{});
        case Machine::authority:
            return name(LeasePhase{});
        case Machine::look:
            return {};
        case Machine::alarm:
            return name(AlarmPhase{});
        case Machine::space:
            return name(SpacePhase{});
        case Machine::backup:
            return name(BackupPhase{});
        case Machine::request:
            return name(RequestPhase{});
        case Machine::restore:
            return name(RestorePhase{});
        case Machine::rollout:
            return name(RolloutPhase{});
        case Machine::restart:
            return name(RestartPhase{});
        case Machine::retention:
            return name(RetentionPhase{});
        case Machine::tuning:
            return name(TuningPhase{});
        case Machine::downgrade:
            return name(DowngradePhase{});
        case Machine::features:
            return name(FeaturesPhase{});
        case Machine::maintenance:
            return name(MaintenancePhase{});
    }
    return {};
}

bool is_parked(Machine machine, std::uint8_t phase) {
    return phase_name(machine, phase) == "parked";
}

std::string because_of(RuleId rule) {
    for (const LifecycleRules& lifecycle : all_rules())
        for (const RuleText& row : lifecycle.rows)
            if (row.id == rule) return std::string(row.because);
    for (const RuleText& row : backup_run_rules())
        if (row.id == rule) return std::string(row.because);
    for (const RuleText& row : migration_rules())
        if (row.id == rule) return std::string(row.because);
    for (const VolumeRowText& row : volume_table())
        if (row.rule == rule && rule != RuleId{}) return std::string(row.because);
    for (const RecoveryRow* row = begin_of_recovery_table(); row != end_of_recovery_table(); ++row)
        if (row->id == rule) return row->because;
    if (const char* retired = because_of_retired(rule); retired[0] != '\0') return retired;
    if (const char* gate = because_of_gate(rule); gate[0] != '\0') return gate;
    if (const char* look = because_of_look(rule); look[0] != '\0') return look;
    return because(rule);
}

std::string explain(const RuleHit& hit) {
    std::string text;
    if (hit.subject) text = "replica " + ordinal_text(*hit.subject) + ": ";
    if (hit.verdict == Verdict::refused) text += "refused: ";
    text += because_of(hit.rule);
    if (!hit.detail.empty() && hit.detail != because_of(hit.rule)) text += ": " + hit.detail;
    text += " (" + rule_name(hit.rule);
    if (hit.from != hit.to)
        text += " " + phase_name(hit.machine, hit.from) + " -> " + phase_name(hit.machine, hit.to);
    text += ")";
    return text;
}

std::string explain(const Decision& decision) {
    std::string text;
    for (const RuleHit& hit : decision.hits) {
        if (!text.empty()) text += "; ";
        text += explain(hit);
    }
    return text;
}

std::string explain(const Command& command) { return std::visit(Wanted{}, command.body); }

std::string explain(const Observation& observation) { return std::visit(Seen{}, observation); }

std::vector<LifecycleRules> all_rules() {
    return {{Machine::replica, replica_rules()},
            {Machine::volume, volume_rules()},
            {Machine::process, process_rules()},
            {Machine::member, member_rules()},
            {Machine::cluster, cluster_rules()},
            {Machine::membership_change, membership_change_rules()},
            {Machine::authority, lease_rules()},
            {Machine::alarm, alarm_rules()},
            {Machine::space, space_rules()},
            {Machine::backup, backup_rules()},
            {Machine::request, request_rules()},
            {Machine::restore, restore_rules()},
            {Machine::rollout, rollout_rules()},
            {Machine::restart, restart_rules()},
            {Machine::retention, retention_rules()},
            {Machine::tuning, tuning_rules()},
            {Machine::downgrade, downgrade_rules()},
            {Machine::features, features_rules()},
            {Machine::maintenance, maintenance_rules()}};
}

}  // namespace quorate
