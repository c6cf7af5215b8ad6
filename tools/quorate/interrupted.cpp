#include "tools/quorate/interrupted.hpp"

#include <nlohmann/json.hpp>

#include "adapters/places/machine/desired.hpp"
#include "adapters/places/machine/record.hpp"
#include "core/base/names.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/from_snapshot.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/migration_state.hpp"
#include "tools/quorate/restore_plan.hpp"

namespace quorate::cli {

Interrupted interrupted_migration(const MigrationState& state, const std::string& dir) {
    if (state.phase == MigrationPhase::reverting)
        return {"the switch back to " + state.source.place, "which may still refuse writes",
                "quorate migrate abort" + dir, ""};
    return {"the migration from " + state.source.place,
            is_switching(state) ? "during the final switch; the old store may already refuse writes"
                                : "in the phase " + std::string(name_of_enumerator(state.phase)) +
                                      "; the old store is still serving",
            "quorate migrate apply --token " + state.token + dir +
                (state.then.empty() ? "" : " --then " + as_word(state.then)),
            "quorate migrate abort" + dir};
}

std::optional<Interrupted> find_interrupted(const machine::Layout& layout) {
    const std::string dir = in_dir(layout);
    const auto migration = read_migration(layout);
    const bool migrates = migration && *migration && is_under_way(**migration);
    // Looked at last and only then: a command that starts just now would find the lock held.
    if (!migrates || is_held(layout.cluster() / "restore.lock")) return std::nullopt;
    return interrupted_migration(**migration, dir);
}

std::string render(const std::optional<Interrupted>& interrupted) {
    if (!interrupted) return "";
    const auto& [what, reached, go_on, go_back] = *interrupted;
    return "interrupted: " + what + ", " + reached + "\nto continue: " + go_on +
           (go_back.empty() ? "" : "\nto abort: " + go_back) + "\n";
}

nlohmann::json json_of(const std::optional<Interrupted>& interrupted) {
    if (!interrupted) return nullptr;
    return {{"what", interrupted->what},
            {"reached", interrupted->reached},
            {"go_on", interrupted->go_on},
            {"go_back", interrupted->go_back}};
}

}  // namespace quorate::cli
