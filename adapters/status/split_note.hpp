// The process that watches the old store of a migration has that store's credentials, and the agent
// has none. So the process leaves this file on the replica's volume when both stores accept writes,
// and the agent reports it as a problem.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "adapters/base/result.hpp"
#include "core/findings.hpp"

namespace quorate::agent {

struct SplitNote {
    std::string source;   // for people, without credentials
    std::string advice;   // one line
    std::string command;  // as it must be typed; may be empty
};

// Does nothing if the file has this content already.
Result<void> write_split_note(const std::filesystem::path& volume, const SplitNote& note);
Result<void> remove_split_note(const std::filesystem::path& volume);
// nullopt: there is no such file.
std::optional<Finding> split_noted_on(const std::filesystem::path& volume, Ordinal replica);

}  // namespace quorate::agent
