#include "tools/quorate/print/render.hpp"

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <nlohmann/json.hpp>
#include <vector>

#include "adapters/json/text.hpp"
#include "tools/cli/replica_names.hpp"
#include "tools/cli/wrap.hpp"

namespace quorate::cli {
namespace {

using Json = nlohmann::json;
using Row = std::vector<std::string>;

}  // namespace

std::string render_table(const std::vector<Row>& rows) {
    std::vector<std::size_t> widths(rows.empty() ? 0 : rows.front().size());
    for (const Row& row : rows)
        for (std::size_t i = 0; i < row.size(); ++i)
            widths[i] = std::max(widths[i], row[i].size());
    std::string text;
    for (const Row& row : rows) {
        for (std::size_t i = 0; i < row.size(); ++i) {
            text += row[i];
            if (i + 1 < row.size()) text.append(widths[i] - row[i].size() + 2, ' ');
        }
        text += '\n';
    }
    return text;
}

void remove_column(std::vector<Row>& rows, const std::string& title) {
    const auto column = std::ranges::find(rows.front(), title) - rows.front().begin();
    for (Row& row : rows)
        row.erase(row.begin() + column);
}

std::string render_time(Instant at) {
    const std::time_t seconds = static_cast<std::time_t>(at.us / 1'000'000);
    std::tm parts{};
    ::gmtime_r(&seconds, &parts);
    char text[32];
    std::snprintf(text, sizeof text, "%02d:%02d:%02d.%03dZ", parts.tm_hour, parts.tm_min,
                  parts.tm_sec, static_cast<int>(at.us / 1'000 % 1'000));
    return text;
}

std::string render_line(const Explained& decision, Ordinal replica) {
    return with_names(render_time(decision.at) + " replica " + std::to_string(replica.value) +
                      " #" + std::to_string(decision.seq.value) + "  " +
                      (decision.reason.empty() ? decision.observation : decision.reason));
}

std::string render_whole(const Explained& decision, Ordinal replica, std::size_t columns) {
    std::string text =
        render_time(decision.at) + " replica " + std::to_string(replica.value) +
        (decision.seq == EventSeq{} ? "" : " event " + std::to_string(decision.seq.value)) + "\n";
    text += "    seen      " + decision.observation + "\n";
    if (!decision.rules.empty()) {
        text += "    rules    ";
        for (const std::string& rule : decision.rules)
            text += " " + rule;
        text += "\n";
    }
    const std::string label = "    decided   ";
    if (!decision.reason.empty()) text += wrapped(label, decision.reason, label.size(), columns);
    for (const std::string& command : decision.commands)
        text += "    command   " + command + "\n";
    return with_names(text);
}

Json as_json(const Explained& decision, Ordinal replica) {
    return {{"replica", replica.value},     {"event", decision.seq.value},
            {"at_us", decision.at.us},      {"observation", decision.observation},
            {"rules", decision.rules},      {"reason", decision.reason},
            {"commands", decision.commands}};
}

nlohmann::json findings_json(const std::vector<checkup::Finding>& findings) {
    nlohmann::json list = nlohmann::json::array();
    for (const auto& [check, evidence, next_step] : findings)
        list.push_back({{"check", check}, {"evidence", evidence}, {"next_step", next_step}});
    return list;
}

}  // namespace quorate::cli
