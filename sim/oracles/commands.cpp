// Checks each command at the instant when it is carried out, with full knowledge of all volumes,
// the record and the holder of the lease.
#include <algorithm>
#include <utility>

#include "core/explain.hpp"
#include "sim/oracles/oracles.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

std::string name(Ordinal o) { return "replica " + std::to_string(o.value); }

bool is_upkeep(const CommandBody& body) {
    return std::holds_alternative<WakeAt>(body) || std::holds_alternative<ProbeReplicas>(body);
}

}  // namespace

// S16: no two commands of an agent have the same number, because answers to an earlier life may
// still arrive. S21: no agent acts in a hot loop.
void Oracles::issued(std::uint8_t agent, const Command& command) {
    if (std::holds_alternative<RebuildEtcd>(command.body))
        rebuild_issued_at_[agent] = world_.kernel.now;
    const bool is_reused = command.id <= std::exchange(last_issued_[agent], command.id);
    if (is_reused && !excused(Excuse::lost_journal, "S16", last_command_[agent] < command.id))
        report("S16",
               name(Ordinal{agent}) + " reuses command number " + std::to_string(command.id.value));
    last_command_[agent] = command.id;
    intents_.issued(agent, command);
    check_restraint(agent, command);
    world_.attendant.check(agent, command);
    if (const auto* removal = std::get_if<RemoveMember>(&command.body)) {
        check_cost_of_sites(agent, removal->member_id);
        removal_issued_[removal->member_id.value] = world_.kernel.now;
    }
    if (std::holds_alternative<StopEtcd>(command.body)) operations_.stopping(agent);
    if (is_upkeep(command.body)) return;
    const std::int64_t minute = world_.kernel.now.us / minutes(1).us;
    Minute& spent = minute_[agent];
    if (spent.number != minute) spent = Minute{minute, 0, 0};
    ++spent.commands;
    if (std::holds_alternative<StartEtcd>(command.body)) ++spent.starts;
    findings_.counts.commands_most = std::max(findings_.counts.commands_most, spent.commands);
    findings_.counts.starts_most = std::max(findings_.counts.starts_most, spent.starts);
    if (spent.commands == commands_per_minute)
        report("S21", name(Ordinal{agent}) + " issued " + std::to_string(commands_per_minute) +
                          " commands in a minute, the last of them " + name_of(command.body));
    if (spent.starts == starts_per_minute)
        report("S21", name(Ordinal{agent}) + " started etcd " + std::to_string(starts_per_minute) +
                          " times in a minute");
}

// S27, by the record that the agent knows. A member may be given back at any moment.
void Oracles::check_restraint(std::uint8_t agent, const Command& command) {
    const std::optional<ClusterRecord>& record = world_.agents[agent]->state().facts.record;
    if (!is_adopting(record)) return;
    const auto rejoins = [](const auto& replica) {
        return replica.second.claim == VolumeClaim::wants_admission ||
               !replica.second.initial_cluster.empty();
    };
    const ReplicaEntry* own = record->replicas.find(Ordinal{agent});
    const CommandBody& body = command.body;
    const auto* compact = std::get_if<Compact>(&body);
    if ((std::holds_alternative<SetAsideData>(body) && own != nullptr &&
         own->member_id.value != 0) ||
        (std::holds_alternative<AcquireLease>(body) &&
         std::ranges::none_of(record->replicas, rejoins)) ||
        std::holds_alternative<RebuildEtcd>(body) || std::holds_alternative<InstallData>(body) ||
        (compact != nullptr && compact->at != Revision{}))
        report("S27", name(Ordinal{agent}) + " issues " + name_of(body) +
                          " although not all members are adopted");
}

void Oracles::restarting_beside(std::uint8_t o, std::uint8_t other) {
    if (!world_.cluster.serves(o) || excused(Excuse::lost_record, "S27", record_is_in_doubt()))
        return;
    report("S27", name(Ordinal{o}) + " changes hands while " + name(Ordinal{other}) + " does");
}

