// A member of the cluster to read from, through a port that kubectl forwards.
#pragma once

#include <filesystem>

#include "tools/quorate/remote/cluster.hpp"
#include "tools/quorate/remote/member.hpp"

namespace quorate::cli::kubectl {

// `scratch`: gets a client's certificate, signed with the authority in the cluster's Secret, which
// the caller must be allowed to read. Refused: no pod is ready.
Result<ServingMember> forwarded_member(const Cluster& cluster,
                                       const std::filesystem::path& scratch);

}  // namespace quorate::cli::kubectl
