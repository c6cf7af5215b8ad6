// The one setting that a running agent reads again, so that a change of it restarts nothing.
#pragma once

#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/base/last_parsed.hpp"

namespace quorate::agent {

// For AgentConfig::read_asks_first. `parse` gets the text of the file only when that has changed,
// and returns a Result of something with `choices`.
template <class Parse>
std::function<std::optional<bool>()> reader_of_repairs(std::filesystem::path file, Parse parse) {
    return [file = std::move(file), parse,
            last = LastParsed<std::optional<bool>>()]() mutable -> std::optional<bool> {
        const auto text = read_file(file).value_or(std::nullopt);
        if (!text) return std::nullopt;
        return last.of(*text, [&](const std::string& changed) -> std::optional<bool> {
            const auto settings = parse(changed);
            return settings ? std::optional(settings->choices.policy.asks_first) : std::nullopt;
        });
    };
}

}  // namespace quorate::agent
