#include "adapters/backup/deletion.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "adapters/backup/chain_reader.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/disk/checksum.hpp"
#include "adapters/revisions/kube_object.hpp"
#include "adapters/revisions/merge.hpp"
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

// The history of some keys in one stretch. Of several writes in a row only the last one shows where
// a deletion began, so a key that is written all the time takes no more memory than another.
class KeyWrites {
  public:
    void add(KeyVersion version, const KeySelection& wanted) {
        const std::size_t number = count_++;
        const auto last = last_write_.find(version.key);
        if (last != last_write_.end()) {
            // opaque_namespace() lists the last writes of its key.
            if (version.state == KeyState::live &&
                !(version.is_opaque && version.key == wanted.name))
                versions_.erase(last->second);
            last_write_.erase(last);
        }
        if (version.state == KeyState::live) last_write_[version.key] = number;
        versions_[number] = std::move(version);
    }

    std::vector<KeyVersion> in_order() && {
        std::vector<KeyVersion> all;
        for (auto& [number, version] : versions_)
            all.push_back(std::move(version));
        return all;
    }

  private:
    std::map<std::size_t, KeyVersion> versions_;
    std::map<std::string, std::size_t> last_write_;
    std::size_t count_ = 0;
};

// The search for the deletion of some keys.
struct DeletionSearch {
    KeySelection wanted;
    const std::vector<Point>& newest_first;

    std::vector<KeyHistory> histories = {};  // the oldest first
    std::vector<DeletionRun> runs = {};      // the newest first
    bool is_done = false;
    std::optional<Point> before_last_change = {};  // only for one key

    // Of the stretch that is being read.
    std::map<std::string, KeyVersion> at_first = {};
    KeyWrites writes = {};
    Revision last_change = {};
    Revision last_creation = {};  // in all that was read

    // A deletion timestamp is a change too, but not one of a key that has come back.
    bool has_seen_creation_after(Revision revision) const { return last_creation > revision; }

    // `is_known_change`: the backup has the state before this record.
    void see(const revisions::RecordKey& key, std::string_view record, Instant at,
             bool is_known_change) {
        if (is_done || !selects(wanted, revisions::user_key(record))) return;
        KeyVersion version = key_version(key, record, at);
        if (!is_known_change) {
            at_first[version.key] = version;
            return;
        }
        if (!key.deletes && revisions::version_of(record) > 1) last_change = version.revision;
        if (!key.deletes && revisions::version_of(record) == 1)
            last_creation = std::max(last_creation, version.revision);
        writes.add(std::move(version), wanted);
    }

