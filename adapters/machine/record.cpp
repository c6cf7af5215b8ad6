#include "adapters/machine/record.hpp"

#include "adapters/base/files.hpp"
#include "adapters/machine/file_lock.hpp"
#include "adapters/machine/lease.hpp"

namespace quorate::machine {

Result<std::optional<ClusterRecord>> read_record(const std::filesystem::path& path,
                                                 const Seal& seal) {
    auto text = read_file(path);
    // A file that exists but cannot be read needs a person; waiting for the store does not help.
    if (!text) return refused(text.error().what, path);
    if (!*text) return std::optional<ClusterRecord>();
    return seal.open(**text, path);
}

Result<Swapped> swap_record(const std::filesystem::path& path,
                            const std::filesystem::path& lease_path, const WriteRecord& write,
                            const Seal& seal) {
    auto lock = QUORATE_TRY(FileLock::wait(path.string() + ".lock"));
    auto now = QUORATE_TRY(read_record(path, seal));
    const RecordRevision revision = now ? now->revision : RecordRevision{};
    if (revision != write.expected) return Swapped{true, std::move(now)};
    if (write.fence.value != 0) {
        auto latest = QUORATE_TRY(Lease(lease_path, Ordinal{}).latest());
        if (write.fence < latest) return Swapped{true, std::move(now)};
    }
    const auto text = QUORATE_TRY(seal.close(write.record));
    QUORATE_TRY(replace_file(path, text));
    return Swapped{false, write.record};
}

}  // namespace quorate::machine
