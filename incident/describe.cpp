#include "incident/describe.hpp"

#include <algorithm>

#include "core/base/names.hpp"
#include "core/explain.hpp"
#include "core/facts/evidence.hpp"
#include "core/rules/migration_mark.hpp"
#include "incident/reloads.hpp"
#include "incident/wording.hpp"

namespace quorate::incident {
namespace {

template <class Enum>
std::string spelled(Enum value) {
    std::string text(name_of_enumerator(value));
    std::replace(text.begin(), text.end(), '_', ' ');
    return text;
}

std::string position_text(LogPosition position) {
    return "term " + std::to_string(position.term.value) + " index " +
           std::to_string(position.index.value);
}

std::string member_named(const Facts& facts, MemberId id) {
    const MemberList* list = newest_list(facts);
    const ListedMember* member = list == nullptr ? nullptr : find_member(*list, id);
    const auto replica = member == nullptr ? std::nullopt : ordinal_of(facts, *member);
    return replica ? named(*replica) : "member " + hex(id);
}

std::string fault_of_exit(const State& before, const ChildExit& exit) {
    const Facts& facts = before.facts;
    const bool scaled_away = facts.desired && facts.settings.self.value >= facts.desired->size();
    if (exit.exit_class == ExitClass::stopped) return {};
    // A removed member may also end with a panic, if it is probed just then.
    const bool may_be_removed = exit.exit_class == ExitClass::removed ||
                                (exit.exit_class == ExitClass::unknown && exit.signal == 0);
    if (may_be_removed && scaled_away) return {};
    const std::string etcd = "etcd on " + named(facts.settings.self);
    // The agent puts this in place of etcd's last line (adapters/status/causes.cpp).
    if (exit.exit_class == ExitClass::killed &&
        exit.last_line.find("lack of memory") != std::string::npos)
        return etcd + " was killed by the kernel for lack of memory";
    // An agent ends a planned stop with SIGKILL if clients keep their streams open.
    if (exit.exit_class == ExitClass::killed && before.process.phase == ProcessPhase::draining)
        return {};
    if (exit.signal != 0) return etcd + " was killed by signal " + std::to_string(exit.signal);
    return etcd + " exited with status " + std::to_string(exit.status) + " (" +
           (exit.exit_class == ExitClass::unknown ? "cause unknown" : spelled(exit.exit_class)) +
           ")";
}

std::string fault_of_probe(const Facts& facts, const MemberStatus& status) {
    const auto begins = [&](bool MemberStatus::*alarm) {
        return status.*alarm &&
               std::none_of(facts.probes.begin(), facts.probes.end(),
                            [&](const auto& probe) { return probe.second.status.*alarm; });
    };
    if (begins(&MemberStatus::alarm_corrupt))
        return has_migration_mark(status.accused) ? "a migration closed the cluster"
                                                  : "etcd reported a CORRUPT alarm";
    if (begins(&MemberStatus::alarm_nospace)) return "etcd reported a NOSPACE alarm";
    return {};
}

std::string fault_of_outcome(const Facts& facts, const CommandEnded& ended) {
    const std::string volume = "the volume of " + named(facts.settings.self);
    const auto* refused = std::get_if<Refused>(&ended.outcome);
    if (refused != nullptr && refused->refusal == Refusal::disk)
        return volume + " failed (" + refused->text + ")";
    const auto* disk = std::get_if<DiskReport>(&ended.result);
    if (disk == nullptr || disk->in_use) return {};
    if (facts.disk && facts.disk->shape == disk->shape) return {};
    if (disk->shape == DiskShape::unreadable) return volume + " was damaged (" + disk->fault + ")";
    return {};
}

// The record expects a member's data on this volume, and the agent gives up on starting from it.
std::string fault_of_volume(const State& before, const Event& event, const Decision& decision) {
    const ReplicaEntry* own = own_entry(before.facts);
    if (const auto* seen = std::get_if<RecordSeen>(&event.observation); seen && seen->record)
        own = seen->record->replicas.find(before.facts.settings.self);
    if (own == nullptr || own->claim != VolumeClaim::holding) return {};
    for (const RuleHit& hit : decision.hits)
        if (hit.machine == Machine::replica && hit.verdict == Verdict::taken &&
            hit.from != hit.to && ReplicaPhase{hit.to} == ReplicaPhase::awaiting_admission)
            return named(before.facts.settings.self) + " had no usable data" +
                   (hit.detail.empty() ? ""
                                       : " (" + hit.detail.substr(0, hit.detail.find(':')) + ")");
    return {};
}

std::string fault_observed(const State& before, const Observation& seen) {
    const Facts& facts = before.facts;
    if (const auto* exited = std::get_if<EtcdExited>(&seen))
        return fault_of_exit(before, exited->exit);
    if (const auto* probed = std::get_if<ReplicaProbed>(&seen))
        return fault_of_probe(facts, probed->status);
    if (const auto* ended = std::get_if<CommandEnded>(&seen))
        return fault_of_outcome(facts, *ended);
    if (const auto* record = std::get_if<RecordSeen>(&seen);
        record != nullptr && !record->unreadable.empty() && facts.record_unreadable.empty())
        return named(facts.settings.self) + " could not read the cluster record";
    if (std::holds_alternative<AgentStarted>(seen) && before.seq != EventSeq{} && !before.exiting)
        return title_of_abrupt_restart(facts.settings.self);
    return {};
}

}  // namespace

std::string fault_in(const State& before, const Event& event, const Decision& decision) {
    const std::string observed = fault_observed(before, event.observation);
    return observed.empty() ? fault_of_volume(before, event, decision) : observed;
}

std::string request_in(const State& before, const Event& event) {
    const Facts& facts = before.facts;
    if (const auto* seen = std::get_if<DesiredSeen>(&event.observation);
        seen != nullptr && facts.desired && facts.desired->size() != seen->desired.size())
        return "the replica count was changed from " + std::to_string(facts.desired->size()) +
               " to " + std::to_string(seen->desired.size());
    if (std::holds_alternative<StopRequested>(event.observation))
        return named(facts.settings.self) + " was asked to stop";
    if (std::holds_alternative<RecoveryApproved>(event.observation))
        return "a rebuild was approved";
    if (const auto* asked = std::get_if<OperationRequested>(&event.observation))
        return "a person asked for: " + asked->operation.title;
    if (std::holds_alternative<CancelRequested>(event.observation))
        return "a person asked to cancel the operation";
    if (std::holds_alternative<RepairApproved>(event.observation) ||
        std::holds_alternative<MaintenanceRequested>(event.observation))
        return explain(event.observation);
    return {};
}

Action action_of(const Facts& facts, const Command& command) {
    const auto act = [](const char* planned, const char* done, const std::string& what) {
        return Action{planned + (" " + what), done + (" " + what)};
    };
    const CommandBody& body = command.body;
    const std::string self = named(facts.settings.self);
    if (std::holds_alternative<StartEtcd>(body)) return act("start", "started", "etcd on " + self);
    if (std::holds_alternative<StopEtcd>(body)) return act("stop", "stopped", "etcd on " + self);
    if (std::holds_alternative<SetAsideData>(body))
        return act("set", "set", "the data of " + self + " aside");
    if (std::holds_alternative<DeleteFormerData>(body))
        return act("delete", "deleted", "former data of " + self);
    if (std::holds_alternative<RepairMembers>(body))
        return act("repair", "repaired", "the list of members in the database of " + self);
    if (std::holds_alternative<RebuildEtcd>(body))
        return act("rebuild", "rebuilt", "the cluster from " + self);
    if (std::holds_alternative<PrepareData>(body))
        return act("prepare", "prepared", "the data of the restore on " + self);
    if (std::holds_alternative<InstallData>(body))
        return act("install", "installed", "the data of the restore on " + self);
    if (std::holds_alternative<KeepGeneration>(body))
        return act("keep", "kept", "the new configuration");
    if (const auto* add = std::get_if<AddLearner>(&body))
        return act("add", "added", named(add->ordinal) + " as a learner");
    if (const auto* promote = std::get_if<PromoteMember>(&body))
        return act("promote", "promoted", member_named(facts, promote->member_id));
    if (const auto* remove = std::get_if<RemoveMember>(&body))
        return act("remove", "removed", member_named(facts, remove->member_id) + " from etcd");
    if (const auto* move = std::get_if<MoveLeader>(&body))
        return act("move", "moved", "leadership to " + member_named(facts, move->to));
    if (const auto* hand_over = std::get_if<HandOver>(&body))
        return act("move", "moved", "leadership to " + member_named(facts, hand_over->to));
    if (const auto* compact = std::get_if<Compact>(&body); compact && compact->at != Revision{})
        return act("compact", "compacted", "the database");
    if (const auto* defragment = std::get_if<Defragment>(&body))
        return act("defragment", "defragmented", named(defragment->replica));
    if (std::holds_alternative<DisarmCorrupt>(body))
        return act("disarm", "disarmed", "the CORRUPT alarm");
    if (std::holds_alternative<DisarmNospace>(body))
        return act("disarm", "disarmed", "the NOSPACE alarm");
    return {};
}

std::string reason_of(const RuleHit& hit) {
    return (hit.verdict == Verdict::taken ? "" : "refused: ") + because_of(hit.rule) +
           (hit.detail.empty() || hit.detail == because_of(hit.rule) ? "" : ": " + hit.detail);
}

std::vector<std::string> known_in(const State& state) {
    const Facts& facts = state.facts;
    const Instant now = state.now;
    std::vector<std::string> lines;
    for (const auto& [replica, probe] : facts.probes)
        lines.push_back(explain(Observation{ReplicaProbed{replica, probe.status}}) +
                        (healthy(probe.status)
                             ? " (recorded " + lasting(now - probe.at) + " earlier)"
                             : " (unhealthy for " + lasting(now - probe.quiet_since) + ")"));
    if (const MemberList* list = newest_list(facts)) {
        std::vector<std::string> members;
        for (const ListedMember& member : list->members)
            members.push_back(member_named(facts, member.id) +
                              (member.learner ? " (learner)" : ""));
        std::sort(members.begin(), members.end());
        lines.push_back("member list (" + spelled(list->freshness) + "): " + listed(members));
    }
    for (const auto& [member, why] : facts.diverged)
        lines.push_back("the content of " + member_named(facts, member) +
                        " differs from the majority's");
    if (facts.disk)
        lines.push_back("own volume: " + spelled(facts.disk->shape) +
                        (facts.disk->last == LogPosition{}
                             ? ""
                             : ", log ends at " + position_text(facts.disk->last)) +
                        (facts.disk->fault.empty() ? "" : ", " + facts.disk->fault));
    if (facts.record)
        for (const auto& [replica, entry] : facts.record->replicas) {
            if (entry.claim == VolumeClaim::holding && !entry.surviving &&
                (replica != facts.settings.self || !facts.disk))
                continue;
            lines.push_back(
                "cluster record entry for " + named(replica) + ": " + spelled(entry.claim) +
                (entry.reason.empty() ? "" : " (" + entry.reason + ")") + ", log reached " +
                position_text(entry.surviving.value_or(entry.high_water)));
        }
    if (facts.desired)
        lines.push_back("desired replicas: " + std::to_string(facts.desired->size()));
    return lines;
}

}  // namespace quorate::incident
