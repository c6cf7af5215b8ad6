// Reads LiveSettings from the file of a place.
#pragma once

#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/base/last_parsed.hpp"
#include "adapters/config/agent_config.hpp"

namespace quorate::agent {

// For AgentConfig::read_live_settings. `parse` gets the text of the file only when that has
// changed, and returns a Result of something with `choices`.
template <class Parse>
std::function<std::optional<LiveSettings>()> reader_of_live_settings(std::filesystem::path file,
                                                                     Parse parse) {
    using Read = std::optional<LiveSettings>;
    return [file = std::move(file), parse, last = LastParsed<Read>()]() mutable -> Read {
        const auto text = read_file(file).value_or(std::nullopt);
        if (!text) return std::nullopt;
        return last.of(*text, [&](const std::string& changed) -> Read {
            const auto settings = parse(changed);
            if (!settings) return std::nullopt;
            return LiveSettings{settings->choices.policy.asks_first,
                                settings->choices.leader_site.name};
        });
    };
}

}  // namespace quorate::agent
