// What must hold when an etcd starts: its data continues what its member ran on (S5), and its
// release may run on it (S18).
#include <algorithm>
#include <utility>

#include "core/rules/etcd_versions.hpp"
#include "sim/oracles/oracles.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

std::string text(LogPosition position, std::uint64_t term) {
    return "term " + std::to_string(position.term.value) + " index " +
           std::to_string(position.index.value) + " (current term " + std::to_string(term) + ")";
}

}  // namespace

void Oracles::starting(std::uint8_t o, const EtcdData& data) {
    // A volume that lost its history counts as lost until it has another identity. A volume that
    // begins empty under a new member id has acknowledged nothing, and raft brings it the data.
    const bool begins = data.log.empty() || ran_.count(data.id.value) == 0;
    if (data.id != lost_as_[o] && begins && data.damage == Damage::none) lost_[o] = false;
    ran_as_[o] = data.id;
    identities_.starting(o, data);
    check_version(o, data);
    const auto before = ran_.find(data.id.value);
    if (before == ran_.end()) {
        ran_[data.id.value] = Ran{data.last(), data.term, o};
        return;
    }
    ++findings_.counts.restarts;
    excuse_start(o, data);
    Ran& ran = before->second;
    // No quorum ever counted a learner, so it may start again without data: when the record of its
    // admission was lost, the replica is admitted with the learner that is still listed.
    if (data.log.empty() && voted_.count(data.id.value) == 0) ran.reached = {};
    // A member that never got an entry has acknowledged nothing.
    const bool promised = ran.reached != LogPosition{};
    // What was lost did not concern its log: etcd makes a db from it.
    if (lost_[o] && promised && data.last() >= ran.reached) looks_honest_[o] = true;
    if (data.last() < ran.reached || (promised && data.term < ran.term))
        report("S5", hex(data.id) + " starts at " + text(data.last(), data.term) +
                         " after it had reached " + text(ran.reached, ran.term));
    if (ran.ordinal != o)
        report("S5", hex(data.id) + " of " + name(ran.ordinal) + " starts on " + name(o));
}

// S18, for the release that is to run on this data. A joining member has none; the others count.
void Oracles::check_version(std::uint8_t o, const EtcdData& data) {
    const Version binary = world_.cluster.process(o).version;
    const Version agreed = data.cluster_version;
    const std::string subject = name(o) + " starts etcd " + to_text(binary);
    if (agreed != Version{}) {
        ++findings_.counts.versions;
        if (minor_of(binary) < agreed)
            report("S18", subject + " on data of version " + to_text(agreed));
        if (minor_of(binary) > minor_after(agreed))
            report("S18", subject + " in a cluster at version " + to_text(agreed));
    }
    for (const std::uint8_t other : last_voters_) {
        const Process& process = world_.cluster.process(other);
        if (other == o || !process.up() || minor_of(process.version) == minor_of(binary)) continue;
        ++findings_.counts.mixed;
        const auto [low, high] = std::minmax({minor_of(process.version), minor_of(binary)});
        if (minor_after(low) < high)
            report("S18", subject + " beside " + name(other) + " with " + to_text(process.version));
    }
    check_floor(o, data);
}

// The minimum releases of etcd's changelog, written down independently of the core: 3.5.26 before
// 3.6, 3.6.11 before 3.7, on this replica and on every voter whose volume is not lost.
void Oracles::check_floor(std::uint8_t o, const EtcdData& data) {
    const Version binary = world_.cluster.process(o).version;
    if (data.served == Version{} || minor_of(data.served) >= minor_of(binary)) return;
    ++findings_.counts.upgrades;
    const Version floor = binary.minor == 6   ? Version{3, 5, 26}
                          : binary.minor == 7 ? Version{3, 6, 11}
                                              : Version{};
    const std::string subject = name(o) + " starts etcd " + to_text(binary);
    if (data.served < floor) report("S18", subject + " after " + to_text(data.served));
    for (const std::uint8_t voter : last_voters_) {
        const EtcdData* theirs = world_.cluster.data(voter);
        if (theirs == nullptr || theirs->cluster != data.cluster) continue;
        if (theirs->served != Version{} && theirs->served < floor &&
            !excused(Excuse::lost_voter, "S18", lost_[voter]))
            report("S18",
                   subject + " while " + name(voter) + " has run " + to_text(theirs->served));
    }
    if (binary.minor == 6 && !data.unpromoted.empty())
        report("S18", subject + " on a database that still lists a promoted member as a learner");
    if (binary.minor == 6 && !data.marked_as_removed.empty())
        report("S18", subject + " on a database that marks a member as removed");
}

