// etcd's member list and the cluster record, side by side. Pure.
#pragma once

#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "core/model/record.hpp"

namespace quorate::cli::kubectl {

struct RosterEntry {
    MemberId listed;    // 0: it is not in etcd's list, and the two texts are empty
    MemberId recorded;  // 0: it is not in the record
    std::string role;
    std::string peer_url;
};

struct Roster {
    ClusterRecord record;
    bool list_is_known = false;
    std::map<std::string, RosterEntry> members;  // by name
};

// `list`: `members` of `etcdctl member list --write-out=json`; null: it is not known.
Roster roster_of(const std::string& statefulset, const nlohmann::json& list,
                 const ClusterRecord& record);

nlohmann::json json_of(const Roster& roster);
std::string render_roster(const Roster& roster);

}  // namespace quorate::cli::kubectl
