// Whether the members' content can be trusted, by the CORRUPT alarm and the last comparison of
// hashes.
#pragma once

#include "core/model/state.hpp"

namespace quorate {

// A CORRUPT alarm stands, or `content_is_undecided` holds.
bool content_is_doubted(const Facts& facts);

// Hashes after different compactions are not comparable.
bool hashes_differ(const ContentHash& one, const ContentHash& other);

// Whether etcd may start without its initial corruption check, because the agents have made it:
// each of the other voters has given a hash, and none differs from that of this member.
bool replaces_initial_check(const ContentHash& own, const SmallMap<Ordinal, ContentHash>& theirs,
                            std::size_t other_voters);

// When so many new learners in a row differ from the leader, the cause is not in the learners.
inline constexpr std::uint32_t learners_differed_most = 2;

// Content differs, and nothing shows which member is right. A replica that joined now would copy
// what may be wrong, and could make it the majority.
bool content_is_undecided(const Facts& facts);

// Most of the members that answered agree, but without those that differ they are no quorum. So no
// member can be removed (S1).
bool agreeing_voters_are_no_quorum(const Facts& facts);

// A serving member was found to differ, and that verdict was dropped because the voters have
// changed, or the comparison after it came to nothing.
bool doubt_awaits_verdict(const Facts& facts);

// The serving members are to be compared before a replica is admitted or a lost member is removed
// (S14). If they differ, a silent member may hold the copy that decides which of them is right.
bool content_is_to_compare(const State& state);

// The last comparison was made after the doubt arose.
bool judged_since_alarm(const State& state);

// All hashes agree, but a CORRUPT alarm names this member. Its data is replaced all the same,
// because the alarm cannot be disarmed while that data is in use (S13).
bool is_accused_in_vain(const State& state, MemberId id);

// There is a doubt that this agent can resolve: it runs beside the leader, and that agent compares
// hashes.
bool doubt_is_work(const State& state);

}  // namespace quorate
