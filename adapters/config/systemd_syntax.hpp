// Reads the lines NAME=VALUE of systemd's unit files and of the files that EnvironmentFile names.
#pragma once

#include <filesystem>
#include <string>
#include <utility>
#include <vector>

namespace quorate::agent {

using Assignments = std::vector<std::pair<std::string, std::string>>;

// Of a unit file, in order and from all sections. A continued line becomes one (systemd.syntax(7)).
Assignments assignments_in(const std::string& text);

// Of the unit's file, and then of its drop-ins in the order of their names (systemd.unit(5)).
// `folders`: the one that prevails first. A file that cannot be read has none.
Assignments assignments_of_unit(const std::vector<std::filesystem::path>& folders,
                                const std::string& unit);

// Of an EnvironmentFile, without quotes and escapes (systemd.exec(5)).
Assignments variables_in(const std::string& text);

}  // namespace quorate::agent
