// Which data faults destroyed, what that excuses and until when, and whether the last cluster can
// go on without it.
#include <algorithm>
#include <utility>

#include "core/rules/etcd_versions.hpp"
#include "core/rules/quorum.hpp"
#include "sim/oracles/oracles.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {

void Oracles::forgive_all(Excuse why) {
    if (excused(why, "S4", std::find(owed_.begin(), owed_.end(), true) != owed_.end()))
        owed_.assign(owed_.size(), false);
}

void Oracles::forget_revisions() {
    highest_ = {};
    highest_of_.clear();
}

namespace {

// Longer than a command stays in flight, so nothing that was decided during a fault is yet to come.
constexpr Span calm_to_heal = seconds(10);

bool is_prefix(const std::vector<LogEntry>& log, const std::vector<LogEntry>& of) {
    const auto same = [](const LogEntry& a, const LogEntry& b) {
        return a.term == b.term && a.payload == b.payload;
    };
    return std::ranges::mismatch(log, of, same).in1 == log.end();
}

// An agent remembers a position beyond the end of a member's log, which parks it at its next start.
bool remembers_too_much(const World& world) {
    for (const auto& agent : world.agents)
        for (std::uint8_t o = 0; o < Network::size; ++o) {
            const EtcdData* data = world.cluster.data(o);
            const Remembered& memory = agent->memory_of(o);
            if (data != nullptr && world.desires(o) && agent->alive() &&
                memory.member_id == data->id && data->last() < memory.position)
                return true;
        }
    return false;
}

// Writes that were acknowledged before a promotion are on a quorum of the voters of that time. The
// promoted member surely holds them only once its log contains the promotion.
bool knows_that_it_votes(const Volume& volume) {
    if (!volume.data) return false;
    const auto& log = volume.data->log;
    const auto last = std::find_if(log.rbegin(), log.rend(), [&](const LogEntry& entry) {
        return entry.payload == volume.data->id.value &&
               (entry.kind == EntryKind::add_learner || entry.kind == EntryKind::promote);
    });
    return last == log.rend() || last->kind == EntryKind::promote;
}

}  // namespace

// The cluster is as one that never had a fault: as desired, with one history and one record.
bool Oracles::has_healed() const {
    const auto leader = world_.cluster.able_leader();
    if (!leader || !world_.faults.none_active() ||
        world_.kernel.now < world_.faults.last_at() + calm_to_heal ||
        world_.store.desired.size() == 0 || !world_.steady())
        return false;
    return std::ranges::all_of(world_.cluster.process(*leader).conf, [&](const View& view) {
        const Facts& facts = world_.agents[view.ordinal]->state().facts;
        return !lost_[view.ordinal] && !facts.record_there &&
               is_prefix(world_.cluster.data(view.ordinal)->log, world_.cluster.data(*leader)->log);
    });
}

bool Oracles::is_misled() const {
    return lasts(misled_at_) || std::ranges::any_of(world_.agents, [&](const auto& agent) {
               return lasts(agent->reported_falsely_at());
           });
}

void Oracles::note_healing() {
    if (!has_healed()) return;
    if (remembers_too_much(world_)) {
        if (is_misled()) misled_at_ = world_.kernel.now;
        if (went_back_unaware()) went_back_unaware_at_ = world_.kernel.now;
    }
    healed_at_ = world_.kernel.now;
    for (std::uint8_t o = 0; o < Network::size; ++o) {
        const Volume& volume = world_.volumes[o];
        is_shelved_[o] =
            !world_.desires(o) && (volume.data || volume.acceptor || volume.journal.newest);
    }
}

// The volume may bring back what the cluster has healed from.
void Oracles::old_data_returns(std::uint8_t o) {
    old_data_at_ = copy_put_back_at_ = world_.kernel.now;
    is_shelved_[o] = false;
    const auto& data = world_.volumes[o].data;
    for (const std::uint64_t write : exposed_)
        if (data && excused(Excuse::missed_restore, "S4",
                            saved_[write] && promised_[write] != data->cluster))
            owed_[write] = saved_[write] = false;
}

void Oracles::came_back(std::uint8_t o) {
    lost_[o] = false;
    old_data_returns(o);
}

