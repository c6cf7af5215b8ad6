#include "tools/quorate/remote/local_backup.hpp"

#include <algorithm>

#include "adapters/backup/local_store.hpp"
#include "tools/cli/failure.hpp"
#include "tools/quorate/remote/await.hpp"

namespace quorate::cli {
namespace {

// A replica that has just joined copies a small backup within this time.
constexpr Span local_copy_patience = seconds(10);

// The copies that this command can read: all in Kubernetes, and on servers those of this machine.
std::vector<agent::LocalCopy> readable_copies(const Remote& target,
                                              std::vector<agent::LocalCopy> copies) {
    std::erase_if(copies, [&](const agent::LocalCopy& one) {
        return one.store != backup::local_backup_in_pods && !target.is_here(one.replica);
    });
    return copies;
}

// Empty: no agent has reported a copy.
Result<std::string> store_of_local_backup(Remote& target) {
    std::vector<agent::LocalCopy> all;
    std::optional<agent::LocalCopy> best;
    std::optional<agent::LocalCopy> readable;
    Polling(target, local_copy_patience).until([&] {
        all = target.status().value_or(ClusterStatus()).backup.local;
        best = best_of(all);
        readable = best_of(readable_copies(target, all));
        if (!best) return std::ranges::none_of(all, &agent::LocalCopy::writes);
        return readable && is_current(*readable, all) && readable->since <= best->since;
    });
    if (!best) return "";
    const std::string other = "replica " + std::to_string(best->replica.value);
    if (!readable || !is_current(*readable, all))
        return failure_of(FailureCause::too_early,
                          "this server lacks the newest part of the local backup; run the command "
                          "on " +
                              other);
    if (readable->since > best->since)
        warn("the local backup reaches further back on " + other + " than on this server");
    return readable->store;
}

}  // namespace

Result<std::string> default_store(const Locator& locator) {
    const auto remote = locator.backup_in("");
    if (remote && remote->enabled) return remote->store;
    if (const auto target = locator.find())
        if (auto local = store_of_local_backup(**target); !local || !local->empty()) return local;
    return QUORATE_TRY(remote).store;
}

Result<std::string> store_for_keys(const Locator& locator, Remote& target,
                                   const std::string& private_key) {
    if (private_key.empty())
        if (auto status = target.status(); status && status->backup.encrypted) {
            status->backup.store.clear();
            if (auto local = store_in(target, *status); !local.empty()) return local;
        }
    return default_store(locator);
}

std::string store_in(const Remote& target, const ClusterStatus& status) {
    const auto local = best_of(readable_copies(target, status.backup.local));
    return status.backup.store.empty() && local ? local->store : status.backup.store;
}

}  // namespace quorate::cli
