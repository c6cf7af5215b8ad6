// How a folder shows that its data has acknowledged writes which the cluster lacks (S28). Its name
// is the only record of the loss, so that record lasts as long as the data, and needs no room on
// the disk.
#pragma once

#include <string_view>

namespace quorate {

// The reason in the name of such a folder, and the one that it gets when a person accepts the loss.
inline constexpr std::string_view lost_writes_reason = "other-history";
inline constexpr std::string_view accepted_loss_reason = "accepted-loss";

// `folder`: its path, its name or its reason.
constexpr bool holds_lost_writes(std::string_view folder) {
    return folder.substr(folder.rfind('/') + 1).find(lost_writes_reason) != std::string_view::npos;
}

}  // namespace quorate