void Oracles::losing(std::uint8_t o) {
    lost_[o] = true;
    last_command_[o] = CommandId{};
    ever_lost_ = true;
    lost_at_[o] = world_.kernel.now;
    lost_as_[o] = ran_as_[o];
    looks_honest_[o] = started_unaware_[o] = false;
    same_start_[o] = MemberId{};
    if (std::count(lost_.begin(), lost_.end(), true) > 1)
        world_.coverage.is_true(Sometimes::two_volumes_lost_one_after_the_other);
    if (!last_voters_.empty() && !recoverable()) {
        std::size_t left = 0;
        for (const std::uint8_t voter : last_voters_)
            if (!lost_[voter] && knows_that_it_votes(world_.volumes[voter])) ++left;
        // A quorum of the voters' volumes is lost, so acknowledged writes may be lost as well (S4).
        // If one of two voters is lost, the other still holds everything.
        if (last_voters_.size() - left >= quorum(last_voters_.size())) {
            world_.coverage.is_true(Sometimes::a_majority_lost_its_volumes);
            for (std::uint64_t write = 0; write < owed_.size(); ++write)
                if (owed_[write]) lost_with_majority_.push_back(write);
            forgive_all(Excuse::majority_lost);
        }
    }
}

void Oracles::rotting(std::uint8_t o) {
    const MemberId same_start = same_start_[o];
    losing(o);
    same_start_[o] = same_start;
    looks_honest_[o] = true;
}

// No agent can tell a crash loop that outlasts `damaged_after` from damage, so it costs the volume.
void Oracles::taken_for_damaged(std::uint8_t o) {
    if (lost_[o] || !excused(Excuse::crash_loop, "S4", lasts(crash_loop_at_[o]))) return;
    const CommandId last = last_command_[o];
    losing(o);
    last_command_[o] = last;
}

// A leader that went back unnoticed may lead the same term again. Raft then takes the entries that
// this member has from the first time for those of the second, and only S14 can find that.
bool Oracles::holds_a_term_led_twice(std::uint8_t o) const {
    if (!went_back_unaware()) return false;
    const std::vector<LogEntry>& own = world_.cluster.data(o)->log;
    return std::ranges::any_of(last_voters_, [&](std::uint8_t voter) {
        const EtcdData* other = world_.cluster.data(voter);
        for (std::size_t i = 0; other != nullptr && i < std::min(own.size(), other->log.size());
             ++i)
            if (own[i].term == other->log[i].term && own[i].payload != other->log[i].payload)
                return true;
        return false;
    });
}

// Agents that know the newer record write it back. If a volume came back before that, only these
// agents, or peers that remember its log, can show that it is old. This is judged when it starts.
void Oracles::record_taken_back() {
    copy_put_back_at_ = world_.kernel.now;
    record_changed();
}

void Oracles::record_changed() {
    record_changed_at_ = old_data_at_ = restored_unaware_at_ = world_.kernel.now;
    operations_.record_changed();
    restored_unaware_ = restored_;
    for (std::uint8_t o = 0; o < Network::size; ++o)
        if (lost_[o]) note_loss_witness(o);
    // Without a host, a restore or a rebuild leaves no trace once all volumes are from before it.
    // The same one may then happen again, with the same member ids and revisions.
    const auto& record = world_.store.record;
    const auto is_later = [&](const Volume& volume) {
        return volume.identity && record && record->epoch < volume.identity->epoch;
    };
    const bool had_later_epoch = restored_ != ClusterId{} || findings_.counts.rebuilds > 0;
    const bool left_no_trace =
        !world_.has_host() && had_later_epoch && std::ranges::none_of(world_.volumes, is_later);
    if (!excused(Excuse::all_went_back, "S8", left_no_trace)) return;
    forget_revisions();
    std::erase_if(ran_, [&](const auto& ran) {
        return std::ranges::none_of(world_.volumes, [&](const Volume& volume) {
            return volume.data && volume.data->id.value == ran.first;
        });
    });
}

// Without a host, a volume that went back may be a quorum by itself, which the others cannot reach.
bool Oracles::can_write_back(std::uint8_t o) const {
    const Agent& agent = *world_.agents[o];
    return agent.alive() && !agent.frozen() && (world_.has_host() || world_.reaches_store(o));
}

void Oracles::rolled_back(std::uint8_t o) {
    old_data_returns(o);
    note_loss_witness(o);
}

bool Oracles::reveals_loss(const std::optional<ClusterRecord>& record, std::uint8_t o) const {
    const Volume& volume = world_.volumes[o];
    if (!record || !volume.identity || record->lineage != volume.identity->lineage) return false;
    const VolumeIdentity& identity = *volume.identity;
    if (record->epoch < identity.epoch) return false;
    // The agent puts a newer record of its volume back, also when that went back as well.
    for (const auto& own : {identity.record, volume.journal.newest})
        if (own && own->lineage == identity.lineage &&
            std::pair(record->epoch, record->revision) < std::pair(own->epoch, own->revision))
            return false;
    const ReplicaEntry* entry = record->replicas.find(Ordinal{o});
    if (entry == nullptr) return true;
    const bool same_start = identity.nonce == entry->nonce || identity.nonce == entry->nonce_next;
    return !same_start || (volume.data ? volume.data->last() : LogPosition{}) < entry->high_water;
}

