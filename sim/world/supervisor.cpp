// The host: starts and stops replicas as a StatefulSet does (stateful_set_control.go). Pods start
// in order or in parallel, a terminating pod must be gone before it is created again, a process
// that ended is restarted with back-off, and SIGKILL follows SIGTERM after the grace period.
#include <algorithm>
#include <utility>

#include "core/parked.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/recovery_plan.hpp"
#include "sim/world/statefulset.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

// CrashLoopBackOff, shortened: 0.5 s, 1 s, 2 s ... 10 s; forgotten after a minute of running.
Span restart_wait(std::uint32_t restarts) {
    Span wait = milliseconds(500);
    for (std::uint32_t i = 1; i < restarts && wait < seconds(10); ++i)
        wait = wait * 2;
    return std::min(wait, seconds(10));
}

}  // namespace

void World::start_pod(std::uint8_t o, Span after) {
    Pod& pod = pods[o];
    pod.phase = Pod::Phase::starting;
    ++pod.incarnation;
    Happening start;
    start.kind = Kind::pod_start;
    start.target = o;
    start.guard = pod.incarnation;
    kernel.schedule(
        after + kernel.streams.between(o, Purpose::pod, milliseconds(50), milliseconds(900)),
        start);
}

void World::pod_starts(std::uint8_t o) {
    Pod& pod = pods[o];
    const bool is_new = !std::exchange(pod.ran, true);
    if (is_new) address_changed(o);
    pod.started_at = kernel.now;
    if (pod.shadowed) {
        faults.felt(Fault::force_delete);
        return restart_container(o);  // the lock is taken
    }
    pod.phase = Pod::Phase::running;
    if (owner.starts_unit(o, is_new)) return;
    has_host() ? agents[o]->start() : servers.switch_on(o);
}

void World::terminate_pod(std::uint8_t o, StopUrgency urgency) {
    Pod& pod = pods[o];
    if (pod.phase == Pod::Phase::terminating || pod.phase == Pod::Phase::absent) return;
    const bool runs = agents[o]->alive() && !pod.shadowed;
    owner.pod_ends(o);
    ++pod.incarnation;
    pod.phase = Pod::Phase::terminating;
    if (!runs) {
        agents[o]->die();  // an etcd that it left running ends with the pod
        return pod_is_gone(o);
    }
    pod.killed_at = kernel.now + config.pod_grace;
    stop_agent(o, desires(o) && !host.no_set ? urgency : StopUrgency::now);
}

void World::stop_agent(std::uint8_t o, StopUrgency urgency) {
    Happening kill;
    kill.kind = Kind::pod_kill;
    kill.target = o;
    kill.guard = pods[o].incarnation;
    kernel.schedule(config.pod_grace, kill);
    has_host() ? agents[o]->ask_to_stop(urgency) : servers.ask_to_stop(o, urgency);
}

void World::pod_is_gone(std::uint8_t o) {
    Pod& pod = pods[o];
    ++pod.incarnation;
    pod.phase = Pod::Phase::absent;
    pod.restarts = 0;
    pod.ran = false;
    pod.outdated = false;
    // A real controller that deletes claims would delete all of them when it scales to zero, which
    // is a pause. So the chart retains them, and here a person deletes those of unwanted replicas.
    const bool unwanted = store.desired.removes(Ordinal{o});
    if (unwanted && retention_ != config.volumes) faults.felt(Fault::retention);
    if (unwanted && retention_ == Retention::on_scale_delete) claims[o].terminating = true;
    if (claims[o].terminating) finish_claim(o);
}

void World::crash_agent(std::uint8_t o) {
    if (pods[o].phase == Pod::Phase::terminating || pods[o].shadowed) return agents[o]->die();
    agents[o]->leave_etcd();
}

void World::agent_ended(std::uint8_t o) {
    if (servers.is_on(o)) return servers.agent_ended(o);
    Pod& pod = pods[o];
    if (std::exchange(pod.shadowed, false)) return;  // the next pod starts by itself
    if (pod.phase == Pod::Phase::terminating) return pod_is_gone(o);
    restart_container(o);
}

void World::restart_container(std::uint8_t o) {
    Pod& pod = pods[o];
    if (kernel.now - pod.started_at > minutes(1)) pod.restarts = 0;
    ++pod.restarts;
    pod.phase = Pod::Phase::waiting;
    ++pod.incarnation;
    if (!pod.held) start_pod(o, restart_wait(pod.restarts));
}

