// A note that `resize` or `policy` has begun and not finished. Both need a person's rights, so no
// agent can finish them. The note is an annotation of the headless Service, which outlives the
// StatefulSet and ends with the release. So `status` shows it in any terminal, and the same command
// continues from there.
#pragma once

#include <optional>

#include "tools/quorate/remote/cluster.hpp"

namespace quorate::cli::kubectl {

struct UnfinishedChange {
    Words command;  // after "kubectl quorate", without the name: {"resize", "--storage", "20Gi"}
    // The StatefulSet to create, from before the old one is deleted until it exists; else null.
    Json statefulset;
};

// nullopt: the Service has no such note.
std::optional<UnfinishedChange> unfinished_change_in(const Json& service);

Result<std::optional<UnfinishedChange>> unfinished_change(const Cluster& cluster);
Result<void> note_change(const Cluster& cluster, const UnfinishedChange& change);
Result<void> clear_change(const Cluster& cluster);

// The command lines that continue the change, and that only delete the note.
Words command_to_continue(const Cluster& cluster, const UnfinishedChange& change);
std::string command_to_abandon(const Cluster& cluster);

}  // namespace quorate::cli::kubectl