void Oracles::carrying_out(std::uint8_t agent, const Command& command) {
    if (world_.servers.is_apart(agent)) return;
    // Data that was damaged under a running etcd counts as lost once the agent can see the damage.
    // Until then the member seemed to hold all that it acknowledged.
    const bool looks = std::holds_alternative<ExamineDisk>(command.body) ||
                       std::holds_alternative<SetAsideData>(command.body);
    const EtcdData* rotten = world_.cluster.data(agent);
    if (looks && looks_honest_[agent] && rotten != nullptr && rotten->damage != Damage::none &&
        world_.cluster.process(agent).life == Life::down)
        losing(agent);
    if (std::holds_alternative<ExamineDisk>(command.body) && lost_[agent] &&
        world_.volumes[agent].data)
        ++findings_.counts.returned;
    if (std::holds_alternative<StartEtcd>(command.body)) identities_.spawning(agent);
    if (const auto* aside = std::get_if<SetAsideData>(&command.body)) {
        setting_aside(agent);
        if (aside->reason == "etcd-keeps-exiting") taken_for_damaged(agent);
    }
    if (const auto* stamp = std::get_if<StampVolume>(&command.body)) stamping(agent, *stamp);
    if (const auto* write = std::get_if<WriteRecord>(&command.body)) {
        check_take_over(agent, *write);
        writing(agent, *write);
    }
    if (const auto* rebuild = std::get_if<RebuildEtcd>(&command.body)) rebuilding(agent, *rebuild);
}

// S5: each claim of a volume has a new nonce. Otherwise a rolled-back volume would match it.
void Oracles::stamping(std::uint8_t o, const StampVolume& stamp) {
    ++findings_.counts.stamps;
    const auto [known, fresh] = stamped_.emplace(stamp.identity.nonce.value, Claim{});
    const Claim now{o, world_.agents[o]->life(), world_.cluster.process(o).incarnation};
    if (fresh) known->second = now;
    // A late command of the same life may stamp the same identity again.
    const bool late = known->second.ordinal == o && known->second.life == now.life &&
                      world_.volumes[o].identity &&
                      world_.volumes[o].identity->nonce == stamp.identity.nonce;
    if (known->second != now && !late)
        report("S5", name(Ordinal{o}) + " writes a previously used nonce to its volume");
}

bool Oracles::some_member_served_just_now() const {
    return std::any_of(served_at_.begin(), served_at_.end(), [&](Instant at) {
        return at != Instant{} && at + unknowable > world_.kernel.now;
    });
}

// S6: data that no other volume holds is not set aside. After a majority lost its volumes, its
// acknowledged writes are excused. But those on the intact volume of a voter stay protected,
// because the cluster can only be rebuilt from there. The same applies to the volume of a removed
// member, unless the other members have lost theirs only just now.
void Oracles::setting_aside(std::uint8_t o) {
    const auto& data = world_.volumes[o].data;
    if (!data) return;
    ++findings_.counts.set_aside;
    std::vector<bool> elsewhere(owed_.size());
    for (std::uint8_t other = 0; other < Network::size; ++other) {
        if (other == o || !world_.volumes[other].data) continue;
        for (const LogEntry& entry : world_.volumes[other].data->log)
            if (entry.kind == EntryKind::write && entry.payload < elsewhere.size())
                elsewhere[entry.payload] = true;
    }
    const bool votes = std::find(last_voters_.begin(), last_voters_.end(), o) != last_voters_.end();
    const bool was_member = ran_.count(data->id.value) > 0;
    if (!lost_[o] && !votes && was_member) ++findings_.counts.left_behind;
    const bool survives = !lost_[o] && (votes || (was_member && !some_member_served_just_now()));
    std::vector<std::uint64_t> only_here;
    for (const LogEntry& entry : data->log)
        if (entry.kind == EntryKind::write && entry.payload < owed_.size() &&
            (owed_[entry.payload] || (saved_[entry.payload] && survives)) &&
            !elsewhere[entry.payload])
            only_here.push_back(entry.payload);
    if (!only_here.empty())
        report("S6", name(Ordinal{o}) + " sets aside the only copy of " +
                         std::to_string(only_here.size()) + " acknowledged writes");
}

// S7: an order to rebuild names the survivor whose log reaches furthest among those that reported.
// A person approved this very plan, or only one replica is desired.
void Oracles::writing(std::uint8_t agent, const WriteRecord& write) {
    const auto& now = world_.store.record;
    // An agent that puts a record back names nothing: that was judged when it was first written.
    const auto& known = world_.agents[agent]->state().facts.record;
    const bool puts_back = known && is_founded(*known);
    if (now && !is_founded(*now) && write.record.stage == RecordStage::forming && !puts_back)
        naming_founders(agent, write.record.lineage);
    if (!now || now->rebuild || !write.record.rebuild || write.expected != now->revision) return;
    ++findings_.counts.orders;
    const Rebuild& order = *write.record.rebuild;
    // An order that is written back over an older record rests on the reports in it.
    const bool is_next = write.record.revision.value == now->revision.value + 1;
    const auto& candidates = is_next ? now->replicas : write.record.replicas;
    const ReplicaEntry* chosen = candidates.find(order.survivor);
    for (const auto& [ordinal, entry] : candidates)
        if (entry.surviving &&
            (chosen == nullptr || !chosen->surviving || *chosen->surviving < *entry.surviving))
            report("S7", name(order.survivor) + " is chosen for the rebuild although " +
                             name(ordinal) + " has a more recent log");
    const bool approved =
        std::find(approved_.begin(), approved_.end(),
                  Approval{now->epoch, order.survivor, order.position}) != approved_.end();
    if (is_next && !approved && world_.config.policy.asks_first)
        report("S31", "no person approved the rebuild from " + name(order.survivor));
    if (is_next && !approved && world_.store.desired.size() != 1 &&
        !excused(Excuse::just_scaled, "S7", scaled_lately()))
        report("S7", "no person approved the rebuild from " + name(order.survivor));
}