void World::reconcile() {
    faults.delete_what_filled();
    if (host.no_set) return;  // no controller manages the pods
    disrupt();
    Desired desired = store.desired;
    if (!has_host()) desired.policy = PodManagement::parallel;  // machines do not wait for others
    const bool asks_readiness =
        desired.policy == PodManagement::ordered || host.rolling || config.adopts;
    ObservedPods observed{};
    for (std::uint8_t o = 0; o < size; ++o) {
        const Pod& pod = pods[o];
        if (pod.phase == Pod::Phase::absent) continue;
        observed[o] = {true, pod.phase == Pod::Phase::terminating,
                       pod.phase == Pod::Phase::running && asks_readiness && ready(o),
                       pod.outdated || owner.pod_is_outdated(o)};
    }
    const PodActions actions = reconcile_statefulset(desired, observed);
    for (std::uint8_t o = 0; o < size; ++o) {
        if (actions[o] == PodAction::create && !pods[o].held && may_be_made(o))
            start_pod(o, Span{});
        if (actions[o] != PodAction::remove || has_yet_to_leave(o)) continue;
        if (desires(o) && network.store_is_away()) continue;
        if (desires(o)) faults.felt(Fault::rollout);
        terminate_pod(o, StopUrgency::when_spared);
    }
}

// A server is switched off only once its agent knows that it was removed.
bool World::has_yet_to_leave(std::uint8_t o) const {
    if (has_host() || desires(o) || !agents[o]->alive()) return false;
    const auto& known = agents[o]->state().facts.desired;
    return known && known->includes(Ordinal{o});
}

void World::roll_out() {
    for (Pod& pod : pods)
        pod.outdated = pod.phase != Pod::Phase::absent;
}

bool World::scale(std::uint32_t replicas) {
    if (!has_host()) return servers.scale(replicas);
    if (owner.has_pods()) return false;  // the owner's manager is not modelled for that
    store.desired.replicas = replicas;
    store_changed();
    reconcile();
    return true;
}

void World::set_policy(PodManagement policy) {
    store.desired.policy = policy;
    store_changed();
    reconcile();
}

void World::delete_pod(std::uint8_t o, StopUrgency urgency) { terminate_pod(o, urgency); }

void World::upgrade(std::uint8_t o, Version version) {
    cluster.install(o, version);
    delete_pod(o);
}

void World::wipe(std::uint8_t o) {
    agents[o]->die();
    lose_volume(o);
}

bool World::roll_back(std::uint8_t o) {
    if (!saved_[o]) return false;
    agents[o]->die();
    losing(o);
    set_journal_aside(o);
    volumes[o] = *saved_[o];
    oracles.rolled_back(o);
    return true;
}

void World::losing(std::uint8_t o) {
    const std::optional<EtcdData>& data = volumes[o].data;
    if (data && data->damage == Damage::none && !as_it_was_[o])
        as_it_was_[o] = AsItWas{volumes[o], oracles.has_lost(o)};
    oracles.losing(o);
}

namespace {

// The order was cancelled because this volume was gone before its epoch was recorded. It has no
// member any more, and only a salvage gets its data back.
bool was_rebuilt_in_vain(const Volume& volume, const std::optional<ClusterRecord>& record) {
    if (!volume.identity || !record || record->rebuild) return false;
    const ReplicaEntry* entry = record->replicas.find(volume.identity->ordinal);
    return record->epoch < volume.identity->epoch && entry != nullptr &&
           entry->claim == VolumeClaim::wants_admission;
}

}  // namespace

bool World::bring_volumes_back() {
    bool some = false;
    for (std::uint8_t o = 0; o < size; ++o) {
        if (!as_it_was_[o] || !oracles.has_lost(o)) continue;
        agents[o]->die();
        set_journal_aside(o);
        const AsItWas was = *std::exchange(as_it_was_[o], std::nullopt);
        volumes[o] = was.volume;
        oracles.journal_lost(o);
        if (was.had_lost_before)
            oracles.rolled_back(o);
        else if (!was_rebuilt_in_vain(volumes[o], store.record))
            oracles.came_back(o);
        some = true;
    }
    return some;
}

void World::swap(std::uint8_t a, std::uint8_t b) {
    agents[a]->die();
    agents[b]->die();
    losing(a);
    losing(b);
    std::swap(volumes[a], volumes[b]);
    oracles.rolled_back(a);
    oracles.rolled_back(b);
}

void World::clone(std::uint8_t from, std::uint8_t to) {
    agents[to]->die();
    losing(to);
    set_journal_aside(to);
    volumes[to] = volumes[from];
    oracles.rolled_back(to);  // a clone of a clone may be the replica's own data again
}

void World::hold(std::uint8_t o, bool held) {
    pods[o].held = held;
    if (held) {
        agents[o]->die();
        if (pods[o].phase == Pod::Phase::starting) {
            ++pods[o].incarnation;
            pods[o].phase = Pod::Phase::waiting;
        }
    } else if (pods[o].phase == Pod::Phase::waiting) {
        start_pod(o, Span{});  // its node is back: no controller is asked
    }
}

