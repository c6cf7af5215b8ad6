// The snapshot that every adoption begins with, on machines and in Kubernetes.
#pragma once

#include <filesystem>
#include <string>

#include "adapters/backup/member.hpp"

namespace quorate::cli {

// Makes `folder` a snapshot store, and returns its URL. Unavailable: the copy could not be compared
// with the member.
Result<std::string> take_first_snapshot(const backup::ServingMember& member,
                                        const std::filesystem::path& folder);

}  // namespace quorate::cli