    void end_stretch(const Point& stretch) {
        if (is_done) return;
        KeyHistory history{
            {}, std::exchange(writes, {}).in_order(), stretch.snapshot.taken_at, stretch.revision};
        for (auto& [key, version] : std::exchange(at_first, {}))
            if (version.state != KeyState::absent) history.snapshot.push_back(std::move(version));
        histories.insert(histories.begin(), std::move(history));
        if (!before_last_change && last_change != Revision{})
            before_last_change = point_at(stretch, Revision{last_change.value - 1});
        runs = deletion_runs(histories);
        is_done = !runs.empty() && !runs.front().may_begin_earlier;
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

// Reads each stretch once for all searches.
struct StretchReader {
    store::ObjectStore& store;
    const fs::path& private_key;
    fs::path workplace;
    std::vector<DeletionSearch>& searches;
    KubeRoots roots = {};  // of all that was read

    // `older`: the stretch before it; null: there is none.
    Result<void> read(const Point& stretch, const Point* older) {
        const Manifest& snapshot = stretch.snapshot;
        const Scratch db(scratch_path(workplace, "deletion"));
        QUORATE_TRY(fetch_snapshot(store, snapshot, db.path(), private_key));
        // The history in the snapshot is used as far as no older stretch has it with its times.
        Revision known = QUORATE_TRY(revisions::compacted_revision(db.path()));
        if (older != nullptr) known = std::max(known, older->revision);
        QUORATE_TRY(disk::walk_db(db.path(), [&](const disk::DbRecord& record) {
            if (record.bucket != "key") return;
            const revisions::RecordKey key(record.key);
            see(key, record.value, {}, key.place.main > known.value);
        }));
        const auto see_change = [&](const etcd::Change& change, Instant saved_at) {
            see(revisions::key_of(change), change.record, saved_at, true);
            return Result<void>();
        };
        QUORATE_TRY(
            read_changes(store, stretch, snapshot.content.revision, private_key, {see_change}));
        for (DeletionSearch& search : searches)
            search.end_stretch(stretch);
        return {};
    }

    void see(const revisions::RecordKey& key, std::string_view record, Instant at,
             bool is_known_change) {
        roots.note(revisions::user_key(record));
        for (DeletionSearch& search : searches)
            search.see(key, record, at, is_known_change);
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
    const bool is_close =
        runs.size() > 1 &&
        (runs[1].ended_at == Instant{} || run.began_at <= runs[1].ended_at + deletion_pause_max);
    if (const auto other = larger == runs.end() && is_close ? runs.begin() + 1 : larger;
        other != runs.end())
        add("this is before the last deletion in " + key + " (keys: " + std::to_string(run.keys) +
            "); for the state before " +
            (other->began_at == Instant{} ? "an earlier deletion"
                                          : "the deletion at " + utc_text(other->began_at)) +
            " (keys: " + std::to_string(other->keys) + "), use --revision " +
            std::to_string(other->before.revision.value));
    return note;
}

std::string name_of_keys(const KeySelection& keys) {
    if (keys.kind != KeySelection::Kind::kube_namespace) return keys.name;
    return "namespace " + keys.name +
           (keys.kube_root == default_kube_root ? "" : " in " + keys.kube_root);
}

Result<std::optional<Point>> point_before_last_run(const DeletionSearch& search,
                                                   const KubeRoots& roots) {
    const KeySelection& wanted = search.wanted;
    const DeletionRun& run = search.runs.front();
    const bool is_namespace = roots.split(wanted.name).path.starts_with("namespaces/");
    if (run.opaque_keys > 0 && !run.is_in_gap && is_namespace)
        return std::unexpected(opaque_namespace(wanted.name, search));
    Point point = search.point(run.before);
    // The earlier deletions of one key are other events, and not worth a note.
    point.note =
        note_on_deletion(name_of_keys(wanted),
                         wanted.kind == KeySelection::Kind::key ? std::vector{run} : search.runs);
    if (const auto& later = search.before_last_change;
        later && wanted.kind == KeySelection::Kind::key && later->revision > point.revision &&
        search.has_seen_creation_after(point.revision))
        point.note += std::string(point.note.empty() ? "" : "; ") +
                      "this is before the deletion of " + wanted.name +
                      ", which was created again and overwritten since; for the state before its "
                      "last change, use --revision " +
                      std::to_string(later->revision.value);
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
    std::vector<DeletionSearch> searches;
    for (const KeySelection& wanted : deleted_keys(moment))
        searches.push_back({wanted, past_newest_first});
    StretchReader reader{store, private_key,
                         workplace.empty() ? fs::temp_directory_path() : workplace, searches};
    for (std::size_t i = 0; i < past_newest_first.size() && !searches.front().is_done; ++i) {
        const bool is_oldest = i + 1 == past_newest_first.size();
        QUORATE_TRY(
            reader.read(past_newest_first[i], is_oldest ? nullptr : &past_newest_first[i + 1]));
    }
    for (const DeletionSearch& search : searches) {
        const KeySelection& wanted = search.wanted;
        if (!search.runs.empty()) return point_before_last_run(search, reader.roots);
        if (search.has_seen(KeyState::terminating))
            return refused("has no state from before the deletion of " + name_of_keys(wanted) +
                               " began: its oldest copy has a deletion timestamp already",
                           "the store");
        if (auto point = search.before_last_change;
            point && moment.or_last_change && wanted.kind == KeySelection::Kind::key) {
            point->note = "has no deletion of " + wanted.name +
                          ", so this is the state before its last change";
            return point;
        }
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
                revision +
                ". To check the name, or for keys that were overwritten, see quorate history",
            "the store"};
}

}  // namespace quorate::backup
