// Carries out the commands of a simulated agent. Each takes some time, and the request or its
// answer can be lost.
#include <algorithm>
#include <utility>

#include "core/facts/sizes.hpp"
#include "core/rules/needs.hpp"
#include "sim/ports/volume.hpp"
#include "sim/world/agent.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

using Ended = std::variant<Done, Refused, Unknown>;

// Commands that a steady cluster has no reason for.
bool destroys(const CommandBody& body) {
    return std::holds_alternative<SetAsideData>(body) ||
           std::holds_alternative<InstallData>(body) || std::holds_alternative<RebuildEtcd>(body) ||
           std::holds_alternative<AddLearner>(body) ||
           std::holds_alternative<PromoteMember>(body) ||
           std::holds_alternative<RemoveMember>(body) ||
           std::holds_alternative<DisarmCorrupt>(body) ||
           std::holds_alternative<DisarmNospace>(body);
}

// Commands that depend on the number of desired replicas and cannot be undone.
bool rests_on_desired(const CommandBody& body) {
    const auto* write = std::get_if<WriteRecord>(&body);
    return std::holds_alternative<RemoveMember>(body) ||
           (write != nullptr && write->record.rebuild.has_value());
}

bool ends_in_the_store(const CommandBody& body) {
    return std::holds_alternative<WriteRecord>(body) ||
           std::holds_alternative<AcquireLease>(body) || std::holds_alternative<ReleaseLease>(body);
}
bool ends_in_etcd(const CommandBody& body) {
    return std::holds_alternative<ListMembers>(body) || std::holds_alternative<AddLearner>(body) ||
           std::holds_alternative<PromoteMember>(body) ||
           std::holds_alternative<RemoveMember>(body) || std::holds_alternative<MoveLeader>(body) ||
           std::holds_alternative<Compact>(body) || std::holds_alternative<Defragment>(body) ||
           std::holds_alternative<DisarmNospace>(body);
}
bool ends_elsewhere(const CommandBody& body) {
    return ends_in_the_store(body) || ends_in_etcd(body) ||
           std::holds_alternative<BreakTie>(body) || std::holds_alternative<GiveUpHalf>(body);
}
bool goes_through(const CommandBody& body, Ordinal via) {
    return std::visit(
        [via](const auto& one) {
            if constexpr (requires { one.via; })
                return one.via == via;
            else
                return false;
        },
        body);
}

}  // namespace

void Agent::start_command(const Command& command) {
    world_.faults.command_released(self_, command);
    if (destroys(command.body)) ++world_.destructive_commands;
    world_.oracles.released(self_, command.id, committed_);
    world_.oracles.issued(self_, command);
    world_.kernel.note_deed((command.id.value << 8) | command.body.index());
    if (const auto* wake = std::get_if<WakeAt>(&command.body)) {
        Happening alarm;
        alarm.kind = Kind::wake;
        alarm.target = self_;
        alarm.guard = ++wake_guard_;
        Span after = wake->at - now();
        // Timers run at the pace of the agent's clock, except when that stands still.
        if (pace_ != usual_pace && pace_ != standing_pace)
            after = Span{(after.us * usual_pace + pace_ - 1) / pace_};
        return world_.kernel.schedule(after.us > 0 ? after : Span{}, alarm);
    }
    if (const auto* probes = std::get_if<ProbeReplicas>(&command.body)) {
        probed_ = probes->replicas;
        return;
    }
    if (const auto* ask = std::get_if<AskPeers>(&command.body)) {
        for (Peer& peer : peers_)
            peer.asked = false;
        for (const Ordinal ordinal : ask->peers)
            peers_[ordinal.value].asked = true;
        return exchange();
    }
    if (const auto* backup = std::get_if<RunBackup>(&command.body)) {
        runs_backup_ = backup->wanted;
        return;
    }
    if (const auto* exit = std::get_if<ExitAgent>(&command.body)) return leave(exit->reason);
    // The adapter stops renewing the lease before it releases it in the store, which may fail.
    if (std::holds_alternative<ReleaseLease>(command.body)) lease_ = Fence{};
    std::uint32_t slot = 0;
    while (slot < waiting_.size() && !waiting_[slot].free)
        ++slot;
    if (slot == waiting_.size()) waiting_.emplace_back();
    Waiting& waiting = waiting_[slot];
    waiting = Waiting{};
    waiting.free = false;
    waiting.number = world_.faults.commands();
    const bool lost =
        ends_elsewhere(command.body) &&
        world_.kernel.streams.chance(self_, Purpose::outcome, world_.lost_answers_percent);
    Happening next;
    next.kind = Kind::execute;
    next.target = self_;
    next.guard = life_;
    next.payload = slot;
    Span delay = world_.kernel.streams.between(self_, Purpose::command_delay, milliseconds(1),
                                               milliseconds(15));
    if (std::holds_alternative<RebuildEtcd>(command.body) ||
        std::holds_alternative<PrepareData>(command.body))
        delay = seconds(2);
    if (std::holds_alternative<BreakTie>(command.body)) delay = delay + way_to_bucket();
    // An examination reads the whole log and the db.
    if (std::holds_alternative<ExamineDisk>(command.body))
        delay = delay + world_.cluster.medium(self_).slow * 16;
    if (lost && world_.kernel.streams.chance(self_, Purpose::outcome, 50)) {
        // The request is lost: it has no effect and gets no answer.
        next.kind = Kind::answer_overdue;
        delay = until_overdue(command);
    } else if (lost) {
        waiting.answer_lost = true;
    }
    waiting.command = command;
    world_.kernel.schedule(delay, next);
}

