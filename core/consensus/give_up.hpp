// Whether a person may give up the servers that are missing. If those still run, they may have a
// majority among themselves, and the change GiveUpAcceptors would split the cluster. The
// participant knows only that they are silent, so the command also looks for signs of life.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "core/consensus/protocol.hpp"

namespace quorate::consensus {

// What calls to the other servers have shown, by replica. They may name servers that are not
// missing.
struct SignsOfLife {
    std::vector<Ordinal> serving;    // its member serves clients
    std::vector<Ordinal> untrusted;  // it answers, with a certificate that is not trusted
};

struct GiveUpRefusal {
    enum class Cause { majority_answers, others_are_missing, server_serves, server_is_untrusted };
    Cause cause;
    Ordinal server = no_replica;  // for the last two causes
    bool operator==(const GiveUpRefusal&) const = default;
};

// `lost`: the servers that the person has named, in any order. nullopt: they may be given up.
std::optional<GiveUpRefusal> refusal_of_give_up(const std::vector<Ordinal>& lost,
                                                const ServerView& view, const SignsOfLife& signs);

// The shared file that holds Settings::tiebreak.
inline constexpr std::string_view tiebreak_file = "tiebreak/id";

// For a give-up that no person has vouched for. `highest` is the highest proposal of the servers
// that answer. They are half of the acceptors, so one of them has accepted each proposal that was
// chosen. So the other half knows no record after that of `highest`, and needs a tie that this half
// has won (S35). nullopt: the other half may be given up.
std::optional<Refused> check_tie(const GiveUpHalf& change, const Proposal& highest);

// What the half proposes after check_tie(). It is an ordinary change of the acceptors, so nothing
// that was chosen is undone, and a majority can finish it or overtake it if the link comes back.
Proposal without_half(Proposal highest, const std::vector<Ordinal>& lost);

// The servers that answer have a majority, and none of `lost` counts for it or answers. That is the
// result of a give-up, so one that is repeated has nothing left to do.
bool are_given_up(const std::vector<Ordinal>& lost, const ServerView& view);

}  // namespace quorate::consensus