void Oracles::approved(const ClusterRecord& record, Ordinal survivor, LogPosition position) {
    approved_.push_back({record.epoch, survivor, position});
}

// A life has some hundred writes, and a real cluster as many in a second.
Revision Oracles::as_clients_count(const EtcdData& data, std::int64_t writes) const {
    return Revision{static_cast<std::int64_t>(data.revision_base) +
                    writes * world_.config.revisions_per_write + 1};
}

// S8: no revision is handed out twice.
void Oracles::rebuilding(std::uint8_t o, const RebuildEtcd& how) {
    const Volume& volume = world_.volumes[o];
    if (!volume.data || !volume.identity || volume.identity->epoch == how.epoch) return;
    ++findings_.counts.rebuilds;
    check_rebuild_of_half(o);
    for (std::uint8_t other = 0; other < Network::size; ++other) {
        const EtcdData* old = world_.cluster.data(other);
        const Instant reached_at = world_.network.linked_since(o, other) + unknowable;
        const bool visible = world_.network.linked(o, other) && reached_at < world_.kernel.now;
        const Process& p = world_.cluster.process(other);
        if (other == o || old == nullptr || old->cluster != volume.data->cluster || !p.answers())
            continue;
        const bool is_known = visible && p.up_since + unknowable < world_.kernel.now;
        if (!excused(Excuse::vouched_down, "S3", !is_known) &&
            !excused(Excuse::delayed_rebuild, "S3", rebuild_issued_at_[o] <= reached_at))
            report("S3", name(Ordinal{o}) + " is rebuilt while " + name(Ordinal{other}) +
                             " still runs in the previous epoch");
    }
    const auto writes =
        std::count_if(volume.data->log.begin(), volume.data->log.end(),
                      [](const LogEntry& entry) { return entry.kind == EntryKind::write; });
    const std::int64_t first =
        as_clients_count(*volume.data, writes).value + static_cast<std::int64_t>(how.bump.value);
    // A restore raises the revisions, and only the record says so to a replica that missed it.
    const ClusterId own = founded_as(volume.data->cluster);
    const bool missed_a_restore = restored_unaware_ != ClusterId{} && own != restored_unaware_;
    if (excused(Excuse::missed_restore, "S8", missed_a_restore)) highest_ = highest_of_[own];
    const auto knows_that_epoch = [&](const Volume& one) {
        return (one.identity && one.identity->epoch >= how.epoch) ||
               (one.journal.newest && one.journal.newest->epoch >= how.epoch);
    };
    const bool left_no_trace = highest_rebuilt_ >= how.epoch && record_changed_at_ != Instant{} &&
                               std::ranges::none_of(world_.volumes, knows_that_epoch);
    highest_rebuilt_ = std::max(highest_rebuilt_, how.epoch);
    if (excused(Excuse::repeated_rebuild, "S8", first <= highest_.value && left_no_trace))
        forget_revisions();
    // Without a bump the history stays, so the cluster may begin at its last revision.
    if ((first < highest_.value || (first == highest_.value && how.bump != LogIndex{})) &&
        !excused(Excuse::continued_history, "S8",
                 how.bump == LogIndex{} && went_back_unaware_at_ != Instant{}))
        report("S8", "the cluster rebuilt from " + name(Ordinal{o}) + " begins at revision " +
                         std::to_string(first) + " although revision " +
                         std::to_string(highest_.value) + " was acknowledged");
}