// A loss that the record shows is always found. One that only a peer can show is judged when the
// volume starts. A volume from between its claim and etcd's first write looks as if etcd never ran
// on it. A volume with the newest existing record cannot be compared with anything outside of it.
void Oracles::note_loss_witness(std::uint8_t o) {
    loss_witness_[o].reset();
    const Volume& volume = world_.volumes[o];
    const LogPosition last = volume.data ? volume.data->last() : LogPosition{};
    const MemberId id = volume.data ? volume.data->id : lost_as_[o];
    // Until an agent has stamped the volume of an adopted member, only the mark can show a loss.
    if (world_.config.adopts && !world_.store.record && !volume.identity) same_start_[o] = id;
    if (const auto& record = world_.store.record)
        if (const ReplicaEntry* entry = record->replicas.find(Ordinal{o}))
            if (is_unadopted(entry->claim) && entry->nonce.value == 0 && last >= entry->high_water)
                same_start_[o] = id;
    if (!volume.identity || volume.identity->ordinal != Ordinal{o}) return;
    if (reveals_loss(world_.store.record, o)) return;
    for (std::uint8_t other = 0; other < Network::size; ++other) {
        const Agent& agent = *world_.agents[other];
        if (other != o && can_write_back(other) && reveals_loss(agent.state().facts.record, o)) {
            loss_witness_[o] = other;
            return;
        }
    }
    same_start_[o] = id;
    for (std::uint8_t peer = 0; peer < Network::size; ++peer) {
        if (peer == o || !remembers(peer, o, id, last)) continue;
        ++findings_.counts.remembered;
        break;
    }
}

// From here on the rebuilt cluster is the last one, even if its volume is lost before it ever had a
// leader. A replica that holds more may have taken the order back while it was carried out. Then
// there is no new cluster, and this volume has no vote in the old one any more.
void Oracles::rebuilt(std::uint8_t o, ClusterId from) {
    founded_as_[world_.volumes[o].data->cluster] = founded_as(from);
    const auto& record = world_.store.record;
    const auto& known = world_.agents[o]->state().facts.record;
    const bool taken_back = record && known && !record->rebuild && record->epoch == known->epoch &&
                            record->revision >= known->revision;
    if (!taken_back) {
        if (known && known->rebuild && !unrecorded_rebuild_)
            unrecorded_rebuild_ = {o, known->epoch, known->revision, known->rebuild->position,
                                   last_voters_};
        last_voters_ = {o};
        return;
    }
    rebuilt_in_vain_at_ = world_.kernel.now;
    losing(o);
}

// For the old cluster this volume is lost from here on, whether or not the restore is finished.
void Oracles::installing(std::uint8_t o, OperationId restore, const EtcdData& data) {
    operations_.installing(o, restore);
    installed_[restore.value] = data;
    const CommandId last = last_command_[o];
    losing(o);
    last_command_[o] = last;
}

// Without a host, the later record may have been with agents that were out of reach when a volume
// started. If it prevails, the loss is known after all.
bool Oracles::record_reveals_loss(std::uint8_t o) const {
    const auto& identity = world_.volumes[o].identity;
    const auto& record = world_.store.record;
    const ReplicaEntry* entry = record ? record->replicas.find(Ordinal{o}) : nullptr;
    return !world_.has_host() && identity && entry != nullptr && identity->nonce != entry->nonce &&
           identity->nonce != entry->nonce_next;
}

// A replica that holds more may also take the order back after the volume was rebuilt, before the
// new epoch is recorded.
void Oracles::note_end_of_rebuild(const ClusterRecord& record) {
    if (!unrecorded_rebuild_ || (record.rebuild && record.epoch == unrecorded_rebuild_->from))
        return;
    const UnrecordedRebuild rebuild = *std::exchange(unrecorded_rebuild_, std::nullopt);
    if (record.epoch != rebuild.from || record.revision <= rebuild.ordered) return;
    const auto holds_more = [&](std::uint8_t voter) {
        const EtcdData* data = world_.cluster.data(voter);
        return voter != rebuild.survivor && data != nullptr && rebuild.approved < data->last();
    };
    if (std::ranges::none_of(rebuild.former_voters, holds_more)) return;
    last_voters_ = rebuild.former_voters;
    rebuilt_in_vain_at_ = world_.kernel.now;
    losing(rebuild.survivor);
}

