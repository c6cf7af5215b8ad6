#include "adapters/backup/prune.hpp"

#include <algorithm>
#include <set>
#include <tuple>

#include "adapters/base/sha256.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/clock/clock.hpp"
#include "core/rules/backup/signers.hpp"

namespace quorate::backup {
namespace {

void warn_of(const Manifest& snapshot, RetentionVerdict::Oddity oddity, const Warn& warn) {
    switch (oddity) {
        case RetentionVerdict::Oddity::none:
            return;
        case RetentionVerdict::Oddity::dated_after_now:
            return warn(snapshot.name + ": is dated " + utc_text(snapshot.taken_at) +
                        ", so a clock is or was wrong; it stays and counts for no rule; to delete "
                        "it: quorate backup delete");
        case RetentionVerdict::Oddity::before_shrinking:
            return warn(snapshot.name + ": holds " + render_keys(snapshot.content.keys) +
                        ", and the next snapshot less than half of them, so it stays; if the "
                        "deletion was meant, run quorate backup prune");
        case RetentionVerdict::Oddity::order_unknown:
            return warn(snapshot.name +
                        ": has a later state than a snapshot that was taken after it, so nothing "
                        "of this cluster is deleted; delete the unwanted history with quorate "
                        "backup delete");
    }
}

// A manifest says that its snapshot was whole when it was written. Before older ones go, the newest
// one that stays must still be: this reads it once, and needs no private key.
Result<void> check_what_stays(store::ObjectStore& store, const Surplus& surplus) {
    std::set<std::string> checked;
    for (const Manifest& going : surplus.snapshots) {
        const Manifest* newest = nullptr;
        for (const auto& [one, reason] : surplus.kept)
            if (one.origin.lineage == going.origin.lineage && one.signer == going.signer &&
                (one.origin.name == going.origin.name || one.origin.epoch == Epoch{}) &&
                (newest == nullptr || std::tie(one.origin.epoch, one.content.revision) >=
                                          std::tie(newest->origin.epoch, newest->content.revision)))
                newest = &one;
        if (newest == nullptr || !checked.insert(newest->name).second) continue;
        Sha256 hash;
        const std::string object = newest->name + (newest->encrypted ? ".db.zst.age" : ".db.zst");
        QUORATE_TRY(store.read(object, [&](std::string_view bytes) {
            hash.add(bytes);
            return Result<void>();
        }));
        if (hex_of(hash.finish()) != newest->sha256)
            return refused("is damaged, so no older snapshot was deleted; take a new snapshot",
                           object);
    }
    return {};
}

}  // namespace

Result<std::optional<Retention>> retention_of(const std::string& keep) {
    if (keep.empty()) return std::nullopt;
    const auto parsed = parse_retention(keep);
    if (!parsed) return refused(text_of(parsed.error()), "--keep");
    return *parsed;
}

Surplus find_surplus(const Listed& listed, const PruneRequest& request, const Warn& warn) {
    for (const Failure& one : listed.damaged)
        warn(text_of(one));
    const std::vector<StoredBackup> backups = stored_backups(listed);
    const std::vector<RetentionVerdict> verdicts = judge_backups(backups, request);
    Surplus surplus;
    for (std::size_t i = 0; i < verdicts.size(); ++i) {
        warn_of(listed.snapshots[i], verdicts[i].oddity, warn);
        if (verdicts[i].may_go())
            surplus.snapshots.push_back(listed.snapshots[i]);
        else if (verdicts[i].is_judged)
            surplus.kept.push_back({listed.snapshots[i], verdicts[i].reasons});
    }
    for (const std::string& object : listed.unfinished)
        if (may_delete(snapshot_of(object)->parts, backups, request))
            surplus.unfinished.push_back(object);
    return surplus;
}

Result<void> delete_surplus(store::ObjectStore& store, const Listed& listed, const Surplus& surplus,
                            const Warn& warn) {
    QUORATE_TRY(check_what_stays(store, surplus));
    for (const Manifest& one : surplus.snapshots) {
        QUORATE_TRY(delete_snapshot(store, listed.objects, one.name));
        warn("deleted snapshot " + one.name + " (" + render_keys(one.content.keys) +
             ") and the changes after it");
    }
    for (const std::string& object : surplus.unfinished) {
        QUORATE_TRY(store.remove(object));
        warn("deleted " + object + ", which an interrupted upload or deletion had left");
    }
    return {};
}

Result<void> tidy_after(const Manifest& taken, store::ObjectStore& store,
                        const std::optional<Retention>& keep, const Warn& warn) {
    const auto listed = list_snapshots(store, trusted_signers({}, {.signer = taken.signer}));
    // Credentials that may only write are enough for a snapshot.
    if (!listed) return keep ? Result<void>(std::unexpected(listed.error())) : Result<void>();
    const auto own = std::ranges::find(listed->snapshots, taken.name, &Manifest::name);
    if (own == listed->snapshots.end())
        return unavailable("was written, but the store does not list it; nothing was deleted",
                           taken.name);
    const auto index = static_cast<std::size_t>(own - listed->snapshots.begin());
    if (keep)
        return delete_surplus(store, *listed,
                              find_surplus(*listed, {*keep, clock::wall(), index}, warn), warn);
    const auto before = std::find_if(
        std::make_reverse_iterator(own), listed->snapshots.rend(),
        [&](const Manifest& one) { return one.origin.lineage == taken.origin.lineage; });
    if (before != listed->snapshots.rend() && taken.content.keys < before->content.keys / 2)
        warn(taken.name + ": holds " + render_keys(taken.content.keys) +
             "; the previous snapshot held " + std::to_string(before->content.keys));
    return {};
}

}  // namespace quorate::backup