Span Agent::way_to_bucket() {
    if (world_.bucket.slow == Span{}) return {};
    world_.faults.felt(Fault::slow_bucket);
    return world_.kernel.streams.between(self_, Purpose::command_delay, Span{}, world_.bucket.slow);
}

bool Agent::lose(std::uint64_t number, LostOn way) {
    const auto found = std::find_if(waiting_.begin(), waiting_.end(), [&](const Waiting& waiting) {
        return !waiting.free && waiting.number == number && ends_elsewhere(waiting.command.body);
    });
    if (!alive_ || found == waiting_.end()) return false;
    (way == LostOn::way_there ? found->request_lost : found->answer_lost) = true;
    return true;
}

void Agent::break_off(std::uint8_t via) {
    for (Waiting& waiting : waiting_)
        if (!waiting.free && goes_through(waiting.command.body, Ordinal{via}))
            waiting.answer_lost = true;
}

// Keep-alive ends a silent connection long before a late deadline.
Span Agent::until_overdue(const Command& command) {
    return std::clamp(command.deadline - now(), Span{}, seconds(15));
}

void Agent::await_in_vain(std::uint32_t slot) {
    Happening next;
    next.kind = Kind::answer_overdue;
    next.target = self_;
    next.guard = life_;
    next.payload = slot;
    world_.kernel.schedule(until_overdue(waiting_[slot].command), next);
}

// If that is after the deadline, the answer never arrives.
void Agent::answer_after(const Waiting& waiting, Span takes) {
    Waiting begun = waiting;
    begun.free = false;
    begun.begun = true;
    const bool in_time = takes < until_overdue(begun.command);
    waiting_.push_back(std::move(begun));
    const auto slot = static_cast<std::uint32_t>(waiting_.size() - 1);
    if (!in_time) return await_in_vain(slot);
    Happening next;
    next.kind = Kind::execute;
    next.target = self_;
    next.guard = life_;
    next.payload = slot;
    world_.kernel.schedule(takes, next);
}

void Agent::answer(const Waiting& waiting, Ended outcome, CommandResult result) {
    world_.faults.command_took_effect(waiting.number);
    if (!waiting.answer_lost)
        return post(CommandEnded{waiting.command.id, std::move(outcome), std::move(result)});
    Waiting silent = waiting;
    silent.free = false;
    waiting_.push_back(std::move(silent));
    await_in_vain(static_cast<std::uint32_t>(waiting_.size() - 1));
}

void Agent::request_ended(CommandId id, Ended outcome, CommandResult result) {
    post(CommandEnded{id, std::move(outcome), std::move(result)});
}

