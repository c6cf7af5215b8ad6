// What a restore would change: the part of `restore plan` that a machine and Kubernetes share.
#pragma once

#include <filesystem>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "adapters/revisions/content.hpp"
#include "adapters/revisions/kube_roots.hpp"
#include "tools/cli/failure.hpp"
#include "tools/quorate/remote/member.hpp"
#include "tools/quorate/restore/plan.hpp"

namespace quorate::cli {

struct RestoreTime {
    Span away;   // until the first replica serves the snapshot
    Span whole;  // until all replicas serve it, with the preparation
};

struct RestorePreview {
    RestorePlan plan;  // without its token
    revisions::Content content;
    std::optional<revisions::Comparison> changes;  // nullopt: no member serves today's data
    Lineage other;  // the cluster that the snapshot was taken from, if it is not this one
    Instant at;     // of the content, since the Unix epoch; 0: not known
    Span read;      // to fetch and read the snapshot took so long
    Span copied;    // and to copy today's data from a member
    std::optional<RestoreTime> takes;  // nullopt: not known
    std::vector<Loss> losses;          // each needs consent
    AuthStep auth = AuthStep::keep;
    bool restarts_control_plane = false;
    KubeRoots kube_roots;  // of the snapshot
};

// Writes the snapshot to `folder`/snapshot.db. `member`: serves today's data; null: none does.
Result<RestorePreview> preview_restore(const Source& source, const ServingMember* member,
                                       const std::filesystem::path& folder);

// `apply`: the command that carries out the plan; empty: it lacks consent, and has no token.
std::string render(const RestorePreview& preview, const std::string& apply);
nlohmann::json json_of(const RestorePreview& preview);

}  // namespace quorate::cli
