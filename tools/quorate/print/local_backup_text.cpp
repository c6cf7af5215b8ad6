#include "tools/quorate/print/local_backup_text.hpp"

#include <algorithm>

#include "adapters/base/utc_stamp.hpp"
#include "adapters/base/wording.hpp"

namespace quorate::cli {

std::string render_local_backup(const agent::ClusterStatus& status) {
    const std::vector<agent::LocalCopy>& copies = status.backup.local;
    if (copies.empty()) return "";
    const auto best = best_of(copies);
    if (std::ranges::none_of(copies, &agent::LocalCopy::is_on))
        return "local backup: off" +
               (best ? "; " + render_size(best->size.value) + " of it are left in " + best->store
                     : "") +
               "\n";
    std::string text = "local backup: ";
    if (best) {
        const auto current = std::ranges::count_if(
            copies, [&](const agent::LocalCopy& one) { return is_current(one, copies); });
        const std::size_t replicas =
            std::max<std::size_t>(desired_of(status).size(), copies.size());
        text += "back to " + utc_text(best->since) + ", on " + std::to_string(current) + " of " +
                std::to_string(replicas) + " replicas; it does not survive the loss of all\n  " +
                render_size(best->size.value) + " of " + render_size(best->share.value) + " in " +
                best->store + "\n";
    } else {
        const bool has_failed = std::ranges::any_of(copies, &agent::LocalCopy::has_failed);
        text += has_failed ? "none\n" : "has no snapshot yet\n";
    }
    // Without a remote backup, a trouble that lasts is among the problems.
    for (const agent::LocalCopy& copy : copies)
        if (!copy.trouble.empty() && !(copy.has_failed && is_off(status.backup)))
            text += "  replica " + std::to_string(copy.replica.value) + ": " + copy.trouble + "\n";
    return text;
}

}  // namespace quorate::cli