// False: the command is not one for the store. The request has the life of this agent, which
// its server may outlive, and the number of its slot.
bool Agent::ask_other_agents(std::uint32_t slot) {
    const Command command = waiting_[slot].command;
    consensus::Change change;
    if (const auto* write = std::get_if<WriteRecord>(&command.body))
        change = *write;
    else if (const auto* acquire = std::get_if<AcquireLease>(&command.body))
        change = *acquire;
    else if (const auto* release = std::get_if<ReleaseLease>(&command.body))
        change = *release;
    else if (const auto* give_up = std::get_if<GiveUpHalf>(&command.body))
        change = *give_up;
    else
        return false;
    waiting_[slot].free = false;
    world_.servers.submit(self_, consensus::RequestId{life_ << 32 | slot}, std::move(change),
                          until_overdue(command));
    return true;
}

void Agent::store_answered(consensus::RequestEnded ended) {
    if (ended.id.value >> 32 != life_) return;
    const auto slot = static_cast<std::uint32_t>(ended.id.value);
    const Waiting waiting = waiting_[slot];
    waiting_[slot].free = true;
    if (std::holds_alternative<Done>(ended.outcome) &&
        std::holds_alternative<AcquireLease>(waiting.command.body))
        return lease_granted(waiting, world_.servers.state_at(self_)->lease.fence);
    // A conflict comes with the record that is there [adapters/agent/outbox.cpp]. Each record has
    // been shown, so that is news only to an agent that takes the store for behind.
    if (const auto* refusal = std::get_if<Refused>(&ended.outcome);
        refusal != nullptr && refusal->refusal == Refusal::conflict &&
        std::holds_alternative<WriteRecord>(waiting.command.body) && state().facts.record_there)
        if (const consensus::SharedState* shared = world_.servers.state_at(self_))
            post(RecordSeen{shared->record, {}});
    answer(waiting, std::move(ended.outcome));
}

void Agent::lease_granted(const Waiting& waiting, Fence fence) {
    // The adapter renews a lease only if it knows the fence, which was in the lost answer.
    if (waiting.answer_lost) return answer(waiting, Done{});
    lease_ = fence;
    Happening next;
    next.kind = Kind::renew_lease;
    next.target = self_;
    next.guard = fence.value;
    world_.kernel.schedule(Span{std::get<AcquireLease>(waiting.command.body).ttl.us / 3}, next);
    answer(waiting, Done{}, LeaseGranted{fence});
}

bool Agent::fenced(Fence fence) const {
    if (!world_.has_host())
        return world_.servers.holds_lease(self_, fence, world_.kernel.now + seconds(1));
    return world_.api_admits(self_) &&
           world_.store.holds(self_, fence, world_.kernel.now + seconds(1));
}

// While auth is on, linearizable reads, hashes and maintenance need a password
// [v3rpc/maintenance.go].
bool Agent::needs_password() const {
    if (!world_.cluster.asks_for_passwords()) return false;
    world_.faults.felt(Fault::auth);
    return true;
}

ContentCompared Agent::compare(const std::vector<Ordinal>& replicas) const {
    ContentCompared compared;
    for (const Ordinal ordinal : replicas) {
        const auto o = static_cast<std::uint8_t>(ordinal.value);
        compared.hashes[ordinal];
        if (!world_.network.connects(self_, o) || !world_.cluster.process(o).up()) continue;
        const Revision revision = world_.cluster.revision(o);
        if (compared.revision == Revision{} || revision < compared.revision)
            compared.revision = revision;
    }
    if (needs_password()) return compared;
    for (auto& [ordinal, hash] : compared.hashes) {
        const auto o = static_cast<std::uint8_t>(ordinal.value);
        if (!world_.network.connects(self_, o)) continue;
        // As the host asks [adapters/etcd/client.cpp latest_of].
        const bool now = world_.cluster.revision(o) == compared.revision;
        if (auto got = world_.cluster.hash_answer(o, now ? Revision{} : compared.revision))
            hash = *got;
    }
    return compared;
}

