// Puts an incident into the page as JSON. Texts from journals are untrusted: they cannot end the
// element that holds the JSON, and page/page.js shows them only as text.
#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <string_view>

#include "core/base/limits.hpp"
#include "core/base/names.hpp"
#include "incident/incident.hpp"

namespace quorate::incident {

// Generated from page/ by embed.py.
extern const std::string_view page_before_data;
extern const std::string_view page_after_data;

namespace {

using Json = nlohmann::json;

// Of routine entries and of the others, each. It keeps the file small enough for a ticket.
constexpr std::ptrdiff_t entries_max = 10'000;

double in_ms(Instant at) { return static_cast<double>(at.us) / 1000; }

Json shown(const std::string& phase) { return phase; }
Json shown(Health health) { return name_of_enumerator(health); }
Json shown(Quorum quorum) { return name_of_enumerator(quorum); }
Json shown(const Leader& leader) {
    return {{"replica", leader.replica.value}, {"term", leader.term.value}};
}

template <class Value>
Json shown(const Track<Value>& track) {
    Json list = Json::array();
    for (const auto& [from, to, value] : track)
        list.push_back({{"from", in_ms(from)}, {"to", in_ms(to)}, {"value", shown(value)}});
    return list;
}

// Evidence repeats itself, so entries refer to its lines by number.
class Lines {
  public:
    Json numbers_of(const std::vector<std::string>& lines) {
        Json list = Json::array();
        for (const std::string& line : lines) {
            const auto [found, fresh] = numbers_.emplace(line, all_.size());
            if (fresh) all_.push_back(line);
            list.push_back(found->second);
        }
        return list;
    }
    const Json& all() const { return all_; }

  private:
    std::map<std::string, std::size_t> numbers_;
    Json all_ = Json::array();
};

Json shown(const Entry& entry, Lines& lines) {
    std::vector<std::string> commands;
    for (const Issued& issued : entry.commands)
        commands.push_back(issued.command + ": " + issued.outcome);
    return {{"at", in_ms(entry.at)},
            {"replica", entry.replica ? Json(entry.replica->value) : Json()},
            {"kind", name_of_enumerator(entry.kind)},
            {"title", entry.title},
            {"seq", entry.seq.value},
            {"observed", entry.observed},
            {"reasons", lines.numbers_of(entry.reasons)},
            {"known", lines.numbers_of(entry.known)},
            {"commands", lines.numbers_of(commands)}};
}

void rewrite_texts(Json& json, const std::function<std::string(const std::string&)>& rewrite) {
    if (json.is_string()) json = rewrite(json.get<std::string>());
    if (json.is_structured())
        for (Json& part : json)
            rewrite_texts(part, rewrite);
}

}  // namespace

std::string page_of(const Incident& incident,
                    const std::function<std::string(const std::string&)>& with_names) {
    Json data = {{"name", incident.name},
                 {"simulated", incident.simulated},
                 {"from", in_ms(incident.from)},
                 {"to", in_ms(incident.to)},
                 {"summary", summary_of(incident)},
                 {"notes", incident.notes},
                 {"quorum", shown(incident.quorum)},
                 {"leaders", shown(incident.leaders)},
                 {"lanes", Json::array()},
                 {"entries", Json::array()}};
    for (const Lane& lane : incident.lanes)
        data["lanes"].push_back({{"replica", lane.replica.value},
                                 {"health", shown(lane.health)},
                                 {"phase", shown(lane.phase)}});
    Lines lines;
    auto routine = std::ranges::count(incident.entries, Kind::routine, &Entry::kind);
    auto notable = std::ssize(incident.entries) - routine;
    const auto note_excess = [&](std::ptrdiff_t count, const char* what) {
        if (count > entries_max)
            data["notes"].push_back("The oldest " + std::to_string(count - entries_max) + what +
                                    " are not shown; quorate explain prints all decisions.");
    };
    note_excess(routine, " routine decisions");
    note_excess(notable, " faults and actions");
    for (const Entry& entry : incident.entries)
        if ((entry.kind == Kind::routine ? routine : notable)-- <= entries_max)
            data["entries"].push_back(shown(entry, lines));
    data["lines"] = lines.all();
    for (Ordinal replica{0}; replica.value < limits::replicas_max; ++replica.value)
        data["places"].push_back("replica " + std::to_string(replica.value));
    if (with_names) rewrite_texts(data, with_names);

    std::string page(page_before_data);
    for (const char c : data.dump(-1, ' ', true, Json::error_handler_t::replace))
        if (c == '<')
            page += "\\u003c";
        else
            page += c;
    page += page_after_data;
    return page;
}

}  // namespace quorate::incident
