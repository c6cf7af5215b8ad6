// The state of a StatefulSet: its pods, and what their agents report. Pure.
#pragma once

#include <string>
#include <vector>

#include "adapters/status/merge.hpp"
#include "tools/quorate/remote/cluster.hpp"

namespace quorate::cli::kubectl {

struct PodReport {
    Pod pod;
    std::string silent_because;  // empty: its agent answers
};

struct Picture {
    Json statefulset;
    std::vector<PodReport> pods;
    agent::ClusterStatus status;
};

// `replies`: one for each replica.
Picture picture_of(const Json& statefulset, const std::vector<PodReply>& replies,
                   const Spoken& spoken, const std::vector<CheckResult>& outside = {});

// docs/reference/kubectl.md lists the fields.
Json json_of(const Picture& picture);

enum class Width { normal, wide };  // only the second has ids
// One line for each replica, with ages as of `now` (seconds since 1970).
std::string render_replicas(const Picture& picture, Width width, std::int64_t now);
// What follows that table: the operation, the backup, the pods that did not answer, the problems.
std::string render_findings(const Picture& picture, const std::string& growth = {});
// Only the lines of render_findings that say what is wrong.
std::string render_problems(const Picture& picture);

}  // namespace quorate::cli::kubectl
