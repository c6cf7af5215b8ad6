// Status and decisions as text for people: `quorate status`, the live view and `explain`. Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "adapters/api/explained.hpp"

namespace quorate::cli {

enum class Colour { none, ansi };

// Adds `next_step` to each of the problems: its step and its command, as typed with these flags,
// and through kubectl if a StatefulSet is named.
void spell_steps(nlohmann::json& problems, const std::string& statefulset,
                 const std::string& flags);

// A paragraph for each problem. The last one ends with the step to take first.
std::string render_problems(const nlohmann::json& problems, Colour colour);

// One line about the member that is closest to its quota; empty: none reports one.
std::string render_quota(const nlohmann::json& members);

// The line about a status's `backup`, also if there is none, and a line with its signing key.
std::string render_backup(const nlohmann::json& backup);

// A heading, a table with one line for each member, the last decision, and then the problems.
std::string render_status(const nlohmann::json& status, Colour colour);

// "14:03:07.120 replica 1 #412 R12: volume is set aside ...": one line.
std::string render_line(const api::Explained& decision, Ordinal replica);

// The whole decision, on several lines, for `explain`.
std::string render_whole(const api::Explained& decision, Ordinal replica);

nlohmann::json as_json(const api::Explained& decision, Ordinal replica);

// A recovery plan and the command that carries it out. `apply` is this command without its token.
std::string render_recovery(const nlohmann::json& plan, const std::string& apply);

// The value for a column; "-" when there is none.
std::string text_in(const nlohmann::json& object, const char* key);

// Columns with two spaces between them.
std::string render_table(const std::vector<std::vector<std::string>>& rows);

// A line that names the replicas whose DNS names do not resolve for others; empty: none.
std::string render_unresolved(const nlohmann::json& members);

// A line for each member whose etcd does not stay up, and for each whose certificate ends soon.
std::string render_troubles(const nlohmann::json& members);

// A line for each member of etcd that belongs to no replica.
std::string render_others(const nlohmann::json& others);

// Lines for each member that keeps data that was set aside, or deleted some: the folder, and why it
// was deleted.
std::string render_set_aside(const nlohmann::json& members);

// Whether any of these members has a control plane beside its etcd, as its own agent reports.
bool any_control_plane(const nlohmann::json& members);
// "runs, 2 exits"; "-" where there is none.
std::string render_control_plane(const nlohmann::json& member);
std::string render_size(std::uint64_t bytes);  // "20.0 KiB"
std::string render_keys(std::uint64_t keys);   // "1 key"

std::string render_time(Instant at);  // local time of day

}  // namespace quorate::cli
