#include "adapters/machine/record_json.hpp"

#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/json/reader.hpp"
#include "core/wire/record.hpp"

namespace quorate::machine {
namespace {

using Pointer = nlohmann::json::json_pointer;

// Visits each part that keeps unknown fields, with its place in the JSON of wire::to_json(). An
// inner part comes before the part around it.
template <class Record, class Visit>
void for_each_part(Record& record, const Visit& visit) {
    std::size_t index = 0;
    for (auto& [ordinal, entry] : record.replicas)
        visit(Pointer("/replicas") / index++, entry.unknown);
    if (record.rebuild) visit(Pointer("/rebuild"), record.rebuild->unknown);
    if (record.operation) visit(Pointer("/operation"), record.operation->unknown);
    visit(Pointer(), record.unknown);
}

// The fields of `stored` that `known` lacks, also inside its objects.
nlohmann::json fields_beyond(const nlohmann::json& stored, const nlohmann::json& known) {
    nlohmann::json beyond = nlohmann::json::object();
    for (const auto& [key, value] : stored.items()) {
        const auto same = known.find(key);
        if (same == known.end()) {
            if (!value.is_null()) beyond[key] = value;
        } else if (value.is_object() && same->is_object()) {
            if (auto inner = fields_beyond(value, *same); !inner.empty()) beyond[key] = inner;
        }
    }
    return beyond;
}

}  // namespace

std::string record_text(const ClusterRecord& record) {
    std::string text = wire::to_json(record);
    nlohmann::json whole;
    for_each_part(record, [&](const Pointer& place, const UnknownFields& unknown) {
        const std::string fields = wire::json_of(unknown);
        if (fields.empty()) return;
        if (whole.is_null()) whole = parse_json(text, small_file_max);
        nlohmann::json part = parse_json(fields, small_file_max);
        if (!whole.is_object() || !part.is_object()) return;
        part.merge_patch(whole[place]);
        whole[place] = std::move(part);
    });
    return whole.is_object() ? whole.dump(1) + "\n" : text;
}

std::optional<ClusterRecord> record_in(const nlohmann::json& json, std::string& why) {
    auto record = wire::from_json(json.dump(), why);
    if (!record) return std::nullopt;
    nlohmann::json known = parse_json(wire::to_json(*record), small_file_max);
    if (!known.is_object()) {
        why = "it is too large";
        return std::nullopt;
    }
    // Agents write the entries in the order of their ordinals, as wire::to_json() does.
    for_each_part(*record, [&](const Pointer& place, UnknownFields& unknown) {
        if (!json.contains(place) || !json[place].is_object()) return;
        const nlohmann::json beyond = fields_beyond(json[place], known[place]);
        if (!beyond.empty()) unknown = wire::unknown_fields_of(beyond.dump());
        known[place] = json[place];
    });
    return record;
}

}  // namespace quorate::machine
