// The cluster record of a cluster on one machine: one JSON file, swapped under a lock.
#pragma once

#include <filesystem>
#include <optional>

#include "adapters/base/result.hpp"
#include "adapters/machine/seal.hpp"
#include "adapters/ports/record_store.hpp"
#include "core/model/command.hpp"
#include "core/model/record.hpp"

namespace quorate::machine {

// nullopt: there is no record that an agent wrote. A Failure says why it cannot be read.
Result<std::optional<ClusterRecord>> read_record(const std::filesystem::path& path,
                                                 const Seal& seal = {});

// Compare-and-swap on the revision. A fence older than the newest one is a conflict, too.
Result<Swapped> swap_record(const std::filesystem::path& path,
                            const std::filesystem::path& lease_path, const WriteRecord& write,
                            const Seal& seal = {});

}  // namespace quorate::machine
