// Ranks what can still be read when no replica has a usable volume: databases, with or without the
// readable part of their logs, and the backup. Also says which data belongs to the cluster at all.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.hpp"
#include "core/model/record.hpp"

namespace quorate {

// What the files of one data directory say about their cluster. Zero or empty: not readable.
struct DataOrigin {
    Lineage lineage;  // from the identity file
    Epoch epoch;
    ClusterId cluster_id;  // from the log
    MemberId member_id;
    std::vector<MemberId> members;  // from the database
};

// Whether the data is of the record's lineage and epoch. Data of an earlier epoch would undo a
// restore or a rebuild, and data without any mark may be of any cluster.
bool is_of_this_epoch(const DataOrigin& origin, const ClusterRecord& record);

// One state of the store that can be made from what is left.
struct SalvageSource {
    std::string name;  // unique
    Revision revision;
    // Of the last entry that it contains; term 0: not known. nullopt: it is the backup.
    std::optional<LogPosition> position = {};
    LogIndex committed = {};  // its entries up to this one are known to be committed
    bool operator==(const SalvageSource&) const = default;
};

struct RankedSource {
    SalvageSource source;
    // Its last entries, if they are not known to be committed and a later leader may have replaced
    // them. They may be writes that were never acknowledged.
    std::uint64_t doubtful_entries = 0;
    // Entries that some log has, or had, beyond it. 0 for the backup, which has no log position.
    std::uint64_t missing_entries = 0;
    std::int64_t revisions_behind = 0;  // the best source
    bool operator==(const RankedSource&) const = default;
};

// Best first: by the revision that a source reaches without its doubtful entries. At the same
// revision a volume wins over the backup, and then the longer log, because changes of users, roles
// and leases raise no revision. `reached`: how far logs are known to have gone, also where their
// entries cannot be used; term 0 where only a commit index is known. The order of the inputs does
// not matter.
std::vector<RankedSource> rank_sources(const std::vector<SalvageSource>& sources,
                                       std::vector<LogPosition> reached,
                                       const ClusterRecord& record);

// The source that a plan offers; null: none. `wanted`: the name that a person has chosen; empty:
// the best. That is offered only without `obstacles`: replicas or backups whose content is unknown,
// or that may come back without a loss.
const RankedSource* offered_source(const std::vector<RankedSource>& ranking,
                                   const std::string& wanted, std::size_t obstacles);

// No client has seen a later revision, as far as any log or the record shows.
Revision newest_possible_revision(const std::vector<RankedSource>& ranking);

}  // namespace quorate
