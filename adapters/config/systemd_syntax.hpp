// Reads the lines NAME=VALUE of systemd's unit files and of the files that EnvironmentFile names.
#pragma once

#include <string>
#include <utility>
#include <vector>

namespace quorate::agent {

using Assignments = std::vector<std::pair<std::string, std::string>>;

// Of a unit file, in order and from all sections. A continued line becomes one (systemd.syntax(7)).
Assignments assignments_in(const std::string& text);

// Of an EnvironmentFile, without quotes and escapes (systemd.exec(5)).
Assignments variables_in(const std::string& text);

}  // namespace quorate::agent
