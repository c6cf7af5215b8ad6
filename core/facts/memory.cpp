#include "core/facts/memory.hpp"

#include <algorithm>

#include "core/facts/evidence.hpp"

namespace quorate {
namespace {

// etcd may have run under the identity that the record gives this replica. A record without a start
// may have gone back to before the first one (S5). But if this agent has written in this life that
// its volume is empty, a founding or admission that came later is new.
bool may_have_run(const State& state) {
    const ReplicaEntry* entry = own_entry(state.facts);
    if (entry == nullptr || !may_run_etcd(entry->claim)) return false;
    // A member that is to be adopted has run, and under an agent too if the record went back.
    if (is_unadopted(entry->claim)) return true;
    if (state.facts.record->stage == RecordStage::gathering) return false;
    return entry->nonce.value != 0 || state.replica.written_at == Instant{};
}

// 0: not known yet, neither from the record nor from the volume. Then any founder of this epoch
// fits.
MemberId identity_of(const Facts& facts, const ReplicaEntry& entry) {
    if (entry.member_id.value != 0 || !facts.disk) return entry.member_id;
    return facts.disk->member_id;
}

// The log of every etcd that ran has reached this position.
constexpr LogPosition least_that_ran{Term{1}, LogIndex{1}};

bool has_reported(const Facts& facts, Ordinal peer) {
    const PeerFact* fact = facts.peers.find(peer);
    return fact != nullptr && fact->at >= facts.started_at;
}

// The store went back to an older record of a cluster that an earlier life of this agent knew. This
// agent cannot put the newer one back without data, but others should know that there was one.
const ClusterRecord* known_newer(const Facts& facts) {
    const auto& known = facts.record_before;
    const bool same = known && facts.record_older && is_founded(*known) &&
                      known->lineage == facts.record_older->lineage;
    return same ? &*known : nullptr;
}

bool has_looked(const Facts& facts) {
    const bool has_started_etcd = facts.etcd_running && !facts.found_etcd;
    return facts.record_known && (facts.disk || has_started_etcd || facts.record);
}

}  // namespace

void remember(Remembered& known, const Remembered& reported) {
    if (reported.member_id.value == 0 || reported.epoch < known.epoch) return;
    const bool same = reported.epoch == known.epoch && reported.member_id == known.member_id;
    const LogPosition before = same ? known.position : LogPosition{};
    // A late report of an earlier start must not bring its nonce back: the present start would
    // then seem to have begun behind a position that the earlier one had reached.
    if (reported.position >= before) known = reported;
}

bool serves_beside(const Facts& facts, Ordinal other) {
    const ProbeFact* own = facts.probes.find(facts.settings.self);
    const ProbeFact* theirs = facts.probes.find(other);
    return own != nullptr && theirs != nullptr && own->status.serves && theirs->status.serves &&
           own->status.leader == theirs->status.leader && own->status.term == theirs->status.term;
}

void correct(Remembered& known, const Remembered& present) {
    if (known.member_id == present.member_id && known.epoch == present.epoch)
        known.position = std::min(known.position, present.position);
}

void correct_memories_of(State& state, Ordinal replica) {
    Facts& facts = state.facts;
    if (!facts.record || !serves_beside(facts, replica)) return;
    const MemberStatus& status = facts.probes.find(replica)->status;
    const Remembered present{facts.record->epoch, status.member_id, {}, position_of(status)};
    const Instant now = state.now;
    for (auto& [peer, fact] : facts.peers) {
        // A member that is away may be the witness of what this side lacks.
        const ReplicaEntry* entry = facts.record->replicas.find(peer);
        if (entry != nullptr && entry->member_id != MemberId{} && !serves_beside(facts, peer))
            continue;
        // A report may be newer than the probe of another replica. The others know of this replica
        // only from its earlier probes.
        if (replica != facts.settings.self &&
            now < std::max(fact.at, facts.slept_at) + facts.settings.policy.stability_window)
            continue;
        if (Remembered* known =
                peer == replica ? &fact.report.self : fact.report.others.find(replica))
            correct(*known, present);
    }
}

Remembered own_report(const Facts& facts, const MemberStatus& status) {
    const ReplicaEntry* entry = own_entry(facts);
    if (entry == nullptr || entry->claim != VolumeClaim::holding) return {};
    const bool ours = status.serves && entry->member_id.value != 0 &&
                      status.member_id == entry->member_id &&
                      status.cluster_id == facts.record->cluster_id;
    if (!ours) return {};
    return {facts.record->epoch, entry->member_id, entry->nonce, position_of(status)};
}

std::optional<PeerMemory> remembered_of_self(const Facts& facts) {
    const ReplicaEntry* entry = own_entry(facts);
    if (entry == nullptr || !may_run_etcd(entry->claim)) return std::nullopt;
    const MemberId identity = identity_of(facts, *entry);
    std::optional<PeerMemory> most;
    for (const auto& [peer, fact] : facts.peers) {
        const Remembered* reported = fact.report.others.find(facts.settings.self);
        if (reported == nullptr || fact.report.lineage != facts.record->lineage) continue;
        if (reported->epoch != facts.record->epoch) continue;
        if (identity.value != 0 && reported->member_id != identity) continue;
        if (!most || most->what.position < reported->position) most = PeerMemory{peer, *reported};
    }
    return most;
}

// Adds the voters that the volume's own db lists, and the old copy does not know.
void add_voters_since(ClusterRecord& record, const Facts& facts) {
    for (const ListedMember& member : facts.disk->members) {
        const auto ordinal = ordinal_of(facts, member);
        if (!ordinal || member.learner) continue;
        const ReplicaEntry* known = record.replicas.find(*ordinal);
        if (known != nullptr &&
            (known->claim != VolumeClaim::holding || known->member_id.value != 0))
            continue;
        ReplicaEntry& entry = record.replicas[*ordinal];
        entry.member_id = member.id;
        entry.claim = VolumeClaim::holding;
    }
}

bool volume_shows_an_election(const Facts& facts, const ClusterRecord& record) {
    const auto& disk = facts.disk;
    return disk && disk->last.index.value > record.founders.size() && disk->identity &&
           disk->identity->epoch == record.epoch && !disk->members.empty();
}

ClusterRecord with_starts_since(ClusterRecord record, const Facts& facts) {
    const DiskReport& disk = *facts.disk;
    const bool elected = disk.last.index.value > record.founders.size();
    if (volume_shows_an_election(facts, record)) {
        add_voters_since(record, facts);
        if (record.cluster_id.value == 0) record.cluster_id = disk.cluster_id;
    }
    // This replica's own start counts as well: its volume may be lost before etcd runs again.
    const bool ran_here = disk.shape != DiskShape::empty &&
                          (disk.shape != DiskShape::whole || disk.last != LogPosition{});
    // A database shows that there was a leader, also when its log is gone.
    const bool was_led = elected || disk.consistent_index.value > record.founders.size();
    for (auto& [ordinal, entry] : record.replicas) {
        const bool never_ran = entry.claim == VolumeClaim::holding && entry.nonce.value == 0 &&
                               entry.high_water == LogPosition{};
        if (!never_ran || (ordinal == facts.settings.self && !ran_here)) continue;
        if (entry.member_id.value == 0 && !was_led) continue;
        entry.high_water = least_that_ran;
    }
    return record;
}

std::vector<Ordinal> silent_peers(const Facts& facts) {
    std::vector<Ordinal> peers;
    for (const Ordinal ordinal : ordinals_of_interest(facts))
        if (ordinal != facts.settings.self && !has_reported(facts, ordinal))
            peers.push_back(ordinal);
    return peers;
}

Lineage founded_cluster(const Facts& facts, const Lineage& last_reported) {
    if (!has_looked(facts)) return last_reported;
    if (facts.record && is_founded(*facts.record)) return facts.record->lineage;
    const bool holds = facts.disk && facts.disk->shape != DiskShape::empty && facts.disk->identity;
    if (holds) return facts.disk->identity->lineage;
    const ClusterRecord* newer = known_newer(facts);
    return newer != nullptr ? newer->lineage : Lineage{};
}

RecordRevision founded_record(const Facts& facts) {
    if (facts.record) return is_founded(*facts.record) ? facts.record->revision : RecordRevision{};
    const ClusterRecord* newer = known_newer(facts);
    return newer != nullptr ? newer->revision : RecordRevision{};
}

bool can_report(const Facts& facts, const Lineage& last_reported) {
    return has_looked(facts) || !last_reported.value.empty();
}

std::optional<Ordinal> knows_a_cluster(const Facts& facts) {
    if (facts.record && is_founded(*facts.record)) return std::nullopt;
    for (const auto& [peer, fact] : facts.peers)
        if (has_reported(facts, peer) && !fact.report.founded.value.empty()) return peer;
    return std::nullopt;
}

bool knows_a_newer_record(const Facts& facts, Instant now) {
    if (!facts.record || !is_founded(*facts.record)) return false;
    return std::any_of(facts.peers.begin(), facts.peers.end(), [&](const auto& peer) {
        const PeerReport& report = peer.second.report;
        const bool has_left = facts.desired && !facts.desired->includes(peer.first) &&
                              now >= peer.second.at + facts.settings.policy.unresponsive_after;
        return has_reported(facts, peer.first) && !has_left &&
               report.founded == facts.record->lineage && report.record > facts.record->revision;
    });
}

namespace {

// How far the log of this replica's member is known to have reached, by the record and by what
// agents remember. A volume that ends before that does not start (S5).
LogPosition known_position(const Facts& facts, Ordinal ordinal, const ReplicaEntry& entry) {
    LogPosition known = entry.high_water;
    const auto note = [&](const Remembered* one) {
        if (one != nullptr && one->epoch == facts.record->epoch &&
            one->member_id == entry.member_id)
            known = std::max(known, one->position);
    };
    for (const auto& [peer, fact] : facts.peers)
        note(peer == ordinal ? &fact.report.self : fact.report.others.find(ordinal));
    return known;
}

}  // namespace

std::optional<Reach> own_reach(const Facts& facts) {
    const ReplicaEntry* entry = own_entry(facts);
    std::optional<Reach> reach = facts.reach;
    const bool went_back = reach && entry != nullptr &&
                           reach->last < known_position(facts, facts.settings.self, *entry);
    const bool is_of_another =
        facts.disk && facts.disk->identity && facts.disk->identity->ordinal != facts.settings.self;
    if (reach && (went_back || is_of_another)) reach->last = {};
    // The indexes of another timeline with the same epoch say nothing about this one.
    if (reach && facts.disk && facts.record && facts.record->cluster_id != ClusterId{} &&
        facts.disk->cluster_id != facts.record->cluster_id && reach->epoch == facts.record->epoch)
        reach = Reach{};
    return reach;
}

bool some_reach_is_awaited(const Facts& facts, const Now& now) {
    const Instant since = std::max(facts.examined_at, facts.slept_at);
    if (some_member_serves(facts) || now >= since + facts.settings.policy.peers_wait) return false;
    return std::any_of(facts.peers.begin(), facts.peers.end(), [&](const auto& peer) {
        return has_reported(facts, peer.first) && !peer.second.report.reach;
    });
}

// A clean stop closed the log here, and no etcd has written to the volume since: it is older than
// others, but did not go back.
bool ends_where_it_was_closed(const ReplicaEntry& entry, const Reach& reach) {
    return entry.high_water_final && reach.last == entry.high_water;
}

// A leader of a later term went on without the end of that log: what it held alone is lost already.
bool is_overtaken(const Reach& log, const Reach& by) {
    return log.last != LogPosition{} && log.last.term < by.last.term;
}

// Its etcd runs, and its log has grown since the volume was read.
bool has_reached(const Facts& facts, Ordinal ordinal, const ReplicaEntry& entry, LogIndex index) {
    const ProbeFact* probe = facts.probes.find(ordinal);
    return probe != nullptr && probe->status.answers &&
           probe->status.member_id == entry.member_id && probe->status.index >= index;
}

// Of the volumes of this epoch, as their agents have reported them in this life.
SmallMap<Ordinal, Reach> known_reaches(const Facts& facts) {
    SmallMap<Ordinal, Reach> reaches;
    const auto note = [&](Ordinal ordinal, const std::optional<Reach>& reach) {
        if (reach && reach->epoch == facts.record->epoch) reaches[ordinal] = *reach;
    };
    note(facts.settings.self, facts.reach);
    for (const auto& [ordinal, peer] : facts.peers)
        if (has_reported(facts, ordinal)) note(ordinal, peer.report.reach);
    return reaches;
}

// This volume lacks what a quorum has had, and so do enough others that would start.
template <class Lacks>
bool quorum_would_start_without(const Facts& facts, const SmallMap<Ordinal, Reach>& reaches,
                                const Lacks& lacks) {
    std::size_t members = 0;
    std::size_t without = 0;  // these would start, and end before that entry
    std::size_t closed = 0;   // those of them that never had it
    bool closed_here = false;
    for (const auto& [ordinal, entry] : facts.record->replicas) {
        if (entry.member_id.value == 0) continue;
        ++members;
        const Reach* reach = reaches.find(ordinal);
        if (reach != nullptr && reach->last != LogPosition{} &&
            reach->last >= known_position(facts, ordinal, entry) && lacks(ordinal, entry, *reach)) {
            ++without;
            if (!ends_where_it_was_closed(entry, *reach)) continue;
            ++closed;
            closed_here |= ordinal == facts.settings.self;
        }
    }
    const std::size_t quorum = members / 2 + 1;
    // Fewer than a quorum cannot elect a leader without a member that has the entry.
    return without >= quorum && !(closed_here && closed < quorum);
}

std::optional<LostCommit> lost_commit(const Facts& facts) {
    if (!facts.record || !facts.reach || some_member_serves(facts)) return std::nullopt;
    const SmallMap<Ordinal, Reach> reaches = known_reaches(facts);
    LostCommit newest;
    for (const auto& [ordinal, reach] : reaches)
        if (newest.commit < reach.commit && !is_overtaken(reach, *facts.reach))
            newest = {ordinal, reach.commit};
    if (newest.commit <= facts.reach->last.index) return std::nullopt;
    const auto lacks = [&](Ordinal ordinal, const ReplicaEntry& entry, const Reach& reach) {
        return reach.last.index < newest.commit &&
               !has_reached(facts, ordinal, entry, newest.commit);
    };
    if (!quorum_would_start_without(facts, reaches, lacks)) return std::nullopt;
    return newest;
}

std::optional<AskBackup> question_for_backup(const Facts& facts) {
    const auto& record = facts.record;
    if (!facts.settings.backs_up || !record || record->stage != RecordStage::formed ||
        some_member_serves(facts) || is_adopting(record))
        return std::nullopt;
    return AskBackup{record->lineage, record->epoch, record->cluster_id, record->home};
}

bool backup_is_awaited(const Facts& facts) {
    const auto question = question_for_backup(facts);
    return question && *question != facts.backup.question;
}

std::optional<BackupRead> backup_read(const Facts& facts) {
    if (!facts.backup.read || question_for_backup(facts) != facts.backup.question)
        return std::nullopt;
    return facts.backup.read;
}

std::optional<Revision> own_revision(const Facts& facts) {
    if (!facts.record || !facts.reach || facts.reach->epoch != facts.record->epoch ||
        facts.reach->revision == Revision{})
        return std::nullopt;
    return facts.reach->revision;
}

// The backup has a revision that this volume lacks, and that no other one is known to have.
static bool only_backup_is_known_to_reach(const Facts& facts) {
    const auto read = backup_read(facts);
    if (!read || own_revision(facts).value_or(read->newest) >= read->newest) return false;
    for (const auto& [ordinal, reach] : known_reaches(facts))
        if (reach.revision >= read->newest) return false;
    for (const auto& [ordinal, probe] : facts.probes)
        if (probe.status.cluster_id == facts.record->cluster_id &&
            probe.status.revision >= read->newest)
            return false;
    return true;
}

std::vector<Ordinal> silent_members_that_may_be_ahead(const Facts& facts) {
    if (facts.settings.policy.peers_wait == Span{} || !only_backup_is_known_to_reach(facts))
        return {};
    const SmallMap<Ordinal, Reach> reaches = known_reaches(facts);
    std::vector<Ordinal> silent;
    for (const auto& [ordinal, entry] : facts.record->replicas) {
        if (entry.member_id.value == 0 || ordinal == facts.settings.self) continue;
        if (!has_reported(facts, ordinal)) silent.push_back(ordinal);
        // That member has served since its volume was read, so it may have the revision.
        const Reach* reach = reaches.find(ordinal);
        if (reach != nullptr && reach->last != LogPosition{} && reach->revision == Revision{})
            return {};
    }
    return silent;
}

bool is_behind_backup(const Facts& facts) {
    return only_backup_is_known_to_reach(facts) &&
           quorum_would_start_without(facts, known_reaches(facts),
                                      [](Ordinal, const ReplicaEntry&, const Reach& reach) {
                                          return reach.revision != Revision{};
                                      });
}

bool all_have_reported(const Facts& facts, const Now& now) {
    const Span wait = facts.settings.policy.peers_wait;
    if (wait == Span{} || silent_peers(facts).empty()) return true;
    // Peers that were not asked yet are asked with this decision. Time that this agent slept
    // through is no time in which it waited: their answers may be on the way.
    const bool asked = facts.peers_asked_at != Instant{};
    const Instant since = asked ? std::max(facts.peers_asked_at, facts.slept_at) : now;
    return now >= since + wait;
}

bool peers_have_reported(const State& state) {
    const Facts& facts = state.facts;
    if (!may_have_run(state) || all_have_reported(facts, state.now)) return true;
    // To wait for agents that do not exist yet would make each handover last `peers_wait` longer.
    const auto has_had_no_agent = [&](Ordinal replica) {
        const ReplicaEntry* entry = facts.record->replicas.find(replica);
        return entry != nullptr && is_unadopted(entry->claim) && entry->nonce.value == 0 &&
               entry->nonce_next.value == 0;
    };
    return has_had_no_agent(facts.settings.self) &&
           std::ranges::all_of(silent_peers(facts), has_had_no_agent);
}

}  // namespace quorate