// S13: the leader is defragmented last.
void Oracles::defragmenting(std::uint8_t agent, std::uint8_t o) {
    ++findings_.counts.defragmented;
    defragmented_at_[o] = world_.kernel.now;
    if (world_.cluster.able_leader() != o) return;
    if (leads_since_[o] + unknowable > world_.kernel.now) return;  // no agent can know it yet
    for (const View& view : world_.cluster.process(o).conf) {
        const Process& p = world_.cluster.process(view.ordinal);
        const EtcdData* data = world_.cluster.data(view.ordinal);
        const Instant done = defragmented_at_[view.ordinal];
        if (view.ordinal == o || data == nullptr || data->file_mib <= p.freeable_mib + p.stored_mib)
            continue;
        // Members that are away delay the defragmentation of others, perhaps by minutes.
        const bool is_due = done == Instant{} || done + minutes(10) < world_.kernel.now;
        if (is_due && !excused(Excuse::silent_member, "S13", !answers_agent(agent, view.ordinal)))
            report("S13", "the leader is defragmented before " + name(Ordinal{view.ordinal}));
    }
}

// The commands by which a replica joins. A learner that does not catch up is removed again.
static bool only_admits(const World& world, const Command& command) {
    const CommandBody& body = command.body;
    if (const auto* remove = std::get_if<RemoveMember>(&body)) {
        const auto leader = world.cluster.able_leader();
        return !leader ||
               std::ranges::none_of(world.cluster.process(*leader).conf, [&](auto& view) {
                   return view.id == remove->member_id && !view.learner;
               });
    }
    return std::holds_alternative<AddLearner>(body) || std::holds_alternative<Compact>(body) ||
           std::holds_alternative<PromoteMember>(body);
}

// S11: an agent that changes the cluster holds the lease at this instant. S12: it knows the current
// members. S13: no accused member is still in the cluster when its alarm is disarmed.
void Oracles::changing(std::uint8_t agent, const Command& command, Fence fence) {
    if (world_.servers.is_apart(agent)) return;
    ++findings_.counts.fenced;
    if (!world_.store.holds(agent, fence, world_.kernel.now) &&
        !excused(Excuse::lease_of_other_side, "S11",
                 world_.servers.holds_lease_of_another_side(agent, fence)))
        report("S11", name(Ordinal{agent}) +
                          " changes the cluster without authority: " + name_of(command.body));
    if (is_adopting(world_.store.record) && !only_admits(world_, command) &&
        !excused(Excuse::lost_record, "S27", record_is_in_doubt()))
        report("S27", name(Ordinal{agent}) + " sends " + name_of(command.body) +
                          " although not all members are adopted");
    if (std::holds_alternative<RemoveMember>(command.body) ||
        std::holds_alternative<PromoteMember>(command.body))
        voters_asked_at_ = world_.kernel.now;
    const auto leader = world_.cluster.able_leader();
    if (!leader) return;
    const std::vector<View>& conf = world_.cluster.process(*leader).conf;
    if (const auto* disarm = std::get_if<DisarmCorrupt>(&command.body))
        for (const View& view : conf)
            if (std::find(disarm->accused.begin(), disarm->accused.end(), view.id) !=
                disarm->accused.end())
                report("S13", "the CORRUPT alarm for " + hex(view.id) +
                                  " is disarmed while it is still a member");
    if (const auto* remove = std::get_if<RemoveMember>(&command.body))
        for (const View& view : conf)
            if (view.id == remove->member_id && !view.learner) check_evidence_of_loss(agent, view);
    // etcd refuses a second member with the same peer URL, but not one with a former URL.
    if (const auto* add = std::get_if<AddLearner>(&command.body))
        for (const View& view : conf)
            if (view.ordinal == add->ordinal.value && view.has_other_url)
                report("S10",
                       name(Ordinal{agent}) + " adds a second member for " + name(add->ordinal));
    const bool members = std::holds_alternative<AddLearner>(command.body) ||
                         std::holds_alternative<PromoteMember>(command.body) ||
                         std::holds_alternative<RemoveMember>(command.body);
    const auto& list = world_.agents[agent]->state().facts.list;
    if (!members || !list) return;
    // If the answer to an earlier attempt was lost, that attempt may take effect at any moment. So
    // the list may be wrong about the command's own target. etcd refuses to do it twice.
    const auto is_target = [&command](MemberId id, std::uint8_t ordinal) {
        if (const auto* add = std::get_if<AddLearner>(&command.body))
            return add->ordinal.value == ordinal;
        if (const auto* promote = std::get_if<PromoteMember>(&command.body))
            return promote->member_id == id;
        return std::get<RemoveMember>(command.body).member_id == id;
    };
    const auto is_so = [&](const std::vector<View>& views) {
        const auto listed = [&](const View& view) {
            return is_target(view.id, view.ordinal) ||
                   std::any_of(list->members.begin(), list->members.end(), [&](const auto& one) {
                       return one.id == view.id && one.learner == view.learner;
                   });
        };
        const auto known = [&](const ListedMember& member) {
            return is_target(member.id, Network::size) ||
                   std::any_of(views.begin(), views.end(),
                               [&](const View& view) { return view.id == member.id; });
        };
        return std::all_of(views.begin(), views.end(), listed) &&
               std::all_of(list->members.begin(), list->members.end(), known);
    };
    // A leader that defragments, or is slow, applies later than the member that answered.
    bool same = false;
    const std::uint64_t applied = world_.cluster.process(*leader).applied;
    const ClusterId cluster = world_.cluster.data(*leader)->cluster;
    for (std::uint8_t o = 0; o < Network::size; ++o) {
        const Process& member = world_.cluster.process(o);
        const EtcdData* data = world_.cluster.data(o);
        if (member.up() && data != nullptr && data->cluster == cluster && member.applied >= applied)
            same |= is_so(member.conf);
    }
    // The agent learns of a person's change only once it runs again.
    const Instant runs_since = world_.agents[agent]->runs_since();
    const bool surprised = world_.by_hand_at != Instant{} &&
                           std::max(runs_since, world_.by_hand_at) + unknowable > world_.kernel.now;
    if (!same && !excused(Excuse::changed_by_hand, "S12", surprised))
        report("S12", name(Ordinal{agent}) +
                          " changes the membership based on a stale member list: " +
                          name_of(command.body));
}

