#include "adapters/status/merge.hpp"

#include <algorithm>
#include <bit>
#include <map>
#include <tuple>
#include <utility>

#include "adapters/base/wording.hpp"
#include "adapters/status/repairs.hpp"
#include "adapters/status/tiebreak.hpp"
#include "core/explain.hpp"
#include "core/rules/adoption.hpp"
#include "core/rules/quorum.hpp"

namespace quorate::agent {
namespace {

using Answers = std::vector<AgentStatus>;

// The view that gives the values which cannot be merged. Preferred, in this order: its member
// serves; it sees a quorum; it has the latest epoch; it has the newest record; its replica has the
// lowest ordinal.
const ClusterView& best_view(const Answers& answers) {
    const auto rank = [](const AgentStatus& answer) {
        return std::tuple(answer.self.ready, !answer.view.quorum_lost, answer.view.epoch,
                          answer.view.record_revision);
    };
    return std::ranges::max_element(answers, {}, rank)->view;
}

bool serves_another_cluster(const AgentStatus& answer, const ClusterView& view) {
    if (!answer.self.ready || view.voters == 0) return false;
    return std::ranges::count(view.members, answer.self.member_id, &MemberReport::member_id) == 0;
}

MemberReports members_of(const ClusterView& view, const Answers& answers) {
    std::map<Ordinal, MemberReport> members;
    for (MemberReport member : view.members) {
        // Only a replica's own agent can say that it is ready.
        member.serves_without_agent = std::exchange(member.ready, false);
        members[member.ordinal] = member;
    }
    for (const AgentStatus& answer : answers) {
        MemberReport self = answer.self;
        if (serves_another_cluster(answer, view)) self.ready = self.leader = false;
        if (const auto seen = members.find(self.ordinal); seen != members.end()) {
            // The role comes from the view: an agent's own member list may be older.
            self.role = seen->second.role;
            if (self.member_id == MemberId{}) self.member_id = seen->second.member_id;
        }
        members[self.ordinal] = self;
    }
    // An agent can answer here although the other replicas cannot resolve its name.
    for (const AgentStatus& answer : answers)
        for (const MemberReport& seen : answer.view.members)
            if (!seen.resolves && members.contains(seen.ordinal))
                members[seen.ordinal].resolves = false;
    for (const AgentStatus& answer : answers)
        for (const MemberReport& seen : answer.view.members)
            if (const auto known = members.find(seen.ordinal);
                known != members.end() && !known->second.agent && known->second.site.empty())
                known->second.site = seen.site;
    // There is one leader: the best view's, if it names one.
    const auto leader = std::ranges::find(view.members, true, &MemberReport::leader);
    MemberReports list;
    for (auto& [ordinal, member] : members) {
        if (leader != view.members.end()) member.leader = member.member_id == leader->member_id;
        list.push_back(std::move(member));
    }
    return list;
}

// What parks a whole cluster that serves comes before what parks one replica. A lost quorum comes
// last: a replica that starts again may restore it, while a rebuild may lose something.
int urgency(const ClusterView& view) {
    if (view.parked->replica) return 1;
    return view.quorum_lost && view.parked->cause != ParkedBy::operation ? 0 : 2;
}

std::optional<ParkedReport> first_parked(const Answers& answers, bool ignores_lost_quorum) {
    const ClusterView* first = nullptr;
    for (const AgentStatus& answer : answers) {
        const ClusterView& view = answer.view;
        if (!view.parked || (ignores_lost_quorum && urgency(view) == 0)) continue;
        if (first == nullptr || urgency(*first) < urgency(view)) first = &view;
    }
    return first == nullptr ? std::nullopt : first->parked;
}

bool is_outage(const Finding& one) {
    return one.topic == Topic::outage || one.topic == Topic::quorum;
}

void insert_by_topic(std::vector<Finding>& findings, const Finding& one) {
    const auto is_later = [&](const Finding& other) { return other.topic > one.topic; };
    findings.insert(std::ranges::find_if(findings, is_later), one);
}

std::vector<Finding> findings_from(const Known& known, const Desired& desired,
                                   const Answers& answers, bool serving) {
    std::vector<Ordinal> expected = desired.ordinals();
    for (const Ordinal agent : known.agents)
        if (!desired.includes(agent)) expected.push_back(agent);
    // A member that is not adopted has no agent.
    if (known.record)
        for (const Ordinal replica : unadopted_replicas(*known.record))
            std::erase(expected, replica);
    std::vector<Diagnosis> all;
    for (const AgentStatus& answer : answers)
        all.emplace_back(answer.view.diagnosis).self = answer.self.ordinal;
    std::vector<Finding> findings = findings_of(all, expected, serving);
    // The causes that an agent knows from outside its core replace the symptoms of its replica.
    for (const AgentStatus& answer : answers) {
        const std::vector<Finding>& causes = answer.self.agent->problems;
        if (causes.empty()) continue;
        std::erase_if(findings, [&](const Finding& one) {
            return one.replica == answer.self.ordinal &&
                   (one.topic == Topic::replica || one.topic == Topic::member);
        });
        for (const Finding& cause : causes)
            insert_by_topic(findings, cause);
    }
    return findings;
}

// Reads need no disk, so an idle cluster goes on serving them after it has lost the ability to
// write. Nothing but the disks themselves shows that.
void add_blocked_writes(std::vector<Finding>& findings, const MemberReports& members) {
    std::size_t voters = 0;
    std::size_t writing = 0;
    std::vector<Ordinal> stalled;
    for (const MemberReport& member : members) {
        if (member.role != Role::voter) continue;
        ++voters;
        if (disk_stalls(member))
            stalled.push_back(member.ordinal);
        else if (serves_clients(member) || member.raft_index != LogIndex{})
            ++writing;
    }
    if (stalled.empty() || writing >= quorate::quorum(voters) ||
        std::ranges::any_of(findings, is_outage))
        return;
    insert_by_topic(findings,
                    {Topic::outage,
                     {},
                     {},
                     "writes cannot complete: " + std::to_string(writing) + " of " +
                         std::to_string(voters) + " voters can write to disk, and a quorum needs " +
                         std::to_string(quorate::quorum(voters)),
                     "keeps all data and waits for the disks",
                     {"check the storage of " + named(stalled)}});
}

// A single agent offers a rebuild, or a restore, without knowing what the other volumes hold.
void reconsider_rebuild(std::optional<ParkedReport>& parked, const std::vector<Finding>& findings) {
    if (!parked || parked->replica) return;
    const auto plans = [](const NextStep& step) {
        return step.is(ActionKind::plan_recovery) || step.is(ActionKind::plan_salvage);
    };
    const bool offers = plans(parked->next_step);
    for (const Finding& one : findings)
        if (is_outage(one) && (offers || (one.topic == Topic::quorum && plans(one.next_step))))
            parked = {parked->cause, {}, one.what, one.next_step};
}

// The agents wait half a minute for a quorum before they judge. That is no reason to let a person
// check the network, when too many voters are known to be lost.
void name_lost_majority(const Known& known, const Answers& answers, ClusterStatus& status) {
    if (!known.record || known.record->rebuild || status.parked) return;
    // An agent with an empty volume has no member list.
    const auto reach = [](const AgentStatus& one) {
        return std::pair(one.view.voters > 0, one.self.raft_index);
    };
    const ClusterView& view = std::ranges::max_element(answers, {}, reach)->view;
    std::vector<Ordinal> emptied, given_up;
    for (const MemberReport& member : view.members) {
        const ReplicaEntry* entry = known.record->replicas.find(member.ordinal);
        if (member.role != Role::voter || entry == nullptr || entry->member_id != member.member_id)
            continue;
        if (entry->claim == VolumeClaim::wants_admission)
            emptied.push_back(member.ordinal);
        else if (member.raft_index == LogIndex{} && !known.acceptors.empty() &&
                 std::ranges::count(known.acceptors, member.ordinal) == 0)
            given_up.push_back(member.ordinal);
    }
    const std::size_t lost = emptied.size() + given_up.size();
    if (lost == 0 || view.voters >= lost + quorate::quorum(view.voters)) return;
    for (Finding& one : status.problems) {
        if (one.topic != Topic::outage) continue;
        one.what = "a majority is lost";
        if (!emptied.empty()) one.what += "; no usable data on " + named(emptied);
        if (!given_up.empty()) one.what += "; given up: " + named(given_up);
        one.doing = "keeps all data, and rebuilds nothing without a person";
        one.next_step = {"bring the lost volumes back, or run",
                         StepAction{ActionKind::plan_recovery}};
    }
}

bool any_says(const Answers& answers, Phase phase) {
    return std::ranges::any_of(answers,
                               [&](const AgentStatus& one) { return one.view.phase == phase; });
}

// The desired replicas, and no others, are voters. Each serves, as its own agent reports, none is
// about to stop, and no surplus agent still runs.
bool is_steady(const Known& known, const ClusterStatus& status, const ClusterView& view,
               const Answers& answers) {
    const std::uint32_t desired = status.desired.value_or(0);
    const auto is_surplus = [&](Ordinal agent) { return !desired_of(status).includes(agent); };
    const auto is_busy = [](const AgentStatus& one) {
        return one.view.repair != ChangePhase::idle;
    };
    // Members that slept through a restore serve for a moment beside the restored one.
    const auto is_listed = [&](const MemberReport& member) {
        return std::ranges::count(view.members, member.member_id, &MemberReport::member_id) > 0;
    };
    const auto is_settled = [&](const MemberReport& member) {
        return member.role == Role::voter && member.ready && !is_surplus(member.ordinal) &&
               member.agent && member.agent->stop_waits_for.empty() && is_listed(member);
    };
    return std::ranges::none_of(known.agents, is_surplus) && view.learners == 0 &&
           view.voters == desired && std::ranges::none_of(answers, is_busy) &&
           status.members.size() == desired && std::ranges::all_of(status.members, is_settled);
}

std::optional<Phase> phase_of_operation(const ClusterStatus& status) {
    const OperationReport* running = running_operation(status);
    if (running == nullptr) return std::nullopt;
    return phase_during(running->operation);
}

Phase phase_of(const Known& known, const ClusterStatus& status, const ClusterView& view,
               const Answers& answers) {
    const bool serving = std::ranges::any_of(status.members, serves_clients);
    const std::optional<Phase> operating = phase_of_operation(status);
    // A restore is the way out of most reasons to park.
    if (operating == Phase::restoring)
        return status.parked && status.parked->cause == ParkedBy::operation ? Phase::parked
                                                                            : Phase::restoring;
    if (status.parked && !(status.parked->replica && serving)) return Phase::parked;
    if (operating) return *operating;
    if (status.parked) return Phase::degraded;
    if (status.desired.value_or(0) == 0) return Phase::paused;
    if (any_says(answers, Phase::rebuilding)) return Phase::rebuilding;
    if (status.quorum_lost) return Phase::quorum_lost;
    if (is_adopting(known.record)) return Phase::adopting;
    const bool is_complete = is_steady(known, status, view, answers);
    if (view.phase == Phase::joining && !is_complete) return Phase::joining;
    if (view.stage != RecordStage::formed) return Phase::forming;
    // An agent stays in such a phase while it waits for a quorum, without which it can do nothing.
    for (const Phase work : {Phase::repairing, Phase::growing, Phase::shrinking})
        if (serving && any_says(answers, work)) return work;
    if (!is_complete) return Phase::degraded;
    // A server counts for the record's majority a moment after its member has begun to vote.
    const auto counts = [&](const MemberReport& member) {
        return known.acceptors.empty() || std::ranges::count(known.acceptors, member.ordinal) > 0;
    };
    return std::ranges::all_of(status.members, counts) ? Phase::steady : Phase::growing;
}

// Takes the operation from the newest record. The file counts only while no agent has read it.
void add_operation(ClusterStatus& status, const Known& known, const Answers& answers) {
    const auto rank = [](const AgentStatus& one) {
        return std::pair(one.view.record_revision, one.self.ready);
    };
    if (const auto newest = std::ranges::max_element(answers, {}, rank); newest != answers.end()) {
        status.operation = newest->view.operation;
        status.operation_revision = newest->view.record_revision;
    }
    if (!known.record || known.record->revision <= status.operation_revision) return;
    Facts facts;
    facts.record = known.record;
    facts.desired = desired_of(status);
    status.operation = operation_report(facts);
    status.operation_revision = known.record->revision;
    // The record alone does not show which replicas serve.
    if (status.operation && known.desired > 0U) status.operation->waits_for.clear();
}

// The status when no agent answers.
ClusterStatus status_of_files(const Known& known, ClusterStatus status) {
    if (const auto& record = known.record) {
        status.lineage = record->lineage;
        status.epoch = record->epoch;
        status.record_revision = record->revision;
        status.home = record->home;
    }
    status.phase = phase_of_operation(status).value_or(known.desired == 0U ? Phase::paused
                                                       : known.record      ? Phase::degraded
                                                                           : Phase::forming);
    status.problems = findings_from(known, desired_of(status), {}, false);
    return status;
}

std::optional<LastDecision> last_decision(const Answers& answers) {
    std::optional<LastDecision> last;
    for (const AgentStatus& answer : answers)
        if (const auto& own = answer.view.last_decision; own && (!last || last->at < own->at))
            last = own;
    return last;
}

struct StoreAnswer {
    const MemberReport* agent;
    const BackupReport* report;
};

// Takes the report of the agent that runs the backup. While none does, any knows the settings.
BackupReport merge_store(const std::vector<StoreAnswer>& answers, std::optional<Ordinal>& writer) {
    BackupReport merged;
    std::vector<LeftQueue> queues;
    for (const auto& [self, own] : answers) {
        for (const LeftQueue& queue : own->queues)
            queues.push_back({self->ordinal, queue.size});
        // An agent that has lost its quorum may still believe that its member leads.
        const bool is_better = !writer || (own->running && self->ready);
        if (!is_better || !(own->running || own->problem || !merged.known)) continue;
        merged = *own;
        writer = own->running ? std::optional(self->ordinal) : std::nullopt;
    }
    merged.queues = std::move(queues);
    return merged;
}

void add_backup(ClusterStatus& status, const Answers& answers) {
    std::vector<StoreAnswer> of_first, of_second;
    for (const AgentStatus& answer : answers) {
        of_first.push_back({&answer.self, &answer.backup});
        for (const BackupReport& second : answer.backup.second)
            of_second.push_back({&answer.self, &second});
    }
    BackupReport& backup = status.backup = merge_store(of_first, status.backup_replica);
    backup.second.clear();
    if (!of_second.empty()) backup.second = {merge_store(of_second, status.second_backup_replica)};
    backup.local.clear();
    for (const AgentStatus& answer : answers)
        for (const LocalCopy& copy : answer.backup.local)
            if (copy.replica == answer.self.ordinal) backup.local.push_back(copy);
    // They come first, because the step to take first comes last, and etcd matters more.
    const std::vector<Finding> problems = problems_of(backup);
    status.problems.insert(status.problems.begin(), problems.begin(), problems.end());
    backup.problem.reset();
    for (BackupReport& second : backup.second)
        second.problem.reset();
}

// A replica reports this wait like the short one before a cluster forms.
void name_failed_beginning(ClusterStatus& status) {
    if (status.phase != Phase::forming || !status.operation) return;
    const Operation& last = status.operation->operation;
    if (!is_restore(last) || last.stage != OperationStage::failed) return;
    for (Finding& problem : status.problems)
        if (problem.topic == Topic::work) {
            problem.doing = "forms no empty cluster after a restore that failed";
            problem.next_step = {
                "remove the cause that the last operation names, or plan another restore"};
        }
}

// The core can only say that some snapshot would help. An agent's report names the backup. Content
// that differs needs a snapshot of a certain member instead.
void name_backup(ClusterStatus& status) {
    const bool has_only_second = status.backup.store.empty() && !status.backup.second.empty();
    const BackupReport& backup = has_only_second ? status.backup.second.front() : status.backup;
    if (status.parked && status.parked->cause == ParkedBy::content) return;
    if (backup.store.empty()) {
        // Each server has the local backup in another directory, which the command finds by itself.
        for (NextStep* step :
             best_of(status.backup.local) ? next_steps_in(status) : std::vector<NextStep*>())
            if (step->is(ActionKind::plan_restore) || step->is(ActionKind::begin_from_snapshot)) {
                step->action->kind = ActionKind::plan_restore;
                step->action->arguments = {""};
            }
        return;
    }
    ShellWords source{as_word(backup.store)};
    if (backup.encrypted) source.insert(source.end(), {"--identity", "PRIVATE-KEY-FILE"});
    for (NextStep* step : next_steps_in(status))
        if (step->is(ActionKind::plan_restore) || step->is(ActionKind::begin_from_snapshot))
            step->action->arguments = source;
}

}  // namespace

Desired desired_of(const ClusterStatus& status) {
    const auto gaps = static_cast<std::uint32_t>(std::popcount(status.vacant));
    return {.replicas = status.desired.value_or(0) + gaps, .vacant = status.vacant};
}

std::vector<NextStep*> next_steps_in(ClusterStatus& status) {
    std::vector<NextStep*> steps;
    if (status.parked) steps.push_back(&status.parked->next_step);
    for (Finding& problem : status.problems)
        steps.push_back(&problem.next_step);
    return steps;
}

std::optional<Ordinal> lease_holder_in(const Answers& answers) {
    const auto ordinal_of = [](const AgentStatus& one) { return one.self.ordinal; };
    std::optional<Ordinal> seen;
    for (const AgentStatus& answer : answers) {
        const std::optional<Ordinal> holder = answer.view.authority;
        if (holder == answer.self.ordinal) return holder;
        if (holder && std::ranges::count(answers, *holder, ordinal_of) == 0) seen = holder;
    }
    return seen;
}

ClusterStatus merge(const Known& known, const Answers& answers) {
    ClusterStatus status{.desired = known.desired,
                         .authority = known.authority,
                         .vacant = known.vacant,
                         .acceptors = known.acceptors};
    add_operation(status, known, answers);
    if (answers.empty()) return status_of_files(known, std::move(status));
    const ClusterView& view = best_view(answers);
    status.lineage = view.lineage;
    status.epoch = view.epoch;
    status.record_revision = view.record_revision;
    status.home = view.home;
    // The file decides: an agent may not have read its last change yet.
    if (!status.desired) status.desired = view.desired;
    status.members = members_of(view, answers);
    status.other_members = view.other_members;
    // An agent whose record is old may not know the member that another replica runs.
    for (const AgentStatus& answer : answers)
        std::erase_if(status.other_members, [&](const OtherMember& other) {
            return other.member_id == answer.self.member_id;
        });
    status.last_decision = last_decision(answers);
    for (const AgentStatus& answer : answers)
        status.evidence[answer.self.ordinal] = answer.evidence;

    // Members that serve overrule an agent that reaches none of them. A restore needs no quorum.
    const bool serving = std::ranges::any_of(status.members, serves_clients);
    const bool is_restoring = phase_of_operation(status) == Phase::restoring;
    const auto has_lost_quorum = [](const AgentStatus& one) { return one.view.quorum_lost; };
    status.quorum_lost = !serving && !is_restoring && std::ranges::any_of(answers, has_lost_quorum);
    status.parked = first_parked(answers, serving || is_restoring);
    status.problems = findings_from(known, desired_of(status), answers, serving);
    if (is_restoring) std::erase_if(status.problems, is_outage);
    for (const AgentStatus& answer : answers)
        if (const Ordinal replica = answer.self.ordinal; serves_another_cluster(answer, view))
            insert_by_topic(status.problems,
                            {Topic::replica,
                             replica,
                             {},
                             "its etcd serves, but is not a member of this cluster",
                             "does not count that member",
                             {"keep clients away from it, and review its agent's decisions",
                              StepAction{ActionKind::explain, replica}}});
    reconsider_rebuild(status.parked, status.problems);
    name_lost_majority(known, answers, status);
    add_blocked_writes(status.problems, status.members);
    for (const Finding& problem : problems_of_tiebreak(status))
        insert_by_topic(status.problems, problem);
    add_backup(status, answers);
    add_repairs(status, answers);
    name_backup(status);
    status.phase = phase_of(known, status, view, answers);
    name_failed_beginning(status);
    return status;
}

bool is_closed_by_migration(const ClusterStatus& status) {
    return status.parked && status.parked->by_migration &&
           std::ranges::any_of(status.members, serves_clients);
}

bool is_healthy(const ClusterStatus& status) {
    return status.phase == Phase::steady && status.problems.empty() && all_hold(status.claims);
}

const OperationReport* running_operation(const ClusterStatus& status) {
    return status.operation && !has_ended(status.operation->operation) ? &*status.operation
                                                                       : nullptr;
}

}  // namespace quorate::agent
