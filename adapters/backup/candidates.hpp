// The line that says why no backup was chosen, with the clusters that there are to choose from:
// name, keys and last change of each.
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

#include "adapters/backup/snapshot.hpp"
#include "core/rules/backup/choice.hpp"

namespace quorate::backup {

// `candidates`: indexes of `listed.snapshots`. Reads the changes after each snapshot to count the
// keys, unless they are many or `private_key` does not decrypt them.
std::string describe_candidates(store::ObjectStore& store, const Listed& listed,
                                const std::vector<std::size_t>& candidates,
                                const std::filesystem::path& private_key);

// The cause and the next step, to follow the name of the store.
std::string describe(const Undecided& undecided, store::ObjectStore& store, const Listed& listed,
                     const BackupRequest& request, const std::filesystem::path& private_key);

}  // namespace quorate::backup
