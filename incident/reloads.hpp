// A reload ends an agent as abruptly as a crash does. Only the journal of its server shows which of
// the two happened.
#pragma once

#include <algorithm>
#include <string>

#include "incident/incident.hpp"
#include "incident/wording.hpp"

namespace quorate::incident {

inline std::string title_of_abrupt_restart(Ordinal replica) {
    return "the agent of " + named(replica) + " restarted after a crash, a power cut or a reload";
}

inline bool is_abrupt_restart(const Entry& entry) {
    return entry.replica && entry.title == title_of_abrupt_restart(*entry.replica);
}

// The first start of the agent after a reload of its server is no fault.
inline void note_reload(Incident& incident, Ordinal replica, Instant at) {
    constexpr Span reload_max = minutes(1);
    const auto start = std::ranges::find_if(incident.entries, [&](const Entry& entry) {
        return entry.replica == replica && entry.at >= at && entry.at - at <= reload_max &&
               (is_abrupt_restart(entry) || entry.title.ends_with(" was reloaded"));
    });
    if (start == incident.entries.end()) return;
    start->kind = Kind::request;
    start->title = named(replica) + " was reloaded";
}

}  // namespace quorate::incident
