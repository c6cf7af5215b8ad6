// The functions of tail.hpp that find the state at a moment, and fetch it.
#include <algorithm>
#include <chrono>
#include <future>
#include <optional>
#include <set>
#include <utility>

#include "adapters/backup/candidates.hpp"
#include "adapters/backup/chain_reader.hpp"
#include "adapters/backup/deletion.hpp"
#include "adapters/backup/tail.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/revisions/merge.hpp"

namespace quorate::backup {
namespace {

namespace fs = std::filesystem;

// Between two pieces of a backup that runs while clients write. After a longer time, the next piece
// may have changes that were made while no backup ran.
constexpr Span usual_delay = seconds(5);

Point point_of(const Listed& listed, const Stretch& stretch) {
    const Manifest& snapshot = listed.snapshots[stretch.backup];
    Point whole{snapshot, snapshot.content.revision, {}, {}, pieces_of(listed.objects, snapshot)};
    if (!whole.pieces.empty()) whole.revision = whole.pieces.back().last;
    if (has_piece_after(whole.revision, listed.objects, snapshot))
        whole.note = "changes after revision " + std::to_string(whole.revision.value) +
                     " are missing, so later changes cannot be used";
    return point_at(whole, stretch.until);
}

// A snapshot may have been taken beside a continuous backup that went on. Each revision is kept in
// one stretch only, or the overlap would look like deletions in a gap.
std::vector<Point> without_overlaps(const std::vector<Point>& newest_first) {
    std::vector<Point> kept;
    for (const Point& older : newest_first) {
        const auto begins_within = [&](const Point& newer) {
            const Revision first = newer.snapshot.content.revision;
            return is_same_timeline(older.snapshot.origin, newer.snapshot.origin) &&
                   older.snapshot.content.revision <= first && first <= older.revision;
        };
        while (!kept.empty() && begins_within(kept.back()) && kept.back().revision < older.revision)
            kept.pop_back();
        const bool overlaps = !kept.empty() && begins_within(kept.back());
        kept.push_back(overlaps ? point_at(older, kept.back().snapshot.content.revision) : older);
    }
    return kept;
}

std::vector<Point> stretches_of(const Listed& listed, std::span<const StoredBackup> backups,
                                Past past) {
    std::ranges::stable_sort(past, {}, [&](const Stretch& one) {
        return std::pair(one.age, -backups[one.backup].first.value);
    });
    std::vector<Point> stretches;
    for (const Stretch& one : past)
        stretches.push_back(point_of(listed, one));
    return without_overlaps(stretches);
}

// The name of a merged piece has only its last time. The others are read when a moment needs them.
struct SavedTimes {
    store::ObjectStore& store;
    const Listed& listed;
    const fs::path& private_key;
    std::vector<StoredBackup>& backups;

    Result<void> add_around(const Past& past, Instant time) const {
        for (const Stretch& one : past)
            if (backups[one.backup].taken_at <= time)
                QUORATE_TRY(
                    add_of_first(one, [&](const Piece& p) { return p.complete_at > time; }));
        return {};
    }

    Result<void> add_around(const Stretch& state) const {
        const StoredBackup& backup = backups[state.backup];
        if (state.until <= backup.first ||
            std::ranges::contains(backup.changes, state.until, &SavedChanges::until))
            return {};
        return add_of_first(state, [&](const Piece& piece) { return piece.last >= state.until; });
    }

