#include "adapters/status/unresolved.hpp"

namespace quorate::agent {

std::string unresolved_step(const Facts& facts,
                            const std::map<std::uint32_t, MemberStatus>& latest) {
    const auto& addresses = facts.settings.addresses;
    std::string names;
    for (const auto& [ordinal, status] : latest)
        if (status.unresolved && ordinal < addresses.size())
            names += (names.empty() ? "" : ", ") + addresses[ordinal].name;
    if (names.empty()) return "";
    return "fix DNS first: replica " + std::to_string(facts.settings.self.value) +
           " cannot resolve " + names;
}

}  // namespace quorate::agent
