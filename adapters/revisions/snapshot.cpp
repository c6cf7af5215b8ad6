#include "adapters/revisions/snapshot.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "adapters/base/file_writer.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/disk/file.hpp"
#include "adapters/etcd/snapshot_file.hpp"
#include "adapters/revisions/manifest.hpp"
#include "adapters/revisions/packed.hpp"
#include "adapters/revisions/tail.hpp"

namespace quorate::revisions {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view data_suffix = ".db.zst";
constexpr std::string_view encrypted_suffix = ".db.zst.age";
constexpr std::string_view manifest_suffix = ".json";
constexpr std::string_view drill_suffix = ".drill";
constexpr std::size_t manifest_max = 64 << 10;

// Long enough for the largest database that etcd recommends, 8 GiB, over a slow network.
constexpr Span transfer_deadline = hours(1);
constexpr Span hash_deadline = minutes(5);  // reads the whole store, half a second for each GB
constexpr Span status_deadline = seconds(5);

template <class T>
Failure failure_of(const etcd::Answer<T>& answer, const std::string& where) {
    if (const auto* no = std::get_if<Refused>(&answer)) {
        if (no->refusal == Refusal::disk) return {FailureKind::unavailable, no->text, ""};  // ours
        return {FailureKind::refused, no->text, where};
    }
    const auto* unclear = std::get_if<Unknown>(&answer);
    return {FailureKind::unavailable, unclear != nullptr ? unclear->text : "", where};
}

// Compares the copy with the member. etcd answers for a past revision until it is compacted.
Result<std::optional<Proof>> prove(etcd::Client& member, const LogHash& log, const Content& content,
                                   const std::string& name) {
    const auto answer = member.hash(content.revision, hash_deadline);
    const auto* said = std::get_if<ContentHash>(&answer);
    if (said == nullptr) return std::optional<Proof>();
    const auto own = log.hash(content.revision, said->compact_revision);
    if (!own) return std::optional<Proof>();
    if (*own != said->hash)
        return refused(
            "the snapshot differs from the member at revision " +
                std::to_string(content.revision.value) +
                "; the snapshot was discarded; check whether the members' data is consistent",
            name);
    return std::optional(Proof{said->hash, said->compact_revision});
}

// The file with zeros in place of free pages, which hold what was deleted, and a new trailer.
Result<void> read_cleaned(const fs::path& db, const store::Sink& to) {
    const auto pages = disk::walk_db(db, [](const disk::DbRecord&) {});
    if (!pages) return tl::unexpected(pages.error());
    auto file = disk::File::open(db);
    if (!file) return tl::unexpected(file.error());
    Sha256 hash;
    std::string page(pages->size, '\0');
    const std::uint64_t end = file->size() - etcd::snapshot_trailer_size;
    for (std::uint64_t at = 0; at < end; at += page.size()) {
        const std::uint64_t id = at / page.size();
        const std::size_t size = std::min<std::uint64_t>(page.size(), end - at);
        std::fill(page.begin(), page.end(), '\0');
        if (id < pages->used.size() && pages->used[id])
            if (auto got = file->read_at(at, std::span(page).first(size)); !got)
                return tl::unexpected(got.error());
        const std::string_view bytes = std::string_view(page).substr(0, size);
        hash.add(bytes);
        if (auto taken = to(bytes); !taken) return taken;
    }
    return to(hash.finish());
}

std::string data_object(const Manifest& manifest) {
    return manifest.name + std::string(manifest.encrypted ? encrypted_suffix : data_suffix);
}

Result<void> put_small(store::ObjectStore& store, const std::string& name,
                       const std::string& text) {
    auto upload = store.create(name);
    if (!upload) return tl::unexpected(upload.error());
    auto written = (*upload)->write(text);
    return written ? (*upload)->finish() : written;
}

// Data without a manifest would keep a full disk full.
void remove_unfinished(store::ObjectStore& store, const Manifest& manifest) {
    const auto ignore = [](std::string_view) { return Result<void>(); };
    const auto listed = store.read(manifest_object(manifest.name), ignore);
    if (!listed && listed.error().kind == FailureKind::refused)
        static_cast<void>(store.remove(data_object(manifest)).has_value());
}

auto first_from(const std::string& name, const std::vector<store::Object>& sorted) {
    return std::lower_bound(
        sorted.begin(), sorted.end(), name,
        [](const store::Object& one, const std::string& wanted) { return one.name < wanted; });
}

// nullptr: there is none of this name.
const store::Object* find(const std::vector<store::Object>& sorted, const std::string& name) {
    const auto found = first_from(name, sorted);
    return found != sorted.end() && found->name == name ? &*found : nullptr;
}

Result<void> check_data(const Manifest& manifest, const std::vector<store::Object>& all) {
    const std::string name = data_object(manifest);
    const store::Object* data = find(all, name);
    if (data == nullptr) return refused("is missing, but its manifest still exists", name);
    if (data->size == manifest.size) return {};
    return refused("has " + std::to_string(data->size) + " bytes, but its manifest says " +
                       std::to_string(manifest.size),
                   name);
}

// Data without its manifest, or the rest of an upload that was killed.
bool is_unfinished(std::string object, const std::vector<store::Object>& all) {
    constexpr std::string_view half = ".part";
    const bool is_half = object.ends_with(half);
    if (is_half) object.resize(object.size() - half.size());
    for (const std::string_view suffix : {data_suffix, encrypted_suffix, manifest_suffix}) {
        if (!object.ends_with(suffix)) continue;
        object.resize(object.size() - suffix.size());
        return is_half || find(all, manifest_object(object)) == nullptr;
    }
    return false;
}

Result<std::string> read_small(store::ObjectStore& store, const std::string& name) {
    std::string text;
    auto read = store.read(name, [&](std::string_view bytes) -> Result<void> {
        if (text.size() + bytes.size() > manifest_max) return refused("is too large", name);
        text += bytes;
        return {};
    });
    if (!read) return tl::unexpected(read.error());
    return text;
}

// `member`: to compare the file with; null: none runs.
Result<NewSnapshot> put_snapshot(const fs::path& db, etcd::Client* member, Manifest manifest,
                                 store::ObjectStore& store,
                                 const std::vector<std::string>& public_keys) {
    std::error_code error;
    manifest.db_size = fs::file_size(db, error) - etcd::snapshot_trailer_size;
    if (error) return failed("read", error.value(), db);
    manifest.encrypted = !public_keys.empty();
    const auto content = read_content(db);
    if (!content) return tl::unexpected(content.error());
    manifest.content = *content;
    manifest.name =
        utc_stamp_ms(manifest.taken_at) + "-r" + std::to_string(content->revision.value);
    auto log = read_log_hash(db);
    if (!log) return tl::unexpected(log.error());
    if (member != nullptr) {
        const auto proof = prove(*member, *log, *content, manifest.origin.member);
        if (!proof) return tl::unexpected(proof.error());
        manifest.proof = *proof;
    }

    const auto stored = put_packed(store, data_object(manifest), public_keys,
                                   [&](const store::Sink& to) { return read_cleaned(db, to); });
    if (!stored) return tl::unexpected(stored.error());
    manifest.size = stored->size;
    manifest.sha256 = stored->sha256;
    if (auto completed = put_small(store, manifest_object(manifest.name), to_json(manifest));
        !completed) {
        remove_unfinished(store, manifest);
        return tl::unexpected(completed.error());
    }
    return NewSnapshot{std::move(manifest), std::move(*log)};
}

}  // namespace

