#include "tools/quorate/from_snapshot.hpp"

#include <algorithm>
#include <system_error>

#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/disk/volume.hpp"
#include "adapters/host/places.hpp"
#include "adapters/host/quota.hpp"
#include "adapters/local/store.hpp"
#include "adapters/revisions/archive.hpp"
#include "adapters/revisions/deltas.hpp"
#include "adapters/revisions/snapshot.hpp"
#include "adapters/revisions/spool.hpp"
#include "adapters/revisions/trailer.hpp"
#include "core/base/limits.hpp"
#include "tools/cli/etcd_binary.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/give_up.hpp"
#include "tools/quorate/home.hpp"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

fs::path mark(const local::Layout& layout) { return layout.cluster() / "from-snapshot"; }

// nullopt: the source is a store.
std::optional<fs::path> file_of(const Source& source) {
    const std::string prefix = "file://";
    fs::path path =
        source.place.starts_with(prefix) ? source.place.substr(prefix.size()) : source.place;
    std::error_code error;
    if (!fs::is_regular_file(path, error)) return std::nullopt;
    return path;
}

Result<std::unique_ptr<store::ObjectStore>> store_with_spool(const Source& source) {
    auto store = store::open_store(source.place);
    if (!store || source.spool.empty()) return store;
    return revisions::Spool(source.spool).laid_over(std::move(*store));
}

// Takes what turned out to be damaged off the list, so that the rest can still be used: a piece
// alone, else the whole snapshot that the object belongs to. False: there is no such object.
bool leave_out(revisions::Listed& listed, const std::string& object) {
    const std::string snapshot = object.substr(0, object.find_first_of('.', object.find('Z')));
    const bool is_piece = revisions::is_piece_of(object, snapshot);
    if (!is_piece)
        std::erase_if(listed.snapshots,
                      [&](const revisions::Manifest& one) { return one.name == snapshot; });
    return std::erase_if(listed.objects, [&](const store::Object& one) {
               return one.name == object || (!is_piece && one.name.starts_with(snapshot + "."));
           }) > 0;
}

Result<revisions::Point> find_point(store::ObjectStore& store, revisions::Listed listed,
                                    const Source& source) {
    auto& all = listed.snapshots;
    if (!source.name.empty())
        std::erase_if(all, [&](const revisions::Manifest& one) { return one.name != source.name; });
    const auto is_foreign = [&](const revisions::Manifest& one) {
        return one.origin.lineage != source.cluster;
    };
    if (!std::all_of(all.begin(), all.end(), is_foreign)) std::erase_if(all, is_foreign);
    if (all.empty())
        return refused(
            source.name.empty() ? "contains no snapshots" : "has no snapshot named " + source.name,
            source.place);
    // A name without a moment means this snapshot, not what came after it.
    if (!source.name.empty() && source.moment == revisions::Moment{})
        return revisions::Point{
            all.front(), all.front().content.revision, all.front().taken_at, {}};
    return revisions::find_point(store, listed, source.moment, source.private_key);
}

// What is damaged is left out: an older snapshot and more changes may bring back the same.
Result<revisions::Point> fetch_best(store::ObjectStore& store, revisions::Listed listed,
                                    const Source& source, const fs::path& to,
                                    const fs::path& changes) {
    for (;;) {
        auto point = find_point(store, listed, source);
        Result<void> got;
        if (point) got = check_room(to, point->snapshot.db_size);
        if (point && got)
            got = revisions::fetch_point(store, *point, to, source.private_key, changes);
        if (point && got) return point;
        const Failure why = point ? got.error() : point.error();
        const bool lacks_key = point && point->snapshot.encrypted && source.private_key.empty();
        if (why.kind != FailureKind::refused || lacks_key || !source.name.empty() ||
            !leave_out(listed, why.where))
            return tl::unexpected(why);
        warn(text_of(why) + "; skipping it");
    }
}

tl::unexpected<Failure> in_store(const Failure& failure, const Source& source) {
    if (failure.where == "the store")
        return tl::unexpected(Failure{failure.kind, failure.what, source.place});
    return tl::unexpected(failure);
}

