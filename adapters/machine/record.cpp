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
    auto lock = FileLock::wait(path.string() + ".lock");
    if (!lock) return tl::unexpected(lock.error());
    auto now = read_record(path, seal);
    if (!now) return tl::unexpected(now.error());
    const RecordRevision revision = *now ? (*now)->revision : RecordRevision{};
    if (revision != write.expected) return Swapped{true, std::move(*now)};
    if (write.fence.value != 0) {
        auto latest = Lease(lease_path, Ordinal{}).latest();
        if (!latest) return tl::unexpected(latest.error());
        if (write.fence < *latest) return Swapped{true, std::move(*now)};
    }
    const auto text = seal.close(write.record);
    if (!text) return tl::unexpected(text.error());
    if (auto written = replace_file(path, *text); !written) return tl::unexpected(written.error());
    return Swapped{false, write.record};
}

}  // namespace quorate::machine