// How long the hashes take. A large member stalls, unless its agent hashes the file for it
// [adapters/agent/comparison.cpp].
Span Agent::begin_hashing(const ContentCompared& compared) {
    constexpr std::int64_t mib_a_second = 500;  // docs/etcd-facts.md#content-hashes
    Span longest;
    for (const auto& [ordinal, hash] : compared.hashes) {
        const auto o = static_cast<std::uint8_t>(ordinal.value);
        if (!hash.answered) continue;
        const std::uint64_t mib = world_.cluster.status(o).db_size.value >> 20;
        if (Bytes{mib << 20} <= etcd_hashes_up_to) continue;
        const Span takes = milliseconds(static_cast<std::int64_t>(mib) * 1000 / mib_a_second);
        longest = std::max(longest, takes);
        const Agent& beside = *world_.agents[o];
        // In a quarter of the lives no agent can read a file, as with an earlier release.
        if (!beside.alive() || beside.frozen() || world_.config.seed % 4 == 3)
            world_.cluster.stall(o, takes);
    }
    return longest;
}

// Carries out one command now. Requests that need a quorum are answered later, through World.
struct Agent::Execute {
    Agent& agent;
    const Waiting& waiting;
    World& world = agent.world_;

    void done(CommandResult result = Nothing{}) const {
        agent.answer(waiting, Done{}, std::move(result));
    }
    void refuse(Refusal why, const char* text) const { agent.answer(waiting, Refused{why, text}); }
    void end(const std::optional<Refused>& no) const { no ? agent.answer(waiting, *no) : done(); }
    Volume& volume() const { return world.volumes[agent.self_]; }
    bool etcd_runs() const { return world.cluster.process(agent.self_).life != Life::down; }
    InUse in_use() const { return etcd_runs() ? InUse::yes : InUse::no; }

