#include "tools/quorate/print/live_frame.hpp"

#include <algorithm>
#include <sstream>

#include "tools/cli/printable.hpp"
#include "tools/cli/replica_names.hpp"
#include "tools/cli/wrap.hpp"
#include "tools/quorate/print/render.hpp"

namespace quorate::cli {
namespace {

using ScreenLines = std::vector<std::string>;

constexpr std::size_t clock_width = 8;  // "14:03:07"

// A line that fits keeps its spaces, which align a table.
ScreenLines fitted_lines(const std::string& text, std::size_t indent, std::size_t columns) {
    std::string all;
    std::istringstream given(Printable().next(text));
    for (std::string line; std::getline(given, line);) {
        const std::string margin(std::min(line.find_first_not_of(' '), line.size()), ' ');
        all += width_of(line) <= columns ? line + "\n"
                                         : wrapped(margin, line, margin.size() + indent, columns);
    }
    ScreenLines lines;
    std::istringstream fitted(all);
    for (std::string line; std::getline(fitted, line);)
        lines.push_back(line);
    return lines;
}

}  // namespace

std::vector<LiveEvent> events_of(const incident::Incident& incident) {
    std::vector<LiveEvent> events;
    const incident::Entry* last_request = nullptr;
    for (const incident::Entry& entry : incident.entries) {
        if (entry.kind == incident::Kind::request) {
            // Every agent sees a change of the replica count.
            if (last_request != nullptr && last_request->title == entry.title &&
                last_request->replica != entry.replica)
                continue;
            last_request = &entry;
        }
        if (entry.kind != incident::Kind::routine) events.push_back({entry.at, entry.title});
    }
    return events;
}

std::vector<std::string> render_events(std::vector<LiveEvent> events) {
    std::ranges::stable_sort(events, {}, &LiveEvent::at);
    std::vector<std::string> lines;
    for (auto first = events.begin(); first != events.end();) {
        const auto next = std::find_if(
            first, events.end(), [&](const LiveEvent& event) { return event.text != first->text; });
        lines.push_back(render_time(first->at).substr(0, clock_width) + " " +
                        with_names(first->text) +
                        (next - first > 1 ? " (" + std::to_string(next - first) + " times)" : ""));
        first = next;
    }
    return lines;
}

std::vector<std::string> render_frame(const std::string& title, const std::string& status,
                                      const std::vector<std::string>& events, TerminalSize size) {
    // A line end in the last row would scroll the screen.
    const std::size_t rows = std::max<std::size_t>(size.rows, 1) - 1;
    ScreenLines lines = fitted_lines(title + "\n" + status, 2, size.columns);
    if (lines.size() > rows) {
        const auto cut = lines.begin() + static_cast<std::ptrdiff_t>(rows / 2);
        lines.erase(cut, cut + static_cast<std::ptrdiff_t>(lines.size() - rows));
        if (rows > 0) lines[rows / 2] = "... quorate status shows all";
    }
    ScreenLines newest;
    for (auto event = events.rbegin(); event != events.rend(); ++event) {
        const ScreenLines more = fitted_lines(*event, clock_width + 1, size.columns);
        if (lines.size() + 1 + newest.size() + more.size() > rows) break;
        newest.insert(newest.begin(), more.begin(), more.end());
    }
    if (!newest.empty()) lines.emplace_back();
    lines.insert(lines.end(), newest.begin(), newest.end());
    return lines;
}

}  // namespace quorate::cli