Result<NewSnapshot> take_snapshot(etcd::Client& member, const Origin& origin,
                                  store::ObjectStore& store, const fs::path& workplace,
                                  const std::vector<std::string>& public_keys) {
    Manifest manifest;
    manifest.taken_at = clock::wall();
    manifest.origin = origin;
    manifest.origin.etcd_cluster = member.status(status_deadline).cluster_id;
    const Scratch raw(scratch_path(workplace, "raw"));
    const auto saved = member.snapshot(raw.path(), transfer_deadline);
    if (!std::holds_alternative<Bytes>(saved))
        return tl::unexpected(failure_of(saved, origin.member));
    return put_snapshot(raw.path(), &member, std::move(manifest), store, public_keys);
}

Result<NewSnapshot> take_snapshot(const fs::path& db, const Origin& origin,
                                  store::ObjectStore& store,
                                  const std::vector<std::string>& public_keys) {
    Manifest manifest;
    manifest.taken_at = clock::wall();
    manifest.origin = origin;
    return put_snapshot(db, nullptr, std::move(manifest), store, public_keys);
}

Result<Listed> list_snapshots(store::ObjectStore& store) {
    auto objects = store.objects();
    if (!objects) return tl::unexpected(objects.error());
    Listed listed;
    listed.objects = std::move(*objects);
    for (const store::Object& object : listed.objects) {
        const std::string& name = object.name;
        if (is_unfinished(name, listed.objects)) listed.unfinished.push_back(name);
        // Other files may lie there, too. A name of ours begins with a time: 20261221T224956.
        if (!name.ends_with(manifest_suffix) || name.size() < 9 || name[8] != 'T') continue;
        const auto text = read_small(store, name);
        auto manifest = text ? parse_manifest(*text, name) : tl::unexpected(text.error());
        if (manifest && manifest_object(manifest->name) != name)
            manifest =
                refused("is a copy of " + manifest_object(manifest->name) + "; ignored", name);
        if (manifest)
            if (auto there = check_data(*manifest, listed.objects); !there)
                manifest = tl::unexpected(there.error());
        if (manifest)
            listed.snapshots.push_back(std::move(*manifest));
        else
            listed.damaged.push_back(manifest.error());
    }
    return listed;
}

