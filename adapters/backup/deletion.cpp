#include "adapters/backup/deletion.hpp"

#include <algorithm>
#include <map>

#include "adapters/base/scratch.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/disk/checksum.hpp"
#include "adapters/revisions/kube_object.hpp"
#include "core/rules/backup/deletion.hpp"

namespace quorate::backup {
namespace {

namespace fs = std::filesystem;

KeyVersion key_version(const revisions::RecordKey& key, std::string_view record, Instant at) {
    KeyVersion version{.key = std::string(revisions::user_key(record)),
                       .revision = Revision{key.place.main}};
    version.at = at;
    if (key.deletes) return version;
    const std::string_view value = revisions::user_value(record);
    const auto object = revisions::read_kube_object(value);
    version.state = object && object->is_terminating ? KeyState::terminating : KeyState::live;
    version.digest = disk::fnv1a64(value);
    version.has_lease = revisions::lease_of(record) != 0;
    version.is_opaque = revisions::is_opaque_kube_value(value);
    return version;
}

// A snapshot may have been taken beside a continuous backup that went on. Each revision is kept in
// one stretch only, or the overlap would look like deletions in a gap.
std::vector<Point> without_overlaps(const std::vector<Point>& newest_first) {
    std::vector<Point> kept;
    for (const Point& older : newest_first) {
        const auto begins_within = [&](const Point& newer) {
            const Origin &a = older.snapshot.origin, &b = newer.snapshot.origin;
            const Revision first = newer.snapshot.content.revision;
            return a.lineage == b.lineage && a.epoch == b.epoch &&
                   a.etcd_cluster == b.etcd_cluster && older.snapshot.content.revision <= first &&
                   first <= older.revision;
        };
        while (!kept.empty() && begins_within(kept.back()) && kept.back().revision < older.revision)
            kept.pop_back();
        const bool overlaps = !kept.empty() && begins_within(kept.back());
        kept.push_back(overlaps ? point_at(older, kept.back().snapshot.content.revision) : older);
    }
    return kept;
}

// Reads the histories of some keys, from the newest stretch backwards, as far as it is needed.
struct DeletionSearch {
    store::ObjectStore& store;
    const std::vector<Point>& newest_first;
    const fs::path& private_key;
    fs::path workplace;

    std::vector<KeyHistory> histories = {};  // the oldest first
    std::vector<DeletionRun> runs = {};      // the newest first
    KubeRoots roots = {};                    // of all that was read

    Result<void> run(const KeySelection& wanted) {
        histories.clear();
        for (const Point& stretch : newest_first) {
            auto history = QUORATE_TRY(read(stretch, wanted));
            histories.insert(histories.begin(), std::move(history));
            runs = deletion_runs(histories);
            if (!runs.empty() && !runs.front().may_begin_earlier) break;
        }
        return {};
    }

    Result<KeyHistory> read(const Point& stretch, const KeySelection& wanted) {
        const Manifest& snapshot = stretch.snapshot;
        KeyHistory history{{}, {}, snapshot.taken_at, stretch.revision};
        const Scratch db(scratch_path(workplace, "deletion"));
        QUORATE_TRY(fetch_snapshot(store, snapshot, db.path(), private_key));
        std::map<std::string, KeyVersion> newest;
        QUORATE_TRY(disk::walk_db(db.path(), [&](const disk::DbRecord& record) {
            if (record.bucket != "key") return;
            roots.note(revisions::user_key(record.value));
            if (!selects(wanted, revisions::user_key(record.value))) return;
            newest[std::string(revisions::user_key(record.value))] =
                key_version(revisions::RecordKey(record.key), record.value, snapshot.taken_at);
        }));
        for (auto& [key, version] : newest)
            if (version.state != KeyState::absent) history.snapshot.push_back(std::move(version));
        Revision reached = snapshot.content.revision;
        for (const Piece& piece : stretch.pieces) {
            const auto see = [&](const etcd::Change& change) {
                roots.note(change.key);
                if (change.revision > reached && change.revision <= stretch.revision &&
                    selects(wanted, change.key))
                    history.changes.push_back(
                        key_version(revisions::key_of(change), change.record, piece.complete_at));
            };
            revisions::LeaseTimes ignored;
            QUORATE_TRY(read_piece(store, piece, private_key, see, ignored));
            reached = piece.last;  // the next piece may repeat some of these revisions
        }
        return history;
    }

    bool has_seen(KeyState state) const {
        const auto has_state = [&](const KeyVersion& version) { return version.state == state; };
        return std::any_of(histories.begin(), histories.end(), [&](const KeyHistory& history) {
            return std::any_of(history.snapshot.begin(), history.snapshot.end(), has_state) ||
                   std::any_of(history.changes.begin(), history.changes.end(), has_state);
        });
    }

