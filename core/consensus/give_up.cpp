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

std::optional<Refused> check_tie(const GiveUpHalf& change, const Proposal& highest) {
    const auto& record = highest.state.record;
    // An earlier attempt has passed this check.
    if (record && !record->is_from_copy && record->given_up == change.lost &&
        highest.former.size() == change.lost.size() * 2)
        return std::nullopt;
    if (!highest.former.empty() || highest.acceptors.size() != change.lost.size() * 2)
        return Refused{Refusal::precondition, "the servers that count are no equal halves"};
    if (!record || record->is_from_copy || record->revision < change.first)
        return Refused{Refusal::precondition, "the cluster record went back"};
    if (!record->given_up.empty())
        return Refused{Refusal::precondition, "the last tie is not over"};
    const SharedFile own{std::string(tiebreak_file), change.last.tiebreak};
    if (!std::ranges::contains(highest.state.files, own))
        return Refused{Refusal::conflict, "the tie-breaker has changed"};
    if (record->epoch != change.last.epoch || change.last.revision < record->revision)
        return Refused{Refusal::conflict, "the cluster record has changed"};
    return std::nullopt;
}

Proposal without_half(Proposal highest, const std::vector<Ordinal>& lost) {
    if (!highest.former.empty()) return highest;
    highest.former = highest.acceptors;
    std::erase_if(highest.acceptors, [&](const AcceptorName& name) {
        return std::ranges::contains(lost, name.replica);
    });
    highest.state.record->given_up = lost;
    ++highest.state.record->revision.value;
    return highest;
}

bool are_given_up(const std::vector<Ordinal>& lost, const ServerView& view) {
    return view.is_confirmed && view.missing.empty() &&
           std::ranges::find_first_of(lost, view.acceptors) == lost.end() &&
           std::ranges::find_first_of(lost, view.answering) == lost.end();
}

}  // namespace quorate::consensus
