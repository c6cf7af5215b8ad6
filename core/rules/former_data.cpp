#include "core/rules/former_data.hpp"

namespace quorate {
namespace {

constexpr std::uint32_t upgrade_copies_max = 3;
constexpr std::uint32_t set_aside_folders_min = 2;
constexpr Span set_aside_age_max = hours(24 * 14);
constexpr Bytes set_aside_size_max{std::uint64_t{4} << 30};

}  // namespace

std::optional<DeleteFormerData> next_deletion(std::span<const FormerFolder> newest_first) {
    const FormerFolder* surplus_copy = nullptr;
    const FormerFolder* expired = nullptr;
    const FormerFolder* on_full_disk = nullptr;
    std::uint32_t copies = 0;
    std::uint32_t folders = 0;
    Bytes size;
    for (const FormerFolder& folder : newest_first) {
        if (holds_lost_writes(folder.path)) continue;
        if (folder.disk_free < volume_room_min) on_full_disk = &folder;
        if (folder.kind == FormerDataKind::upgrade_copy && ++copies > upgrade_copies_max)
            surplus_copy = &folder;
        if (folder.kind != FormerDataKind::set_aside) continue;
        size.value += folder.size.value;
        if (++folders > set_aside_folders_min &&
            (folder.age > set_aside_age_max || size > set_aside_size_max))
            expired = &folder;
    }
    if (surplus_copy != nullptr) return {{surplus_copy->path, DeletionCause::later_copies}};
    if (expired != nullptr) return {{expired->path, DeletionCause::expired}};
    if (on_full_disk != nullptr) return {{on_full_disk->path, DeletionCause::disk_is_full}};
    return std::nullopt;
}

}  // namespace quorate