    void operator()(const ExamineDisk&) const {
        if (agent.medium_fails()) return refuse(Refusal::disk, "cannot read: Input/output error");
        done(examine(volume(), in_use()));
    }
    void operator()(const SetAsideData& body) const {
        if (agent.medium_fails()) return refuse(Refusal::disk, "cannot rename: Input/output error");
        if (!set_aside(volume(), body.reason, in_use()))
            return refuse(Refusal::disk, "the db is in use");
        done();
    }
    void operator()(const StampVolume& body) const {
        if (agent.medium_fails()) return refuse(Refusal::disk, "cannot fsync: Input/output error");
        stamp(volume(), body.identity);
        world.claimed(agent.self_);
        done();
    }
    void operator()(const StartEtcd& body) const {
        if (!etcd_runs() && world.cluster.surroundings(agent.self_).no_files) {
            world.faults.felt(Fault::no_files);
            return refuse(Refusal::not_possible, "cannot start it: Too many open files");
        }
        if (agent.flaw_ == GenerationFlaw::etcd_exits) {
            done(EtcdSpawned{1});
            return agent.post(EtcdExited{{ExitClass::bad_arguments, 2, 0, "unknown flag"}});
        }
        EtcdFlags flags;
        flags.snapshot_count = world.config.snapshot_count;
        flags.is_mute = agent.flaw_ == GenerationFlaw::etcd_is_mute;
        if (!etcd_runs()) world.cluster.start(agent.self_, body, flags, agent.etcd_);
        done(EtcdSpawned{static_cast<std::int32_t>(agent.life_ * 100 + 1)});
    }
    void operator()(const StopEtcd& body) const {
        if (body.successor.value != 0)
            static_cast<void>(world.cluster.move_leader(agent.self_, body.successor));
        world.cluster.stop(agent.self_);
        done();
    }
    void operator()(const RebuildEtcd& body) const {
        const ClusterId from = volume().data ? volume().data->cluster : ClusterId{};
        if (!world.cluster.rebuild(agent.self_, body))
            return refuse(Refusal::not_possible, "there is nothing to rebuild from");
        world.oracles.rebuilt(agent.self_, from);
        world.claimed(agent.self_);
        done();
    }
    void operator()(const WriteRecord& body) const {
        if (const auto no = agent.api_refuses()) return agent.answer(waiting, *no);
        const bool loses =
            world.conflicts_percent > 0 &&
            world.kernel.streams.chance(agent.self_, Purpose::conflict, world.conflicts_percent);
        if (loses || !world.store.swap(body)) {
            agent.post(RecordSeen{world.store.record, {}});
            return refuse(Refusal::conflict, "the cluster record has changed");
        }
        world.oracles.recorded(*world.store.record);
        world.store_changed();
        done();
    }
    void operator()(const AcquireLease& body) const {
        if (const auto no = agent.api_refuses()) return agent.answer(waiting, *no);
        const auto fence = world.store.acquire(agent.self_, body.ttl, world.kernel.now);
        if (!fence) return refuse(Refusal::conflict, "held by another");
        agent.lease_granted(waiting, *fence);
    }
    void operator()(const ReleaseLease& body) const {
        if (const auto no = agent.api_refuses()) return agent.answer(waiting, *no);
        world.store.release(agent.self_, body.fence);
        done();
    }
    void operator()(const ListMembers& body) const {
        const auto via = static_cast<std::uint8_t>(body.via.value);
        if (!world.network.connects(agent.self_, via) || !world.cluster.process(via).answers())
            return refuse(Refusal::not_reachable, "connection refused");
        auto list = world.cluster.members(via, Freshness::linearizable);
        if (!list) return refuse(Refusal::no_leader, "etcdserver: no leader");
        done(std::move(*list));
    }
    void operator()(const AddLearner& body) const {
        change(body.via, body.fence, [&](std::uint8_t via, std::uint64_t uid) {
            return world.cluster.add_learner(via, static_cast<std::uint8_t>(body.ordinal.value),
                                             uid);
        });
    }
    void operator()(const PromoteMember& body) const {
        change(body.via, body.fence, [&](std::uint8_t via, std::uint64_t uid) {
            return world.cluster.promote(via, body.member_id, uid);
        });
    }
    void operator()(const RemoveMember& body) const {
        change(body.via, body.fence, [&](std::uint8_t via, std::uint64_t uid) {
            return world.cluster.remove(via, body.member_id, uid);
        });
    }
    void operator()(const MoveLeader& body) const {
        const auto via = static_cast<std::uint8_t>(body.via.value);
        if (!agent.fenced(body.fence)) return refuse(Refusal::precondition, "authority is gone");
        if (!world.network.connects(agent.self_, via))
            return refuse(Refusal::not_reachable, "connection refused");
        if (agent.needs_password()) return refuse(Refusal::not_possible, "permission denied");
        if (auto no = world.cluster.move_leader(via, body.to)) return agent.answer(waiting, *no);
        done();
    }
    // The real agent knows the follower's term from its newest probe, which the core may not have
    // seen. It asks further followers if the first one loses; here they time out instead.
    void hand_over_for_crashed_leader(MemberId to) const {
        for (const auto& [ordinal, probe] : agent.state().facts.probes) {
            const auto follower = static_cast<std::uint8_t>(ordinal.value);
            const MemberStatus newest = world.cluster.status(follower);
            if (newest.member_id == to && newest.leader == probe.status.leader)
                world.cluster.send_timeout_now(agent.self_, ordinal, newest);
        }
        done();
    }
    void operator()(const HandOver& body) const {
        if (!agent.state().facts.etcd_running) return hand_over_for_crashed_leader(body.to);
        if (!world.network.connects(agent.self_, agent.self_))
            return refuse(Refusal::not_reachable, "connection refused");
        if (agent.needs_password()) return refuse(Refusal::not_possible, "permission denied");
        end(world.cluster.move_leader(agent.self_, body.to));
    }
    void operator()(const AskBackup& body) const {
        if (!world.backups.is_away)
            return done(BackupRead{
                .newest = world.backups.witnessed({body.lineage, body.epoch, body.cluster_id})});
        world.faults.felt(Fault::backup_away);
        agent.answer_after(waiting, hours(1));
    }
    void operator()(const CompareContent& body) const {
        ContentCompared compared = agent.compare(body.replicas);
        const Span takes = agent.begin_hashing(compared);
        if (takes == Span{}) return done(std::move(compared));
        Waiting hashing = waiting;
        hashing.result = std::move(compared);
        agent.answer_after(hashing, takes);
    }
    void operator()(const DisarmCorrupt& body) const {
        if (body.accused.empty()) return done();
        change(body.via, body.fence,
               [&](std::uint8_t via, std::uint64_t uid) -> std::optional<Refused> {
                   for (std::size_t i = 0; i < body.accused.size(); ++i) {
                       const bool last = i + 1 == body.accused.size();
                       if (!world.cluster.alarm(via, EntryKind::disarm, body.accused[i],
                                                last ? uid : 0))
                           return Refused{Refusal::no_leader, "etcdserver: no leader"};
                   }
                   return std::nullopt;
               });
    }
    void operator()(const Compact& body) const {
        change(
            body.via, body.fence,
            [&](std::uint8_t via, std::uint64_t uid) -> std::optional<Refused> {
                const auto kind = body.at == Revision{} ? EntryKind::erase : EntryKind::compact;
                const auto at = static_cast<std::uint64_t>(body.at.value);
                if (at != 0 && at <= world.cluster.process(via).compacted)
                    return Refused{Refusal::compacted, "required revision has been compacted"};
                if (world.config.recreates_keys(body.at))
                    return Refused{Refusal::recreated_keys, "it deletes keys and puts them again"};
                if (world.cluster.resize(via, kind, at, uid)) return std::nullopt;
                return Refused{Refusal::no_leader, "etcdserver: no leader"};
            });
    }
    void operator()(const Defragment& body) const {
        const auto o = static_cast<std::uint8_t>(body.replica.value);
        if (!agent.fenced(body.fence)) return refuse(Refusal::precondition, "authority is gone");
        if (!world.network.connects(agent.self_, o))
            return refuse(Refusal::not_reachable, "connection refused");
        if (agent.needs_password()) return refuse(Refusal::not_possible, "permission denied");
        world.oracles.defragmenting(agent.self_, o);
        if (!world.cluster.defragment(o))
            return refuse(Refusal::not_reachable, "connection refused");
        agent.posted_[o].status.reset();  // its size has changed
        const Span takes = world.cluster.surroundings(o).defrag_takes;
        takes.us > 0 ? agent.answer_after(waiting, takes) : done();
    }
    void operator()(const DisarmNospace& body) const {
        change(body.via, body.fence,
               [&](std::uint8_t via, std::uint64_t uid) -> std::optional<Refused> {
                   const std::vector<MemberId> ids = world.cluster.process(via).short_of;
                   if (ids.empty()) return Refused{Refusal::precondition, "there is no alarm"};
                   world.oracles.disarming_nospace(agent.self_);
                   for (std::size_t i = 0; i < ids.size(); ++i)
                       if (!world.cluster.alarm(via, EntryKind::room, ids[i],
                                                i + 1 == ids.size() ? uid : 0))
                           return Refused{Refusal::no_leader, "etcdserver: no leader"};
                   return std::nullopt;
               });
    }
    void operator()(const PrepareData& body) const { end(agent.prepare_data(body)); }
    void operator()(const InstallData& body) const { end(agent.install_data(body)); }
    void operator()(const DiscardPreparedData& body) const {
        if (volume().staged && volume().staged->operation == body.operation)
            volume().staged.reset();
        done();
    }
    void operator()(const KeepGeneration& body) const {
        if (agent.medium_fails()) return refuse(Refusal::disk, "cannot rename: Input/output error");
        agent.keep_generation(body);
        done();
    }
    void operator()(const DeleteFormerData& body) const {
        agent.posted_deletion_.reset();
        if (agent.medium_fails()) return refuse(Refusal::disk, "cannot rename: Input/output error");
        if (agent.now() >= waiting.command.deadline) return refuse(Refusal::disk, "it is too late");
        const auto folders = former_folders(volume(), {});
        if (std::ranges::count(folders, body.path, &FormerFolder::path) > 0)
            volume().deleted.push_back(body.path);
        done();
    }
    void operator()(const RepairMembers& body) const {
        if (agent.medium_fails()) return refuse(Refusal::disk, "cannot write: Input/output error");
        if (!volume().data || etcd_runs()) return refuse(Refusal::disk, "it is not as examined");
        repair_membership(*volume().data, body);
        done();
    }
    void operator()(const PrepareGeneration& body) const {
        if (agent.medium_fails()) return refuse(Refusal::disk, "cannot write: Input/output error");
        agent.prepare_generation(body);
        done();
    }
    void operator()(const SetDowngrade& body) const {
        const MemberStatus own = world.cluster.status(agent.self_);
        const Version to = body.downgrade.to;
        for (PostedStatus& posted : agent.posted_)
            posted.status.reset();
        if (!own.serves) return refuse(Refusal::no_leader, "etcdserver: no leader");
        if (agent.needs_password()) return refuse(Refusal::not_possible, "permission denied");
        if (body.downgrade.cancels) {
            world.cluster.cancel_downgrade();
            return done();
        }
        if (world.cluster.is_downgrading_to(to) && own.storage_version == to)
            return done(VersionLowered{own.applied});
        world.cluster.enable_downgrade(to);
        refuse(Refusal::precondition, "the leader has yet to lower the cluster version");
    }
    void operator()(const BreakTie& body) const {
        if (world.bucket.is_away_for[agent.self_]) {
            world.faults.felt(Fault::bucket_away);
            return agent.answer_after(waiting, hours(1));
        }
        Waiting broken = waiting;
        broken.result = world.bucket.break_tie(body);
        agent.answer_after(broken, milliseconds(20) + agent.way_to_bucket());
    }
    void operator()(const GiveUpHalf&) const { refuse(Refusal::not_possible, "there is a host"); }
    void operator()(const ProbeReplicas&) const {}
    void operator()(const AskPeers&) const {}
    void operator()(const RunBackup&) const {}
    void operator()(const WakeAt&) const {}
    void operator()(const ExitAgent&) const {}

