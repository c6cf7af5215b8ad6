#include "sim/world/cluster.hpp"

#include <algorithm>

#include "core/rules/etcd_versions.hpp"

namespace quorate::sim {
namespace {

constexpr Span health_interval = seconds(5);  // etcd's HealthInterval

std::size_t quorum_of(std::size_t voters) { return voters / 2 + 1; }

MemberId member_id(const std::string& token, std::uint8_t ordinal) {
    return MemberId{mix(mix_text(1, token), ordinal) | 1};
}

Refused refused(Refusal why, const char* text) { return {why, text}; }

std::string other_peer_url(std::uint8_t ordinal) {
    return "http://replica-" + std::to_string(int{ordinal}) + ".example:2380";
}

std::vector<std::uint8_t> ordinals_in(const std::string& initial_cluster) {
    std::vector<std::uint8_t> ordinals;
    std::size_t begin = 0;
    while (begin < initial_cluster.size()) {
        const std::size_t end = std::min(initial_cluster.find(',', begin), initial_cluster.size());
        const std::size_t equals = initial_cluster.find('=', begin);
        if (equals < end)
            if (auto o = Cluster::ordinal_of(initial_cluster.substr(equals + 1, end - equals - 1)))
                ordinals.push_back(*o);
        begin = end + 1;
    }
    std::sort(ordinals.begin(), ordinals.end());
    return ordinals;
}

bool defragments_first(const Process& p) {
    return std::ranges::any_of(p.start.flags, [](const std::string& flag) {
        return flag.find("bootstrap-defrag") != std::string::npos;
    });
}

}  // namespace

Cluster::Cluster(Kernel& kernel, Network& network, std::array<Volume, Network::size>& volumes,
                 EtcdWatcher& watcher, Version version)
    : Footing(kernel, network, volumes, watcher) {
    binaries_.fill(version);
}

std::string Cluster::peer_url(std::uint8_t ordinal) {
    return "http://replica-" + std::to_string(int{ordinal}) + ":2380";
}

std::optional<std::uint8_t> Cluster::ordinal_of(const std::string& url) {
    for (std::uint8_t o = 0; o < size; ++o)
        if (url == peer_url(o) || url == other_peer_url(o)) return o;
    return std::nullopt;
}

void Cluster::start(std::uint8_t o, const StartEtcd& how, const EtcdFlags& flags, Version version) {
    wake();
    Process& p = at(o);
    const std::uint64_t incarnation = p.incarnation + 1;
    p = Process{};
    p.incarnation = incarnation;
    p.life = Life::booting;
    p.version = version;
    p.start = how;
    p.flags = flags;
    if (flags.is_mute) return;
    Happening boot;
    boot.kind = Kind::etcd_boot;
    boot.target = o;
    boot.guard = incarnation;
    const Span usual =
        kernel_.streams.between(o, Purpose::boot, milliseconds(150), milliseconds(600));
    const bool defragments = defragments_first(p);
    if (defragments && surroundings_[o].defrag_takes != Span{})
        watcher_.suffered(Fault::slow_defrag);
    kernel_.schedule(usual + slow_[o] + (defragments ? surroundings_[o].defrag_takes : Span{}),
                     boot);
}

void Cluster::boot(std::uint8_t o) {
    wake();
    if (const auto why = cannot_begin(o)) return end(o, *why);
    EtcdData left;  // a database without its log
    const Damage damage = volumes_[o].data ? disk(o).damage : Damage::none;
    if (damage == Damage::wal_lost || damage == Damage::restore_killed) {
        left = std::move(disk(o));
        volumes_[o].data.reset();
    }
    if (volumes_[o].data) {
        watcher_.starting(o, disk(o));
        if (const auto why = cannot_open(o)) return end(o, *why);
        return may_run(o) ? come_up(o) : end(o, ExitClass::older_binary);
    }
    const bool made = at(o).start.founding ? found(o) : join(o);
    if (!made) return;
    disk(o).kept = std::move(left.kept);
    disk(o).kept_index = left.kept_index;
    disk(o).changed = left.changed;
    come_up(o);
}

// No WAL, state new: etcd exits if a peer knows this id as started (docs/etcd-facts.md#start).
bool Cluster::found(std::uint8_t o) {
    const StartEtcd& how = at(o).start;
    const MemberId self = member_id(how.token, o);
    const std::vector<std::uint8_t> founders = ordinals_in(how.initial_cluster);
    for (const std::uint8_t peer : founders) {
        if (peer == o || !at(peer).up() || !network_.linked(o, peer)) continue;
        const View* known = find(at(peer), self);
        if (known != nullptr && known->started) {
            end(o, ExitClass::already_bootstrapped);
            return false;
        }
    }
    EtcdData d;
    d.id = self;
    std::vector<std::pair<MemberId, std::uint8_t>> ids;
    for (const std::uint8_t founder : founders)
        ids.emplace_back(member_id(how.token, founder), founder);
    std::sort(ids.begin(), ids.end());
    std::uint64_t cluster = 2;
    for (const auto& [id, founder] : ids) {
        cluster = mix(cluster, id.value);
        d.log.push_back({1, 0, id.value, EntryKind::add_voter, founder});
    }
    d.cluster = ClusterId{cluster};
    d.term = 1;
    d.commit = d.log.size();
    volumes_[o].data = std::move(d);
    watcher_.founding(o, disk(o));
    watcher_.starting(o, disk(o));
    return true;
}

// No WAL, state existing: the members in the first peer's answer must be those of the flag.
bool Cluster::join(std::uint8_t o) {
    const std::vector<std::uint8_t> configured = ordinals_in(at(o).start.initial_cluster);
    for (const std::uint8_t peer : configured) {
        if (peer == o || !at(peer).up() || !network_.linked(o, peer) || !volumes_[peer].data)
            continue;
        const std::vector<View>& conf = at(peer).conf;
        if (conf.empty()) continue;
        // A peer that was reported to serve has applied all that was committed then. Here a probe
        // reports at once, while the read behind it still waits: such a peer is skipped.
        if (at(peer).applied < at(peer).read_up_to) continue;
        std::vector<std::uint8_t> listed;
        MemberId self;
        for (const View& view : conf) {
            listed.push_back(view.ordinal);
            if (view.ordinal == o) self = view.id;
        }
        std::sort(listed.begin(), listed.end());
        // isCompatibleWithCluster: etcd does not join a cluster that agreed on a newer release.
        const bool too_old = minor_of(at(o).version) < disk(peer).cluster_version;
        if (listed != configured || self.value == 0 || too_old) {
            end(o, ExitClass::not_admitted);
            return false;
        }
        EtcdData d;
        d.id = self;
        d.cluster = disk(peer).cluster;
        d.revision_base = disk(peer).revision_base;
        volumes_[o].data = std::move(d);
        watcher_.starting(o, disk(o));
        return true;
    }
    exit_after(o, seconds(10), ExitClass::peers_unreachable);
    return false;
}

void Cluster::come_up(std::uint8_t o) {
    Process& p = at(o);
    ++topology_;
    p.life = Life::up;
    p.up_since = kernel_.now;
    reset_timeout(o);
    for (const std::uint64_t write : disk(o).kept)
        take_write(o, write);
    Happening first;
    first.kind = Kind::raft_tick;
    first.target = o;
    first.guard = p.incarnation;
    kernel_.schedule(
        Span{static_cast<std::int64_t>(kernel_.streams.below(o, Purpose::boot, 100'000))}, first);
    apply_entries(o, UINT64_MAX);
    if (p.up() && defragments_first(p)) disk(o).file_mib = p.freeable_mib + p.stored_mib;
    if (at(o).up() && !passes_initial_check(o)) end(o, ExitClass::data_inconsistent);
}

void Cluster::stop(std::uint8_t o) {
    Process& p = at(o);
    if (p.life == Life::down) return;
    // A leader moves leadership first [TransferLeadership]. Before `ready`, SIGTERM ends it at
    // once.
    if (p.up() && p.role == Role::leader)
        for (const View& view : p.conf)
            if (view.id != disk(o).id && !view.learner && at(view.ordinal).up()) {
                (void)move_leader(o, view.id);
                break;
            }
    exit_after(o, milliseconds(50), ExitClass::stopped);
}

void Cluster::exit_after(std::uint8_t o, Span wait, ExitClass why) {
    Happening exit;
    exit.kind = Kind::etcd_exit;
    exit.target = o;
    exit.guard = at(o).incarnation;
    exit.payload = static_cast<std::uint32_t>(why);
    kernel_.schedule(wait, exit);
}

void Cluster::end(std::uint8_t o, ExitClass why) {
    wake();
    Process& p = at(o);
    if (p.life == Life::down) return;
    ++topology_;
    const std::uint64_t incarnation = p.incarnation + 1;
    p = Process{};
    p.incarnation = incarnation;
    watcher_.exited(o, why);
}

void Cluster::surround(std::uint8_t o, const Surroundings& by) {
    wake();
    const bool was_slow = surroundings_[o].applies != 0;
    surroundings_[o] = by;
    if (by.defrag_takes == Span{} && at(o).busy) end_stall(o);
    if (was_slow && by.applies == 0 && at(o).up()) apply(o);
}

void Cluster::freeze(std::uint8_t o, bool frozen) {
    wake();
    ++topology_;
    at(o).frozen = frozen;
    if (frozen) return;
    at(o).up_since = kernel_.now;
    // It may have fallen behind before, and no new entry may come.
    if (at(o).up() && at(o).applied < disk(o).commit) apply(o);
}

bool Cluster::rebuild(std::uint8_t o, const RebuildEtcd& how) {
    wake();
    Volume& volume = volumes_[o];
    if (!volume.data || at(o).life != Life::down || !volume.identity) return false;
    if (volume.identity->epoch == how.epoch) return true;  // done before a crash
    EtcdData next = cluster_of_one(*volume.data, how.token, o);
    next.revision_base += how.bump.value;
    volume.set_aside.emplace_back("replaced-by-rebuild");
    volume.data = std::move(next);
    volume.identity->epoch = how.epoch;
    volume.identity->data_seen = true;
    volume.identity->high_water = LogPosition{};
    return true;
}

EtcdData Cluster::cluster_of_one(const EtcdData& source, const std::string& token, std::uint8_t o) {
    EtcdData next;
    next.id = member_id(token, o);
    next.cluster = ClusterId{mix(3, next.id.value)};
    next.term = 1;
    next.revision_base = source.revision_base;
    next.log.push_back({1, 0, next.id.value, EntryKind::add_voter, o});
    // A forced single member commits all that its log holds.
    for (const LogEntry& entry : source.log)
        if (entry.kind == EntryKind::write)
            next.log.push_back({1, 0, entry.payload, EntryKind::write, 0});
    next.commit = next.last_index();
    next.in_db = next.commit;
    next.cluster_version = source.cluster_version;
    next.served = source.served;
    return next;
}

std::optional<std::uint8_t> Cluster::leader_of(std::uint8_t o) const {
    const Process& p = processes_[o];
    if (p.leader.value == 0) return std::nullopt;
    if (p.role == Role::leader) return o;
    const View* view = find(p, p.leader);
    return view != nullptr ? std::optional(view->ordinal) : std::nullopt;
}

std::size_t Cluster::group_size(std::uint8_t leader) const {
    std::size_t group = 0;
    const Process& p = processes_[leader];
    const EtcdData& mine = *volumes_[leader].data;
    for (const View& view : p.conf) {
        if (view.learner) continue;
        for (std::uint8_t o = 0; o < size; ++o) {
            if (!runs_as(o, view.id, mine.cluster) || !network_.linked(leader, o)) continue;
            if (volumes_[o].data->term > mine.term) continue;
            ++group;
            break;  // one vote, even if several run with this id
        }
    }
    return group;
}

bool Cluster::able(std::uint8_t leader) const {
    const Process& p = processes_[leader];
    return p.up() && p.role == Role::leader && p.established &&
           group_size(leader) >= quorum_of(voters(p));
}

std::optional<std::uint8_t> Cluster::able_leader() const {
    for (std::uint8_t o = 0; o < size; ++o)
        if (able(o) && !is_apart_[o]) return o;
    return std::nullopt;
}

bool Cluster::serves(std::uint8_t o) const {
    const Process& p = processes_[o];
    if (!p.answers() || !volumes_[o].data) return false;
    const View* self = find(p, volumes_[o].data->id);
    if (self == nullptr || self->learner) return false;
    const auto leader = leader_of(o);
    if (!leader || !network_.linked(o, *leader) || !able(*leader)) return false;
    const EtcdData& theirs = *volumes_[*leader].data;
    if (theirs.id != p.leader || theirs.cluster != volumes_[o].data->cluster) return false;
    // The read waits until this member has applied what the leader had committed in its own term.
    const EtcdData& d = *volumes_[o].data;
    return p.applied + 64 >= theirs.commit && d.term_at(p.applied) == theirs.term;
}

void Cluster::read_through(std::uint8_t o) {
    const auto leader = leader_of(o);
    if (leader) at(o).read_up_to = std::max(at(o).read_up_to, disk(*leader).commit);
}

Revision Cluster::revision(std::uint8_t o) const {
    const std::uint64_t base = volumes_[o].data ? volumes_[o].data->revision_base : 0;
    return Revision{static_cast<std::int64_t>(base + processes_[o].hashes.size() + 1)};
}

MemberStatus Cluster::status(std::uint8_t o) const {
    MemberStatus status;
    const Process& p = processes_[o];
    if (!p.answers()) return status;
    const EtcdData& d = *volumes_[o].data;
    status.answers = true;
    status.serves = serves(o);
    status.member_id = d.id;
    status.cluster_id = d.cluster;
    status.leader = p.leader;
    status.term = Term{d.term};
    status.index = LogIndex{d.commit};
    status.applied = LogIndex{p.applied};
    status.revision = revision(o);
    status.version = p.version;
    // Only a downgrade reads it, so other lives are spared the events of its changes.
    if (downgrade_ && p.version >= Version{3, 6, 0}) status.storage_version = d.cluster_version;
    const View* self = find(p, d.id);
    status.learner = self != nullptr && self->learner;
    status.alarm_corrupt = !p.accused.empty();
    status.accused = p.accused;
    status.alarm_nospace = !p.short_of.empty();
    status.db_size = Bytes{d.file_mib << 20};
    status.db_size_in_use = Bytes{(p.freeable_mib + p.stored_mib) << 20};
    return status;
}

std::optional<MemberList> Cluster::members(std::uint8_t o, Freshness freshness) const {
    const Process& p = processes_[o];
    if (!p.answers()) return std::nullopt;
    if (freshness == Freshness::linearizable && !serves(o)) return std::nullopt;
    MemberList list;
    list.freshness = freshness;
    list.cluster_id = volumes_[o].data->cluster;
    if (freshness == Freshness::linearizable) list.term = Term{volumes_[o].data->term};
    list.members.reserve(p.conf.size());
    for (const View& view : p.conf) {
        ListedMember member;
        member.id = view.id;
        if (view.started) member.name = "replica-" + std::to_string(int{view.name});
        member.peer_urls = {(view.has_other_url ? other_peer_url : peer_url)(view.ordinal)};
        member.learner = view.learner;
        list.members.push_back(std::move(member));
    }
    std::sort(list.members.begin(), list.members.end(),
              [](const auto& a, const auto& b) { return a.id < b.id; });
    return list;
}

bool Cluster::put(std::uint8_t via, std::uint64_t write, std::uint64_t uid) {
    Process& p = at(via);
    if (!p.answers() || p.leader.value == 0) return false;
    const View* self = find(p, disk(via).id);
    if (self == nullptr || self->learner) return false;
    propose(via, LogEntry{0, uid, write, EntryKind::write, 0});
    return true;
}

bool Cluster::alarm(std::uint8_t via, EntryKind kind, MemberId id, std::uint64_t uid) {
    if (!serves(via)) return false;
    propose(via, LogEntry{0, uid, id.value, kind, 0});
    return true;
}

bool Cluster::update(std::uint8_t via, MemberId id) {
    if (!serves(via)) return false;
    propose(via, LogEntry{0, 0, id.value, EntryKind::update, 0});
    return true;
}

bool Cluster::resize(std::uint8_t via, EntryKind kind, std::uint64_t mib, std::uint64_t uid) {
    if (!serves(via)) return false;
    propose(via, LogEntry{0, uid, mib, kind, 0});
    return true;
}

bool Cluster::defragment(std::uint8_t o) {
    Process& p = at(o);
    if (!p.answers()) return false;
    disk(o).file_mib = p.freeable_mib + p.stored_mib;
    const Span takes = surroundings_[o].defrag_takes;
    if (takes == Span{}) return true;
    watcher_.suffered(Fault::slow_defrag);
    stall(o, takes);
    return true;
}

void Cluster::stall(std::uint8_t o, Span takes) {
    Process& p = at(o);
    ++topology_;
    p.busy_until = std::max(p.busy ? p.busy_until : Instant{}, kernel_.now + takes);
    p.busy = true;
}

void Cluster::end_stall_if_due(std::uint8_t o) {
    const Process& p = at(o);
    if (p.busy && !p.frozen && p.busy_until <= kernel_.now) end_stall(o);
}

void Cluster::end_stall(std::uint8_t o) {
    wake();
    ++topology_;
    at(o).busy = false;
    if (at(o).up()) apply(o);
}

// Breaks the connections of this member: messages on their way to or from it are lost.
void Cluster::reset(std::uint8_t o) {
    wake();
    for (Message& message : messages_)
        if (message.from == o || message.to == o) message.cluster = ClusterId{};
}

bool Cluster::runs_as(std::uint8_t o, MemberId id, ClusterId cluster) const {
    return processes_[o].up() && volumes_[o].data && volumes_[o].data->id == id &&
           volumes_[o].data->cluster == cluster;
}

// Of two processes with the same member id, the one that connected last gets the stream, and the
// other one connects again [rafthttp streamWriter.attach]. So each gets a part of the messages.
std::uint8_t Cluster::address_of(std::uint8_t from, const View& view) {
    std::array<std::uint8_t, size> same{};
    std::size_t count = 0;
    for (std::uint8_t o = 0; o < size; ++o)
        if (runs_as(o, view.id, disk(from).cluster) && network_.linked(from, o)) same[count++] = o;
    if (count == 0) return view.ordinal;
    if (count == 1) return same[0];
    auto route = std::find_if(routes_.begin(), routes_.end(), [&](const Route& one) {
        return one.from == from && one.id == view.id;
    });
    if (route == routes_.end())
        route = routes_.insert(route, Route{from, view.id, view.ordinal, Instant{}});
    if (route->until <= kernel_.now || !runs_as(route->to, view.id, disk(from).cluster)) {
        route->to = same[kernel_.streams.below(from, Purpose::outcome, count)];
        // The other one connects again within a tenth of a second, or the stream holds for a while.
        const bool brief = kernel_.streams.chance(from, Purpose::outcome, 50);
        route->until = kernel_.now + kernel_.streams.between(from, Purpose::outcome,
                                                             milliseconds(brief ? 5 : 100),
                                                             milliseconds(brief ? 100 : 5'000));
    }
    return route->to;
}

// Another etcd with the id of the member that the message is for, as after a volume was cloned.
std::optional<std::uint8_t> Cluster::twin_of(std::uint8_t from, const Message& message) const {
    for (std::uint8_t o = 0; o < size; ++o)
        if (o != message.to && runs_as(o, message.to_id, message.cluster) &&
            network_.linked(from, o))
            return o;
    return std::nullopt;
}

bool Cluster::connected(std::uint8_t a, std::uint8_t b, Span least) const {
    if (a == b) return true;
    if (!processes_[a].up() || !processes_[b].up() || !network_.linked(a, b)) return false;
    const Instant since =
        std::max({processes_[a].up_since, processes_[b].up_since, network_.linked_since(a, b)});
    return kernel_.now - since >= least && !takes_for_inactive(a, b, since);
}

// After one in 16 starts of `b`, until either starts again or their link is renewed
// (docs/etcd-facts.md#adding-a-member). `since`: when the last of these happened.
bool Cluster::takes_for_inactive(std::uint8_t a, std::uint8_t b, Instant since) const {
    return addresses_change_ && since == processes_[b].up_since && processes_[a].up_since < since &&
           mix(static_cast<std::uint64_t>(since.us), a) % 16 == 0;
}

std::size_t Cluster::connected_voters(std::uint8_t o, Span least) const {
    std::size_t count = 0;
    for (const View& view : processes_[o].conf)
        if (!view.learner && connected(o, view.ordinal, least)) ++count;
    return count;
}

// The voters that must be connected. 3.4 to 3.5.29 and 3.6.0 to 3.6.10: all, isConnectedFullySince.
// Later: a quorum of the cluster with the new member, isConnectedToQuorumAfterAddingNewMemberSince
// (docs/etcd-facts.md#adding-a-member).
std::optional<Refused> Cluster::add(std::uint8_t via, std::uint8_t ordinal, EntryKind as,
                                    std::uint64_t uid) {
    Process& p = at(via);
    if (!p.answers()) return refused(Refusal::not_reachable, "connection refused");
    const std::size_t n = voters(p);
    const bool newer = (p.version >= Version{3, 5, 30} && p.version < Version{3, 6, 0}) ||
                       p.version >= Version{3, 6, 11};
    const std::size_t needed = n == 1 ? 1 : newer ? quorum_of(n + 1) : n;
    // Only for a voter [IsReadyToAddVotingMember]. Growing from one to two members is exempt.
    const auto started = static_cast<std::size_t>(std::count_if(
        p.conf.begin(), p.conf.end(), [](const View& v) { return !v.learner && v.started; }));
    if (p.flags.strict && as == EntryKind::add_voter && n != 1 && started < quorum_of(n + 1))
        return refused(Refusal::not_enough_started, "not enough started members");
    if (p.flags.strict && connected_voters(via, health_interval) < needed)
        return refused(Refusal::unhealthy_cluster, "etcdserver: unhealthy cluster");
    for (const View& view : p.conf) {
        if (view.ordinal == ordinal && !view.has_other_url)
            return refused(Refusal::member_exists, "etcdserver: Peer URLs already exists");
        if (view.learner && as == EntryKind::add_learner)
            return refused(Refusal::too_many_learners, "etcdserver: too many learner members");
    }
    const MemberId id{mix(kernel_.streams.draw(Streams::world, Purpose::identity), ordinal) | 1};
    propose(via, LogEntry{0, uid, id.value, as, ordinal});
    return std::nullopt;
}

std::optional<Refused> Cluster::promote(std::uint8_t via, MemberId id, std::uint64_t uid) {
    if (!at(via).answers()) return refused(Refusal::not_reachable, "connection refused");
    const auto leader = leader_of(via);
    if (!leader || !able(*leader)) return refused(Refusal::no_leader, "etcdserver: no leader");
    Process& p = at(*leader);
    const View* view = find(p, id);
    if (view == nullptr) return refused(Refusal::member_not_found, "etcdserver: member not found");
    std::uint64_t match = 0;
    for (const Progress& progress : p.progress)
        if (progress.id == id) match = progress.match;
    // Only after that etcd checks whether it is a learner at all [server.go promoteMember].
    if (!view->started || match * 10 < disk(*leader).last_index() * 9)
        return refused(Refusal::learner_not_ready, "in sync with leader");
    if (!view->learner) return refused(Refusal::not_a_learner, "can only promote a learner member");
    watcher_.promotion_asked(*leader, id);
    propose(via, LogEntry{0, uid, id.value, EntryKind::promote, view->ordinal});
    return std::nullopt;
}

std::optional<Refused> Cluster::remove(std::uint8_t via, MemberId id, std::uint64_t uid) {
    Process& p = at(via);
    if (!p.answers()) return refused(Refusal::not_reachable, "connection refused");
    const View* target = find(p, id);
    if (target == nullptr)
        return refused(Refusal::member_not_found, "etcdserver: member not found");
    if (!target->learner && p.flags.strict) {
        const std::size_t n = voters(p);
        const auto started = static_cast<std::size_t>(std::count_if(
            p.conf.begin(), p.conf.end(),
            [&](const View& view) { return !view.learner && view.started && view.id != id; }));
        if (n < 2 || started < quorum_of(n - 1))
            return refused(Refusal::not_enough_started, "not enough started members");
        const bool present = target->ordinal == via || connected(via, target->ordinal, Span{});
        if (present && connected_voters(via, health_interval) < 1 + 1 + (n - 1) / 2)
            return refused(Refusal::unhealthy_cluster, "etcdserver: unhealthy cluster");
    }
    // Without a leader the request is not handled, and the call ends at its deadline.
    const auto leader = leader_of(via);
    if (!leader) return std::nullopt;
    watcher_.removal_asked(*leader, id);
    propose(via, LogEntry{0, uid, id.value, EntryKind::remove, target->ordinal});
    return std::nullopt;
}

std::optional<Refused> Cluster::move_leader(std::uint8_t via, MemberId to) {
    wake();
    Process& p = at(via);
    if (!p.answers()) return refused(Refusal::not_reachable, "connection refused");
    if (p.role != Role::leader) return refused(Refusal::not_leader, "etcdserver: not leader");
    const View* heir = find(p, to);
    if (heir == nullptr || heir->learner)
        return refused(Refusal::bad_transferee, "etcdserver: bad leader transferee");
    Message m;
    m.say = Say::timeout_now;
    send(via, to, std::move(m));
    return std::nullopt;
}

void Cluster::send_timeout_now(std::uint8_t from, Ordinal to, const MemberStatus& follower) {
    wake();
    Message m;
    m.say = Say::timeout_now;
    m.from = from;
    m.to = static_cast<std::uint8_t>(to.value);
    m.from_id = follower.leader;
    m.to_id = follower.member_id;
    m.cluster = follower.cluster_id;
    m.term = follower.term.value;
    post(from, std::move(m));
}

std::optional<ContentHash> Cluster::hash_at(std::uint8_t o, Revision at_revision) const {
    const Process& p = processes_[o];
    if (!p.up()) return std::nullopt;
    const EtcdData& d = *volumes_[o].data;
    ContentHash hash;
    hash.member_id = d.id;
    hash.answered = true;
    hash.revision = revision(o);
    hash.compact_revision = Revision{-1};
    const auto writes = at_revision.value - 1 - static_cast<std::int64_t>(d.revision_base);
    if (writes > static_cast<std::int64_t>(p.hashes.size())) return std::nullopt;
    if (writes > 0)
        hash.hash = static_cast<std::uint32_t>(p.hashes[static_cast<std::size_t>(writes) - 1]);
    return hash;
}

std::optional<ContentHash> Cluster::hash_answer(std::uint8_t o, Revision asked) const {
    const bool now = asked == Revision{};
    auto hash = hash_at(o, now ? revision(o) : asked);
    if (!hash) return std::nullopt;
    const Process& p = processes_[o];
    auto [compacted, thinned] = std::pair(p.compacted, p.thinned);
    if (!now && compacted != 0 && asked.value <= static_cast<std::int64_t>(compacted)) {
        const bool is_last = asked.value == static_cast<std::int64_t>(compacted);
        const bool refuses = p.version < Version{3, 4, 27};
        if (!is_last || refuses) return std::nullopt;
        if (p.version >= Version{3, 5, 0} && p.before_compaction)
            std::tie(compacted, thinned) = *p.before_compaction;
    }
    if (compacted != 0) hash->compact_revision = Revision{static_cast<std::int64_t>(compacted)};
    hash->hash = static_cast<std::uint32_t>(mix(hash->hash, thinned));
    return hash;
}

}  // namespace quorate::sim