bool is_older(const std::string& object, Instant wall) { return object < utc_stamp_ms(wall); }

Result<void> fetch_snapshot(store::ObjectStore& store, const Manifest& snapshot, const fs::path& to,
                            const fs::path& private_key) {
    auto file = FileWriter::create(to, to.string() + ".part");
    if (!file) return tl::unexpected(file.error());
    auto read =
        read_packed(store, {data_object(snapshot), snapshot.encrypted, snapshot.sha256},
                    private_key, [&](std::string_view bytes) { return (*file)->write(bytes); });
    if (!read) return read;
    return (*file)->finish_unsynced();
}

std::span<const store::Object> objects_of(const std::string& snapshot,
                                          const std::vector<store::Object>& sorted) {
    constexpr char after_dot = '.' + 1;
    return {first_from(snapshot + ".", sorted), first_from(snapshot + after_dot, sorted)};
}

bool is_stored(const std::vector<store::Object>& objects, const Manifest& snapshot) {
    return find(objects, manifest_object(snapshot.name)) != nullptr &&
           check_data(snapshot, objects).has_value();
}

Result<void> note_drill(store::ObjectStore& store, const std::string& snapshot, Instant at,
                        const std::string& how) {
    return put_small(store, snapshot + "." + utc_stamp_ms(at) + std::string(drill_suffix),
                     how + "\n");
}

Instant drilled_at(const std::vector<store::Object>& objects, const std::string& snapshot) {
    Instant last;
    for (const store::Object& object : objects_of(snapshot, objects)) {
        std::string_view name = object.name;
        if (!name.ends_with(drill_suffix)) continue;
        name.remove_suffix(drill_suffix.size());
        name.remove_prefix(std::min(snapshot.size() + 1, name.size()));
        last = std::max(last, parse_utc(std::string(name)).value_or(Instant{}));
    }
    return last;
}

Result<void> delete_snapshot(store::ObjectStore& store, const std::vector<store::Object>& objects,
                             const std::string& name) {
    // The manifest first: without it there is no snapshot.
    if (auto gone = store.remove(manifest_object(name)); !gone) return gone;
    for (const store::Object& object : objects_of(name, objects))
        if (object.name == name + std::string(data_suffix) ||
            object.name == name + std::string(encrypted_suffix) || is_piece_of(object.name, name) ||
            object.name.find(drill_suffix, name.size()) != std::string::npos)
            if (auto gone = store.remove(object.name); !gone) return gone;
    return {};
}

std::string manifest_object(const std::string& snapshot) {
    return snapshot + std::string(manifest_suffix);
}

}  // namespace quorate::revisions
