#include "tools/quorate/restore/await_backup.hpp"

#include <algorithm>

#include "adapters/backup/deletion.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/revisions/kube_object.hpp"
#include "core/rules/backup/signers.hpp"
#include "tools/cli/failure.hpp"
#include "tools/quorate/remote/await.hpp"

namespace quorate::cli {
namespace {

constexpr Span backup_delay_max = seconds(15);  // three times the usual delay
constexpr Span history_read_time = seconds(2);

// The newest revision of the member's cluster and epoch in the store. nullopt: it has none, or
// cannot be read, which the restore itself will report.
std::optional<Revision> stored_revision(store::ObjectStore& store, const backup::Origin& origin) {
    const auto listed = backup::list_snapshots(store);
    if (!listed) return std::nullopt;
    return newest_revision(*listed, [&](const backup::Origin& of) {
        return of.lineage == origin.lineage && of.epoch == origin.epoch;
    });
}

// Whether the member's history after `stored` shows a deletion of these keys. False also when that
// history has been compacted.
bool is_deleted_after(etcd::Client& member, Revision stored, const KeySelection& keys) {
    const auto answer = member.changes_after(stored, history_read_time);
    const auto* next = std::get_if<etcd::NextChanges>(&answer);
    return next != nullptr && std::ranges::any_of(next->changes, [&](const etcd::Change& change) {
               if (change.revision <= stored || !selects(keys, change.key)) return false;
               const auto object =
                   revisions::read_kube_object(revisions::user_value(change.record));
               return change.deletes || (object && object->is_terminating);
           });
}

}  // namespace

std::optional<Revision> newest_revision(const backup::Listed& listed,
                                        const std::function<bool(const backup::Origin&)>& counts) {
    std::optional<Revision> newest;
    for (const backup::Manifest& snapshot : listed.snapshots) {
        if (!counts(snapshot.origin)) continue;
        const auto pieces = backup::pieces_of(listed.objects, snapshot);
        newest = std::max(newest.value_or(Revision{}),
                          pieces.empty() ? snapshot.content.revision : pieces.back().last);
    }
    return newest;
}

Result<void> await_time_in_backup(const Source& source, const ServingMember& member) {
    if (source.moment.time == Instant{}) return {};
    const auto store = store::open_store(source.place);
    if (!store) return {};
    const Revision served = member.client->status(seconds(10)).revision;
    std::optional<backup::Point> too_old;
    Polling(backup_delay_max, seconds(1)).until([&] {
        too_old.reset();
        const auto listed = agent::list_for(**store, source);
        const auto point = listed ? agent::find_in_store(**store, *listed, source)
                                  : std::unexpected(listed.error());
        if (!point || point->complete_at >= source.moment.time || point->revision == served)
            return true;
        const auto is_own = [&](const backup::Origin& of) {
            return of.lineage == member.origin.lineage && of.epoch == member.origin.epoch;
        };
        if (is_own(point->snapshot.origin) && newest_revision(*listed, is_own) == point->revision)
            too_old = *point;
        return !too_old;
    });
    if (!too_old) return {};
    return bad_input("ends at " + utc_text(too_old->complete_at) +
                         ", before the time of --at, and the cluster was written to since; "
                         "to go back to that state, give --revision " +
                         std::to_string(too_old->revision.value) + " instead of the time",
                     source.place);
}

bool await_revision_in_backup(const std::string& place, const ServingMember& member,
                              Revision revision) {
    const auto store = store::open_store(place);
    if (!store) return false;
    Polling(backup_delay_max, seconds(1)).until([&] {
        const auto stored = stored_revision(**store, member.origin);
        return !stored || *stored >= revision;
    });
    const BackupOwner asker = backup_owner(member);
    const auto listed = backup::list_snapshots(**store, trusted_signers({}, asker));
    if (!listed) return false;
    const auto point =
        backup::find_point(**store, *listed, {.revision = revision}, {}, {}, {asker});
    return point && point->snapshot.content.revision <= revision &&
           point->snapshot.origin.lineage == member.origin.lineage &&
           point->snapshot.origin.epoch == member.origin.epoch;
}

void await_moment_in_backup(Source& source, const ServingMember& member) {
    const Revision named = source.moment.revision;
    if ((source.moment.deleted_key.empty() && named == Revision{}) || !source.name.empty()) return;
    const auto store = store::open_store(source.place);
    if (!store) return;
    const Revision served = member.client->status(seconds(10)).revision;
    if (named > served) return;
    std::optional<Revision> stored;
    Polling(backup_delay_max, seconds(1)).until([&] {
        stored = stored_revision(**store, member.origin);
        return !stored || *stored >= (named == Revision{} ? served : named);
    });
    if (named != Revision{}) return;
    // The member's history says nothing about a cluster or a timeline that was chosen by name.
    if (!stored || *stored >= served || !source.cluster.empty() || !source.timeline.empty()) return;
    const std::string behind = source.place + ": ends at revision " +
                               std::to_string(stored->value) + ", and the cluster is at " +
                               std::to_string(served.value);
    const KeySelection keys = backup::deleted_keys(source.moment).front();
    if (!is_deleted_after(*member.client, *stored, keys))
        return warn(behind + "; deletions in between are not considered");
    warn(behind + "; " + keys.name + " was deleted in between, so this is the newest saved state");
    source.moment = {};
}

}  // namespace quorate::cli
