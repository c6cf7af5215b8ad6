#include "adapters/seed/restore_source.hpp"

#include <algorithm>
#include <sstream>
#include <system_error>

#include "adapters/backup/candidates.hpp"
#include "adapters/backup/local_store.hpp"
#include "adapters/backup/manifest.hpp"
#include "adapters/backup/snapshot.hpp"
#include "adapters/backup/spool.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/opened_files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/typed_time.hpp"
#include "adapters/base/url.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/config/quota.hpp"
#include "adapters/disk/volume.hpp"
#include "adapters/revisions/import/archive.hpp"
#include "adapters/revisions/import/deltas.hpp"
#include "adapters/revisions/trailer.hpp"
#include "adapters/seed/backup_file.hpp"
#include "adapters/seed/consent.hpp"
#include "adapters/seed/former_identity.hpp"
#include "core/rules/backup/signers.hpp"

namespace quorate::agent {
namespace {

namespace fs = std::filesystem;

// nullopt: the source is a store.
std::optional<fs::path> file_of(const RestoreSource& source) {
    const std::string prefix = "file://";
    fs::path path =
        source.place.starts_with(prefix) ? source.place.substr(prefix.size()) : source.place;
    std::error_code error;
    if (!fs::is_regular_file(path, error) && !is_kept_open(path)) return std::nullopt;
    return path;
}

Result<std::unique_ptr<store::ObjectStore>> store_with_spool(const RestoreSource& source) {
    auto store = store::open_store(source.place);
    if (!store || source.spool.empty()) return store;
    return backup::Spool(source.spool).laid_over(std::move(*store));
}

// Takes what turned out to be damaged off the list, so that the rest can still be used: a piece
// alone, else the whole snapshot that the object belongs to. False: there is no such object.
bool leave_out(backup::Listed& listed, const std::string& object) {
    const auto owner = backup::snapshot_of(object);
    if (!owner) return false;
    const std::string& snapshot = owner->name;
    const bool is_piece = backup::piece_of(object, snapshot).has_value();
    if (!is_piece)
        std::erase_if(listed.snapshots,
                      [&](const backup::Manifest& one) { return one.name == snapshot; });
    return std::erase_if(listed.objects, [&](const store::Object& one) {
               return one.name == object || (!is_piece && one.name.starts_with(snapshot + "."));
           }) > 0;
}

fs::path workplace_of(const RestoreSource& source) {
    std::error_code error;
    return source.workplace.empty() ? fs::temp_directory_path(error) : source.workplace;
}

// An option that is ignored would bring back other data than was asked for.
Result<void> check_has_no_choice(const RestoreSource& source, const std::string& what_it_is) {
    if (!source.signers.empty())
        return refused(what_it_is + ", which has no signature; give the store, or omit --signed-by",
                       source.place);
    if (source.name.empty() && source.cluster.empty() && source.timeline.empty() &&
        source.moment == backup::Moment{})
        return {};
    return refused(what_it_is +
                       ", so only its newest state can be restored; omit the options that choose "
                       "a cluster, a snapshot or a moment",
                   source.place);
}

Result<void> check_unchanged(const RestoreSource& source, const std::string& sha256) {
    if (source.sha256.empty() || sha256 == source.sha256) return {};
    return refused("the snapshot has changed since the restore was planned; plan the restore again",
                   source.place);
}

// A snapshot that cannot be read may be the only one of the wanted cluster or of its newest
// timeline. nullopt: each of them is of a timeline that has a whole one too.
std::optional<Failure> damage_of_unknown_timeline(const backup::Listed& listed, Revision found) {
    std::vector<Failure> damaged = listed.damaged;
    for (const std::string& object : listed.unfinished)
        if (const auto piece = backup::piece_of(object, backup::snapshot_of(object)->name);
            piece && piece->last > found)
            damaged.push_back({FailureKind::refused, "has no manifest", object});
    for (const Failure& one : damaged) {
        const auto name = backup::snapshot_of(fs::path(one.where).filename().string());
        if (name && std::ranges::none_of(listed.snapshots, [&](const backup::Manifest& whole) {
                return timeline_tag(whole.origin.etcd_cluster) == name->parts.timeline_tag;
            }))
            return one;
    }
    return std::nullopt;
}

struct FetchedPoint {
    backup::Point point;
    std::string sha256;
    Revision wanted;  // that would have been fetched if nothing was damaged
};

// The newest revision that the store once had of this timeline, by the names of its objects. The
// data of a snapshot does not count before its manifest is there.
Revision newest_named(const backup::Listed& listed, ClusterId timeline) {
    Revision newest;
    for (const store::Object& object : listed.objects) {
        const auto snapshot = backup::snapshot_of(object.name);
        if (!snapshot || snapshot->parts.timeline_tag != timeline_tag(timeline)) continue;
        if (const auto piece = backup::piece_of(object.name, snapshot->name))
            newest = std::max(newest, piece->last);
        if (object.name == backup::manifest_object(snapshot->name))
            newest = std::max(newest, snapshot->parts.revision);
    }
    return newest;
}

// A copy of the cluster or a forger writes to the same timeline, and is no sign of damage.
backup::Listed without_other_writers(backup::Listed listed, const backup::Manifest& own) {
    for (const backup::Manifest& other : listed.snapshots)
        if (other.signer != own.signer || other.origin.name != own.origin.name)
            std::erase_if(listed.objects, [&](const store::Object& object) {
                return object.name.starts_with(other.name + ".");
            });
    return listed;
}

std::vector<Loss> losses_in_store(const FetchedPoint& fetched, const backup::Listed& listed,
                                  const RestoreSource& source) {
    const backup::Point& point = fetched.point;
    Revision wanted = fetched.wanted;
    if (source.name.empty() && source.moment == backup::Moment{})
        wanted = std::max(wanted, newest_written(listed, point.snapshot));
    std::vector<Loss> losses;
    if (!backup::is_local_backup(source.place))
        losses = loss_of_signature(point.snapshot.name, point.snapshot.signer);
    if (wanted > point.revision)
        losses.push_back({LossKind::later_changes,
                          "the backup went on to revision " + std::to_string(wanted.value) +
                              ", but objects are damaged or missing, so it can be read only up to "
                              "revision " +
                              std::to_string(point.revision.value) + " of " +
                              utc_text(point.complete_at)});
    if (point.has_stale_users)
        losses.push_back(
            {LossKind::users, "users, roles or authentication were changed after snapshot " +
                                  point.snapshot.name + ", and come back as they were in it"});
    return losses;
}

// What is damaged is left out: an older snapshot and more changes may bring back the same.
Result<FetchedPoint> fetch_best(store::ObjectStore& store, backup::Listed listed,
                                RestoreSource source, const fs::path& to, const fs::path& changes,
                                const Warn& warn) {
    source.workplace = fs::absolute(to).parent_path();
    for (Revision wanted;;) {
        auto point = find_in_store(store, listed, source);
        if (!point && !source.moment.deleted_key.empty() && point.error().where == source.place &&
            point.error().kind == FailureKind::refused &&
            point.error().cause == FailureCause::other)
            point.error().cause = FailureCause::input;
        if (point) wanted = std::max(wanted, point->revision);
        const auto room = point ? check_room(to, point->snapshot.db_size) : Result<void>();
        if (!room) return std::unexpected(room.error());
        const auto got =
            point ? backup::fetch_point(store, *point, to, source.private_key, changes, source.keep)
                  : std::unexpected(point.error());
        if (got) return FetchedPoint{*point, *got, wanted};
        const Failure& why = got.error();
        // Every other object would fail in the same way.
        const bool lacks_key = why.cause == FailureCause::needs_key;
        const bool is_exact = !source.name.empty() && source.moment.revision == Revision{};
        if (why.kind != FailureKind::refused || lacks_key || is_exact ||
            !leave_out(listed, why.where))
            return std::unexpected(why);
        // The search must not go on with another cluster when this one has nothing left.
        if (point && source.cluster.empty() && source.timeline.empty() &&
            std::ranges::none_of(listed.snapshots, [&](const backup::Manifest& one) {
                return one.origin.lineage == point->snapshot.origin.lineage;
            }))
            return std::unexpected(why);
        warn(text_of(why) + "; skipping it");
    }
}

// Beside snapshots of Quorate they do not count.
bool has_deltas(const backup::Listed& listed) {
    return listed.snapshots.empty() && revisions::has_deltas(listed.objects);
}

Result<Fetched> fetch_deltas(store::ObjectStore& store, const RestoreSource& source,
                             const fs::path& to, const Warn& warn) {
    if (auto plain = check_has_no_choice(source, "was written by etcd-backup-restore"); !plain)
        return std::unexpected(plain.error());
    const auto done = revisions::fetch_with_deltas(store, to);
    if (!done) return refused(text_of(done.error()), source.place);
    if (!done->note.empty()) warn(source.place + ": " + done->note);
    const auto sha256 = revisions::read_trailer(to);
    if (!sha256) return std::unexpected(sha256.error());
    if (auto same = check_unchanged(source, *sha256); !same) return std::unexpected(same.error());
    Fetched fetched{
        done->full + " and the changes up to revision " + std::to_string(done->revision.value),
        {},
        {},
        *sha256};
    fetched.losses = done->losses;
    return fetched;
}

Result<Bytes> size_of(const fs::path& file) {
    std::error_code error;
    const std::uint64_t size = fs::file_size(file, error);
    if (error) return failed("read", error.value(), file);
    return Bytes{size};
}

Result<Bytes> check_file(const fs::path& file, const RestoreSource& source) {
    if (auto one = check_has_no_choice(source, "is a file"); !one)
        return std::unexpected(one.error());
    const Scratch plain(scratch_path(workplace_of(source), "check"));
    const Scratch folder(plain.path().string() + ".unpacked");
    const Bytes size_max = revisions::backup_size_max(source.quota);
    if (auto unpacked = revisions::unpack_backup(file, plain.path(),
                                                 {folder.path(), source.private_key, size_max});
        !unpacked)
        return std::unexpected(unpacked.error());
    const auto content = revisions::read_content(plain.path());
    if (!content) return refused("is damaged: " + content.error().what, file);
    return size_of(plain.path());
}

}  // namespace

bool is_a_file(const RestoreSource& source) { return file_of(source).has_value(); }

Result<std::vector<std::string>> signers_of(const RestoreSource& source) {
    std::vector<std::string> keys;
    for (const std::string& given : source.signers) {
        const std::size_t before = keys.size();
        std::istringstream words(read_file(given).value_or(std::nullopt).value_or(given));
        for (std::string word; words >> word;)
            if (pki::is_public_signing_key(word)) keys.push_back(word);
        if (keys.size() == before)
            return refused(
                "is neither a public key (ed25519: and 64 digits) nor a file with one; quorate "
                "status shows a cluster's key",
                "--signed-by " + given);
    }
    return keys;
}

Result<backup::Listed> list_for(store::ObjectStore& store, const RestoreSource& source) {
    const auto given = QUORATE_TRY(signers_of(source));
    return backup::list_snapshots(store, trusted_signers(given, source.asker));
}

Result<backup::Moment> moment_of(const MomentArguments& arguments) {
    backup::Moment moment;
    if (arguments.revision) {
        if (*arguments.revision <= 0)
            return failure_of(FailureCause::input, "is not a valid revision",
                              std::to_string(*arguments.revision));
        moment.revision = Revision{*arguments.revision};
    }
    if (arguments.deleted_key) {
        if (arguments.deleted_key->empty())
            return failure_of(FailureCause::input, "needs a key", "--before-delete");
        moment.deleted_key = *arguments.deleted_key;
    }
    if (!arguments.time) return moment;
    const auto time = parse_time(*arguments.time);
    if (!time) return std::unexpected(time.error());
    if (*time > clock::wall())
        return failure_of(FailureCause::input, "is in the future", *arguments.time);
    // The instant zero stands for the newest state.
    if (*time <= Instant{})
        return failure_of(FailureCause::input, "is before any backup", *arguments.time);
    moment.time = *time;
    return moment;
}

Revision newest_written(const backup::Listed& listed, const backup::Manifest& snapshot) {
    return newest_named(without_other_writers(listed, snapshot), snapshot.origin.etcd_cluster);
}

Result<backup::Point> find_in_store(store::ObjectStore& store, const backup::Listed& listed,
                                    const RestoreSource& source) {
    const auto signers = signers_of(source);
    if (!signers) return std::unexpected(signers.error());
    if (listed.snapshots.empty() && !listed.damaged.empty())
        return std::unexpected(listed.damaged.back());
    if (listed.snapshots.empty())
        return refused(
            "contains no snapshots of Quorate; check the path or prefix. To restore a file of "
            "another tool" +
                (listed.objects.empty() ? "" : ", such as " + listed.objects.back().name) +
                ", download it and give its path instead",
            source.place);
    auto point =
        backup::find_point(store, listed, source.moment, source.private_key, workplace_of(source),
                           {source.asker, source.cluster, source.timeline, *signers, source.name});
    if (!point && point.error().where == "the store") point.error().where = source.place;
    const bool is_named = !(source.name + source.cluster + source.timeline).empty();
    if (const auto damage =
            point && !is_named ? damage_of_unknown_timeline(listed, point->revision) : std::nullopt;
        damage && source.moment == backup::Moment{})
        return refused(text_of(*damage) + ", and its timeline has no whole snapshot; to use " +
                           point->snapshot.name + " of " + point->snapshot.origin.name +
                           " instead, add --timeline " +
                           timeline_text(point->snapshot.origin.etcd_cluster),
                       source.place);
    // Any writer to the store can add a plain snapshot.
    if (point && !point->snapshot.encrypted && !source.private_key.empty())
        return refused("the backup that would be used, " + point->snapshot.name +
                           ", is not encrypted, although --identity was given; if it is yours, "
                           "omit --identity; otherwise choose another with --signed-by",
                       source.place);
    return point;
}

Result<void> check_new_cluster_beside(const std::string& place, const std::string& next_step,
                                      const std::optional<Lineage>& own,
                                      const backup::CommandFor& command_for) {
    const auto store = store::open_store(place);
    const auto listed = store ? backup::list_snapshots(**store) : std::unexpected(store.error());
    if (!listed)
        return refused(
            "cannot be listed, so it may hold a backup that this new cluster should get (" +
                text_of(listed.error()) +
                (command_for ? "; its command is " + command_for({}) : "") + "); " + next_step,
            place);
    for (const backup::Manifest& one : listed->snapshots)
        if (own && one.origin.lineage == own) return {};
    const auto others = clusters_with_data(backup::stored_backups(*listed));
    if (others.empty()) return {};
    const bool is_encrypted = std::ranges::any_of(
        others, [&](std::size_t one) { return listed->snapshots[one].encrypted; });
    return refused(
        "already has the backup of " +
            backup::describe_candidates(**store, *listed, others, {}, command_for) +
            ", and this cluster would begin empty; " + next_step +
            (is_encrypted ? ". The backup is encrypted, so a restore also needs the file "
                            "of its private key: --identity, or in the chart "
                            "quorate.beginFrom.identity. To keep the key out of Kubernetes, first "
                            "set only the store and quorate.backup.withoutIdentity=true, then use "
                            "kubectl quorate restore plan --identity; the CA is then new"
                          : ""),
        place);
}

// fetch_source() names every other failure.
Result<void> check_is_chosen(const RestoreSource& source, const backup::CommandFor& command_for) {
    const auto signers = signers_of(source);
    if (file_of(source) || !signers) return {};
    const auto store = store::open_store(source.place);
    const auto listed = store ? list_for(**store, source) : std::unexpected(store.error());
    if (!listed) return {};
    const BackupRequest request{source.asker, source.cluster, source.timeline, *signers,
                                source.name};
    const auto chosen = choose_past(backup::stored_backups(*listed), request);
    const auto* undecided = std::get_if<Undecided>(&chosen);
    if (undecided == nullptr || undecided->candidates.empty()) return {};
    return refused(
        backup::describe(*undecided, **store, *listed, request, source.private_key, command_for),
        source.place);
}

Result<Fetched> fetch_source(const RestoreSource& source, const fs::path& to, const Warn& warn,
                             const fs::path& changes) {
    if (const auto file = file_of(source)) {
        if (auto one = check_has_no_choice(source, "is a file"); !one)
            return std::unexpected(one.error());
        auto fetched = fetch_file(*file, source, to);
        if (!fetched) return fetched;
        if (auto same = check_unchanged(source, fetched->sha256); !same)
            return std::unexpected(same.error());
        return fetched;
    }
    auto store = store_with_spool(source);
    if (!store) return std::unexpected(store.error());
    const auto listed = list_for(**store, source);
    if (!listed) return std::unexpected(listed.error());
    if (has_deltas(*listed)) return fetch_deltas(**store, source, to, warn);
    for (const Failure& one : listed->damaged)
        warn(text_of(one));
    const auto best = fetch_best(**store, *listed, source, to, changes, warn);
    if (!best) return std::unexpected(best.error());
    if (auto same = check_unchanged(source, best->sha256); !same)
        return std::unexpected(same.error());
    const backup::Point* const point = &best->point;
    const backup::Manifest& snapshot = point->snapshot;
    // A copy of a store may lack what was written last.
    for (const std::string& object : listed->unfinished)
        if (const Leftover left = backup::snapshot_of(object)->parts;
            left.timeline_tag == timeline_tag(snapshot.origin.etcd_cluster) &&
            left.revision > point->revision && source.moment == backup::Moment{})
            warn(object +
                 ": has no manifest; it is still being written, or was only partly copied");
    if (!point->note.empty()) warn(source.place + ": " + point->note);
    const std::string later =
        point->revision == snapshot.content.revision
            ? std::string()
            : (point->revision < snapshot.content.revision ? " as it was at revision "
                                                           : " and the changes up to revision ") +
                  std::to_string(point->revision.value);
    const std::vector<Loss> losses = losses_in_store(*best, *listed, source);
    return Fetched{snapshot.name + later,   snapshot.name,      point->revision, best->sha256,
                   snapshot.origin.lineage, point->complete_at, losses,          point->ancestry,
                   point->highest_related};
}

Result<Bytes> check_source(const RestoreSource& source, const Warn& warn) {
    if (const auto file = file_of(source)) return check_file(*file, source);
    std::error_code error;
    if (!store::is_url(source.place) && !fs::exists(source.place, error))
        return refused("no such file or directory", source.place);
    auto store = store_with_spool(source);
    if (!store) return std::unexpected(store.error());
    const auto listed = list_for(**store, source);
    if (!listed) return std::unexpected(listed.error());
    if (has_deltas(*listed)) {
        const Scratch plain(scratch_path(workplace_of(source), "check"));
        const auto done = fetch_deltas(**store, source, plain.path(), warn);
        return done ? size_of(plain.path()) : std::unexpected(done.error());
    }
    const auto found = find_in_store(**store, *listed, source);
    if (!found) return std::unexpected(found.error());
    if (found->snapshot.encrypted && source.private_key.empty())
        return failure_of(FailureCause::needs_key,
                          "is encrypted; specify the private key file with --identity",
                          found->snapshot.name);
    return Bytes{found->snapshot.db_size};
}

Result<std::string> stage_source(const Staging& staging, const disk::Volume& volume,
                                 const RestoreSource& source, Revision served, const Warn& warn) {
    const auto fetched = fetch_source(source, staging.snapshot(), warn, staging.changes());
    if (!fetched) return std::unexpected(fetched.error());
    if (const auto today = users_on(volume); !today || today->version() == 0) {
        const auto newest =
            QUORATE_TRY(fetch_users_of_identity(source, staging.snapshot().parent_path()));
        QUORATE_TRY(revisions::take_auth_step(staging.snapshot(), AuthStep::keep, newest));
    }
    const AuthStep step =
        QUORATE_TRY(staging.commit({volume, source.quota, source.tls, source.is_adopted},
                                   {.title = without_secrets(source.place),
                                    .served = std::max(served, fetched->highest_related),
                                    .ancestry = fetched->ancestry,
                                    .accepted_losses = source.accepted_losses},
                                   fetched->losses));
    if (step == AuthStep::admit_agents) warn(admission_in_words());
    return fetched->title;
}

}  // namespace quorate::agent
