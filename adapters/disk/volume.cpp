#include "adapters/disk/volume.hpp"

#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <string_view>

#include "adapters/base/files.hpp"
#include "adapters/disk/examine.hpp"
#include "adapters/disk/file.hpp"
#include "adapters/disk/identity.hpp"
#include "adapters/disk/separate_wal.hpp"
#include "core/model/lost_writes.hpp"

namespace quorate::disk {
namespace fs = std::filesystem;
namespace {

constexpr std::uint64_t inodes_wanted = 1'000;  // with fewer free inodes it counts as full

constexpr std::string_view copying_suffix = ".copying";  // at the end of a copy that is being made

fs::path data_directory_of(const Volume& volume) { return volume.root / "etcd"; }
// etcd keeps all its data in this folder and ignores other names beside it.
fs::path data_of(const Volume& volume) { return data_directory_of(volume) / "member"; }
fs::path before_upgrade_of(const Volume& volume) { return volume.root / "before-upgrade"; }

WorkDirectory etcd_of(const Volume& volume) {
    return {data_directory_of(volume), volume.root / "set-aside", {}, "member"};
}

Result<void> refuse_in_use(const fs::path& data_directory) {
    auto in_use = QUORATE_TRY(db_in_use(data_directory));
    if (in_use) {
        return refused("the data directory is in use; stop the etcd process that uses it",
                       data_directory.string());
    }
    return {};
}

std::array<fs::path, 3> parts_of(const Volume& volume) {
    const fs::path data = data_of(volume);
    return {data, data / "wal", data / "snap"};
}

// The mount would be moved with the folder. Also, etcd deletes the contents of a mount point before
// it fails to create a log there (wal.go renameWAL).
Result<void> refuse_mounts_in_data(const Volume& volume) {
    std::error_code error;
    for (const fs::path& part : parts_of(volume))
        if (!fs::is_symlink(part, error) && !on_one_mount(part, part.parent_path()))
            return refused(
                "is a mount point, and etcd cannot create a new member in it; mount that disk at " +
                    data_directory_of(volume).string() + " instead",
                part.string());
    return {};
}

Result<void> stamp_identity(const Volume& volume, const VolumeIdentity& identity) {
    const fs::path path = volume.root / "identity";
    if (!valid_lineage(identity.lineage)) {
        return refused(
            "a lineage (unique cluster ID) must be 1 to 64 letters, digits and dashes, not \"" +
                identity.lineage.value + "\"",
            path.string());
    }
    QUORATE_TRY(make_directory(volume.root));
    return replace_file(path, identity_text(identity));
}

// nullopt when it is missing or damaged.
Result<std::optional<VolumeIdentity>> identity_in(const fs::path& folder) {
    const auto text = read_file(folder / "identity", identity_size_max);
    if (!text && text.error().kind != FailureKind::refused) return std::unexpected(text.error());
    return text && *text ? parse_identity(**text) : std::optional<VolumeIdentity>();
}

// The identity with `data_seen` set; nullopt: it is already set, or there is no identity.
Result<std::optional<VolumeIdentity>> identity_to_come(const Volume& volume) {
    auto identity = identity_in(volume.root);
    if (!identity) return identity;
    if (!*identity || (*identity)->data_seen) return std::optional<VolumeIdentity>();
    (*identity)->data_seen = true;
    return identity;
}

// Written in advance: on a full disk, files can only be renamed.
fs::path written_ahead(const Volume& volume) { return volume.root / "identity.seen"; }

// Called before the data is moved, so that after a crash in between both the note and the data
// exist. An empty volume whose etcd once wrote data must not look like a volume that never had any.
Result<void> note_data_seen(const Volume& volume) {
    const auto identity = QUORATE_TRY(identity_to_come(volume));
    if (!identity) return {};
    const auto ahead = read_file(written_ahead(volume), identity_size_max);
    if (ahead && *ahead == identity_text(*identity))
        return move_durably(written_ahead(volume), volume.root / "identity");
    return stamp_identity(volume, *identity);
}

Result<void> prepare(const Volume& volume) {
    const auto identity = QUORATE_TRY(identity_to_come(volume));
    Result<void> written;
    if (identity)
        written = replace_file(written_ahead(volume), identity_text(*identity));
    else
        ::unlink(written_ahead(volume).c_str());
    if (!written) return written;
    return quorate::prepare_set_aside(etcd_of(volume));
}

// Copies the identity beside data that was set aside, so that a restore can identify its owner. On
// a full disk the copy is missing.
void leave_identity(const Volume& volume, const fs::path& folder) {
    if (const auto text = read_file(volume.root / "identity", identity_size_max); text && *text)
        static_cast<void>(replace_file(folder / "identity", **text).has_value());
}

Result<fs::path> set_aside_stopped(const Volume& volume, const SetAside& how) {
    QUORATE_TRY(link_separate_wal(volume));
    if (!present(data_of(volume))) return fs::path();
    QUORATE_TRY(refuse_in_use(data_directory_of(volume)));
    QUORATE_TRY(refuse_mounts_in_data(volume));
    QUORATE_TRY(note_data_seen(volume));
    QUORATE_TRY(gather_separate_wal(volume));
    auto moved = quorate::set_aside(etcd_of(volume), how.reason, how.at);
    if (moved && !moved->empty()) leave_identity(volume, *moved);
    return moved;
}

struct Place {
    fs::path folder;
    std::string prefix = {};
};
std::vector<Place> places_of_etcd(const Volume& volume) {
    return {{etcd_of(volume).former}, {folder_inside(etcd_of(volume))}};
}
std::vector<Place> all_places(const Volume& volume) {
    std::vector<Place> places = places_of_etcd(volume);
    places.push_back({before_upgrade_of(volume)});
    places.push_back({volume.root, "journal.set-aside-"});
    places.push_back({volume.root / "journal" / "set-aside"});
    return places;
}

// Newest first. Remains of an interrupted deletion are left out.
Result<std::vector<Kept>> kept_at(const std::vector<Place>& places) {
    std::vector<Kept> all;
    for (const Place& place : places) {
        auto some = QUORATE_TRY(kept_in(place.folder, place.prefix));
        for (Kept& kept : some) {
            auto size = QUORATE_TRY(allocated_below(kept.path));
            kept.bytes.value = size;
            if (const auto identity = identity_in(kept.path); identity && *identity)
                kept.epoch = (*identity)->epoch;
            all.push_back(std::move(kept));
        }
    }
    std::sort(all.begin(), all.end(), is_newer);
    return all;
}

Result<void> finish_deletions_at(const std::vector<Place>& places) {
    for (const Place& place : places)
        QUORATE_TRY(finish_deletions(place.folder, place.prefix));
    return {};
}

Result<Bytes> usable_space_in(const fs::path& folder) {
    struct statvfs facts {};
    if (::statvfs(folder.c_str(), &facts) != 0)
        return failed("determine the free space", errno, folder);
    const bool has_inodes = facts.f_files == 0 || facts.f_favail >= inodes_wanted;
    return Bytes{has_inodes ? std::uint64_t{facts.f_bavail} * facts.f_frsize : 0};
}

FormerDataKind kind_of_data_in(const Volume& volume, const fs::path& folder) {
    if (folder == before_upgrade_of(volume)) return FormerDataKind::upgrade_copy;
    return std::ranges::count(places_of_etcd(volume), folder, &Place::folder) > 0
               ? FormerDataKind::set_aside
               : FormerDataKind::journal;
}

Result<void> delete_all(const Volume& volume, const std::vector<fs::path>& folders) {
    auto all = QUORATE_TRY(kept_at(all_places(volume)));
    std::vector<fs::path> doomed;
    for (const fs::path& folder : folders) {
        if (std::any_of(all.begin(), all.end(),
                        [&](const Kept& kept) { return kept.path == folder; }))
            doomed.push_back(folder);
        else if (present(folder))
            return refused("is not a set-aside folder; see quorate set-aside list",
                           folder.string());
    }
    for (const fs::path& folder : doomed)
        if (holds_lost_writes(folder.native()))
            return refused("has acknowledged writes that the cluster lacks; see quorate status",
                           folder.string());
    for (const fs::path& folder : doomed)
        QUORATE_TRY(delete_kept(folder));
    return finish_deletions_at(all_places(volume));
}

Result<fs::path> rename_as_accepted(const Volume& volume, const fs::path& folder, Instant now) {
    const auto all = QUORATE_TRY(kept_at(places_of_etcd(volume)));
    if (!holds_lost_writes(folder.native()) || std::ranges::count(all, folder, &Kept::path) == 0)
        return refused("is no folder with lost writes; see quorate set-aside list",
                       folder.string());
    const fs::path place = folder.parent_path();
    const auto name = QUORATE_TRY(free_name(place, {}, std::string(accepted_loss_reason), now));
    QUORATE_TRY(move_durably(folder, place / name));
    return place / name;
}

bool rises(const Upgrade& upgrade) {
    const auto minor = [](Version version) { return std::pair(version.major, version.minor); };
    return upgrade.from != Version{} && minor(upgrade.from) < minor(upgrade.to);
}

Result<void> remove_unfinished_copies(const fs::path& directory) {
    auto names = QUORATE_TRY(names_in(directory));
    for (const std::string& name : names)
        if (name.ends_with(copying_suffix)) QUORATE_TRY(remove_tree(directory / name));
    return {};
}

// Refuses a copy that would take the space etcd needs to continue and to defragment.
Result<void> refuse_without_room(const fs::path& data, const fs::path& directory) {
    const auto used = QUORATE_TRY(allocated_below(data));
    std::error_code error;
    const fs::space_info space = fs::space(directory, error);
    if (error) return failed("check the free space on", error.value(), directory);
    if (space.available >= used * 2) return {};
    return refused("copying " + std::to_string(used >> 20) +
                       " MiB requires twice that much free space, but only " +
                       std::to_string(space.available >> 20) + " MiB are free",
                   directory.string());
}

Result<void> copy_durably(const fs::path& from, const fs::path& to) {
    const fs::path unfinished = to.string() + std::string(copying_suffix);
    QUORATE_TRY(make_directory(unfinished));
    std::error_code error;
    fs::copy(from, unfinished / from.filename(), fs::copy_options::recursive, error);
    if (error) {
        // If the disk became full during the copy, the space is needed now, not at the next
        // upgrade.
        static_cast<void>(remove_tree(unfinished).has_value());
        return failed("copy", error.value(), from);
    }
    QUORATE_TRY(sync_tree(unfinished));
    return move_durably(unfinished, to);
}

// The file `begun` names the release whose copy exists, so that only its first start makes a copy,
// however often it is tried. The file is deleted when another release starts, because no copy has
// what that release writes.
Result<std::string> copy_for_upgrade(const Volume& volume, const Upgrade& upgrade) {
    const fs::path data = data_of(volume);
    const fs::path directory = before_upgrade_of(volume);
    const fs::path begun = directory / "begun";
    if (!rises(upgrade)) {
        if (::unlink(begun.c_str()) == 0) static_cast<void>(sync(directory).has_value());
        return std::string();
    }
    const std::string to =
        std::to_string(upgrade.to.major) + "." + std::to_string(upgrade.to.minor) + "\n";
    if (const auto text = read_file(begun, 64); text && *text == to) return std::string();
    if (!present(data)) return std::string();
    QUORATE_TRY(refuse_in_use(data_directory_of(volume)));
    QUORATE_TRY(make_directory(directory));
    QUORATE_TRY(remove_unfinished_copies(directory));
    QUORATE_TRY(refuse_without_room(data, directory));
    const Version from = upgrade.from;
    const std::string reason = "from-" + std::to_string(from.major) + "-" +
                               std::to_string(from.minor) + "-" + std::to_string(from.patch);
    auto name = free_name(directory, {}, reason, upgrade.at);
    if (!name) return name;
    QUORATE_TRY(copy_durably(data, directory / *name));
    leave_identity(volume, directory / *name);
    QUORATE_TRY(replace_file(begun, to));
    return name;
}

Result<void> refuse_unfit(const fs::path& prepared) {
    DiskReport report;
    QUORATE_TRY(examine_etcd(prepared, report));
    if (report.in_use) return refused("the prepared directory is in use", prepared.string());
    if (report.shape == DiskShape::whole) return {};
    const std::string why = report.fault.empty() ? "WAL or db is missing" : report.fault;
    return refused("the prepared directory is incomplete: " + why, prepared.string());
}

Result<void> move_prepared_in(const Volume& volume, const fs::path& prepared) {
    const fs::path data_directory = data_directory_of(volume);
    const fs::path data = data_of(volume);
    if (present(data)) return refused("already contains data; set it aside first", data.string());
    QUORATE_TRY(make_directory(data_directory));
    if (!on_one_mount(data_directory, prepared))
        return refused("is not on the same file system as " + data_directory.string(),
                       prepared.string());
    QUORATE_TRY(refuse_unfit(prepared));
    QUORATE_TRY(sync_tree(prepared));
    // One rename: after a crash, either all of the data is in place or none.
    QUORATE_TRY(move_durably(prepared / data.filename(), data));
    return link_separate_wal(volume);
}

}  // namespace

Result<std::optional<VolumeIdentity>> read_identity(const Volume& volume) {
    return guarded(volume.root, [&] { return identity_in(volume.root); });
}

Result<void> stamp(const Volume& volume, const VolumeIdentity& identity) {
    return guarded(volume.root, [&] { return stamp_identity(volume, identity); });
}

Result<fs::path> set_aside(const Volume& volume, const SetAside& how) {
    return guarded(volume.root, [&] { return set_aside_stopped(volume, how); });
}

Result<void> prepare_set_aside(const Volume& volume) {
    return guarded(volume.root, [&] { return prepare(volume); });
}

std::vector<fs::path> links_in_data(const Volume& volume) {
    std::vector<fs::path> links;
    std::error_code error;
    for (const fs::path& part : parts_of(volume))
        if (fs::is_symlink(part, error)) links.push_back(part);
    if (!separate_wal_of(volume).empty()) std::erase(links, data_of(volume) / "wal");
    return links;
}

Result<std::vector<Kept>> kept_data(const Volume& volume) {
    return guarded(volume.root, [&] { return kept_at(all_places(volume)); });
}

Result<std::vector<FormerFolder>> former_folders(const Volume& volume,
                                                 const std::vector<Kept>& kept, Instant now) {
    return guarded(volume.root, [&]() -> Result<std::vector<FormerFolder>> {
        // What cannot be removed now is tried again, and must not keep other data from going.
        static_cast<void>(finish_deletions_at(all_places(volume)).has_value());
        std::vector<FormerFolder> folders;
        for (const Kept& one : kept) {
            const fs::path place = one.path.parent_path();
            const Bytes free = QUORATE_TRY(usable_space_in(place));
            folders.push_back(
                {one.path, kind_of_data_in(volume, place), now - one.at, one.bytes, free});
        }
        return folders;
    });
}

Result<void> purge(const Volume& volume, const std::vector<fs::path>& folders) {
    return guarded(volume.root, [&] { return delete_all(volume, folders); });
}

Result<fs::path> accept_loss(const Volume& volume, const fs::path& folder, Instant now) {
    return guarded(volume.root, [&] { return rename_as_accepted(volume, folder, now); });
}

Result<std::string> keep_before_upgrade(const Volume& volume, const Upgrade& upgrade) {
    return guarded(volume.root, [&] { return copy_for_upgrade(volume, upgrade); });
}

fs::path workplace(const Volume& volume) {
    const WorkDirectory etcd = etcd_of(volume);
    // A link may lead to another mount only in the sandbox of a unit, and commands run outside it.
    std::error_code error;
    const bool is_apart = fs::is_symlink(etcd.path, error) || !on_one_mount(etcd.path, volume.root);
    return is_apart ? folder_inside(etcd) : volume.root;
}

Result<void> move_in(const Volume& volume, const fs::path& prepared) {
    return guarded(volume.root, [&] { return move_prepared_in(volume, prepared); });
}

}  // namespace quorate::disk
