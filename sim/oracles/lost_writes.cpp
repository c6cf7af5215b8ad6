// S28: data with acknowledged writes that the cluster lacks is marked as a loss, and is never
// pruned. No simulated person accepts a loss.
#include <algorithm>
#include <set>

#include "core/rules/backup/retention.hpp"
#include "sim/oracles/oracles.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

// Not the product's constant: folders of earlier releases have this name, so it may never change.
constexpr std::string_view mark_of_loss = "other-history";

std::set<std::uint64_t> writes_in(const EtcdData& data, std::uint64_t until_index) {
    std::set<std::uint64_t> writes;
    for (std::size_t i = 0; i < data.log.size(); ++i)
        if (data.log[i].kind == EntryKind::write && i < until_index)
            writes.insert(data.log[i].payload);
    return writes;
}

// The agent has learned that a member serves with an entry of a later term, at an index below the
// one that this volume has committed.
bool has_evidence_of_loss(const Facts& facts) {
    if (!facts.disk || facts.disk->shape != DiskShape::whole || facts.disk->in_use) return false;
    const DiskReport& disk = *facts.disk;
    const auto contradicts = [&](Term term, LogIndex index) {
        return term > disk.last.term && index < disk.commit;
    };
    const ProbeFact* own = facts.probes.find(facts.settings.self);
    return std::ranges::any_of(facts.probes, [&](const auto& probe) {
        const MemberStatus& other = probe.second.status;
        if (!other.serves || other.cluster_id != disk.cluster_id ||
            other.member_id == disk.member_id)
            return false;
        if (other.leader == other.member_id && contradicts(other.term, other.index)) return true;
        const PeerFact* peer = facts.peers.find(probe.first);
        if (peer == nullptr || (own != nullptr && own->status.serves)) return false;
        const LogPosition first = peer->report.first_served;
        return peer->report.self.member_id == other.member_id &&
               first <= LogPosition{other.term, other.index} &&
               contradicts(first.term, first.index);
    });
}

}  // namespace

void Oracles::check_lost_writes(std::uint8_t o, const Facts& facts, const Decision& decision) {
    for (const Command& command : decision.commands) {
        if (const auto* aside = std::get_if<SetAsideData>(&command.body))
            check_name_of_folder(o, facts, aside->reason);
        const auto* deletion = std::get_if<DeleteFormerData>(&command.body);
        if (deletion != nullptr && deletion->path.ends_with(mark_of_loss))
            report("S28", name(o) + " prunes " + deletion->path + ", which holds lost writes");
    }
}

void Oracles::check_name_of_folder(std::uint8_t o, const Facts& facts, const std::string& reason) {
    const auto& data = world_.volumes[o].data;
    const auto leader = world_.cluster.able_leader();
    if (!data || !leader || *leader == o) return;
    const EtcdData& theirs = *world_.cluster.data(*leader);
    if (theirs.cluster != data->cluster) return;
    if (reason == mark_of_loss) {
        // Only a rollback takes a committed entry away. The tail of a deposed leader is none.
        if (!ever_lost_ && !is_misled())
            report("S28", name(o) + " reports a loss, although no volume has lost anything");
        return;
    }
    const std::set<std::uint64_t> kept = writes_in(theirs, theirs.last_index());
    const auto lacked = std::ranges::count_if(writes_in(*data, data->commit), [&](auto write) {
        const bool was_acknowledged = write < promised_.size() && promised_[write] == data->cluster;
        return was_acknowledged && !kept.contains(write);
    });
    const bool is_of_this_epoch = facts.record && facts.disk && facts.disk->identity &&
                                  facts.disk->identity->epoch == facts.record->epoch;
    if (lacked > 0 && is_of_this_epoch && has_evidence_of_loss(facts))
        report("S28", name(o) + " sets aside " + std::to_string(lacked) +
                          " acknowledged writes that the cluster lacks as " + reason +
                          ", which reports no loss");
}

// The cluster has gone on from an earlier state than the backup had.
void Oracles::check_lost_writes_in_backup() {
    const std::vector<StoredBackup>& store = world_.backups.all();
    const auto is_of_later_epoch = [&](const StoredBackup& one) {
        return one.owner.epoch > store.back().owner.epoch;
    };
    if (std::ranges::any_of(store, is_of_later_epoch)) return;
    for (const StoredBackup& present : store) {
        if (present.owner != store.back().owner || present.behind == HistoryPosition{} ||
            present.changes.empty())
            continue;
        const auto verdicts =
            judge_backups(store, {.keep = {}, .now = Instant{} + hours(24 * 365)});
        const auto has_last_write = [&](std::size_t i) {
            return store[i].position() == present.behind && !verdicts[i].may_go();
        };
        bool is_kept = false;
        for (std::size_t i = 0; i < store.size(); ++i)
            is_kept |= has_last_write(i);
        if (!left_history(store, present.owner))
            report("S28", "the backup has writes that the cluster has lost, and shows no loss");
        if (!is_kept) report("S28", "retention would prune writes that the cluster has lost");
        return;
    }
}

}  // namespace quorate::sim