// Beside snapshots of Quorate they do not count.
bool has_deltas(const revisions::Listed& listed) {
    return listed.snapshots.empty() && revisions::has_deltas(listed.objects);
}

Result<Fetched> fetch_deltas(store::ObjectStore& store, const Source& source, const fs::path& to) {
    if (!source.name.empty() || source.moment != revisions::Moment{})
        return refused(
            "was written by etcd-backup-restore, so only its newest state can be restored",
            source.place);
    const auto done = revisions::fetch_with_deltas(store, to);
    if (!done) return refused(text_of(done.error()), source.place);
    if (!done->note.empty()) warn(source.place + ": " + done->note);
    const auto sha256 = revisions::read_trailer(to);
    if (!sha256) return tl::unexpected(sha256.error());
    return Fetched{
        done->full + " and the changes up to revision " + std::to_string(done->revision.value),
        {},
        {},
        *sha256};
}

Result<Bytes> size_of(const fs::path& file) {
    std::error_code error;
    const std::uint64_t size = fs::file_size(file, error);
    if (error) return failed("read", error.value(), file);
    return Bytes{size};
}

Result<Bytes> check_file(const fs::path& file, const fs::path& private_key) {
    const Scratch plain(scratch_path(fs::temp_directory_path(), "check"));
    if (auto unpacked = revisions::unpack_snapshot(file, plain.path(), private_key); !unpacked)
        return tl::unexpected(unpacked.error());
    const auto content = revisions::read_content(plain.path());
    if (!content) return refused("is damaged: " + content.error().what, file);
    return size_of(plain.path());
}

}  // namespace

void add_moment(const Verb& verb, MomentArguments& arguments, const std::string& time_option) {
    verb.add_option(
        time_option, arguments.time,
        "use the state at this time, such as 2026-12-22T14:03:00Z; needs a continuous backup");
    verb.add_option("--revision", arguments.revision, "use the state at this revision")
        .excludes({time_option});
    verb.add_option(
            "--before-delete", arguments.deleted_key,
            "use the state before this key was deleted, such as /registry/secrets/default/a")
        .excludes({time_option, "--revision"});
}

Result<revisions::Moment> moment_of(const MomentArguments& arguments) {
    revisions::Moment moment;
    if (arguments.revision) {
        if (*arguments.revision <= 0)
            return refused("is not a valid revision", std::to_string(*arguments.revision));
        moment.revision = Revision{*arguments.revision};
    }
    if (arguments.deleted_key) {
        if (arguments.deleted_key->empty()) return refused("needs a key", "--before-delete");
        moment.deleted_key = *arguments.deleted_key;
    }
    if (!arguments.time) return moment;
    const auto time = parse_utc(*arguments.time);
    if (!time) return refused("is not a UTC time such as 2026-12-22T14:03:00Z", *arguments.time);
    if (*time > clock::wall()) return refused("is in the future", *arguments.time);
    moment.time = *time;
    return moment;
}

