// Turns the messages of kubectl and the API server into text for users of kubectl. Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "adapters/base/result.hpp"
#include "core/base/instant.hpp"

namespace quorate::cli::kubectl {

// Which StatefulSet, and the flags that reach it: " --namespace db --context prod", or empty.
struct Spoken {
    std::string name;
    std::string flags;
};

// Why a call of kubectl failed, from its stderr. Refused: the API server or the program in the pod
// refused; when a right is missing, the text names its verb and resource. Unavailable: there was no
// answer.
Failure failure_in(const std::string& err, const std::string& where);

// The exit status of the program that ran in a pod, which kubectl prints on its last line; nullopt:
// none ran.
std::optional<int> exit_in(const std::string& err);

// Why the agent in the pod cannot be asked; empty: it can. Null: there is no such pod.
std::string trouble_of(const nlohmann::json& pod);

// A container of a pod or of a template, and its status. In vCluster's pods the agent's container
// is a sidecar, which Kubernetes lists among the init containers. Null: there is none of that name.
const nlohmann::json& container_in(const nlohmann::json& pod, const std::string& name);
const nlohmann::json& container_status_in(const nlohmann::json& pod, const std::string& name);

// As kubectl says it: 45s, 12m, 5h, 3d.
std::string age_text(Span age);

// Seconds since 1970 of "2026-01-31T12:00:00Z", the API's form; nullopt: it is none.
std::optional<std::int64_t> seconds_in(const std::string& time);

std::string as_yaml(const nlohmann::json& json);

}  // namespace quorate::cli::kubectl
