#include "tools/quorate/give_up.hpp"

#include <string_view>

namespace quorate::cli {
namespace {

constexpr std::string_view how_to_agree = "; to accept the loss, ";
constexpr std::string_view by_option = "add --give-up ";

}  // namespace

Option add_give_up(const Verb& verb, Consent& consent) {
    std::vector<std::string> words;
    for (const LossKind kind : loss_kinds)
        words.emplace_back(word_of(kind));
    const auto take = [&consent](const std::string& word) {
        if (const auto kind = loss_kind_of(word)) consent.push_back(*kind);
    };
    return verb
        .add_list("--give-up", take,
                  "accept the loss of what cannot be carried over; the command names it and "
                  "stops without this option")
        .one_of(words);
}

std::string give_up_option(const Consent& consent) {
    return consent.empty() ? "" : " --give-up " + words_of(consent);
}

Result<void> check_consent(const std::vector<Loss>& losses, const Consent& consent,
                           const std::string& where) {
    std::string line;
    Consent needed = consent;
    for (const Loss& loss : without_consent(losses, consent)) {
        line += (line.empty() ? "" : "; and ") + loss.text;
        needed.push_back(loss.kind);
    }
    if (line.empty()) return {};
    return refused(line.append(how_to_agree).append(by_option) + words_of(needed), where);
}

bool lacks_consent(const Failure& failure) {
    return failure.kind == FailureKind::refused &&
           failure.what.find(how_to_agree) != std::string::npos;
}

Exit exit_of(const Failure& failure, Exit otherwise) {
    return lacks_consent(failure) ? Exit::refused : otherwise;
}

Failure with_chart_value(Failure failure, const std::string& value) {
    if (const std::size_t at = failure.what.rfind(by_option); at != std::string::npos)
        failure.what.replace(at, by_option.size(), "set " + value + " to ");
    return failure;
}

}  // namespace quorate::cli
