// A restore of, or a migration into, a cluster on one machine whose command was killed: how far it
// got, and the commands that go on or go back, as they must be typed.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "adapters/places/machine/layout.hpp"

namespace quorate::cli {

struct Interrupted {
    std::string what;  // such as "the restore of NAME"
    std::string reached;
    std::string go_on;
    std::string go_back;  // empty: what there was before is not in place any more
};

// Of a migration that is under way. `dir`: the option that names the cluster.
struct MigrationState;
Interrupted interrupted_migration(const MigrationState& state, const std::string& dir);

// nullopt: there is none, or its command still runs.
std::optional<Interrupted> find_interrupted(const machine::Layout& layout);

std::string render(const std::optional<Interrupted>& interrupted);
nlohmann::json json_of(const std::optional<Interrupted>& interrupted);

}  // namespace quorate::cli
