// Decisions, sizes and tables as text for people. Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "adapters/base/wording.hpp"
#include "adapters/status/explained.hpp"
#include "core/rules/checkup/checkup.hpp"

namespace quorate::cli {

// "14:03:07.120 replica 1 #412 R12: volume is set aside ...": one line.
std::string render_line(const Explained& decision, Ordinal replica);

// The whole decision, on several lines, for `explain`. Its reason is wrapped at `columns`.
std::string render_whole(const Explained& decision, Ordinal replica, std::size_t columns);

nlohmann::json as_json(const Explained& decision, Ordinal replica);
nlohmann::json findings_json(const std::vector<checkup::Finding>& findings);

// Columns with two spaces between them.
std::string render_table(const std::vector<std::vector<std::string>>& rows);
// `title`: a cell of the first row.
void remove_column(std::vector<std::vector<std::string>>& rows, const std::string& title);

std::string render_time(Instant at);  // local time of day

}  // namespace quorate::cli
