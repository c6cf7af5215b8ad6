// Limits what one backup may unpack to. A hundred kilobytes can be compressed from gigabytes, and
// running members may use the same disk.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <utility>

#include "adapters/base/files.hpp"
#include "core/base/ids.hpp"

namespace quorate::revisions {

// For a source that does not fit. It is read before the place of the cluster is known.
inline constexpr const char* how_to_raise_quota =
    "raise the quota: quorate set quota=SIZE, for a new cluster quorate up --set quota=SIZE, in "
    "Kubernetes kubectl quorate resize --storage SIZE";

class UnpackedSize {
  public:
    // `beside`: any path on the disk that is written to.
    UnpackedSize(Bytes size_max, std::filesystem::path beside)
        : size_max_(size_max.value), beside_(std::move(beside)) {}

    // Before `size` more bytes are written. Refused, without a place: they are too many.
    // Unavailable: the disk lacks the room.
    Result<void> add_written(std::uint64_t size) {
        const std::uint64_t before = std::exchange(written_, written_ + size);
        if (written_ > size_max_) return too_large();
        if (before / step == written_ / step) return {};
        return check_room(beside_, size + step + kept_free);
    }

    // Also files of an archive that are skipped take time.
    Result<void> add_decompressed(std::uint64_t size) {
        decompressed_ += size;
        return decompressed_ / 8 > size_max_ ? too_large() : Result<void>();
    }

  private:
    static constexpr std::uint64_t step = 32 << 20;  // between two looks at the disk
    // With less, an agent deletes data that was set aside (core/rules/former_data.hpp).
    static constexpr std::uint64_t kept_free = 160 << 20;

    std::unexpected<Failure> too_large() const {
        return failure_of(FailureCause::input,
                          "unpacks to more than " + std::to_string(size_max_ >> 20) +
                              " MiB; if the database is really so large, " + how_to_raise_quota,
                          "");
    }

    std::uint64_t size_max_;
    std::filesystem::path beside_;
    std::uint64_t written_ = 0;
    std::uint64_t decompressed_ = 0;
};

}  // namespace quorate::revisions
