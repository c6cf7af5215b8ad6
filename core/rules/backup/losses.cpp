#include "core/rules/backup/losses.hpp"

#include <algorithm>

namespace quorate {
namespace {

bool agrees_to(const Consent& consent, LossKind kind) {
    return std::find(consent.begin(), consent.end(), kind) != consent.end();
}

}  // namespace

std::string_view word_of(LossKind kind) {
    switch (kind) {
        case LossKind::users:
            return "users";
        case LossKind::authentication:
            return "authentication";
        case LossKind::v2_keys:
            return "v2-keys";
        case LossKind::log:
            return "log";
        case LossKind::lease_times:
            return "lease-times";
        case LossKind::later_changes:
            return "later-changes";
        case LossKind::all_keys:
            return "all-keys";
        case LossKind::signature:
            return "signature";
    }
    return {};
}

std::optional<LossKind> loss_kind_of(std::string_view word) {
    for (const LossKind kind : loss_kinds)
        if (word_of(kind) == word) return kind;
    return std::nullopt;
}

std::string words_of(const Consent& consent) {
    std::string words;
    for (const LossKind kind : loss_kinds)
        if (agrees_to(consent, kind)) words.append(words.empty() ? "" : ",").append(word_of(kind));
    return words;
}

std::optional<Consent> consent_of(std::string_view words) {
    Consent consent;
    while (!words.empty()) {
        const std::string_view word = words.substr(0, words.find_first_of(", "));
        words.remove_prefix(std::min(word.size() + 1, words.size()));
        if (word.empty()) continue;
        const auto kind = loss_kind_of(word);
        if (!kind) return std::nullopt;
        consent.push_back(*kind);
    }
    return consent;
}

std::vector<Loss> loss_of_v2_keys(std::optional<std::uint64_t> keys) {
    if (keys == std::uint64_t{0}) return {};
    const std::string has = !keys        ? "may have keys"
                            : *keys == 1 ? "has 1 key"
                                         : "has " + std::to_string(*keys) + " keys";
    return {{LossKind::v2_keys, has + " of etcd's v2 API, which cannot be carried over"}};
}

std::vector<Loss> loss_of_signature(const std::string& snapshot, const std::string& signer) {
    if (!signer.empty()) return {};
    return {
        {LossKind::signature,
         "snapshot " + snapshot + " is not signed, so any writer to the store may have made it"}};
}

std::vector<Loss> without_consent(const std::vector<Loss>& losses, const Consent& consent) {
    std::vector<Loss> left;
    for (const Loss& loss : losses)
        if (!agrees_to(consent, loss.kind)) left.push_back(loss);
    return left;
}

}  // namespace quorate
