#include "tools/quorate/kubernetes/roster.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "tools/quorate/print/json_text.hpp"
#include "tools/quorate/print/render.hpp"

namespace quorate::cli::kubectl {
namespace {

using Json = nlohmann::json;

// Members that have not started yet have no name; the peer URL begins with the pod's.
std::string name_of(const Json& member) {
    if (const std::string name = member.value("name", ""); !name.empty()) return name;
    const std::string url = member.value("/peerURLs/0"_json_pointer, "");
    const std::size_t from = url.find("://");
    return from == std::string::npos ? url : url.substr(from + 3, url.find('.', from) - from - 3);
}

Json difference_of(const Json& entry, bool list_known) {
    const std::string listed = entry["listed_id"];
    const std::string recorded = entry["recorded_id"];
    if (!list_known || listed == recorded) return nullptr;
    if (listed.empty()) return "in the cluster record, but not in etcd's member list";
    if (recorded.empty()) return "in etcd's member list, but not in the cluster record";
    return "the cluster record and etcd's member list have different identities for it";
}

}  // namespace

Json roster_of(const std::string& statefulset, const Json& list, const ClusterRecord& record) {
    Json entries = Json::array();
    const auto entry_of = [&](const std::string& name) -> Json& {
        for (Json& entry : entries)
            if (entry["name"] == name) return entry;
        entries.push_back({{"name", name},
                           {"listed_id", ""},
                           {"recorded_id", ""},
                           {"role", ""},
                           {"peer_url", ""}});
        return entries.back();
    };
    // A replica that was scaled away, or has not joined yet, is in the record and is no member.
    for (const auto& [ordinal, replica] : record.replicas)
        if (replica.member_id.value != 0)
            entry_of(statefulset + "-" + std::to_string(ordinal.value))["recorded_id"] =
                hex(replica.member_id);
    const bool known = list.is_array();
    for (const Json& member : known ? list : Json::array()) {
        Json& entry = entry_of(name_of(member));
        entry["listed_id"] = hex(MemberId{member.value("ID", std::uint64_t{0})});
        entry["role"] = member.value("isLearner", false) ? "learner" : "voter";
        entry["peer_url"] = member.value("/peerURLs/0"_json_pointer, "");
    }
    for (Json& entry : entries)
        entry["difference"] = difference_of(entry, known);
    std::sort(entries.begin(), entries.end(),
              [](const Json& a, const Json& b) { return a["name"] < b["name"]; });
    return {{"lineage", record.lineage.value},
            {"epoch", record.epoch.value},
            {"record_revision", record.revision.value},
            {"list_known", known},
            {"members", entries}};
}

std::string render_roster(const Json& roster) {
    std::vector<std::vector<std::string>> rows = {{"NAME", "LISTED", "RECORDED", "ROLE", "PEER"}};
    for (const Json& entry : roster["members"])
        rows.push_back({text_in(entry, "name"), text_in(entry, "listed_id"),
                        text_in(entry, "recorded_id"), text_in(entry, "role"),
                        text_in(entry, "peer_url")});
    std::string text = render_table(rows);
    text += "lineage " + roster["lineage"].get<std::string>() + ", epoch " +
            json_line(roster["epoch"]) + ", record " + json_line(roster["record_revision"]) + "\n";
    for (const Json& entry : roster["members"])
        if (!entry["difference"].is_null())
            text += entry["name"].get<std::string>() + ": " +
                    entry["difference"].get<std::string>() + "\n";
    if (roster["list_known"] == false)
        text += "etcd's member list is unavailable; showing the cluster record only\n";
    return text;
}

}  // namespace quorate::cli::kubectl
