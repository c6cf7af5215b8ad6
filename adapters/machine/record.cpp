#include "adapters/machine/record.hpp"

#include "adapters/base/files.hpp"
#include "adapters/machine/seal.hpp"

namespace quorate::machine {

Result<std::optional<ClusterRecord>> read_record(const std::filesystem::path& path) {
    auto text = read_file(path);
    // A file that exists but cannot be read needs a person; waiting for the store does not help.
    if (!text) return refused(text.error().what, path);
    if (!*text) return std::optional<ClusterRecord>();
    return Seal().open(**text, path);
}

}  // namespace quorate::machine
