#include "core/rules/backup/read_back.hpp"

#include <algorithm>

#include "core/rules/backup/health.hpp"

namespace quorate {
namespace {

// The oldest reading that counts, and the lag that is allowed before it (core/rules/claims.cpp).
constexpr Span revisions_kept_for = minutes(15) + continuous_backup_lag_max;
// The agents of one cluster answer a command at different moments.
constexpr Span answers_differ_by = seconds(3);
// An NFS client may show a directory as it was a minute ago (nfs(5), acdirmax).
constexpr Span listing_is_cached_for = seconds(75);

}  // namespace

void note_revision(RevisionHistory& history, Revision revision, Instant now) {
    if (!history.empty() && revision < history.back().revision) history.clear();
    if (history.empty() || history.back().revision != revision)
        history.push_back({revision, now, now});
    history.back().last_at = now;
    const auto is_kept = [&](const SeenRevision& one) {
        return now < one.last_at + revisions_kept_for;
    };
    history.erase(history.begin(), std::ranges::find_if(history, is_kept));
}

std::optional<Instant> was_complete_at(const RevisionHistory& history, Revision revision) {
    const auto later = std::ranges::upper_bound(history, revision, {}, &SeenRevision::revision);
    if (later == history.begin()) return std::nullopt;
    return std::prev(later)->last_at;
}

ReadBack judge_read_back(const ReadBackFacts& facts, const RevisionHistory& history) {
    const Span lag_max = facts.continuous ? continuous_backup_lag_max : scheduled_backup_lag_max;
    const bool is_due = facts.read_at > facts.expected_since + lag_max;
    if (!facts.read.left_snapshot.empty()) return ReadBack::ahead;
    if (facts.read.snapshot.empty()) return is_due ? ReadBack::absent : ReadBack::not_yet;
    if (!facts.read.write_error.empty()) return ReadBack::read_only;
    const auto lacked =
        std::ranges::upper_bound(history, facts.read.revision, {}, &SeenRevision::revision);
    const bool lags = lacked != history.end() && facts.read_at > lacked->first_at + lag_max;
    return facts.continuous && is_due && lags ? ReadBack::behind : ReadBack::current;
}

bool misses_snapshot(const VerifiedBackup& read, Span age, const WrittenSnapshot& written) {
    const Span slack = read.snapshot.empty() ? answers_differ_by : listing_is_cached_for;
    return read.newest_snapshot < written.name && written.stored_for > age + slack;
}

}  // namespace quorate