  private:
    template <class Ask>
    void change(Ordinal through, Fence fence, Ask ask) const {
        const auto via = static_cast<std::uint8_t>(through.value);
        const bool needs_lease =
            fence != Fence{} || !std::holds_alternative<Compact>(waiting.command.body);
        if (needs_lease && !agent.fenced(fence))
            return refuse(Refusal::precondition, "authority is gone");
        if (!world.network.connects(agent.self_, via))
            return refuse(Refusal::not_reachable, "connection refused");
        if (needs_lease) world.oracles.changing(agent.self_, waiting.command, fence);
        const std::uint64_t uid = world.await_request(via, agent.self_, waiting.command,
                                                      waiting.number, waiting.answer_lost);
        if (auto no = ask(via, uid)) {
            world.forget_request(uid);
            return agent.answer(waiting, *no);
        }
        world.faults.command_in_flight(waiting.number);
    }
};

void Agent::execute(std::uint32_t slot) {
    const Waiting waiting = waiting_[slot];
    if (waiting.request_lost) return await_in_vain(slot);
    waiting_[slot].free = true;
    if (waiting.begun) {
        CommandResult result = waiting.result;
        if (auto* compared = std::get_if<ContentCompared>(&result))
            for (auto& [ordinal, hash] : compared->hashes) {
                const auto o = static_cast<std::uint8_t>(ordinal.value);
                world_.cluster.end_stall_if_due(o);
                if (!world_.network.connects(self_, o) || !world_.cluster.process(o).up())
                    hash = {};
            }
        return answer(waiting, Done{}, std::move(result));
    }
    if (ends_in_etcd(waiting.command.body) && now() >= waiting.command.deadline)
        return answer(waiting, Refused{Refusal::precondition, "the command's deadline has passed"});
    const Instant decided_at = waiting.command.deadline - world_.config.policy.command_deadline;
    if (changes_membership(waiting.command.body) &&
        now() >= decided_at + membership_change_is_sent_within)
        return answer(waiting, Refused{Refusal::precondition, "the command's deadline has passed"});
    if (world_.has_host() && rests_on_desired(waiting.command.body))
        if (auto no = desired_moved_on()) return answer(waiting, std::move(*no));
    world_.oracles.carrying_out(self_, waiting.command);
    if (!world_.has_host() && ask_other_agents(slot)) return;
    std::visit(Execute{*this, waiting}, waiting.command.body);
}

}  // namespace quorate::sim
