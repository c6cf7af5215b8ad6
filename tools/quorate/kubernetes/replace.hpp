// Replaces a StatefulSet while its pods keep running, to change a field that the API fixes at
// creation. Between delete and create there is no StatefulSet; agents ignore that and keep the last
// number of replicas (adapters/places/pod/watch.cpp). The new object is saved to a file first, so
// that a person can create it if this program is interrupted.
#pragma once

#include <chrono>
#include <functional>

#include "tools/quorate/remote/cluster.hpp"

namespace quorate::cli::kubectl {

struct Replacement {
    Json object;
    std::filesystem::path file;
};

// Checks that `object` can be created, and saves it in `dir`. Changes nothing in Kubernetes. On
// failure, prints the error and returns the exit code.
tl::expected<Replacement, Exit> prepare_replacement(const Cluster& cluster, const Json& object,
                                                    const std::filesystem::path& dir);
// Refused if the StatefulSet has changed since `cluster` read it. Prints each step.
Exit replace_statefulset(const Cluster& cluster, const Replacement& replacement, Span wait);

std::vector<Json> objects_of(const std::vector<Pod>& pods);

// Polls until `done`. False: the time ran out.
bool eventually(std::chrono::steady_clock::time_point until, const std::function<bool()>& done);

}  // namespace quorate::cli::kubectl
