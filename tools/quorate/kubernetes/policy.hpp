// Changes the podManagementPolicy of a StatefulSet, which the API fixes at creation: the
// StatefulSet is deleted without its pods, created again, and takes them over. These functions only
// compare and change objects that were read before. Pure.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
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

// What a replacement must know of a pod, which has to be the same afterwards.
struct PodState {
    std::string name;
    std::string uid;
    std::string controller;  // the uid of the object that controls it; empty: none does
    std::int64_t restarts = 0;
    bool is_ready = false;
    bool is_terminating = false;
};
using PodStates = std::vector<PodState>;
PodState pod_state_in(const nlohmann::json& pod);

// As policy_refusal(). A terminating pod stops waiting for the quorum when the StatefulSet is gone.
std::string pods_refusal(const PodStates& pods);

// Those that must go on running.
PodStates kept_in(PodStates pods);
// The first pod that is gone, was replaced or was restarted. Empty: all are the same pods, never
// restarted.
std::string lost_of(const PodStates& kept, const PodStates& now);
// Whether each of them belongs to this StatefulSet, by its uid.
bool all_owned(const PodStates& kept, const PodStates& now, const std::string& owner);

}  // namespace quorate::cli::kubectl
