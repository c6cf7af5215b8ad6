#include "adapters/backup/snapshot.hpp"

#include <algorithm>
#include <charconv>
#include <memory>
#include <utility>

#include "adapters/backup/endorsement.hpp"
#include "adapters/backup/manifest.hpp"
#include "adapters/backup/packed.hpp"
#include "adapters/backup/parallel.hpp"
#include "adapters/backup/tail.hpp"
#include "adapters/base/file_writer.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/base/transfer.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/disk/file.hpp"
#include "adapters/etcd/snapshot_file.hpp"
#include "adapters/revisions/running_db.hpp"
#include "core/facts/sizes.hpp"
#include "core/rules/backup/choice.hpp"
#include "core/rules/backup/signers.hpp"

namespace quorate::backup {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view data_suffix = ".db.zst";
constexpr std::string_view encrypted_suffix = ".db.zst.age";
constexpr std::string_view identity_suffix = ".identity.zst.age";
constexpr std::string_view manifest_suffix = ".json";
constexpr std::string_view drill_suffix = ".drill";
constexpr std::string_view users_suffix = ".users";
constexpr std::string_view accepted_loss_suffix = ".accepted-loss";
constexpr std::string_view torn_suffix = ".part";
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

// The file with zeros in place of free pages, which hold what was deleted, and a new trailer.
Result<void> read_cleaned(const fs::path& db, const store::Sink& to) {
    const auto pages = QUORATE_TRY(disk::walk_db(db, [](const disk::DbRecord&) {}));
    auto file = QUORATE_TRY(disk::File::open(db));
    Sha256 hash;
    std::string page(pages.size, '\0');
    const std::uint64_t end = file.size() - etcd::snapshot_trailer_size;
    for (std::uint64_t at = 0; at < end; at += page.size()) {
        const std::uint64_t id = at / page.size();
        const std::size_t size = std::min<std::uint64_t>(page.size(), end - at);
        std::fill(page.begin(), page.end(), '\0');
        if (id < pages.used.size() && pages.used[id])
            QUORATE_TRY(file.read_at(at, std::span(page).first(size)));
        const std::string_view bytes = std::string_view(page).substr(0, size);
        hash.add(bytes);
        QUORATE_TRY(to(bytes));
    }
    return to(hash.finish());
}

std::string data_object(const Manifest& manifest) {
    return manifest.name + std::string(manifest.encrypted ? encrypted_suffix : data_suffix);
}

std::string identity_object(const Manifest& manifest) {
    return manifest.name + std::string(identity_suffix);
}

std::string digest_of_identity(const std::string& text) {
    if (text.empty()) return "";
    Sha256 hash;
    hash.add(text);
    return hex_of(hash.finish());
}

Packed packed_identity(const Manifest& manifest) {
    return {identity_object(manifest), true, "", small_file_max, 2 * small_file_max,
            manifest.written_by()};
}

Result<void> put_identity(store::ObjectStore& store, const Manifest& manifest,
                          const Protection& protection) {
    if (protection.identity.empty()) return {};
    if (protection.recipients.empty())
        return refused("has private keys, and is stored only with encryption", "the identity");
    QUORATE_TRY(put_packed(
        store, identity_object(manifest), protection.recipients,
        [&](const store::Sink& to) { return to(protection.identity); }, protection.signing_key));
    return {};
}

Result<void> put_small(store::ObjectStore& store, const std::string& name,
                       const std::string& text) {
    auto upload = QUORATE_TRY(store.create(name));
    auto written = upload->write(text);
    return written ? upload->finish() : written;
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

bool is_unfinished(const std::string& object, const std::vector<store::Object>& all) {
    const auto snapshot = snapshot_of(object);
    return snapshot && belongs_to(object, snapshot->name) &&
           find(all, manifest_object(snapshot->name)) == nullptr;
}

// What the store holds before a snapshot is begun. A key that may only write is enough for a
// snapshot; then nothing is known.
Result<std::vector<StoredBackup>> survey(store::ObjectStore& store, const Origin& origin,
                                         const Protection& protection) {
    auto listed = list_snapshots(store);
    if (!listed && listed.error().kind != FailureKind::refused)
        return std::unexpected(listed.error());
    if (!listed) return std::vector<StoredBackup>();
    if (protection.recipients.empty() && !protection.may_be_plain &&
        std::ranges::any_of(listed->snapshots, &Manifest::encrypted))
        return failure_of(
            FailureCause::input,
            "holds encrypted snapshots, and this one would not be; give the public key with "
            "--encrypt-to (the setting backup_encrypt_to), or --encrypt-to none",
            "the store");
    const pki::SigningKey& key = protection.signing_key;
    if (const auto former = key_to_endorse(key.public_key, key.replaced_keys,
                                           clock::wall() - key.made_at, stored_backups(*listed));
        former && !protection.has_endorsed) {
        QUORATE_TRY(apply_endorsements(store, {*former}, *listed));
        // A forgery of another lineage could pose as the cluster that went on from this one.
        std::erase_if(listed->snapshots,
                      [&](const Manifest& one) { return one.origin.lineage != origin.lineage; });
        QUORATE_TRY(endorse(store, *listed, *former, key));
        listed = QUORATE_TRY(list_snapshots(store));
    }
    if (!key.replaced_keys.empty())
        QUORATE_TRY(apply_endorsements(store, {key.public_key}, *listed));
    return stored_backups(*listed);
}

// A rebuild knows neither the cluster's name nor its key, and changes neither.
std::vector<Fork> completed(std::vector<Fork> ancestry, const BackupOwner& owner) {
    for (Fork& fork : ancestry)
        if (fork.parent.lineage == owner.lineage && fork.parent.name.empty()) {
            fork.parent.name = owner.name;
            fork.parent.signer = owner.signer;
        }
    return ancestry;
}

Result<std::string> read_small(store::ObjectStore& store, const std::string& name) {
    std::string text;
    QUORATE_TRY(store.read(name, [&](std::string_view bytes) -> Result<void> {
        if (text.size() + bytes.size() > manifest_max) return refused("is too large", name);
        text += bytes;
        return {};
    }));
    return text;
}

// `member`: to compare the file with; null: none runs.
Result<NewSnapshot> put_snapshot(const fs::path& db, etcd::Client* member, Manifest manifest,
                                 store::ObjectStore& store, const Protection& protection,
                                 const std::vector<StoredBackup>& before,
                                 HistoryPosition differs_at = {}, const fs::path& data = {}) {
    std::error_code error;
    manifest.db_size = fs::file_size(db, error) - etcd::snapshot_trailer_size;
    if (error) return failed("read", error.value(), db);
    manifest.encrypted = !protection.recipients.empty();
    const auto content = QUORATE_TRY(revisions::read_content(db));
    manifest.content = content;
    const BackupOwner owner = owner_of(manifest.origin, protection.signing_key.public_key);
    manifest.name = utc_stamp_ms(manifest.taken_at) + "-r" +
                    std::to_string(content.revision.value) + "-" + timeline_tag(owner.timeline);
    manifest.ancestry = completed(ancestry_in(content.ancestry, owner.lineage, owner.epoch), owner);
    manifest.behind = later_state_of(before, owner, content.revision, differs_at);
    auto log = QUORATE_TRY(revisions::read_log_hash(db));
    if (member != nullptr) {
        const auto proof = prove(*member, data, log, content.revision);
        if (!proof)
            return refused(
                "the snapshot differs from the member at revision " +
                    std::to_string(content.revision.value) +
                    "; the snapshot was discarded; check whether the members' data is consistent",
                manifest.origin.member);
        manifest.proof = *proof;
    }

    const Give give = [&](const store::Sink& to) {
        Transfer transfer("storing the snapshot");
        return read_cleaned(db, [&](std::string_view bytes) {
            transfer.add(bytes.size(), manifest.db_size);
            return to(bytes);
        });
    };
    const auto stored =
        QUORATE_TRY(put_packed(store, data_object(manifest), protection.recipients, give));
    manifest.size = stored.size;
    manifest.sha256 = stored.sha256;
    manifest.identity_sha256 = digest_of_identity(protection.identity);
    auto written = put_identity(store, manifest, protection);
    if (written) written = sign(manifest, protection.signing_key);
    if (written) written = put_small(store, manifest_object(manifest.name), to_json(manifest));
    if (!written) {
        remove_unfinished(store, manifest);
        return std::unexpected(written.error());
    }
    return NewSnapshot{std::move(manifest), std::move(log)};
}

}  // namespace

// etcd answers for a past revision until it is compacted.
Result<std::optional<Proof>> prove(etcd::Client& member, const fs::path& data,
                                   const revisions::LogHash& copy, Revision at) {
    if (!data.empty() && member.status(status_deadline).db_size > etcd_hashes_up_to)
        if (const auto file = revisions::hash_running_db(data, at);
            file && copy.hash(at, file->compact_revision) == file->hash)
            return std::optional(Proof{file->hash, file->compact_revision});
    const auto answer = member.hash(at, hash_deadline);
    const auto* reported = std::get_if<ContentHash>(&answer);
    const auto own = reported ? copy.hash(at, reported->compact_revision) : std::nullopt;
    if (!own) return std::optional<Proof>();
    if (*own != reported->hash) return refused("differs from the member", "the copy");
    return std::optional(Proof{reported->hash, reported->compact_revision});
}

Result<NewSnapshot> take_snapshot(etcd::Client& member, const Origin& origin,
                                  store::ObjectStore& store, const fs::path& workplace,
                                  const Protection& protection, HistoryPosition differs_at,
                                  const fs::path& data) {
    const auto before = QUORATE_TRY(survey(store, origin, protection));
    Manifest manifest;
    manifest.taken_at = clock::wall();
    manifest.origin = origin;
    const MemberStatus status = member.status(status_deadline);
    if (!status.answers) return unavailable("does not answer", origin.member);
    // A restore between the two questions would give the new timeline the former epoch.
    if (origin.etcd_cluster != ClusterId{} && origin.etcd_cluster != status.cluster_id)
        return unavailable("has just been restored or rebuilt; try again", origin.member);
    manifest.origin.etcd_cluster = status.cluster_id;
    const Scratch raw(scratch_path(workplace, "raw"));
    const auto saved = member.snapshot(raw.path(), transfer_deadline);
    if (!std::holds_alternative<Bytes>(saved))
        return std::unexpected(failure_of(saved, origin.member));
    auto taken = put_snapshot(raw.path(), &member, std::move(manifest), store, protection, before,
                              differs_at, data);
    empty_gradually(raw.path());
    return taken;
}

Result<NewSnapshot> take_snapshot(const fs::path& db, const Origin& origin,
                                  store::ObjectStore& store, const Protection& protection) {
    const auto before = QUORATE_TRY(survey(store, origin, protection));
    Manifest manifest;
    manifest.taken_at = clock::wall();
    manifest.origin = origin;
    return put_snapshot(db, nullptr, std::move(manifest), store, protection, before);
}

BackupOwner owner_of(const Origin& origin, const std::string& signer) {
    return {origin.lineage, origin.epoch, origin.etcd_cluster, origin.name, signer};
}

bool can_continue(const Manifest& snapshot, const Origin& origin, const Protection& protection) {
    BackupOwner writer = owner_of(origin, protection.signing_key.public_key);
    if (origin.epoch == Epoch{}) writer.name = snapshot.origin.name;  // any member's URL
    return owner_of(snapshot.origin, snapshot.written_by()) == writer &&
           snapshot.encrypted == !protection.recipients.empty() &&
           snapshot.identity_sha256 == digest_of_identity(protection.identity);
}

// 20261221T224956.153Z-r5123-7c1f09aa, then a dot and whatever follows.
std::optional<SnapshotName> snapshot_of(std::string_view object) {
    constexpr std::size_t stamp_size = 20;
    const std::string_view name = object.substr(0, object.find('.', stamp_size));
    if (name.size() < stamp_size + 3 || name.substr(stamp_size, 2) != "-r") return std::nullopt;
    const auto begun_at = parse_utc(std::string(name.substr(0, stamp_size)));
    Revision revision;
    const char* const end = name.data() + name.size();
    const auto read = std::from_chars(name.data() + stamp_size + 2, end, revision.value);
    if (!begun_at || read.ec != std::errc() || (read.ptr != end && *read.ptr != '-'))
        return std::nullopt;
    return SnapshotName{std::string(name),
                        {std::string(std::min(read.ptr + 1, end), end), revision, *begun_at}};
}

std::vector<StoredBackup> stored_backups(const Listed& listed) {
    std::vector<StoredBackup> all;
    for (const Manifest& one : listed.snapshots) {
        all.push_back({.snapshot = one.name,
                       .owner = owner_of(one.origin, one.signer),
                       .ancestry = one.ancestry,
                       .first = one.content.revision,
                       .taken_at = one.taken_at,
                       .auth = one.content.auth,
                       .keys = one.content.keys,
                       .behind = one.behind,
                       .proven = one.proof.has_value(),
                       .drilled = drilled_at(listed.objects, one.name) != Instant{},
                       .replaced_keys = one.replaced_keys});
        all.back().loss_is_accepted =
            find(listed.objects, one.name + std::string(accepted_loss_suffix)) != nullptr;
        for (Fork& fork : all.back().ancestry)
            if (std::ranges::count(one.replaced_keys, fork.parent.signer) > 0)
                fork.parent.signer = one.signer;
        all.back().changes = times_of(listed.objects, one);
    }
    return all;
}

Result<Listed> list_snapshots(store::ObjectStore& store, const std::vector<std::string>& trusted) {
    auto objects = QUORATE_TRY(store.objects());
    Listed listed;
    listed.objects = std::move(objects);
    std::vector<std::string> names;
    for (const store::Object& object : listed.objects) {
        const std::string& name = object.name;
        if (is_unfinished(name, listed.objects)) listed.unfinished.push_back(name);
        // Other files may lie there, too. A name of ours begins with a time: 20261221T224956.
        if (name.ends_with(manifest_suffix) && name.size() >= 9 && name[8] == 'T')
            names.push_back(name);
    }
    std::vector<Result<std::string>> texts(names.size());
    QUORATE_TRY(in_parallel(names.size(), [&](std::size_t i) -> Result<void> {
        texts[i] = read_small(store, names[i]);
        // A manifest that cannot be read now may be the newest, so no list is given without it.
        if (texts[i] || texts[i].error().kind == FailureKind::refused) return {};
        return std::unexpected(texts[i].error());
    }));
    for (std::size_t i = 0; i < names.size(); ++i) {
        const std::string& name = names[i];
        const Result<std::string>& text = texts[i];
        auto manifest = text ? parse_manifest(*text, name) : std::unexpected(text.error());
        if (manifest && manifest_object(manifest->name) != name)
            manifest =
                refused("is a copy of " + manifest_object(manifest->name) + "; ignored", name);
        if (manifest)
            if (auto there = check_data(*manifest, listed.objects); !there)
                manifest = std::unexpected(there.error());
        if (manifest)
            listed.snapshots.push_back(std::move(*manifest));
        else
            listed.damaged.push_back(manifest.error());
    }
    if (!trusted.empty()) QUORATE_TRY(apply_endorsements(store, trusted, listed));
    return listed;
}

bool is_older(const std::string& object, Instant wall) { return object < utc_stamp_ms(wall); }

Result<std::string> fetch_identity_text(store::ObjectStore& store, const Manifest& snapshot,
                                        const fs::path& private_key) {
    std::string text;
    QUORATE_TRY(
        read_packed(store, packed_identity(snapshot), private_key, [&](std::string_view bytes) {
            text += bytes;
            return Result<void>();
        }));
    if (digest_of_identity(text) == snapshot.identity_sha256) return text;
    return refused("is damaged: its SHA-256 does not match the manifest",
                   identity_object(snapshot));
}

Result<void> verify_stored(store::ObjectStore& store, const Manifest& snapshot) {
    if (!snapshot.identity_sha256.empty())
        QUORATE_TRY(verify_packed(store, packed_identity(snapshot)));
    QUORATE_TRY(verify_packed(
        store, {data_object(snapshot), snapshot.encrypted, snapshot.sha256, 0, snapshot.size}));
    return {};
}

Result<void> fetch_snapshot(store::ObjectStore& store, const Manifest& snapshot, const fs::path& to,
                            const fs::path& private_key) {
    auto file = QUORATE_TRY(FileWriter::create(to, to.string() + ".part"));
    const Packed packed{data_object(snapshot), snapshot.encrypted, snapshot.sha256,
                        snapshot.db_size + etcd::snapshot_trailer_size, snapshot.size};
    Transfer transfer("fetching the snapshot");
    QUORATE_TRY(read_packed(store, packed, private_key, [&](std::string_view bytes) {
        transfer.add(bytes.size(), packed.unpacked_max);
        return file->write(bytes);
    }));
    return file->finish_unsynced();
}

std::span<const store::Object> objects_of(const std::string& snapshot,
                                          const std::vector<store::Object>& sorted) {
    constexpr char after_dot = '.' + 1;
    return {first_from(snapshot + ".", sorted), first_from(snapshot + after_dot, sorted)};
}

bool is_stored(const std::vector<store::Object>& objects, const Manifest& snapshot) {
    return find(objects, manifest_object(snapshot.name)) != nullptr &&
           (snapshot.identity_sha256.empty() ||
            find(objects, identity_object(snapshot)) != nullptr) &&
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

Result<void> accept_loss_in(store::ObjectStore& store, const std::string& snapshot) {
    const std::vector<StoredBackup> all = stored_backups(QUORATE_TRY(list_snapshots(store)));
    const auto named = std::ranges::find(all, snapshot, &StoredBackup::snapshot);
    if (named != all.end() && named->loss_is_accepted) return {};
    const std::vector<std::size_t> left = backups_to_accept(all, snapshot);
    if (left.empty())
        return refused("is no snapshot with writes that the cluster has lost", snapshot);
    for (const std::size_t i : left)
        QUORATE_TRY(put_small(store, all[i].snapshot + std::string(accepted_loss_suffix),
                              "the cluster went back, and goes on without the last changes\n"));
    return {};
}

Result<void> note_users_changed(store::ObjectStore& store, const std::string& snapshot,
                                Revision at) {
    return put_small(store, snapshot + "." + std::to_string(at.value) + std::string(users_suffix),
                     "users, roles or authentication changed after this snapshot\n");
}

std::optional<Revision> users_changed_at(const std::vector<store::Object>& objects,
                                         const std::string& snapshot) {
    std::optional<Revision> earliest;
    for (const store::Object& object : objects_of(snapshot, objects)) {
        if (!object.name.ends_with(users_suffix)) continue;
        Revision at;
        std::from_chars(object.name.data() + snapshot.size() + 1,
                        object.name.data() + object.name.size(), at.value);
        earliest = std::min(earliest.value_or(at), at);
    }
    return earliest;
}

Result<void> delete_snapshot(store::ObjectStore& store, const std::vector<store::Object>& objects,
                             const std::string& name) {
    // The manifest first: without it there is no snapshot.
    QUORATE_TRY(store.remove(manifest_object(name)));
    const auto own = objects_of(name, objects);
    std::vector<Result<void>> removed(own.size());
    const auto remove = [&](std::size_t i) -> Result<void> {
        const std::string& object = own[i].name;
        if (object == manifest_object(name) || !belongs_to(object, name)) return {};
        removed[i] = store.remove(object);
        if (removed[i] || removed[i].error().kind == FailureKind::refused) return {};
        return removed[i];
    };
    Transfer transfer("deleting the snapshot and its changes");
    QUORATE_TRY(in_parallel(own.size(), remove, [&](std::size_t begun) {
        transfer.add(begun - transfer.done(), own.size());
    }));
    if (std::ranges::all_of(removed, [](const auto& one) { return one.has_value(); })) return {};
    // A merge may have deleted pieces since the store was listed.
    const auto left = QUORATE_TRY(store.objects());
    for (std::size_t i = 0; i < own.size(); ++i)
        if (!removed[i] && find(left, own[i].name) != nullptr) return removed[i];
    return {};
}

bool belongs_to(std::string_view object, const std::string& snapshot) {
    if (object.ends_with(torn_suffix)) object.remove_suffix(torn_suffix.size());
    if (!object.starts_with(snapshot + ".")) return false;
    const std::string_view rest = object.substr(snapshot.size());
    return rest == data_suffix || rest == encrypted_suffix || rest == manifest_suffix ||
           rest == identity_suffix || rest == accepted_loss_suffix ||
           rest.ends_with(drill_suffix) || rest.ends_with(users_suffix) ||
           rest.ends_with(endorsement_suffix) || piece_of(std::string(object), snapshot);
}

std::string manifest_object(const std::string& snapshot) {
    return snapshot + std::string(manifest_suffix);
}

}  // namespace quorate::backup