    Point point(RestorePosition position) const {
        return point_at(newest_first[histories.size() - 1 - position.history], position.revision);
    }
};

// A namespace always has a deletion timestamp before it is removed, so its last value is of no use.
Failure opaque_namespace(const std::string& key, const DeletionSearch& search) {
    constexpr std::size_t named_max = 8;  // Kubernetes writes a namespace about four times
    std::vector<Revision> writes;
    for (const KeyHistory& history : search.histories)
        for (const KeyVersion& change : history.changes)
            if (change.state == KeyState::live) writes.push_back(change.revision);
    std::string list;
    for (std::size_t i = writes.size() - std::min(writes.size(), named_max); i < writes.size(); ++i)
        list += (list.empty() ? "; its last writes have the revisions " : ", ") +
                std::to_string(writes[i].value);
    return {FailureKind::refused,
            "has " + key + " encrypted at rest, so it does not show when its deletion began" +
                list + ". Choose a time or a --revision before the deletion",
            "the store"};
}

std::string note_on_deletion(const std::string& key, const std::vector<DeletionRun>& runs) {
    const DeletionRun& run = runs.front();
    std::string note;
    const auto add = [&](const std::string& text) { note += (note.empty() ? "" : "; ") + text; };
    if (run.is_in_gap)
        add(key +
            " was deleted in a gap of the backup, or by a restore, so this is the last state saved "
            "before");
    if (run.opaque_keys > 0)
        add("values that are encrypted at rest return as they were last written, with their "
            "deletion timestamp if a finalizer had delayed the deletion");
    // The person may mean a larger deletion that routine ones have followed, or one that writes
    // have interrupted.
    const auto larger = std::find_if(runs.begin() + 1, runs.end(), [&](const DeletionRun& earlier) {
        return earlier.keys > run.keys;
    });
    const bool is_close = runs.size() > 1 && run.began_at <= runs[1].ended_at + deletion_pause_max;
    if (const auto other = larger == runs.end() && is_close ? runs.begin() + 1 : larger;
        other != runs.end())
        add("this is before the last deletion in " + key + " (keys: " + std::to_string(run.keys) +
            "); for the state before the deletion at " + utc_text(other->began_at) +
            " (keys: " + std::to_string(other->keys) + "), use --revision " +
            std::to_string(other->before.revision.value));
    return note;
}

std::string name_of_keys(const KeySelection& keys) {
    if (keys.kind != KeySelection::Kind::kube_namespace) return keys.name;
    return "namespace " + keys.name +
           (keys.kube_root == default_kube_root ? "" : " in " + keys.kube_root);
}

Result<std::optional<Point>> point_before_last_run(const KeySelection& wanted,
                                                   const DeletionSearch& search) {
    const DeletionRun& run = search.runs.front();
    const bool is_namespace = search.roots.split(wanted.name).path.starts_with("namespaces/");
    if (run.opaque_keys > 0 && !run.is_in_gap && is_namespace)
        return std::unexpected(opaque_namespace(wanted.name, search));
    Point point = search.point(run.before);
    // The earlier deletions of one key are other events, and not worth a note.
    point.note =
        note_on_deletion(name_of_keys(wanted),
                         wanted.kind == KeySelection::Kind::key ? std::vector{run} : search.runs);
    return point;
}

}  // namespace

std::vector<KeySelection> deleted_keys(const Moment& moment) {
    using Kind = KeySelection::Kind;
    const std::string& name = moment.deleted_key;
    if (moment.deleted_kind == Kind::kube_namespace)
        return {{Kind::key, key_of_kube_namespace(moment.kube_root, name)},
                {Kind::kube_namespace, name, moment.kube_root}};
    if (moment.deleted_kind) return {{*moment.deleted_kind, name}};
    if (name.ends_with('/')) return {{Kind::prefix, name}};
    return {{Kind::key, name}, {Kind::prefix, name}};
}

Result<std::optional<Point>> before_deletion(store::ObjectStore& store,
                                             const std::vector<Point>& past_newest_first,
                                             const Moment& moment, const fs::path& private_key,
                                             const fs::path& workplace) {
    const std::vector<Point> past = without_overlaps(past_newest_first);
    DeletionSearch search{store, past, private_key,
                          workplace.empty() ? fs::temp_directory_path() : workplace};
    for (const KeySelection& wanted : deleted_keys(moment)) {
        QUORATE_TRY(search.run(wanted));
        if (!search.runs.empty()) return point_before_last_run(wanted, search);
        if (search.has_seen(KeyState::terminating))
            return refused("has no state from before the deletion of " + name_of_keys(wanted) +
                               " began: its oldest copy has a deletion timestamp already",
                           "the store");
        if (!moment.deleted_kind && search.has_seen(KeyState::live)) break;
    }
    return std::optional<Point>();
}

Failure no_deletion(const Moment& moment, const Point& newest) {
    const std::string key = name_of_keys(deleted_keys(moment).front());
    const std::string revision = std::to_string(newest.revision.value);
    const bool may_mean_prefix =
        moment.deleted_kind == KeySelection::Kind::key && key.ends_with('/');
    return {FailureKind::refused,
            "contains no deletion of " + key + " up to its newest change (revision " + revision +
                ", " + utc_text(newest.complete_at) + "). " +
                (may_mean_prefix ? "For the keys below it, use --prefix. " : "") +
                "A continuous backup needs a few seconds, so try again; if the backup ended "
                "before the deletion, use --revision " +
                revision,
            "the store"};
}

}  // namespace quorate::backup
