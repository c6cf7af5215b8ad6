#include "core/rules/backup/retention.hpp"

#include <algorithm>
#include <set>
#include <tuple>

#include "core/rules/backup/choice.hpp"

namespace quorate {
namespace {

using Backups = std::span<const StoredBackup>;
using Indexes = std::vector<std::size_t>;
using Verdicts = std::vector<RetentionVerdict>;

// An upload that began so long ago has ended, however large the database is.
constexpr Span upload_max = hours(24);
// So long a continuous backup can go back to any moment, whatever the rules say of its snapshots.
constexpr Span history_min = hours(24);
// The clocks of a cluster's machines may differ by this much without being wrong.
constexpr Span clock_skew_max = minutes(5);

// The number of the period that an instant lies in; equal for two in the same one.
std::int64_t hour_of(Instant at) { return at.us / hours(1).us; }
std::int64_t day_of(Instant at) { return at.us / hours(24).us; }
std::int64_t week_of(Instant at) {
    constexpr std::int64_t from_monday = 3;  // the Unix epoch began on a Thursday
    return (day_of(at) + from_monday) / 7;
}
// The Gregorian calendar repeats every 146,097 days. Years are counted from March of the year 0,
// so that a leap day is the last day of its year; then five months always have 153 days.
std::int64_t month_of(Instant at) {
    const std::int64_t days = day_of(at) + 719'468;
    const std::int64_t century = (4 * days + 3) / 146'097;
    const std::int64_t in_century = (4 * days + 3) % 146'097 / 4;
    const std::int64_t year = 100 * century + (4 * in_century + 3) / 1'461;
    const std::int64_t in_year = (4 * in_century + 3) % 1'461 / 4;
    return 12 * year + (5 * in_year + 2) / 153;
}

struct CountingRule {
    const char* name;
    std::uint32_t Retention::*count;
    std::int64_t (*period)(Instant at);  // nullptr: each snapshot is one of its own
};
constexpr CountingRule counting_rules[] = {{"last", &Retention::last, nullptr},
                                           {"hourly", &Retention::hourly, hour_of},
                                           {"daily", &Retention::daily, day_of},
                                           {"weekly", &Retention::weekly, week_of},
                                           {"monthly", &Retention::monthly, month_of}};

void keep_for(RetentionVerdict& verdict, const char* reason) {
    verdict.reasons += (verdict.reasons.empty() ? "" : ", ") + std::string(reason);
}

// Only the signature proves it: any writer to the store can claim a lineage and a name.
bool is_one_cluster(const BackupOwner& a, const BackupOwner& b) {
    return a.lineage == b.lineage && a.signer == b.signer &&
           (a.name == b.name || (a.epoch == Epoch{} && b.epoch == Epoch{}));
}

bool is_pruned(const StoredBackup& backup, Backups store, const PruneRequest& request) {
    return !request.after || is_one_cluster(backup.owner, store[*request.after].owner);
}

// The newest snapshot first.
Indexes backups_of(const BackupOwner& owner, Backups store) {
    Indexes own;
    for (std::size_t i = 0; i < store.size(); ++i)
        if (is_one_cluster(store[i].owner, owner)) own.push_back(i);
    const auto order = [&](std::size_t i) {
        return std::tie(store[i].owner.epoch, store[i].first, store[i].auth, store[i].snapshot);
    };
    std::sort(own.begin(), own.end(), [&](auto a, auto b) { return order(a) > order(b); });
    return own;
}

void apply_rules(Backups store, const Indexes& dated, const PruneRequest& request,
                 Verdicts& verdicts) {
    for (const CountingRule& rule : counting_rules) {
        std::vector<std::int64_t> periods;
        for (const std::size_t i : dated) {
            if (periods.size() >= request.keep.*rule.count) break;
            const std::int64_t period =
                rule.period != nullptr ? rule.period(store[i].taken_at) : std::int64_t(i);
            if (std::find(periods.begin(), periods.end(), period) != periods.end()) continue;
            periods.push_back(period);
            keep_for(verdicts[i], rule.name);
        }
    }
    for (const std::size_t i : dated)
        if (request.keep.within.us > 0 && store[i].taken_at >= request.now - request.keep.within)
            keep_for(verdicts[i], "within");
}

// A deletion by mistake is noticed later than the next snapshots are taken. The smaller snapshot
// stays as well, so that the next prune finds the same pair.
void keep_what_shrank(Backups store, const Indexes& own, Verdicts& verdicts) {
    for (std::size_t n = 1; n < own.size(); ++n) {
        RetentionVerdict& larger = verdicts[own[n]];
        RetentionVerdict& smaller = verdicts[own[n - 1]];
        if (store[own[n - 1]].keys * 2 >= store[own[n]].keys) continue;
        larger.oddity = RetentionVerdict::Oddity::before_shrinking;
        keep_for(larger, "last before most keys were deleted");
        if (smaller.reasons.empty()) keep_for(smaller, "first after most keys were deleted");
    }
}

// A snapshot without changes may be the only record of a state: after a restore, after a gap, or of
// an idle cluster. Without it, a restore to that time would return an earlier state.
void keep_recent_states(Backups store, Indexes dated, Instant now, Verdicts& verdicts) {
    if (std::ranges::all_of(dated, [&](auto i) { return store[i].changes.empty(); })) return;
    std::ranges::sort(dated, {}, [&](auto i) { return std::tuple(store[i].taken_at, i); });
    const auto is_older = [&](auto i) { return store[i].taken_at <= now - history_min; };
    const auto recent = std::ranges::find_if_not(dated, is_older);
    // Of the older ones only the last state counts, with which that period begins.
    std::sort(dated.begin(), recent,
              [&](auto a, auto b) { return ends_later(store[b], store[a]); });
    HistoryPosition kept;
    for (auto one = dated.begin(); one != dated.end(); ++one) {
        const HistoryPosition position = store[*one].position();
        if (one + 1 >= recent && verdicts[*one].may_go() && position > kept)
            keep_for(verdicts[*one], "has a state of the last 24 hours");
        if (!verdicts[*one].may_go()) kept = std::max(kept, position);
    }
}

// Without the backup that shows a loss, the loss would be forgotten. A later restore or rebuild was
// a person's choice of the state to go on from.
void keep_lost_writes(Backups store, const Indexes& own, Verdicts& verdicts) {
    const Epoch newest = store[own.front()].owner.epoch;
    std::set<std::size_t> left;
    for (const std::size_t i : own) {
        if (std::max(store[i].owner.epoch, store[i].behind.epoch) < newest) continue;
        const Indexes some = backups_left_by(store, store[i]);
        if (!some.empty()) keep_for(verdicts[i], "shows a loss that is not accepted");
        left.insert(some.begin(), some.end());
    }
    for (const std::size_t i : own)
        if (left.contains(i)) keep_for(verdicts[i], "may have writes that the cluster has lost");
}

void judge_cluster(Backups store, const Indexes& own, const PruneRequest& request,
                   Verdicts& verdicts) {
    using enum RetentionVerdict::Oddity;
    Indexes dated;
    for (const std::size_t i : own) {
        verdicts[i].is_judged = true;
        if (store[i].taken_at <= request.now + clock_skew_max) {
            dated.push_back(i);
            continue;
        }
        // Either clock may be the wrong one.
        verdicts[i].oddity = dated_after_now;
        keep_for(verdicts[i], "dated in the future");
    }
    apply_rules(store, dated, request, verdicts);
    const auto keep_newest = [&](bool StoredBackup::*is, const char* reason) {
        const auto found =
            std::find_if(own.begin(), own.end(), [&](auto i) { return store[i].*is; });
        if (found != own.end()) keep_for(verdicts[*found], reason);
    };
    keep_newest(&StoredBackup::proven, "newest verified");
    keep_newest(&StoredBackup::drilled, "newest to pass a restore drill");
    if (request.after) keep_what_shrank(store, own, verdicts);

    const std::size_t newest = *std::min_element(
        own.begin(), own.end(), [&](auto a, auto b) { return ends_later(store[a], store[b]); });
    const bool is_in_doubt = std::any_of(
        own.begin(), own.end(), [&](auto i) { return went_back(store[i], store[newest]); });
    if (is_in_doubt) verdicts[newest].oddity = order_unknown;
    for (const std::size_t i : own) {
        if (!verdicts[i].reasons.empty()) continue;
        if (i == newest || i == own.front())
            keep_for(verdicts[i], "newest state");
        else if (i == request.after)
            keep_for(verdicts[i], "just taken");
        else if (is_in_doubt)
            keep_for(verdicts[i], "the cluster went back to an earlier state");
        else if (!store[i].changes.empty() && store[i].last_change() > request.now - history_min)
            keep_for(verdicts[i], "has changes from the last 24 hours");
    }
    keep_lost_writes(store, own, verdicts);
    keep_recent_states(store, dated, request.now, verdicts);
}

}  // namespace

std::vector<RetentionVerdict> judge_backups(Backups store, const PruneRequest& request) {
    Verdicts verdicts(store.size());
    for (std::size_t i = 0; i < store.size(); ++i)
        if (!verdicts[i].is_judged && is_pruned(store[i], store, request))
            judge_cluster(store, backups_of(store[i].owner, store), request, verdicts);
    // Forgeries of a stolen key would push out its real backups. The new key prunes those.
    for (std::size_t i = 0; i < store.size() && !request.after; ++i)
        if (std::ranges::any_of(store, [&](const StoredBackup& other) {
                return std::ranges::count(other.replaced_keys, store[i].owner.signer) > 0;
            }))
            verdicts[i] = {true, "its key was replaced"};
    return verdicts;
}

std::string timeline_tag(ClusterId timeline) { return timeline_text(timeline).substr(0, 8); }

bool may_delete(const Leftover& leftover, Backups store, const PruneRequest& request) {
    if (leftover.begun_at >= request.now - upload_max) return false;
    return std::any_of(store.begin(), store.end(), [&](const StoredBackup& one) {
        return is_pruned(one, store, request) &&
               timeline_tag(one.owner.timeline) == leftover.timeline_tag &&
               one.first >= leftover.revision && one.taken_at > leftover.begun_at;
    });
}

}  // namespace quorate
