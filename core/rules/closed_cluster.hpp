// What `status` says about a cluster that has closed itself for a migration. All such clusters
// park by the same rule of core/lifecycles/alarm.cpp, but the way on differs.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/model/next_step.hpp"
#include "core/rules/migration_mark.hpp"

namespace quorate {

struct Closure {
    std::string reason;
    NextStep next_step;
};

// `accused`: the ids that CORRUPT alarms name. nullopt: none of them is such a mark.
inline std::optional<Closure> closure_named_by(const std::vector<MemberId>& accused) {
    const auto has = [&](MemberId mark) { return std::ranges::count(accused, mark) > 0; };
    if (!has_migration_mark(accused)) return std::nullopt;
    if (has(outdated_mark))
        return Closure{
            "a migration into this cluster has stopped, so its copy is out of date and refuses "
            "writes",
            {"keep the clients on the old store, and continue or cancel that migration"}};
    if (has(reverted_mark))
        return Closure{
            "a migration into this cluster was undone, so it refuses writes; its data is kept",
            {"keep the clients on the old store. Only to use this cluster again, without what was "
             "written to the old store since, run",
             StepAction{ActionKind::disarm_alarm}}};
    if (has(exported_mark))
        return Closure{
            "`migrate back` has closed this cluster, because its file would lack later writes; "
            "the data is kept",
            {"once the clients use that file, uninstall this cluster. Only to use it again in "
             "place of that file, run",
             StepAction{ActionKind::disarm_alarm}}};
    return std::nullopt;
}

}  // namespace quorate
