// The files of a client as one tar archive, for a machine on which no agent renews them.
#pragma once

#include <filesystem>
#include <string>

#include "adapters/base/result.hpp"

namespace quorate::cli {

// An archive with the directory `folder`, which has ca.crt, tls.crt and tls.key of `source` as
// plain files. Unpacked by root, only root and `group` can read them; empty: only root.
Result<std::string> bundle_of(const std::filesystem::path& source, const std::string& folder,
                              const std::string& group);

}  // namespace quorate::cli