Result<Fetched> fetch(const Source& source, const fs::path& to, const fs::path& changes) {
    if (const auto file = file_of(source)) {
        if (auto unpacked = revisions::unpack_snapshot(*file, to, source.private_key); !unpacked)
            return tl::unexpected(unpacked.error());
        const auto sha256 = revisions::read_trailer(to);
        if (!sha256) return tl::unexpected(sha256.error());
        if (!source.sha256.empty() && *sha256 != source.sha256)
            return refused(
                "the snapshot has changed since the restore was planned; plan the restore again",
                *file);
        return Fetched{source.place, {}, {}, *sha256};
    }
    auto store = store_with_spool(source);
    if (!store) return tl::unexpected(store.error());
    const auto listed = revisions::list_snapshots(**store);
    if (!listed) return tl::unexpected(listed.error());
    if (has_deltas(*listed)) return fetch_deltas(**store, source, to);
    for (const Failure& one : listed->damaged)
        warn(text_of(one));
    const auto point = fetch_best(**store, *listed, source, to, changes);
    if (!point) return in_store(point.error(), source);
    const auto& all = listed->snapshots;
    const Lineage& cluster = point->snapshot.origin.lineage;
    if (source.name.empty() && cluster != source.cluster &&
        std::any_of(all.begin(), all.end(),
                    [&](const revisions::Manifest& one) { return one.origin.lineage != cluster; }))
        warn(source.place + ": has snapshots of several clusters; using a snapshot of cluster " +
             cluster.value);
    // A copy of a store may lack what was written last.
    for (const std::string& object : listed->unfinished)
        if (!all.empty() && object > all.back().name)
            warn(object +
                 ": has no manifest; it is still being written, or was only partly copied");
    const revisions::Manifest& snapshot = point->snapshot;
    if (!point->note.empty()) warn(source.place + ": " + point->note);
    const std::string later =
        point->revision == snapshot.content.revision
            ? std::string()
            : " and the changes up to revision " + std::to_string(point->revision.value);
    return Fetched{snapshot.name + later,   snapshot.name,     point->revision, {},
                   snapshot.origin.lineage, point->complete_at};
}

bool is_half_begun(const local::Layout& layout) { return present(mark(layout)); }

Result<void> note_beginning(const local::Layout& layout) { return replace_file(mark(layout), ""); }

Exit unusable(const Failure& failure) {
    const Exit exit = failure.kind == FailureKind::refused ? Exit::snapshot : Exit::failed;
    return fail(exit_of(failure, exit), failure);
}

Result<Bytes> check_source(const Source& source) {
    if (const auto file = file_of(source)) return check_file(*file, source.private_key);
    std::error_code error;
    if (!store::is_url(source.place) && !fs::exists(source.place, error))
        return refused("no such file or directory", source.place);
    auto store = store_with_spool(source);
    if (!store) return tl::unexpected(store.error());
    const auto listed = revisions::list_snapshots(**store);
    if (!listed) return tl::unexpected(listed.error());
    if (has_deltas(*listed)) {
        const Scratch plain(scratch_path(fs::temp_directory_path(), "check"));
        const auto done = fetch_deltas(**store, source, plain.path());
        return done ? size_of(plain.path()) : tl::unexpected(done.error());
    }
    const auto found = find_point(**store, *listed, source);
    if (!found) return in_store(found.error(), source);
    return Bytes{found->snapshot.db_size};
}

std::string command_to_begin_again(const local::Layout& layout, const std::string& store) {
    const std::string dir = in_dir(layout);
    return "quorate down" + dir + " && quorate up --detach" + dir + " --from " + as_word(store);
}

Result<RestorePlace> place_on_one_machine(const local::Layout& layout, const Setup& setup) {
    auto etcd = find_etcd(etcd_of(setup, Ordinal{0}).string());
    if (!etcd) return tl::unexpected(etcd.error());
    const local::Seal seal =
        setup.tls ? local::Seal(layout.pki(), [](const std::string&) {}) : local::Seal();
    RestorePlace place;
    place.store = std::make_shared<local::FileStore>(layout, Ordinal{0}, seal);
    place.volume = {layout.replica(Ordinal{0})};
    place.mark = mark(layout);
    place.log = layout.log(Ordinal{0}) / "restore.log";
    place.etcd = etcd->path;
    place.etcd_version = etcd->version;
    if (setup.tls) place.pki = layout.pki();
    place.own = host::members_on_one_machine(setup.port_base, setup.tls).front();
    place.quota = host::quota_in_force(setup.choices.etcd_arguments);
    return place;
}

Result<void> check_volumes_are_empty(const local::Layout& layout) {
    // The others join the restored replica, and what they hold is set aside then.
    if (is_half_begun(layout)) return {};
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i) {
        const fs::path root = layout.replica(Ordinal{i});
        if (!present(root)) continue;
        const auto report = disk::examine({root});
        if (!report) return tl::unexpected(report.error());
        if (report->shape != DiskShape::empty)
            return refused("already contains data; use another --dir, or move that data away first",
                           root);
    }
    return {};
}

}  // namespace quorate::cli
