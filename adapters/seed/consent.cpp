#include "adapters/seed/consent.hpp"

#include <string_view>

namespace quorate {
namespace {

constexpr std::string_view how_to_agree = "; to accept the loss, ";
constexpr std::string_view by_option = "add --accept-loss ";

}  // namespace

Result<void> check_consent(const std::vector<Loss>& losses, const Consent& consent,
                           const std::string& where) {
    std::string line;
    Consent needed = consent;
    for (const Loss& loss : without_consent(losses, consent)) {
        line += (line.empty() ? "" : "; and ") + loss.text;
        needed.push_back(loss.kind);
    }
    if (line.empty()) return {};
    return failure_of(FailureCause::needs_consent,
                      line.append(how_to_agree).append(by_option) + words_of(needed), where);
}

Failure with_chart_value(Failure failure, const std::string& value) {
    if (failure.cause != FailureCause::needs_consent) return failure;
    if (const std::size_t at = failure.what.rfind(by_option); at != std::string::npos)
        failure.what.replace(at, by_option.size(), "set " + value + " to ");
    return failure;
}

}  // namespace quorate