    Result<void> add_of_first(const Stretch& stretch,
                              const std::function<bool(const Piece&)>& is_wanted) const {
        const auto pieces = pieces_of(listed.objects, listed.snapshots[stretch.backup]);
        const auto piece = std::ranges::find_if(pieces, is_wanted);
        if (piece == pieces.end() || piece->first == piece->last) return {};
        const auto times = times_in(store, *piece, private_key);
        // Only a moment that needs the changes of a damaged piece fails, when they are fetched.
        if (!times && times.error().kind == FailureKind::refused) return {};
        if (!times) return std::unexpected(times.error());
        StoredBackup& backup = backups[stretch.backup];
        for (const SavedChanges& saved : *times) {
            const auto place =
                std::ranges::lower_bound(backup.changes, saved.until, {}, &SavedChanges::until);
            if (saved.until > backup.first && place != backup.changes.end() &&
                place->until != saved.until)
                backup.changes.insert(place, saved);
        }
        return {};
    }
};

// 0: the revision is older than the snapshot, and etcd keeps no times.
Instant saved_at(const StoredBackup& backup, Revision revision) {
    if (revision <= backup.first) return revision == backup.first ? backup.taken_at : Instant{};
    const auto saved = std::ranges::lower_bound(backup.changes, revision, {}, &SavedChanges::until);
    return saved == backup.changes.end() ? backup.last_change() : saved->at;
}

// A state that was found, and what a person should know about it.
struct FoundState {
    Stretch state;
    std::string note = {};
};

Result<FoundState> find_time(std::span<const StoredBackup> backups, const Past& past,
                             Instant time) {
    const auto state = state_at(backups, past, time);
    if (!state) {
        Instant oldest = backups[past.front().backup].taken_at;
        for (const Stretch& one : past)
            oldest = std::min(oldest, backups[one.backup].taken_at);
        return refused("has no snapshot of this cluster from before " + utc_text(time) +
                           "; its oldest is from " + utc_text(oldest),
                       "the store");
    }
    const Instant complete_at = saved_at(backups[state->backup], state->until);
    const TimeCoverage coverage = coverage_until(backups, past, *state, time);
    if (coverage == TimeCoverage::gap)
        return refused("does not show the state at " + utc_text(time) +
                           ": the nearest before it is from " + utc_text(complete_at) +
                           ", and the cluster may have been written to or restored in between; to "
                           "use that state, give --revision " +
                           std::to_string(state->until.value) + " instead of the time",
                       "the store");
    if (coverage == TimeCoverage::open_end)
        return FoundState{*state, "its last change before that time is from " +
                                      utc_text(complete_at) +
                                      "; if clients wrote in between, those writes are missing"};
    const auto& changes = backups[state->backup].changes;
    const auto later = std::ranges::find_if(
        changes, [&](const SavedChanges& saved) { return saved.until > state->until; });
    if (later == changes.end()) return FoundState{*state};
    // A change has no time of its own: only the time at which its piece was saved is known.
    if (later->at <= time + saving_delay)
        return FoundState{*state, "the changes that were saved at " + utc_text(later->at) +
                                      " are left out, although some may be older than --at; to "
                                      "include all of them, also the later ones, use --revision " +
                                      std::to_string(later->until.value)};
    if (time < complete_at + usual_delay) return FoundState{*state};
    return FoundState{*state, "this is the state as of " + utc_text(complete_at) +
                                  "; the next restore point is " + utc_text(later->at) +
                                  ", and may have changes from before --at"};
}

// The first snapshot after a revision has the history that etcd had not compacted yet.
std::optional<Stretch> state_in_snapshot(const Listed& listed, const Past& past,
                                         Revision revision) {
    std::optional<Stretch> first;
    const auto revision_of = [&](const Stretch& one) {
        return listed.snapshots[one.backup].content.revision;
    };
    for (const Stretch& one : past)
        if (revision_of(one) > revision && (!first || revision_of(one) < revision_of(*first)))
            first = one;
    if (!first) return std::nullopt;
    const auto& proof = listed.snapshots[first->backup].proof;
    if (proof && proof->compacted > revision) return std::nullopt;
    first->until = revision;
    return first;
}

Result<FoundState> find_revision(const Listed& listed, std::span<const StoredBackup> backups,
                                 const Past& past, Revision revision) {
    if (const auto state = state_at(backups, past, revision)) return FoundState{*state};
    if (const auto state = state_in_snapshot(listed, past, revision)) return FoundState{*state};
    Revision nearest;
    for (const Stretch& one : past)
        if (one.until < revision) nearest = std::max(nearest, one.until);
    return refused("has no restore point at revision " + std::to_string(revision.value) +
                       (nearest == Revision{}
                            ? ""
                            : "; the closest earlier revision is " + std::to_string(nearest.value)),
                   "the store");
}

Result<FoundState> find_deletion(store::ObjectStore& store, const Listed& listed,
                                 std::span<const StoredBackup> backups, Past past,
                                 const Moment& moment, const fs::path& private_key,
                                 const fs::path& workplace) {
    const auto before = QUORATE_TRY(before_deletion(store, stretches_of(listed, backups, past),
                                                    moment, private_key, workplace));
    if (!before) return std::unexpected(no_deletion(moment, point_of(listed, past.front())));
    const Stretch found = *std::ranges::find(
        past, before->snapshot.name, [&](const auto& one) { return backups[one.backup].snapshot; });
    // A later snapshot of the same timeline may have this revision too, and newer users.
    std::erase_if(past, [&](const Stretch& one) { return one.age != found.age; });
    return FoundState{state_at(backups, past, before->revision)
                          .value_or(Stretch{found.backup, before->revision, found.age}),
                      before->note};
}

FoundState snapshot_alone(const StoredBackup& backup, Stretch state) {
    state.until = backup.first;
    if (backup.changes.empty()) return {state};
    return {state,
            "the " + std::to_string(backup.reach().value - backup.first.value) +
                " changes after this snapshot are left out; to include them, add --revision " +
                std::to_string(backup.reach().value)};
}

// Of the changes that lead from a snapshot to a revision.
class ChangesDigest {
  public:
    explicit ChangesDigest(const Point& point) {
        hash_.add(point.snapshot.sha256);
        if (point.revision < point.snapshot.content.revision)
            hash_.add(std::to_string(point.revision.value));
    }
    void add(const etcd::Change& change) {
        leases_.insert(change.lease);
        hash_.add(change_entry(change));
    }
    std::string finish(const revisions::LeaseTimes& granted) {
        for (const auto& [id, time] : granted)
            if (leases_.contains(id)) hash_.add(entry_header('l', id, time.us, 0));
        return hex_of(hash_.finish());
    }

