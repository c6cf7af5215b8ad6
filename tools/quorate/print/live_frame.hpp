// One picture of the live view (live.hpp). Pure.
#pragma once

#include <string>
#include <vector>

#include "core/base/instant.hpp"
#include "incident/incident.hpp"
#include "tools/quorate/print/terminal.hpp"

namespace quorate::cli {

struct LiveEvent {
    Instant at;  // since the Unix epoch
    std::string text;
};

// What the incident page marks: faults, requests, actions, and why an agent parked.
std::vector<LiveEvent> events_of(const incident::Incident& incident);

// "14:03:07 remove replica 1", in the order of time. Repetitions in a row share a line.
std::vector<std::string> render_events(std::vector<LiveEvent> events);

// The lines of a screen: the title, the status, and as many of the newest events as fit. Long lines
// are wrapped. A status that is too long loses its middle, because it ends with the next step.
std::vector<std::string> render_frame(const std::string& title, const std::string& status,
                                      const std::vector<std::string>& events, TerminalSize size);

}  // namespace quorate::cli