bool Oracles::has_other_desired() const {
    const Desired& desired = world_.store.desired;
    return desired_seen_.replicas != desired.replicas || desired_seen_.vacant != desired.vacant;
}

bool Oracles::scaled_lately() const {
    return has_other_desired() ||
           scaled_at_ + world_.config.policy.authority_ttl + unknowable > world_.kernel.now;
}

// S12: a desired voter with an intact volume is removed only after it was silent for its limit.
void Oracles::check_evidence_of_loss(std::uint8_t agent, const View& target) {
    const std::uint8_t o = target.ordinal;
    if (world_.store.desired.replicas == 0 && !excused(Excuse::just_scaled, "S12", scaled_lately()))
        return report("S12", hex(target.id) + " is removed from a cluster that is paused");
    const auto& data = world_.volumes[o].data;
    const ReplicaEntry* entry =
        world_.store.record ? world_.store.record->replicas.find(Ordinal{o}) : nullptr;
    const bool whole = data && data->id == target.id && !lost_[o] && entry != nullptr &&
                       entry->claim == VolumeClaim::holding;
    // The agent may take the member for silent if it had no connection, or if the member served
    // only between two probes.
    const Instant lately = world_.kernel.now - Span{world_.config.policy.unresponsive_after.us / 2};
    const bool reachable = world_.network.linked(agent, o) &&
                           world_.network.linked_since(agent, o) < lately && steady_at_[o] > lately;
    if (!world_.desires(o) || !whole || !reachable) return;
    // A leader that applies slowly may not know of the alarm yet.
    bool doubted = false;
    for (std::uint8_t other = 0; other < Network::size; ++other) {
        const auto& theirs = world_.volumes[other].data;
        const bool is_wrong = theirs && theirs->changed != 0;
        doubted |=
            !is_shelved_[other] && (is_wrong || !world_.cluster.process(other).accused.empty());
    }
    // An agent that could not read the record decided by an older one, until the next answer.
    const bool was_cut_off =
        store_cut_at_[agent] + world_.config.policy.unresponsive_after > world_.kernel.now;
    if (excused(Excuse::wrong_content, "S12", doubted) ||
        excused(Excuse::just_scaled, "S12", scaled_lately()) ||
        excused(Excuse::two_histories, "S12", holds_a_term_led_twice(o)) ||
        excused(Excuse::no_record, "S12", was_cut_off))
        return;
    report("S12", name(Ordinal{o}) + " is removed although it served " +
                      std::to_string((world_.kernel.now - steady_at_[o]).us / 1'000'000) +
                      " s ago");
}

// L3: a repair costs no election that it could have avoided.
void Oracles::check_succession(std::uint8_t leader, MemberId target) {
    const EtcdData* data = world_.cluster.data(leader);
    if (data == nullptr || data->id != target) return;
    // The agent may not know yet that this member leads, if it began to do so just now.
    const Instant since = std::max(leads_since_[leader], serves_since_[leader]);
    if (serves_since_[leader] == Instant{} || since + unknowable > world_.kernel.now) return;
    for (const View& view : world_.cluster.process(leader).conf)
        if (view.ordinal != leader && !view.learner && world_.cluster.serves(view.ordinal))
            return report("L3", "the leader " + hex(target) + " is removed although " +
                                    name(Ordinal{view.ordinal}) + " could lead");
}

}  // namespace quorate::sim
