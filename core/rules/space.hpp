// How full the members' databases are and what may be done (S13, docs/etcd-facts.md#full-database).
#pragma once

#include <cstdint>
#include <optional>

#include "core/model/state.hpp"

namespace quorate {

// A NOSPACE alarm stands.
bool space_is_short(const Facts& facts);

// No member's database file, or what defragmentation would leave of it, takes more than 80 % of the
// quota.
bool files_have_room(const Facts& facts);
bool pages_have_room(const Facts& facts);

// There is too little space, and this agent can make room: it runs beside the leader, or has begun.
bool space_is_work(const State& state);

// The cluster has one member, which does not serve because this agent has it defragmented. It has
// `command_deadline` after the defragmentation to serve again.
bool only_member_is_being_defragmented(const State& state);

// What keeps the history of this replica's member from filling the quota.
enum class Compactor : std::uint8_t { unknown, kube_apiserver, etcd, quorate, none };
Compactor compactor_of(const Facts& facts);

// The revision up to which the history is to be compacted now; nullopt: it is left as it is.
//
// Compaction begins at 60 % of the quota, counting the writes of the next two probe periods. It
// drops the oldest quarter of the revisions then, more as the database gets fuller, and all at
// 90 %. Where live data keeps the size high, a quarter of the remaining room is used up before
// each compaction. Below 85 % it drops no change that the continuous backup has yet to read.
//
// Where kube-apiserver or etcd should compact, it begins at 80 %, with a third of the revisions.
std::optional<Revision> revision_to_compact(const Facts& facts);

// This replica's member has been wasteful for `defragment_after`, and a restart that defragments it
// needs nothing that is missing: three voters, room on the disk, and a cluster with no other work.
// Whether the quorum can spare the member is left to core/lifecycles/restart.cpp.
bool defragmentation_is_due(const State& state);

// The start of etcd that is issued now is the one for which the member was stopped.
bool start_defragments(const Facts& facts);

// When live data, at its slowest recent growth, leaves no room.
struct SpaceForecast {
    Span full_in;
    Bytes per_day;
    bool is_disk = false;  // the disk fills before the quota is reached
    bool operator==(const SpaceForecast&) const = default;
};
// nullopt: live data does not grow, or it has not been measured for long enough.
std::optional<SpaceForecast> space_forecast(const State& state);

}  // namespace quorate
