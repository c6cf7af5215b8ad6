#include "tools/quorate/kubernetes/roster.hpp"

#include <nlohmann/json.hpp>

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

std::string id_or(MemberId id, const char* none) { return id == MemberId{} ? none : hex(id); }

// Empty: the list and the record agree.
std::string difference_of(const RosterEntry& entry, const Roster& roster) {
    if (!roster.list_is_known || entry.listed == entry.recorded) return "";
    if (entry.listed == MemberId{}) return "in the cluster record, but not in etcd's member list";
    if (entry.recorded == MemberId{}) return "in etcd's member list, but not in the cluster record";
    return "the cluster record and etcd's member list have different identities for it";
}

}  // namespace

Roster roster_of(const std::string& statefulset, const Json& list, const ClusterRecord& record) {
    Roster roster{record, list.is_array(), {}};
    // A replica that was scaled away, or has not joined yet, is in the record and is no member.
    for (const auto& [ordinal, replica] : record.replicas)
        if (replica.member_id.value != 0)
            roster.members[statefulset + "-" + std::to_string(ordinal.value)].recorded =
                replica.member_id;
    for (const Json& member : roster.list_is_known ? list : Json::array()) {
        RosterEntry& entry = roster.members[name_of(member)];
        entry.listed = MemberId{member.value("ID", std::uint64_t{0})};
        entry.role = member.value("isLearner", false) ? "learner" : "voter";
        entry.peer_url = member.value("/peerURLs/0"_json_pointer, "");
    }
    return roster;
}

Json json_of(const Roster& roster) {
    Json members = Json::array();
    for (const auto& [name, entry] : roster.members) {
        const std::string difference = difference_of(entry, roster);
        members.push_back({{"name", name},
                           {"listed_id", id_or(entry.listed, "")},
                           {"recorded_id", id_or(entry.recorded, "")},
                           {"role", entry.role},
                           {"peer_url", entry.peer_url},
                           {"difference", difference.empty() ? Json() : Json(difference)}});
    }
    return {{"lineage", roster.record.lineage.value},
            {"epoch", roster.record.epoch.value},
            {"record_revision", roster.record.revision.value},
            {"list_known", roster.list_is_known},
            {"members", members}};
}

std::string render_roster(const Roster& roster) {
    std::vector<std::vector<std::string>> rows = {{"NAME", "LISTED", "RECORDED", "ROLE", "PEER"}};
    std::string differences;
    for (const auto& [name, entry] : roster.members) {
        rows.push_back({name, id_or(entry.listed, "-"), id_or(entry.recorded, "-"),
                        entry.role.empty() ? "-" : entry.role,
                        entry.peer_url.empty() ? "-" : entry.peer_url});
        if (const std::string difference = difference_of(entry, roster); !difference.empty())
            differences += name + ": " + difference + "\n";
    }
    const ClusterRecord& record = roster.record;
    return render_table(rows) + "lineage " + record.lineage.value + ", epoch " +
           std::to_string(record.epoch.value) + ", record " +
           std::to_string(record.revision.value) + "\n" +
           (roster.list_is_known
                ? differences
                : "etcd's member list is unavailable; showing the cluster record only\n");
}

}  // namespace quorate::cli::kubectl
