// Changes the podManagementPolicy of a StatefulSet, which the API fixes at creation: the
// StatefulSet is deleted without its pods, created again, and takes them over. These functions only
// compare and change objects that were read before. Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

namespace quorate::cli::kubectl {

// The object to create: without the fields that the API server writes, and with this policy if one
// is given.
nlohmann::json recreated(const nlohmann::json& statefulset, const std::string& policy = {});

// A token for this version of the StatefulSet (uid, resourceVersion) and this policy alone.
std::string policy_token(const nlohmann::json& statefulset, const std::string& policy);

// Why it cannot be done now; empty: it can.
std::string policy_refusal(const nlohmann::json& statefulset);
// The same for its pods. A terminating pod stops waiting for the quorum when the StatefulSet is
// gone.
std::string pods_refusal(const std::vector<nlohmann::json>& pods);

// A pod as it must still be afterwards.
struct Kept {
    std::string name;
    std::string uid;
    std::int64_t restarts = 0;
};
std::vector<Kept> kept_in(const std::vector<nlohmann::json>& pods);

// The first pod that is gone, was replaced or was restarted. Empty: all are the same pods, never
// restarted.
std::string lost_of(const std::vector<Kept>& before, const std::vector<nlohmann::json>& now);
// Whether each of them belongs to this StatefulSet, by its uid.
bool all_owned(const std::vector<Kept>& before, const std::vector<nlohmann::json>& now,
               const std::string& owner);

}  // namespace quorate::cli::kubectl