  private:
    Sha256 hash_;
    std::set<std::int64_t> leases_;
};

Result<Past> chosen_past(store::ObjectStore& store, const Listed& listed,
                         std::span<const StoredBackup> backups, const fs::path& private_key,
                         const BackupRequest& request) {
    const auto chosen = choose_past(backups, request);
    if (const auto* undecided = std::get_if<Undecided>(&chosen))
        return refused(describe(*undecided, store, listed, request, private_key), "the store");
    return std::get<Past>(chosen);
}

// To leave the snapshot as it is saves a copy of it, but its records that are out of date take room
// until the restore has ended.
bool is_mostly_current(const Manifest& snapshot, const revisions::NewestChanges& changes) {
    return changes.replaced_size() <= std::max<std::uint64_t>(snapshot.db_size / 4, 16 << 20);
}

// `to`: gets the snapshot. The other parameters are those of fetch_point().
Result<void> fetch_with_changes(store::ObjectStore& store, const Point& point, const fs::path& to,
                                const fs::path& private_key, const fs::path& changes,
                                revisions::Keep keep, ChangesDigest& digest,
                                revisions::LeaseTimes& leases) {
    const Manifest& snapshot = point.snapshot;
    auto fetched = std::async(std::launch::async,
                              [&] { return fetch_snapshot(store, snapshot, to, private_key); });
    revisions::NewestChanges newest(to.string() + ".changes", snapshot.content.revision, keep);
    const auto add = [&](const etcd::Change& change, Instant) {
        digest.add(change);
        return newest.add(change);
    };
    const auto has_snapshot = [&] {
        return fetched.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
    };
    const auto read = read_changes(store, point, snapshot.content.revision, private_key,
                                   {add, &leases, has_snapshot});
    QUORATE_TRY(fetched.get());
    QUORATE_TRY(read);
    QUORATE_TRY(newest.finish());
    const revisions::Merge merge{to, newest, leases, point.revision};
    const auto merged = !changes.empty() && is_mostly_current(snapshot, newest)
                            ? write_changes_alone(merge, changes)
                            : merge_into_snapshot(merge);
    if (merged || merged.error().kind != FailureKind::refused) return merged;
    return failure_of(merged.error().cause, merged.error().what, snapshot.name);
}

}  // namespace

bool is_same_timeline(const Origin& one, const Origin& other) {
    return one.lineage == other.lineage && one.epoch == other.epoch &&
           one.etcd_cluster == other.etcd_cluster;
}

Point point_at(const Point& stretch, Revision revision) {
    Point point{stretch.snapshot, revision, stretch.snapshot.taken_at, {}};
    Revision reached = stretch.snapshot.content.revision;
    for (const Piece& piece : stretch.pieces) {
        if (reached >= revision) break;
        reached = piece.last;
        point.complete_at = piece.complete_at;
        point.pieces.push_back(piece);
    }
    if (revision == stretch.revision) point.note = stretch.note;
    return point;
}

Result<std::vector<Point>> find_past(store::ObjectStore& store, const Listed& listed,
                                     const fs::path& private_key, const BackupRequest& request) {
    const std::vector<StoredBackup> backups = stored_backups(listed);
    return stretches_of(listed, backups,
                        QUORATE_TRY(chosen_past(store, listed, backups, private_key, request)));
}

Result<Point> find_point(store::ObjectStore& store, const Listed& listed, const Moment& moment,
                         const fs::path& private_key, const fs::path& workplace,
                         const BackupRequest& request) {
    std::vector<StoredBackup> backups = stored_backups(listed);
    const Past past = QUORATE_TRY(chosen_past(store, listed, backups, private_key, request));
    const SavedTimes times{store, listed, private_key, backups};
    if (moment.time != Instant{}) QUORATE_TRY(times.add_around(past, moment.time));
    const bool wants_newest = moment == Moment{} && request.snapshot.empty();
    const FoundState found = QUORATE_TRY(
        !moment.deleted_key.empty()
            ? find_deletion(store, listed, backups, past, moment, private_key, workplace)
        : moment.time != Instant{}      ? find_time(backups, past, moment.time)
        : moment.revision != Revision{} ? find_revision(listed, backups, past, moment.revision)
        : wants_newest                  ? FoundState{past.front()}
                       : snapshot_alone(backups[past.front().backup], past.front()));
    Point point = point_of(listed, found.state);
    QUORATE_TRY(times.add_around(found.state));
    point.complete_at = saved_at(backups[found.state.backup], point.revision);
    if (!found.note.empty()) point.note = found.note;
    point.ancestry = fork_from(backups, found.state);
    point.highest_related = highest_related_revision(backups, found.state);
    // Users that changed after the last key did belong to the newest state, but to no revision.
    const auto changed = users_changed_at(listed.objects, point.snapshot.name);
    point.has_stale_users = has_stale_users(backups, found.state) ||
                            (changed && (wants_newest || *changed < point.revision));
    return point;
}

Result<std::string> fetch_point(store::ObjectStore& store, const Point& point, const fs::path& to,
                                const fs::path& private_key, const fs::path& changes,
                                revisions::Keep keep) {
    ChangesDigest digest(point);
    revisions::LeaseTimes leases;
    // The file appears under its name only when it has the wanted revision.
    const Scratch base(to.string() + ".base");
    const Revision of_snapshot = point.snapshot.content.revision;
    QUORATE_TRY(point.revision > of_snapshot
                    ? fetch_with_changes(store, point, base.path(), private_key, changes, keep,
                                         digest, leases)
                    : fetch_snapshot(store, point.snapshot, base.path(), private_key));
    if (point.revision < of_snapshot &&
        !QUORATE_TRY(revisions::rewind_snapshot(base.path(), point.revision)))
        return refused(
            "has no restore point at revision " + std::to_string(point.revision.value) +
                "; the closest later revision is " +
                std::to_string(QUORATE_TRY(revisions::compacted_revision(base.path())).value),
            "the store");
    std::error_code error;
    fs::rename(base.path(), to, error);
    if (error) return failed("rename", error.value(), to);
    return digest.finish(leases);
}

}  // namespace quorate::backup
