// Joins the journals of servers to the incident that the journals of their agents show.
#pragma once

#include <algorithm>

#include "adapters/questions/questions.hpp"
#include "incident/reloads.hpp"

namespace quorate::cli {

inline void note_reloads(const questions::ReplicaDecisions& steps, incident::Incident& into) {
    constexpr std::string_view reload_rule = "SV06";  // core/server/standing.cpp
    for (const auto& [replica, step] : steps)
        if (std::ranges::contains(step.rules, reload_rule))
            incident::note_reload(into, replica, step.at);
}

}  // namespace quorate::cli
