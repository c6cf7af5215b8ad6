#include "adapters/status/ask.hpp"
#include <future>
#include "adapters/api/client.hpp"
#include "adapters/status/status_json.hpp"
#include "core/base/limits.hpp"

namespace quorate::agent {

std::vector<Ordinal> reachable(const machine::Layout& layout) {
    std::vector<Ordinal> ordinals;
    std::error_code error;
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i)
        if (std::filesystem::exists(layout.of_replica({i}).socket({i}), error))
            ordinals.push_back({i});
    return ordinals;
}

std::vector<AgentStatus> ask_status(const machine::Layout& layout, Span deadline) {
    // In parallel: agents that hang delay this by one deadline, not by one each.
    std::vector<std::future<Result<std::string>>> asked;
    for (const Ordinal ordinal : reachable(layout))
        asked.push_back(std::async(std::launch::async,
                                   [socket = layout.of_replica(ordinal).socket(ordinal), deadline] {
                                       return api::Client(socket).status(deadline);
                                   }));
    std::vector<AgentStatus> answers;
    for (auto& one : asked)
        if (auto status = status_in(one.get().value_or(""))) answers.push_back(std::move(*status));
    return answers;
}

}  // namespace quorate::agent
