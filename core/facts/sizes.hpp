// How the members' databases grow and shrink, folded from the probes, and how much time their size
// needs. core/rules/space.hpp decides what is done about space.
#pragma once

#include <cstddef>

#include "core/model/state.hpp"

namespace quorate {

// A forecast needs so many sizes of the live data. With fewer, one large write would look like a
// trend.
inline constexpr std::size_t live_sizes_max = 3;

// At least 40 % of the member's file, and a tenth of the quota, are free pages.
bool is_wasteful(const MemberStatus& status, const Settings& settings);

// `before`: the probe of this replica that `now` replaces.
void note_sizes(State& state, const ProbeFact& before, const MemberStatus& now);

// Another replica's member has stopped answering; `before` is its last answer. If it is wasteful
// and has the turn, it defragments, which may take longer than a member may be silent.
void note_defragmentation(State& state, Ordinal replica, const MemberStatus& before);

// After any probe.
void note_largest_file(Facts& facts);

// How long a member may take to send, copy or open its database, in whole seconds. It is added to
// each limit that waits for such work.
Span time_for_data(const Facts& facts);
// The same for a database no larger than the quota, whatever a member claims.
Span time_for_data_within_quota(const Facts& facts);
// How long a learner may show no progress. It shows none while it receives and opens a snapshot.
Span learner_limit(const Facts& facts);

// A member applies no write while it hashes its database (docs/etcd-facts.md#content-hashes). Up to
// this size that takes no longer than a write does. A larger file is hashed by the member's agent,
// and by etcd only if the agent cannot.
inline constexpr Bytes etcd_hashes_up_to{8 << 20};

// A hash reads the whole database. So members that show no sign of a difference are compared less
// often the larger they are.
Span comparison_period(const Policy& policy, Bytes file);
// The command for these replicas, with time for all of their hashes.
CompareContent comparison_of(const Facts& facts, std::vector<Ordinal> replicas);

}  // namespace quorate
