#include "tools/quorate/accept_loss.hpp"

namespace quorate::cli {
Option add_accept_loss(const Verb& verb, Consent& consent) {
    std::vector<std::string> words;
    for (const LossKind kind : loss_kinds)
        words.emplace_back(word_of(kind));
    const auto take = [&consent](const std::string& word) {
        if (const auto kind = loss_kind_of(word)) consent.push_back(*kind);
    };
    return verb
        .add_list("--accept-loss", take,
                  "accept the loss of what cannot be carried over; the command names it and "
                  "stops without this option")
        .one_of(words);
}

std::string accept_loss_option(const Consent& consent) {
    return consent.empty() ? "" : " --accept-loss " + words_of(consent);
}

}  // namespace quorate::cli