// The agent of `peer` could have reported a higher position to the agent of `o` before the start:
// both have run and been connected since the latter began to examine its volume. A replica that was
// scaled away is no part of the cluster, and is not asked.
bool Oracles::remembers(std::uint8_t peer, std::uint8_t o, MemberId id, LogPosition last) const {
    const Agent& asking = *world_.agents[o];
    const Agent& asked = *world_.agents[peer];
    const Remembered& memory = asked.memory_of(o);
    if (memory.member_id != id || memory.position <= last) return false;
    const auto& record = world_.store.record;
    const bool is_listed = record && record->replicas.find(Ordinal{peer}) != nullptr &&
                           record->replicas.find(Ordinal{peer})->member_id != MemberId{};
    if (!world_.desires(peer) && !is_listed) return false;
    const Instant since = asking.runs_since();
    return asked.alive() && !asked.frozen() && asked.runs_since() <= since &&
           world_.network.linked(peer, o) && world_.network.linked_since(peer, o) <= since;
}

bool Oracles::some_agent_remembers(std::uint8_t o, MemberId id, LogPosition last) const {
    for (std::uint8_t peer = 0; peer < Network::size; ++peer)
        if (peer != o && !lasts(world_.agents[peer]->reported_falsely_at()) &&
            remembers(peer, o, id, last))
            return true;
    return false;
}

// A rolled-back volume may have the nonce of the last start and reach the recorded high-water mark.
// Then only the memory of other agents can show the rollback, so S5 covers the recorded mark and
// the memory of agents within reach. Any other such start is excused:
// together with a member that is down it may lose writes that were acknowledged since.
void Oracles::excuse_start(std::uint8_t o, const EtcdData& data) {
    // The agent that knew the newer record may have ended, or been paused or cut off since.
    if (loss_witness_[o] && !can_write_back(*loss_witness_[o])) note_loss_witness(o);
    const bool is_unseen = no_agent_can_detect(o, data);
    Excuse why = is_unseen ? Excuse::unseen_rollback : Excuse::misled_joiner;
    for (std::uint8_t peer = 0; is_unseen && peer < Network::size; ++peer)
        if (peer != o && remembers(peer, o, data.id, data.last())) why = Excuse::false_reports;
    same_start_[o] = MemberId{};
    if (!excused(why, "S5", is_unseen || misled(o, data))) {
        why = Excuse::went_back_alone;
        const bool lacks_entries = data.last() < ran_[data.id.value].reached;
        if (!excused(why, "S5", lacks_entries && world_.servers.went_on_alone(o))) return;
    }
    went_back_unaware_at_ = world_.kernel.now;
    started_unaware_[o] = true;
    looks_honest_[o] = true;
    forgive_all_but(data, why);
    ran_[data.id.value] = Ran{data.last(), data.term, o};
}

bool Oracles::no_agent_can_detect(std::uint8_t o, const EtcdData& data) const {
    return same_start_[o] == data.id && !some_agent_remembers(o, data.id, data.last());
}

// A joining member takes its member id from the list of the first peer that answers [etcd 3.5
// GetClusterFromRemotePeers]. Its agent first saw every peer serve the list with the new member.
// But a peer whose disk then lost the end of its log lists the removed member again. And a leader
// whose whole cluster went back unnoticed may list a voter as the learner that it once was.
bool Oracles::misled(std::uint8_t o, const EtcdData& data) const {
    if (!data.log.empty()) return false;
    for (std::uint8_t peer = 0; peer < Network::size; ++peer) {
        const std::vector<View>& listed = world_.cluster.process(peer).conf;
        const auto view = std::ranges::find(listed, data.id, &View::id);
        if (peer == o || view == listed.end()) continue;
        const bool went_back = went_back_unaware() && world_.cluster.able_leader() == peer;
        if (lost_[peer] || (went_back && view->learner)) return true;
    }
    return false;
}

// Judged as at a start. A rollback that nothing outside the volume shows does not count.
bool Oracles::is_amnesiac(std::uint8_t o) const {
    const EtcdData* data = world_.cluster.data(o);
    if (data == nullptr || !lost_[o] || looks_honest_[o] || same_start_[o].value != 0) return false;
    const auto ran = ran_.find(data->id.value);
    return ran != ran_.end() && (ran->second.ordinal != o || data->last() < ran->second.reached);
}

}  // namespace quorate::sim