// OrderedReady creates a missing pod only when the agents of all pods before it report ready. While
// the process of a force-deleted pod still runs, the host asks the new pod, which cannot start.
bool World::ready(std::uint8_t o) {
    // With true answers, the owner's pods could not bring a quorum back one at a time.
    if (owner.runs_pod(o))
        return cluster.serves(o) || store.desired.policy == PodManagement::ordered;
    const Agent& agent = *agents[o];
    const bool truth = !pods[o].shadowed && agent.passes_readiness_probe();
    const std::optional<bool> said = host.readiness[o];
    if (said && *said != truth) faults.felt(Fault::readiness);
    return said.value_or(truth);
}

bool World::all_others_ready(std::uint8_t o) {
    for (std::uint8_t other = 0; other < store.desired.replicas && other < size; ++other)
        if (other != o && desires(other) &&
            (pods[other].phase != Pod::Phase::running || !ready(other)))
            return false;
    return true;
}

// Terminates running pods. An eviction from a drained node waits until a disruption budget of one
// unavailable pod allows it.
void World::disrupt() {
    if (network.store_is_away()) return;
    for (std::uint8_t o = 0; o < size; ++o) {
        if (!host.drained[o] || pods[o].phase != Pod::Phase::running || !all_others_ready(o))
            continue;
        faults.felt(Fault::drain);
        terminate_pod(o, StopUrgency::now);  // a node that shuts down grants little time
    }
}

void World::cut_store(std::uint8_t o, bool cut) {
    network.cut_store(o, cut);
    if (!cut) agents[o]->store_changed();
}

bool World::change_content(std::uint8_t o) {
    if (!volumes[o].data) return false;
    cluster.change_content(o);
    changed_at = kernel.now;
    return true;
}

bool World::damage(std::uint8_t o, Damage kind) {
    if (!volumes[o].data || volumes[o].data->damage != Damage::none) return false;
    if (kind == Damage::snap_lost && volumes[o].data->snapshot == 0) return false;
    agents[o]->die();
    if (!volumes[o].data) return true;  // the claim was to be deleted once the pod ended
    // A log that still has its first entry holds all that the database held.
    const bool loses = kind != Damage::db_lost || volumes[o].data->snapshot != 0;
    // No examination finds a damaged record, so it reveals no earlier rollback either.
    const bool hides_rollback = kind == Damage::db_record && oracles.has_lost(o);
    if (loses && !hides_rollback) losing(o);
    cluster.damage(o, kind);
    return true;
}

// A running etcd does not notice the damage before its next start.
bool World::misdirect(std::uint8_t o) {
    const auto& data = volumes[o].data;
    if (!data || data->log.size() < 2 || data->damage != Damage::none) return false;
    oracles.rotting(o);
    cluster.damage(o, Damage::wal_bit);
    return true;
}

bool World::lose_rename(std::uint8_t o) {
    Volume& volume = volumes[o];
    if (!volume.identity_before || volume.identity_before == volume.identity) return false;
    agents[o]->die();
    losing(o);
    volume.identity = volume.identity_before;
    oracles.rolled_back(o);
    return true;
}

bool World::erase(std::uint64_t mib) {
    const auto leader = cluster.able_leader();
    return leader && cluster.resize(*leader, EntryKind::erase, mib, 0);
}

void World::lose_journal(std::uint8_t o, std::size_t records) {
    agents[o]->die();
    oracles.journal_lost(o);
    std::vector<Record>& kept = volumes[o].journal.records;
    if (records >= kept.size()) return set_journal_aside(o);
    kept.resize(kept.size() - records);
    State state = volumes[o].journal.folded;
    for (const Record& record : kept)
        state = config.step(std::move(state), record.event).next;
    volumes[o].journal.peers = state.facts.peers;
    volumes[o].journal.settings = state.facts.settings;
    volumes[o].journal.newest.reset();
    keep_newest(volumes[o].journal, state);
}

void World::swap_journals(std::uint8_t a, std::uint8_t b) {
    agents[a]->die();
    agents[b]->die();
    oracles.journal_lost(a);
    oracles.journal_lost(b);
    std::swap(volumes[a].journal, volumes[b].journal);
}

std::optional<Ordinal> World::best_survivor() const {
    if (!store.record) return std::nullopt;
    const auto plan = plan_recovery(*store.record);
    if (!plan) return std::nullopt;
    return plan->survivors.front().ordinal;
}

bool World::approve_rebuild() {
    if (!store.record) return false;
    const auto plan = plan_recovery(*store.record);
    if (!plan) return false;
    const auto& best = plan->survivors.front();
    const auto offers_whole_take_over = [&](const auto& agent) {
        const auto offered = agent->alive() ? recovery_plan(agent->state()) : std::nullopt;
        return offered && offered->token == plan->token && offered->every_quorum_survives;
    };
    if (std::ranges::any_of(agents, offers_whole_take_over))
        oracles.all_writes_promised(best.ordinal);
    else if (plan->may_lose)
        oracles.accept_loss(best.ordinal);
    else
        oracles.no_loss_promised(best.ordinal);
    oracles.approved(*store.record, best.ordinal, best.position);
    for (const auto& agent : agents)
        agent->post(RecoveryApproved{plan->token});
    return true;
}

