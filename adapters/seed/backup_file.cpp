#include "adapters/seed/backup_file.hpp"

#include <system_error>

#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/etcd/snapshot_file.hpp"
#include "adapters/revisions/import/archive.hpp"
#include "adapters/revisions/trailer.hpp"
#include "adapters/seed/member_salvage.hpp"
#include "adapters/seed/stopped_member.hpp"

namespace quorate::agent {
namespace {

namespace fs = std::filesystem;

// Gives a data directory the files of this member, whose database ends with a SHA-256.
Result<void> copy_member(const disk::MemberFiles& from, const disk::MemberFiles& to) {
    std::error_code error;
    const std::uint64_t size = fs::file_size(from.db, error);
    QUORATE_TRY(check_room(to.db, 2 * size));  // with its snapshot
    for (const auto& [folder, copy] :
         {std::pair(from.wal, to.wal), std::pair(from.snap, to.snap)}) {
        QUORATE_TRY(make_directory(copy));
        const auto names = QUORATE_TRY(names_in(folder));
        for (const std::string& name : names)
            if (name.ends_with(".wal") || name.ends_with(".snap") || name.ends_with(".snap.db"))
                if (!fs::copy_file(folder / name, copy / name, error))
                    return failed("copy", error.value(), folder / name);
    }
    if (fs::copy_file(from.db, to.db, error))
        fs::resize_file(to.db, size - size % etcd::snapshot_page_size, error);
    return error ? failed("write", error.value(), to.db) : Result<void>();
}

// Replaces the database by a snapshot with all writes of the log, and adds those that cannot be
// read to `losses`. After a failure the database is as before.
Result<void> replay_log(const disk::MemberFiles& files, const disk::MemberLog& log,
                        const std::string& etcd, const fs::path& folder,
                        std::vector<Loss>& losses) {
    QUORATE_TRY(copy_member(files, disk::files_of_member(folder / "data" / "member")));
    if (!QUORATE_TRY(damage_to_salvage(folder / "data", log)).empty()) {
        const auto salvaged = QUORATE_TRY(salvage_member(folder / "data", etcd, folder));
        losses.append_range(salvaged.losses);
        return move_durably(salvaged.snapshot, files.db);
    }
    const auto member = QUORATE_TRY(member_of_copy(etcd, folder));
    if (!member.client) return move_durably(member.snapshot, files.db);
    const fs::path whole = folder / "whole.db";
    if (!std::holds_alternative<Bytes>(member.client->snapshot(whole, hours(1))))
        return unknown("the temporary etcd did not return a snapshot; try again", whole);
    return move_durably(whole, files.db);
}

Result<void> add_log(const disk::MemberFiles& files, const std::string& etcd,
                     const fs::path& folder, Fetched& fetched) {
    const auto log = QUORATE_TRY(disk::read_member_log(files));
    // Of what goes in: two replays of one log do not give the same bytes.
    Sha256 hash;
    hash.add(fetched.sha256 + " " + log.end);
    fetched.sha256 = hex_of(hash.finish());
    fetched.losses = loss_of_v2_keys(log.v2_keys);
    if (!log.fault.empty()) {
        fetched.losses.push_back(
            {LossKind::log, "is the database of a member whose log (member/wal) " + log.fault +
                                ", so its last writes may be missing"});
    } else if (log.is_ahead) {
        const auto replayed = replay_log(files, log, etcd, folder, fetched.losses);
        if (replayed) return {};
        if (replayed.error().kind != FailureKind::refused) return replayed;
        fetched.losses.push_back(
            {LossKind::log, "has its last writes only in its log, which could not be replayed (" +
                                replayed.error().what +
                                "); quorate backup create --data DIR --etcd PATH can use another "
                                "etcd for that"});
    }
    return {};
}

}  // namespace

Result<Fetched> fetch_file(const fs::path& file, const RestoreSource& source, const fs::path& to) {
    const Scratch folder(to.string() + ".unpacked");
    const Bytes size_max = revisions::backup_size_max(source.quota);
    const auto unpacked = QUORATE_TRY(
        revisions::unpack_backup(file, to, {folder.path(), source.private_key, size_max}));
    const auto sha256 = QUORATE_TRY(revisions::read_trailer(to));
    Fetched fetched;
    fetched.title = source.place;
    fetched.sha256 = sha256;
    fetched.ancestry = source.ancestry;
    if (unpacked.member)
        QUORATE_TRY(add_log(*unpacked.member, source.etcd, folder / "replay", fetched));
    return fetched;
}

}  // namespace quorate::agent
