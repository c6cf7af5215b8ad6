#include "core/findings.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/explain.hpp"
#include "core/facts/evidence.hpp"
#include "core/facts/memory.hpp"
#include "core/parked.hpp"
#include "core/rules/adoption.hpp"
#include "core/rules/damage.hpp"
#include "core/rules/found_etcd.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/maintenance.hpp"
#include "core/rules/operations.hpp"
#include "core/rules/quorum.hpp"
#include "core/rules/readiness.hpp"
#include "core/rules/repairs.hpp"
#include "core/rules/sites.hpp"
#include "core/rules/space.hpp"

namespace quorate {
namespace {

using std::to_string;

constexpr const char* waits_for_a_person = "waits for a person";

StepAction log_of(Ordinal replica) { return {ActionKind::show_log, replica}; }

bool has(const std::vector<Ordinal>& replicas, Ordinal replica) {
    return std::find(replicas.begin(), replicas.end(), replica) != replicas.end();
}

MemberStatus last_answer(const Facts& facts, Ordinal replica) {
    const ProbeFact* probe = facts.probes.find(replica);
    return probe == nullptr ? MemberStatus{} : probe->status;
}

Instant quiet_since(const Facts& facts, Ordinal replica) {
    const ProbeFact* probe = facts.probes.find(replica);
    return probe == nullptr || healthy(probe->status) ? Instant{} : probe->quiet_since;
}

Finding work(std::optional<Ordinal> replica, Instant since, std::string what, std::string doing) {
    return {Topic::work,
            replica,
            since,
            std::move(what),
            std::move(doing),
            {"wait; if it takes too long, review the agents' decisions",
             StepAction{ActionKind::explain}}};
}

// The silence of a replica that has the turn of a rollout is no fault, until it lasts too long.
std::optional<Finding> of_planned_restart(const State& state, Ordinal replica) {
    if (state.now >= silence_is_excused_until(state.facts, replica)) return std::nullopt;
    return work(replica, quiet_since(state.facts, replica), "its member restarts as planned",
                "waits for the member to serve again");
}

// Only the agent that makes room knows which member it has asked to defragment.
std::string with_likely_cause(const Facts& facts, std::string silence) {
    if (space_is_short(facts)) silence += "; the database is full, so it may be defragmenting";
    return silence;
}

// The step that makes etcd's data usable as it is; empty: none does.
std::string step_to_mend(const Facts& facts) {
    if (!facts.disk || facts.disk->shape != DiskShape::whole) return {};
    if (!facts.disk->identity) return "put the file named identity back beside etcd's directory";
    if (const VolumeIdentity& identity = *facts.disk->identity;
        identity.ordinal != facts.settings.self) {
        const bool is_foreign = facts.record && identity.lineage != facts.record->lineage;
        return "mount each volume at its own replica: the data of " + named({identity.ordinal}) +
               (is_foreign ? " of another cluster" : "") + " is mounted here";
    }
    if (const auto seen = remembered_of_self(facts); seen && facts.disk->last < seen->what.position)
        return "put this volume's latest data back, if you have it";
    return {};
}

bool has_no_survivor(const Finding& one) {
    const NextStep& step = one.next_step;
    return !one.replica &&
           (step.is(ActionKind::plan_salvage) || step.is(ActionKind::plan_restore) ||
            step.is(ActionKind::begin_from_snapshot));
}

Finding of_parked(const State& state, const Parked& why) {
    Finding found{Topic::parked, why.replica, {}, why.reason, waits_for_a_person, why.next_step};
    if (why.replica) found.since = quiet_since(state.facts, *why.replica);
    if (why.by == ParkedBy::content) found.since = state.alarm.since;
    if (why.by == ParkedBy::space) {
        found.since = state.space.since;
        if (running_rollout(state.facts) != nullptr)
            found.doing = "restarts the members, and makes room if they get a larger quota";
    }
    if (why.next_step.advice == quorum_is_needed_step) {
        found.topic = Topic::unusable;
        if (std::string step = step_to_mend(state.facts); !step.empty()) found.next_step = {step};
    }
    if (why.by == ParkedBy::quorum) {
        found.topic = Topic::quorum;
        found.since = state.facts.none_serves_since.value_or(state.cluster.since);
    }
    return found;
}

std::optional<VoterVolumes> voter_volumes(const State& state) {
    const Facts& facts = state.facts;
    const auto plan = recovery_plan(state);
    // The members of a copy never start, however many volumes it has.
    if (!plan || !facts.desired || is_copy(facts)) return std::nullopt;
    VoterVolumes volumes{{}, plan->silent, plan->gone, 0, facts.desired->replicas};
    for (const Survivor& survivor : plan->survivors) {
        const bool may_start = !facts.record->replicas.find(survivor.ordinal)->has_other_history;
        (may_start ? volumes.intact : volumes.lost).push_back(survivor.ordinal);
    }
    std::size_t voters = volumes.intact.size() + volumes.silent.size() + volumes.lost.size();
    // The record knows neither which members are learners nor what a person added or removed.
    // Without a quorum, an etcd that has restarted may list no members; its database has them.
    MemberList stored;
    if (facts.disk && facts.disk->cluster_id == facts.record->cluster_id)
        stored.members = facts.disk->members;
    const MemberList* list = newest_list(facts);
    if (list == nullptr && !stored.members.empty()) list = &stored;
    if (list != nullptr) {
        voters = voters_of(*list).size();
        const auto has_no_vote = [&](Ordinal replica) {
            return std::none_of(list->members.begin(), list->members.end(), [&](const auto& one) {
                return !one.learner && ordinal_of(facts, one) == replica;
            });
        };
        std::erase_if(volumes.intact, has_no_vote);
        std::erase_if(volumes.silent, has_no_vote);
    }
    volumes.needed = static_cast<std::uint32_t>(quorum(voters));
    return volumes;
}

// A rebuild may lose acknowledged writes, so it is offered only when too few volumes are left.
Finding weighed(Finding offer, const VoterVolumes& volumes) {
    std::vector<Ordinal> left = volumes.intact;
    left.insert(left.end(), volumes.silent.begin(), volumes.silent.end());
    if (left.size() < volumes.needed) {
        if (!volumes.lost.empty()) offer.what += "; no usable data on " + named(volumes.lost);
        return offer;
    }
    Finding found{Topic::outage,
                  {},
                  offer.since,
                  "no serving member can be reached",
                  "keeps all data and waits for a quorum"};
    // This comes first: a volume that looks intact may still be one on which etcd does not stay up.
    const auto is_desired = [&](Ordinal replica) { return replica.value < volumes.desired; };
    const bool may_suffice = std::ranges::count_if(volumes.intact, is_desired) >= volumes.needed;
    std::erase_if(left, is_desired);
    if (!left.empty()) {
        found.topic = Topic::quorum;
        found.what += (may_suffice ? "; a quorum may need " : "; a quorum needs ") + named(left) +
                      ", but the cluster was scaled down";
        found.next_step = {
            "scale up, and wait until the cluster is steady before scaling down again",
            scale_to(std::max_element(left.begin(), left.end())->value + 1)};
        return found;
    }
    if (volumes.intact.size() >= volumes.needed) {
        found.what += ", but enough data for a quorum is intact on " + named(volumes.intact);
        found.next_step = {"check that etcd stays up and that the replicas can reach each other",
                           log_of(volumes.intact.front())};
        return found;
    }
    found.what += ", and there is no report from " + named(volumes.silent);
    found.next_step = {"start or reconnect " + named(volumes.silent) +
                           "; only if the volumes are permanently lost, run",
                       StepAction{ActionKind::plan_recovery}};
    return found;
}

std::string catching_up(const Facts& facts) {
    const LogIndex applied = last_answer(facts, facts.settings.self).applied;
    LogIndex goal = applied;
    for (const auto& [ordinal, probe] : facts.probes)
        goal = std::max(goal, probe.status.index);
    return "promotes the learner once it has caught up (applied index " + to_string(applied.value) +
           " of " + to_string(goal.value) + ")";
}

std::optional<Finding> of_own_etcd(const State& state) {
    const Facts& facts = state.facts;
    const Ordinal self = facts.settings.self;
    const MemberStatus own = last_answer(facts, self);
    const auto trouble = [&](std::string what, std::string doing) {
        return Finding{
            Topic::replica,           self,
            quiet_since(facts, self), std::move(what),
            std::move(doing),         {"look for the cause in etcd's log", log_of(self)}};
    };
    if (is_ready(state, own)) return std::nullopt;
    if (state.process.failures > 0 && facts.last_exit && !(facts.etcd_running && own.answers)) {
        ChildExit exit = *facts.last_exit;
        // A process that is killed has no time to log why.
        if (exit.exit_class == ExitClass::killed) exit.last_line.clear();
        Finding found = trouble(explain(Observation{EtcdExited{exit}}),
                                "restarts etcd, attempt " + to_string(state.process.failures));
        // J06 replaces such data only while other members serve.
        if (facts.repeated_exit.times >= exits_of_damage && !some_member_serves(facts))
            found.next_step.advice =
                "if this is the only copy and it is damaged, restore a backup; first " +
                found.next_step.advice;
        return found;
    }
    if (!facts.etcd_running)
        return work(self, quiet_since(facts, self), "etcd is not running",
                    wants_etcd(state) ? "starts etcd" : "checks the volume, then starts etcd");
    if (own.learner) return work(self, {}, "its member is a learner", catching_up(facts));
    if (own.serves)
        return work(self, {}, "its content may differ from that of the other members",
                    "compares the members' content and replaces any member that differs");
    if (auto planned = of_planned_restart(state, self)) return planned;
    // The other agents take the turn away if this lasts too long (Y04).
    if (!own.answers && facts.space.own_etcd_defragments && has_own_turn(facts))
        return work(self, quiet_since(facts, self), "etcd defragments its database as planned",
                    "waits for the member to serve again");
    if (!own.answers) {
        Finding found = trouble(with_likely_cause(facts, "etcd is running but does not answer"),
                                "waits for etcd to answer");
        // An etcd that starts answers only once it has found a quorum.
        if (!some_member_serves(facts)) found.topic = Topic::member;
        return found;
    }
    // Without a quorum no member serves, and that has a finding of its own.
    if (!some_member_serves(facts)) return std::nullopt;
    return trouble("etcd answers, but linearizable reads do not complete",
                   "waits for etcd to reach the leader");
}

std::optional<Finding> of_own_replica(const State& state) {
    const Facts& facts = state.facts;
    const Ordinal self = facts.settings.self;
    const auto busy = [&](const std::string& what, const char* doing) {
        const std::string& why = state.replica.reason;
        return work(self, quiet_since(facts, self), why.empty() ? what : what + " (" + why + ")",
                    doing);
    };
    if (departing(facts))
        return work(self, {}, "the replica is being scaled down",
                    "removes the member and stops etcd");
    if ((!facts.etcd_running || reattachment_of(state) == Reattachment::wait) &&
        (!facts.record_known || !facts.desired || facts.record_unwritten))
        return Finding{Topic::replica,
                       self,
                       quiet_since(facts, self),
                       "its agent cannot read or write the cluster record",
                       "tries again",
                       {"check the agent's access to the API server or to the cluster directory",
                        StepAction{ActionKind::explain, self}}};
    if (state.cluster.phase == ClusterPhase::parked && !facts.etcd_running && facts.disk &&
        facts.disk->last == LogPosition{})
        return Finding{Topic::unusable,
                       self,
                       quiet_since(facts, self),
                       "its volume holds no data",
                       "adds the replica as a learner once the cluster has a quorum",
                       {"check that the volume is mounted"}};
    switch (state.replica.phase) {
        case ReplicaPhase::examining:
        case ReplicaPhase::claiming:
            if (state.process.failures > 0) return of_own_etcd(state);
            if (facts.disk && facts.disk->shape == DiskShape::unreadable)
                return work(self, quiet_since(facts, self),
                            "its data cannot be used: " + facts.disk->fault,
                            "keeps the data in place until another member is serving");
            return busy("etcd is not serving yet", "checks the volume before starting etcd");
        case ReplicaPhase::gathering:
            return busy("there is no cluster yet",
                        "creates the cluster once the replicas have reported empty volumes");
        case ReplicaPhase::serving:
            return of_own_etcd(state);
        case ReplicaPhase::setting_aside:
            return busy("its data cannot be used", "sets the data aside");
        case ReplicaPhase::awaiting_admission:
            return busy("the replica has no data",
                        some_member_serves(facts)
                            ? "adds the replica as a learner (replicas join one at a time)"
                            : "adds the replica as a learner once it reaches a serving member");
        case ReplicaPhase::idle:
            return busy("etcd is stopped", "starts etcd once the cluster is resumed or rebuilt");
        case ReplicaPhase::leaving:
            return busy("its agent was asked to stop", "keeps the replica's data");
        case ReplicaPhase::rebuilding:
            return busy("the cluster is being rebuilt from this replica's volume",
                        "makes this replica the only member (step 2 of 3); then the others join");
        case ReplicaPhase::parked:
            break;
    }
    return std::nullopt;
}

std::optional<Finding> of_member(const State& state, MemberId id, const MemberState& member) {
    const Facts& facts = state.facts;
    const Ordinal replica = member.ordinal;
    if (replica == no_replica)
        return Finding{Topic::member,
                       {},
                       member.since,
                       "member " + hex(id) + " belongs to no replica",
                       "removes the member if it is a learner or never starts",
                       {"if you do not need the member, remove it",
                        StepAction{.kind = ActionKind::remove_member, .member = id}}};
    if (replica == facts.settings.self) return std::nullopt;
    const bool is_down =
        member.phase == MemberPhase::failed || member.phase == MemberPhase::suspect;
    if (is_down && is_adopting(facts.record))
        return Finding{Topic::member,
                       replica,
                       member.since,
                       "its member is not serving, as seen from " + named({facts.settings.self}),
                       "keeps the member, since not all members are adopted",
                       {"start it, or repair it as before"}};
    if (member.phase == MemberPhase::failed)
        return Finding{Topic::member,
                       replica,
                       member.since,
                       "its member is lost, or was unresponsive for too long",
                       "replaces the member as soon as that is safe for the quorum",
                       {"wait, or bring the replica back", StepAction{ActionKind::explain}}};
    if (member.phase != MemberPhase::suspect) return std::nullopt;
    if (auto planned = of_planned_restart(state, replica)) return planned;
    if (last_answer(facts, replica).unresolved)
        return Finding{Topic::member,
                       replica,
                       member.since,
                       "its name does not resolve",
                       "does not replace the member while DNS fails",
                       {"fix DNS"}};
    return Finding{
        Topic::member,
        replica,
        member.since,
        with_likely_cause(
            facts, "its member is not serving, as seen from " + named({facts.settings.self})),
        site_needs_vote(state, member)
            ? "keeps the member, since its removal would raise the cost of losing a site"
        : keeps_its_vote(state, member)
            ? "keeps the member, since its removal would make the cluster no safer"
            : std::string(facts.settings.policy.asks_first ? "asks to replace" : "replaces") +
                  " the member after " + to_string(silence_limit(facts, replica).us / 1'000'000) +
                  " s of downtime",
        {"wait, or look for the cause in etcd's log", log_of(replica)}};
}

std::optional<Finding> of_space(const State& state) {
    const SpaceState& space = state.space;
    const auto full = [&](std::string doing) {
        Finding finding = work({}, space.since, "the database is full, and etcd refuses writes",
                               std::move(doing));
        finding.frees_space = true;
        return finding;
    };
    const MemberStatus own = last_answer(state.facts, state.facts.settings.self);
    if (own.alarm_nospace && own.storage && own.storage->disk_free &&
        *own.storage->disk_free < own.db_size_in_use)
        return Finding{Topic::replica,
                       state.facts.settings.self,
                       {},
                       "the database is full, and this replica's disk has no room to defragment it",
                       "tries again; etcd refuses writes until that succeeds",
                       {"free " + to_string((own.db_size_in_use.value >> 20) + 1) +
                            " MiB on its disk, or enlarge the disk",
                        {}}};
    switch (space.phase) {
        case SpacePhase::wanting:
            return full("frees space once each member is serving, or has stayed away");
        case SpacePhase::compacting:
            return full("frees space: compacts the history");
        case SpacePhase::defragmenting: {
            const std::size_t all = state.members.size();
            Finding finding = full("frees space: defragments the members (" +
                                   to_string(std::min(space.defragmented.size() + 1, all)) +
                                   " of " + to_string(all) + ")");
            finding.next_step.advice =
                "wait. etcd defragments only when no snapshot is being read, so end any backup "
                "tool or etcdctl snapshot save that hangs. To review the agents' decisions";
            return finding;
        }
        case SpacePhase::disarming:
            return full("has freed space and is disarming the alarm");
        case SpacePhase::enough:
        case SpacePhase::parked:
            break;
    }
    return std::nullopt;
}

// Once the agents have parked, the cause of that is the finding.
std::optional<Finding> of_alarm(const State& state) {
    const Facts& facts = state.facts;
    if (state.alarm.phase == AlarmPhase::parked || !serves(facts, facts.settings.self) ||
        !last_answer(facts, facts.settings.self).alarm_corrupt)
        return std::nullopt;
    return work({}, {}, "etcd has the alarm CORRUPT, and refuses writes",
                "compares the members, replaces one that differs, and disarms the alarm");
}

std::optional<Finding> of_damage(const Facts& facts) {
    if (facts.damage.empty()) return std::nullopt;
    Finding found{
        Topic::replica,
        facts.settings.self,
        {},
        "etcd is still running, but could not start again from its files: " + facts.damage,
        "stops this member when the quorum can spare it, and replaces its data",
        {"check the disk of this replica"}};
    if (others_can_replace_own_member(facts)) return found;
    found.doing = "leaves etcd running, since the quorum needs it";
    found.next_step = {"before etcd stops, grow the cluster to three replicas, or replace the data",
                       StepAction{.kind = ActionKind::run_verb, .arguments = {"restore", "plan"}}};
    return found;
}

std::optional<Finding> of_adoption(const Facts& facts) {
    if (!is_adopting(facts.record)) return std::nullopt;
    std::string names;
    for (const Ordinal replica : unadopted_replicas(*facts.record))
        if (replica.value < facts.settings.addressable())
            names += (names.empty() ? "" : ", ") + facts.settings.address_of(replica).name;
    return Finding{Topic::work,
                   {},
                   {},
                   adoption_progress(*facts.record) + " members are adopted",
                   "replaces no member, and frees no space, until all are",
                   {facts.settings.home.empty() ? "on the machine of " + names + ", run"
                                                : "wait until Kubernetes has replaced " + names,
                    StepAction{ActionKind::plan_adoption}}};
}

std::optional<Finding> of_cluster(const State& state) {
    const Facts& facts = state.facts;
    if (!facts.record || !is_founded(*facts.record) || state.cluster.phase == ClusterPhase::parked)
        return std::nullopt;
    if (const auto& order = facts.record->rebuild)
        return work(order->survivor, state.cluster.since,
                    "the cluster is being rebuilt from this replica's volume",
                    "stops the old members (step 1 of 3)");
    if (!some_member_serves(facts)) {
        Finding outage{Topic::outage,
                       {},
                       facts.none_serves_since.value_or(Instant{}),
                       "no serving member can be reached",
                       "keeps all data and waits for a quorum",
                       {"check that the replicas are running and can reach each other",
                        log_of(facts.settings.self)}};
        if (state.cluster.phase == ClusterPhase::quorum_lost)
            outage.next_step = {"bring the replicas back; if a majority is lost for good, run",
                                StepAction{ActionKind::plan_recovery}};
        return outage;
    }
    const ChangeState& change = state.change;
    if (change.phase == ChangePhase::idle || change.ordinal == no_replica) return std::nullopt;
    return work(change.ordinal, change.since, "its member is being added or removed",
                change.phase < ChangePhase::adding
                    ? "removes the replica's member"
                    : "adds the replica as a learner and promotes it");
}

Finding of_waiting(const WaitingRepair& repair) {
    const RepairApproved& approval = repair.approval;
    const bool is_stranger = approval.replica == no_replica;
    return {.topic = Topic::parked,
            .replica = is_stranger ? std::nullopt : std::optional(approval.replica),
            .since = repair.since,
            .what = (is_stranger ? "member " + hex(approval.member) : "it") + " " +
                    cause_in_words(repair),
            .doing = "would " + steps_in_words(repair) + ", and waits for an approval",
            .next_step = {"to allow the repair, run",
                          StepAction{.kind = ActionKind::run_verb,
                                     .arguments = {"repair", "apply", "--approve", repair.id}}},
            .holds_repair = true};
}

std::optional<Finding> of_maintenance(const State& state) {
    const Facts& facts = state.facts;
    const Maintenance* maintenance = running_maintenance(state);
    if (maintenance == nullptr || !some_member_serves(facts)) return std::nullopt;
    const Ordinal replica = maintenance->replica;
    if (serves(facts, replica)) return std::nullopt;
    return Finding{.topic = Topic::work,
                   .replica = replica,
                   .since = quiet_since(facts, replica),
                   .what = "it is in maintenance, and its member does not serve",
                   .doing = "holds its repairs back until the maintenance ends",
                   .next_step = {"when the work is done, run",
                                 StepAction{.kind = ActionKind::run_verb,
                                            .arguments = {"maintenance", "end",
                                                          std::to_string(replica.value)}}},
                   .holds_repair = true};
}

// Of the findings that hold the repair of a replica, the first stays. Causes stay beside it.
std::vector<Finding> without_promises_of_held_repairs(const std::vector<Finding>& findings) {
    std::vector<Finding> kept;
    for (const Finding& one : findings) {
        const auto holder = std::ranges::find_if(findings, [&](const Finding& other) {
            return other.holds_repair && other.replica == one.replica;
        });
        const bool is_held = one.replica && holder != findings.end() && &*holder != &one;
        const bool is_replaced =
            one.holds_repair || one.topic == Topic::work || one.topic == Topic::member ||
            (is_held && holder->topic == Topic::work && one.topic == Topic::agent);
        if (!is_held || !is_replaced) kept.push_back(one);
    }
    return kept;
}

bool is_about_quorum(const Finding& one) {
    return one.topic == Topic::outage || one.topic == Topic::quorum;
}

// Other members serve, but this agent reports an outage. After an election or a start, its next
// probe ends that. So only an agent that has waited until it counts the quorum as lost is cut off.
Finding of_agent_without_members(Ordinal replica, const Finding& outage) {
    const bool has_waited =
        outage.topic == Topic::quorum || outage.next_step.is(ActionKind::plan_recovery);
    const std::string check = "check the replica's network, DNS and certificates";
    return {Topic::replica,
            replica,
            outage.since,
            has_waited ? "the replica is cut off: other members are serving, but its agent cannot "
                         "reach them"
                       : "other members are serving, but its agent has not reached one yet",
            "keeps serving without this replica",
            {has_waited ? check : "wait; if this lasts, " + check, log_of(replica)}};
}

bool has(const Diagnosis& diagnosis, Topic topic) {
    return std::any_of(diagnosis.findings.begin(), diagnosis.findings.end(),
                       [&](const Finding& one) { return one.topic == topic; });
}

// The record may list a volume that its own agent has refused since.
void discount(VoterVolumes& volumes, const Diagnosis& by) {
    if (has(by, Topic::unusable) &&
        std::erase(volumes.intact, by.self) + std::erase(volumes.silent, by.self) > 0)
        volumes.lost.push_back(by.self);
}

std::vector<Finding> by_topic(std::vector<Finding> findings) {
    std::sort(findings.begin(), findings.end(), [](const Finding& a, const Finding& b) {
        return std::tie(a.topic, a.replica, a.what) < std::tie(b.topic, b.replica, b.what);
    });
    return findings;
}

// One finding for all agents: the gravest.
std::optional<Finding> of_quorum(const std::vector<Diagnosis>& all,
                                 const std::vector<Ordinal>& answering) {
    std::optional<Finding> gravest;
    bool is_weighed = false;
    for (const Diagnosis& diagnosis : all)
        for (Finding one : diagnosis.findings) {
            if (!is_about_quorum(one)) continue;
            if (auto volumes = diagnosis.volumes) {
                for (const Ordinal replica : std::exchange(volumes->intact, {}))
                    (has(answering, replica) ? volumes->intact : volumes->silent)
                        .push_back(replica);
                for (const Diagnosis& other : all)
                    discount(*volumes, other);
                one = weighed(std::move(one), *volumes);
            }
            // Only an agent that has compared the volumes with the backup knows this.
            if (one.next_step.advice == restore_backup_step.advice) return one;
            // An agent with an empty volume does not know that others have data to salvage.
            if (gravest && std::tuple(one.topic, diagnosis.volumes.has_value(),
                                      one.next_step.is(ActionKind::plan_salvage)) <=
                               std::tuple(gravest->topic, is_weighed,
                                          gravest->next_step.is(ActionKind::plan_salvage)))
                continue;
            gravest = std::move(one);
            is_weighed = diagnosis.volumes.has_value();
        }
    return gravest;
}

// A person starts with the last step, and a salvage or a restore may lose writes.
Finding with_lossless_steps_first(Finding last, const std::vector<Finding>& findings) {
    if (!has_no_survivor(last)) return last;
    SmallMap<std::string, std::vector<Ordinal>> steps;
    for (const Finding& one : findings)
        if (one.topic == Topic::unusable && one.replica &&
            one.next_step.advice != quorum_is_needed_step)
            steps[one.next_step.advice].push_back(*one.replica);
    std::string first;
    for (const auto& [step, replicas] : steps)
        first += step + " (" + named(replicas) + "); ";
    if (!first.empty()) last.next_step.advice.insert(0, "first " + first + "otherwise ");
    return last;
}

}  // namespace

const Finding* first_unready(const std::vector<Finding>& findings) {
    const auto found = std::find_if(findings.begin(), findings.end(),
                                    [](const Finding& one) { return !one.unready.empty(); });
    return found == findings.end() ? nullptr : &*found;
}

std::string named(std::vector<Ordinal> replicas) {
    std::sort(replicas.begin(), replicas.end());
    std::string text;
    for (const Ordinal replica : replicas)
        text += (text.empty() ? "" : ", ") + to_string(replica.value);
    return (replicas.size() == 1 ? "replica " : "replicas ") + text;
}

Diagnosis diagnose(const State& state) {
    const Facts& facts = state.facts;
    Diagnosis diagnosis{facts.settings.self};
    const auto add = [&](std::optional<Finding> one) {
        if (one) diagnosis.findings.push_back(std::move(*one));
    };
    bool is_parked = false;
    for (const Parked& why : parked_causes(state)) {
        add(of_parked(state, why));
        is_parked = is_parked || why.replica;
        if (why.by == ParkedBy::quorum && why.next_step.is(ActionKind::plan_recovery))
            diagnosis.volumes = voter_volumes(state);
    }
    // Then every etcd is stopped on purpose.
    if (restore_holds_etcd(facts) || (facts.desired && facts.desired->is_paused()))
        return diagnosis;
    if (only_member_is_being_defragmented(state)) {
        add(of_space(state));
        return diagnosis;
    }
    const std::vector<WaitingRepair> repairs = waiting_repairs(state);
    for (const WaitingRepair& repair : repairs)
        add(of_waiting(repair));
    add(of_maintenance(state));
    if (!is_parked) add(of_own_replica(state));
    if (std::ranges::count(repairs, RepairCause::damaged_files, &WaitingRepair::cause) == 0)
        add(of_damage(facts));
    add(of_cluster(state));
    add(of_adoption(facts));
    add(of_alarm(state));
    // Every agent sees the alarm, but only the one that makes room knows how far that is.
    if (state.space.phase != SpacePhase::wanting || leader_of(facts) == facts.settings.self)
        add(of_space(state));
    if (serves(facts, facts.settings.self))
        for (const auto& [id, member] : state.members)
            add(of_member(state, id, member));
    return diagnosis;
}

std::vector<Finding> findings_of(const Diagnosis& own) {
    std::vector<Finding> findings = without_promises_of_held_repairs(own.findings);
    if (auto volumes = own.volumes) {
        discount(*volumes, own);
        for (Finding& one : findings)
            if (one.topic == Topic::quorum) one = weighed(std::move(one), *volumes);
    }
    return by_topic(std::move(findings));
}

std::vector<Finding> findings_of(const std::vector<Diagnosis>& all,
                                 const std::vector<Ordinal>& expected, bool serving) {
    std::vector<Finding> findings;
    std::vector<Ordinal> answering;
    // One finding for each replica is enough, unless a person has several things to do.
    const auto add = [&](const Finding& one) {
        if (std::none_of(findings.begin(), findings.end(), [&](const Finding& known) {
                return known.replica == one.replica &&
                       (known.what == one.what ||
                        (one.replica && one.topic <= Topic::replica && !one.holds_repair));
            }))
            findings.push_back(one);
    };
    // What an agent reports about its own replica comes first.
    for (const Diagnosis& diagnosis : all) {
        answering.push_back(diagnosis.self);
        for (const Finding& one : diagnosis.findings)
            if (one.replica == diagnosis.self)
                add(one);
            else if (serving && is_about_quorum(one))
                add(of_agent_without_members(diagnosis.self, one));
    }
    for (const Diagnosis& diagnosis : all)
        for (const Finding& one : diagnosis.findings)
            if (!is_about_quorum(one)) add(one);
    for (const Ordinal replica : expected)
        if (!has(answering, replica))
            findings.push_back(
                {Topic::agent,
                 replica,
                 {},
                 "its agent does not answer",
                 "waits for the agent",
                 {"if the agent does not come back, look for the cause in its log"}});
    // Before the quorum counts as lost, a general step would hide the one that keeps the writes.
    const auto offers_backup = [](const Finding& one) {
        return one.next_step.advice == restore_backup_step.advice;
    };
    if (!serving)
        if (auto one = of_quorum(all, answering);
            one && (offers_backup(*one) || std::ranges::none_of(findings, offers_backup)))
            findings.push_back(with_lossless_steps_first(std::move(*one), findings));
    return by_topic(without_promises_of_held_repairs(findings));
}

}  // namespace quorate