bool World::take_record_back(std::uint32_t writes) {
    if (!store.go_back(writes)) return false;
    oracles.record_taken_back();
    store_changed();
    return true;
}

bool World::lose_record() {
    if (!store.lose_record()) return false;
    oracles.record_changed();
    store_changed();
    return true;
}

bool World::disarm_nospace() {
    const auto leader = cluster.able_leader();
    if (!leader) return false;
    const std::vector<MemberId> ids = cluster.process(*leader).short_of;
    for (const MemberId one : ids)
        cluster.alarm(*leader, EntryKind::room, one, 0);
    return !ids.empty();
}

std::optional<std::string> World::parked(std::uint8_t o, const std::string& holding) const {
    if (const auto why = has_host() ? std::nullopt : servers.parked(o))
        if (why->find(holding) != std::string::npos) return why;
    if (!agents[o]->alive()) return std::nullopt;
    for (const Parked& why : parked_causes(agents[o]->state()))
        if (why.reason.find(holding) != std::string::npos) return why.reason;
    return std::nullopt;
}

std::optional<std::string> World::parked() const {
    for (std::uint8_t o = 0; o < size; ++o)
        if (auto why = parked(o)) return why;
    return std::nullopt;
}

bool World::repair_under_way() const {
    return std::any_of(agents.begin(), agents.end(), [](const auto& agent) {
        return agent->alive() && agent->state().lease.phase == LeasePhase::holding &&
               agent->state().change.phase != ChangePhase::idle;
    });
}

bool World::steady() const { return why_not_steady().empty(); }

// Compares at a revision that both have reached.
bool World::content_differs(std::uint8_t a, std::uint8_t b) const {
    const Revision at = std::min(cluster.revision(a), cluster.revision(b));
    const auto one = cluster.hash_at(a, at);
    const auto other = cluster.hash_at(b, at);
    return one && other && one->hash != other->hash;
}

std::string World::why_not_steady() const {
    const std::uint32_t wanted = store.desired.size();
    if (owner.has_members()) return "not all members are adopted";
    for (std::uint8_t o = 0; o < size; ++o) {
        const bool runs = agents[o]->alive();
        if (runs != desires(o))
            return "replica " + std::to_string(int{o}) + (runs ? " still runs" : " does not run");
    }
    if (wanted == 0) return {};
    if (std::string why = unfinished_operation(); !why.empty()) return why;
    const auto leader = cluster.able_leader();
    if (!leader) return "no member leads";
    const Process& lead = cluster.process(*leader);
    if (lead.conf.size() != wanted)
        return std::to_string(lead.conf.size()) + " members, " + std::to_string(wanted) +
               " desired";
    for (const View& view : lead.conf) {
        const std::string name = "replica " + std::to_string(int{view.ordinal});
        if (view.learner) return name + " is a learner";
        if (!desires(view.ordinal)) return name + " is still a member";
        if (!cluster.serves(view.ordinal)) return name + " does not serve";
        if (content_differs(*leader, view.ordinal))
            return name + " differs in content from the leader";
        const Agent& agent = *agents[view.ordinal];
        if (agent.state().replica.phase != ReplicaPhase::serving)
            return "the agent of " + name + " is in phase " +
                   std::to_string(static_cast<int>(agent.state().replica.phase));
        if (cluster.data(view.ordinal)->damage != Damage::none &&
            (wanted >= 3 || agent.state().facts.damage.empty()))
            return name + " serves from damaged files";
        if (!agent.says_ready()) return name + " is not reported ready";
        if (agent.state().lease.phase != LeasePhase::without)
            return "the agent of " + name + " still holds authority";
        if (agent.state().cluster.phase != ClusterPhase::following)
            return "the agent of " + name + " is in cluster phase " +
                   std::to_string(static_cast<int>(agent.state().cluster.phase));
        const ReplicaEntry* entry =
            store.record ? store.record->replicas.find(Ordinal{view.ordinal}) : nullptr;
        if (entry == nullptr || entry->member_id != view.id)
            return "the record lacks the current member of " + name;
    }
    const auto backing_up = std::count_if(agents.begin(), agents.end(),
                                          [](const auto& agent) { return agent->runs_backup(); });
    if (backing_up != (config.backs_up ? 1 : 0))
        return std::to_string(backing_up) + " agents back up the cluster";
    return has_host() ? "" : servers.why_not_steady();
}

}  // namespace quorate::sim
