#include "core/rules/backup/salvage_ranking.hpp"

#include <algorithm>
#include <tuple>

namespace quorate {
namespace {

// An entry raises the revision by one at most.
std::int64_t assured_revision(const RankedSource& one) {
    return one.source.revision.value - static_cast<std::int64_t>(one.doubtful_entries);
}

std::uint64_t assured_index(const RankedSource& one) {
    return one.source.position ? one.source.position->index.value - one.doubtful_entries : 0;
}

bool ranks_before(const RankedSource& a, const RankedSource& b) {
    const auto worth = [](const RankedSource& one) {
        return std::tuple(assured_revision(one), one.source.position.has_value(),
                          assured_index(one), one.source.revision);
    };
    return worth(a) != worth(b) ? worth(a) > worth(b) : a.source.name < b.source.name;
}

}  // namespace

bool is_of_this_epoch(const DataOrigin& origin, const ClusterRecord& record) {
    const auto is_known = [&](MemberId id) {
        const auto has_it = [id](const auto& replica) { return replica.second.member_id == id; };
        return id.value != 0 && std::any_of(record.replicas.begin(), record.replicas.end(), has_it);
    };
    const auto& members = origin.members;
    const bool shares_a_member = std::any_of(members.begin(), members.end(), is_known);
    // The database may have been copied from elsewhere, beside this cluster's log and identity.
    if (!members.empty() && !shares_a_member && record.cluster_id.value != 0 &&
        std::find(members.begin(), members.end(), origin.member_id) == members.end())
        return false;
    // Each epoch has a cluster ID of its own.
    if (origin.cluster_id.value != 0 && record.cluster_id.value != 0)
        return origin.cluster_id == record.cluster_id;
    if (!origin.lineage.value.empty())
        return origin.lineage == record.lineage && origin.epoch == record.epoch;
    return shares_a_member;
}

std::vector<RankedSource> rank_sources(const std::vector<SalvageSource>& sources,
                                       std::vector<LogPosition> reached,
                                       const ClusterRecord& record) {
    for (const auto& [ordinal, entry] : record.replicas)
        reached.insert(reached.end(), {entry.high_water, LogPosition{Term{}, entry.seen}});
    for (const SalvageSource& source : sources)
        if (source.position)
            reached.insert(reached.end(),
                           {*source.position, LogPosition{Term{}, source.committed}});
    // A longer log of an earlier term has entries that were never committed.
    LogPosition newest;
    LogIndex end;
    for (const LogPosition position : reached) {
        newest = std::max(newest, position);
        if (position.term == Term{}) end = std::max(end, position.index);
    }
    end = std::max(end, newest.index);

    std::vector<RankedSource> ranking;
    for (const SalvageSource& source : sources) {
        RankedSource& one = ranking.emplace_back(RankedSource{source});
        if (!source.position) continue;
        if (source.position->term < newest.term && source.committed < source.position->index)
            one.doubtful_entries = source.position->index.value - source.committed.value;
        one.missing_entries = end.value - std::min(end.value, assured_index(one));
    }
    std::sort(ranking.begin(), ranking.end(), ranks_before);
    for (RankedSource& one : ranking)
        one.revisions_behind = std::max<std::int64_t>(
            0, ranking.front().source.revision.value - one.source.revision.value);
    return ranking;
}

const RankedSource* offered_source(const std::vector<RankedSource>& ranking,
                                   const std::string& wanted, std::size_t obstacles) {
    for (const RankedSource& one : ranking)
        if (wanted.empty() ? obstacles == 0 : one.source.name == wanted) return &one;
    return nullptr;
}

Revision newest_possible_revision(const std::vector<RankedSource>& ranking) {
    Revision newest;
    for (const RankedSource& one : ranking)
        newest.value = std::max(newest.value, one.source.revision.value +
                                                  static_cast<std::int64_t>(one.missing_entries));
    return newest;
}

}  // namespace quorate
