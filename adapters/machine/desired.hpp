// A server's copy of the desired replicas. In Kubernetes, the StatefulSet's spec has them.
#pragma once

#include <filesystem>
#include <optional>

#include "adapters/base/result.hpp"
#include "core/model/policy.hpp"

namespace quorate::machine {

// nullopt: no number is set yet.
Result<std::optional<Desired>> read_desired(const std::filesystem::path& path);
Result<void> write_desired(const std::filesystem::path& path, const Desired& desired);

}  // namespace quorate::machine
