#include "tools/quorate/prune.hpp"

#include <algorithm>
#include <map>

#include "adapters/clock/clock.hpp"
#include "adapters/revisions/tail.hpp"
#include "tools/cli/exit.hpp"
#include "tools/quorate/render.hpp"

namespace quorate::cli {
namespace {

// An upload that began so long ago has ended, however large the store is.
constexpr Span unfinished_for = hours(24);
// So long a continuous backup can go back to any moment, whatever the rules say of its snapshots.
constexpr Span history_for = hours(24);

// Of the same cluster; null: it is the first.
const revisions::Manifest* one_before(const std::vector<revisions::Manifest>& all,
                                      const revisions::Manifest& taken) {
    const auto found = std::find_if(all.rbegin(), all.rend(), [&](const revisions::Manifest& one) {
        return one.taken_at < taken.taken_at && one.origin.lineage == taken.origin.lineage;
    });
    return found == all.rend() ? nullptr : &*found;
}

}  // namespace

Result<std::optional<revisions::Retention>> retention_of(const std::string& keep) {
    if (keep.empty()) return std::nullopt;
    const auto parsed = revisions::parse_retention(keep);
    if (!parsed) return refused(text_of(parsed.error()), "--keep");
    return *parsed;
}

Surplus find_surplus(const revisions::Listed& listed, const revisions::Retention& keep,
                     const Lineage& only) {
    for (const Failure& one : listed.damaged)
        warn(text_of(one));
    std::map<std::string, std::vector<revisions::Manifest>> clusters;
    for (const revisions::Manifest& one : listed.snapshots)
        if (only.value.empty() || one.origin.lineage == only)
            clusters[one.origin.lineage.value].push_back(one);
    const Instant now = clock::wall();
    Surplus surplus;
    for (const auto& [cluster, snapshots] : clusters) {
        std::vector<revisions::Taken> all;
        for (const revisions::Manifest& one : snapshots)
            all.push_back({one.taken_at, one.proof.has_value(),
                           revisions::drilled_at(listed.objects, one.name) != Instant{}});
        auto reasons = revisions::reasons_to_keep(all, keep, now);
        for (std::size_t i = 0; i < all.size(); ++i) {
            const auto pieces = revisions::pieces_of(listed.objects, snapshots[i]);
            if (reasons[i].empty() && !pieces.empty() &&
                pieces.back().complete_at > now - history_for)
                reasons[i] = "has changes from the last 24 hours";
        }
        for (std::size_t i = 0; i < all.size(); ++i)
            if (reasons[i].empty())
                surplus.snapshots.push_back(snapshots[i]);
            else
                surplus.kept.push_back({snapshots[i], reasons[i]});
    }
    for (const std::string& object : listed.unfinished)
        if (revisions::is_older(object, now - unfinished_for)) surplus.unfinished.push_back(object);
    return surplus;
}

std::string render(const Surplus& surplus) {
    std::vector<std::vector<std::string>> rows{{"NAME", "SIZE", "REASON TO KEEP"}};
    for (const auto& [snapshot, reason] : surplus.kept)
        rows.push_back({snapshot.name, render_size(snapshot.size), reason});
    for (const revisions::Manifest& one : surplus.snapshots)
        rows.push_back({one.name, render_size(one.size), "- (delete)"});
    for (const std::string& object : surplus.unfinished)
        rows.push_back({object, "", "- (delete this unfinished object)"});
    return render_table(rows);
}

Result<void> delete_surplus(store::ObjectStore& store, const revisions::Listed& listed,
                            const Surplus& surplus) {
    for (const revisions::Manifest& one : surplus.snapshots)
        if (auto gone = revisions::delete_snapshot(store, listed.objects, one.name); !gone)
            return gone;
    for (const std::string& object : surplus.unfinished)
        if (auto gone = store.remove(object); !gone) return gone;
    return {};
}

Result<void> tidy_after(const revisions::Manifest& taken, store::ObjectStore& store,
                        const std::optional<revisions::Retention>& keep) {
    const auto listed = revisions::list_snapshots(store);
    // Credentials that may only write are enough for a snapshot.
    if (!listed) return keep ? Result<void>(tl::unexpected(listed.error())) : Result<void>();
    const revisions::Manifest* before = one_before(listed->snapshots, taken);
    if (before != nullptr && taken.content.keys < before->content.keys / 2) {
        warn(taken.name + ": holds " + render_keys(taken.content.keys) +
             "; the previous snapshot held " + std::to_string(before->content.keys) +
             (keep ? ". Nothing was deleted from the store; if this is expected, run quorate "
                     "snapshot prune"
                   : ""));
        return {};
    }
    if (!keep) return {};
    return delete_surplus(store, *listed, find_surplus(*listed, *keep, taken.origin.lineage));
}

}  // namespace quorate::cli