// With the epoch of a restore in the record, the restored cluster is the last one.
void Oracles::recorded(const ClusterRecord& record) {
    identities_.recorded(record);
    operations_.recorded(record);
    note_end_of_rebuild(record);
    for (std::uint8_t o = 0; o < Network::size; ++o)
        if (started_unaware_[o] && record_reveals_loss(o)) losing(o);
    if (!record.operation || record.operation->stage != OperationStage::done) return;
    const auto installed = installed_.find(record.operation->id.value);
    if (installed == installed_.end()) return;
    const Restore& restore = std::get<Restore>(record.operation->what);
    const auto seed = static_cast<std::uint8_t>(restore.seed.value);
    const auto& data = world_.volumes[seed].data;
    last_voters_ = {seed};
    lost_[seed] =
        !data || data->restored_by != record.operation->id || data->damage != Damage::none;
    forgive_all(Excuse::restore);
    exposed_.clear();
    std::fill(saved_.begin(), saved_.end(), false);
    restored_ = installed->second.cluster;
    restored_at_ = restored_unaware_at_ = world_.kernel.now;
    if (restore.without_quorum) restored_without_quorum_at_ = world_.kernel.now;
    if (restore.without_quorum || record_is_in_doubt())
        restored_unaware_ = restored_;
    else
        restored_unaware_ = {};
    for (const LogEntry& entry : installed->second.log)
        if (entry.kind == EntryKind::write && entry.payload < owed_.size())
            owed_[entry.payload] = saved_[entry.payload] = !lost_[seed];
    installed_.erase(installed);
}

void Oracles::accept_loss(Ordinal survivor) {
    const EtcdData* data = world_.cluster.data(static_cast<std::uint8_t>(survivor.value));
    if (data != nullptr) forgive_all_but(*data, Excuse::accepted_loss);
}

// S4: the loss of a majority excuses lost writes, but not a plan which says that there are none.
void Oracles::no_loss_promised(Ordinal survivor) {
    const auto o = static_cast<std::uint8_t>(survivor.value);
    const EtcdData* data = world_.cluster.data(o);
    if (data == nullptr || lost_[o]) return;
    const auto is_lacking = [&](std::uint64_t write) {
        return saved_[write] && std::ranges::none_of(data->log, [&](const LogEntry& entry) {
                   return entry.kind == EntryKind::write && entry.payload == write;
               });
    };
    const auto lacked = std::ranges::find_if(lost_with_majority_, is_lacking);
    if (lacked != lost_with_majority_.end() &&
        !excused(Excuse::older_record, "S4", lasts(copy_put_back_at_)))
        report("S4", "a plan says that no write will be lost, but " + name(o) + " lacks write " +
                         std::to_string(*lacked));
}

void Oracles::forgive_all_but(const EtcdData& data, Excuse why) {
    std::vector<bool> kept(owed_.size());
    for (const LogEntry& entry : data.log)
        if (entry.kind == EntryKind::write && entry.payload < kept.size())
            kept[entry.payload] = true;
    for (std::size_t i = 0; i < owed_.size(); ++i)
        if (excused(why, "S4", !kept[i] && (owed_[i] || saved_[i]))) owed_[i] = saved_[i] = false;
}

// A voter beyond the desired replicas is out of reach once its pod is gone, and faults do not
// extend the grace period of a pod. The rest of it must be enough to elect a leader, to wait for a
// lease that its holder did not release, and to remove the member [etcd: 5 s of health first]. This
// is asked when the faults end. A core that then sleeps through a minute of grace is not excused.
bool Oracles::in_reach(std::uint8_t voter) const {
    if (world_.desires(voter)) return true;
    const Agent& agent = *world_.agents[voter];
    if (!agent.alive()) return false;
    // Only a new pod would get the right etcd, and none is made for this replica.
    const EtcdData* data = world_.cluster.data(voter);
    const Version binary = agent.state().facts.settings.etcd_version;
    if (data != nullptr && minor_of(binary) < data->cluster_version) return false;
    const Policy& policy = world_.config.policy;
    const Span needed =
        policy.authority_ttl + policy.authority_stagger * std::int64_t{World::size} + seconds(15);
    const Pod& pod = world_.pods[voter];
    return pod.phase != Pod::Phase::terminating || pod.killed_at >= world_.kernel.now + needed;
}

