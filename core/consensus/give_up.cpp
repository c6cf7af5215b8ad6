#include "core/consensus/give_up.hpp"

#include <algorithm>

namespace quorate::consensus {

std::optional<GiveUpRefusal> refusal_of_give_up(const std::vector<Ordinal>& lost,
                                                const ServerView& view, const SignsOfLife& signs) {
    using Cause = GiveUpRefusal::Cause;
    if (view.missing.empty()) return GiveUpRefusal{Cause::majority_answers};
    if (!std::ranges::is_permutation(lost, view.missing))
        return GiveUpRefusal{Cause::others_are_missing};

    // After a split the other side serves a cluster of its own, and this side must be able to go
    // on.
    const auto serving = std::ranges::find_first_of(view.missing, signs.serving);
    if (serving != view.missing.end() && view.split_from.empty())
        return GiveUpRefusal{Cause::server_serves, *serving};
    const auto untrusted = std::ranges::find_first_of(view.missing, signs.untrusted);
    if (untrusted != view.missing.end())
        return GiveUpRefusal{Cause::server_is_untrusted, *untrusted};
    return std::nullopt;
}

bool are_given_up(const std::vector<Ordinal>& lost, const ServerView& view) {
    return view.is_confirmed && view.missing.empty() &&
           std::ranges::find_first_of(lost, view.acceptors) == lost.end() &&
           std::ranges::find_first_of(lost, view.answering) == lost.end();
}

}  // namespace quorate::consensus
