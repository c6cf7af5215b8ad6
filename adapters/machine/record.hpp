// A server's copy of the cluster record, which its agent and commands read.
#pragma once

#include <filesystem>
#include <optional>

#include "adapters/base/result.hpp"
#include "core/model/record.hpp"

namespace quorate::machine {

// nullopt: there is no record that an agent wrote. A Failure says why it cannot be read.
Result<std::optional<ClusterRecord>> read_record(const std::filesystem::path& path);

}  // namespace quorate::machine