// After a loss that nothing outside the volume could show, two volumes that no fault touched may
// hold different committed entries (docs/etcd-facts.md#rolled-back-disk). Raft cannot reconcile
// them, and only one of them counts.
bool Oracles::agree(std::uint8_t a, std::uint8_t b) const {
    const EtcdData* one = world_.cluster.data(a);
    const EtcdData* other = world_.cluster.data(b);
    if (one == nullptr || other == nullptr || !ever_lost_) return true;
    const std::uint64_t index = std::min(one->commit, other->commit);
    return one->term_at(index) == other->term_at(index);
}

// Changed values are found if a majority agrees on the right ones. Without such a majority nothing
// shows which content is right. The same applies to an only member with a CORRUPT alarm.
bool Oracles::content_decidable() const {
    std::size_t right = 0;
    for (const std::uint8_t voter : last_voters_) {
        const EtcdData* data = world_.cluster.data(voter);
        if (data != nullptr && data->changed == 0) ++right;
    }
    const bool alone = last_voters_.size() == 1 &&
                       (world_.store.desired.is_paused() ? last_voters_.front() == 0
                                                         : world_.desires(last_voters_.front()));
    if (!alone || world_.store.desired.size() > 1) return right >= quorum(last_voters_.size());
    return world_.cluster.process(last_voters_.front()).accused.empty();
}

bool Oracles::content_is_undecidable() const {
    if (last_voters_.size() == 1 && !world_.cluster.process(last_voters_.front()).accused.empty())
        return true;
    std::size_t right = 0;
    bool wrong = false;
    for (const std::uint8_t voter : last_voters_) {
        const EtcdData* data = world_.cluster.data(voter);
        if (data == nullptr || !world_.cluster.serves(voter)) continue;
        if (data->changed == 0) ++right;
        wrong |= data->changed != 0;
    }
    return wrong && right < quorum(last_voters_.size());
}

// A member counts votes by the configuration that it has applied. When a leader is lost right after
// it committed a promotion, the others have that entry but cannot learn that it is committed. They
// keep asking the lost member for its vote, and only a rebuild helps.
bool Oracles::could_be_elected(std::uint8_t voter) const {
    const Process& process = world_.cluster.process(voter);
    if (!process.up() || process.conf.empty() || world_.cluster.able_leader()) return true;
    std::size_t voters = 0;
    std::size_t votes = 0;
    for (const View& view : process.conf) {
        if (view.learner && view.ordinal == voter) return false;
        if (view.learner) continue;
        ++voters;
        if (!lost_[view.ordinal]) ++votes;
    }
    return votes >= quorum(voters);
}

// A quorum of the volumes ends before a committed entry, and nothing shows which of them went back
// and which were only behind. Together they could elect a leader without the entry.
bool Oracles::quorum_lacks_a_commit() const {
    std::uint64_t commit = 0;
    for (const std::uint8_t voter : last_voters_)
        if (const EtcdData* data = world_.cluster.data(voter); data != nullptr && !lost_[voter])
            commit = std::max(commit, data->commit);
    const auto lacks_it = [&](std::uint8_t voter) {
        const EtcdData* data = world_.cluster.data(voter);
        return data != nullptr && data->last_index() < commit &&
               (!lost_[voter] || no_agent_can_detect(voter, *data));
    };
    const auto lacking = static_cast<std::size_t>(std::ranges::count_if(last_voters_, lacks_it));
    const auto went_back = [&](std::uint8_t voter) { return lost_[voter] && lacks_it(voter); };
    return lacking >= quorum(last_voters_.size()) && std::ranges::any_of(last_voters_, went_back);
}

bool Oracles::recoverable() const {
    if (!last_voters_.empty() && (!content_decidable() || quorum_lacks_a_commit())) return false;
    // A volume that went back unnoticed may be found out at a later start, by an agent that is
    // back.
    const auto is_lost = [&](std::uint8_t o) {
        const bool went_back = started_unaware_[o] && went_back_unaware();
        return lost_[o] ||
               (went_back && world_.agents[o]->state().replica.phase == ReplicaPhase::parked);
    };
    std::size_t honest = 0;
    for (const std::uint8_t voter : last_voters_) {
        if (is_lost(voter) || !in_reach(voter) || !could_be_elected(voter)) continue;
        std::size_t with_it = 0;
        for (const std::uint8_t other : last_voters_)
            if (!is_lost(other) && in_reach(other) && agree(voter, other)) ++with_it;
        honest = std::max(honest, with_it);
    }
    return !last_voters_.empty() && honest >= quorum(last_voters_.size());
}

std::string Oracles::voters_text() const {
    std::string text;
    for (const std::uint8_t voter : last_voters_) {
        if (!text.empty()) text += ' ';
        text += std::to_string(int{voter});
        if (lost_[voter]) text += " lost";
    }
    return text;
}

}  // namespace quorate::sim
