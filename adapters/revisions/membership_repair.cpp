#include "adapters/revisions/membership_repair.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "adapters/base/files.hpp"
#include "adapters/base/number.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/disk/examine.hpp"
#include "adapters/disk/file.hpp"
#include "adapters/disk/member_log.hpp"
#include "adapters/revisions/snapshot_writer.hpp"
#include "core/rules/etcd_versions.hpp"

namespace quorate::revisions {
namespace {

namespace fs = std::filesystem;

MemberId member_id_of(const disk::DbRecord& record) {
    return MemberId{parse_number<std::uint64_t>(record.key, 16).value_or(0)};
}

bool is_left_out(const disk::DbRecord& record, const MembershipRepair& repair) {
    if (record.bucket != "members" && record.bucket != "members_removed") return false;
    const auto& ids = record.bucket == "members" ? repair.unlist : repair.unmark;
    return std::ranges::count(ids, member_id_of(record)) > 0;
}

Result<void> write_repaired(const fs::path& db, const MembershipRepair& repair) {
    struct stat before {};
    if (::stat(db.c_str(), &before) != 0) return failed("examine", errno, db);
    // etcd deletes files of this prefix when it starts, should a crash leave one.
    const Scratch repaired(db.parent_path() / "db.tmp.repaired");
    // Until then such a file would take the room that this attempt needs.
    for (const char* suffix : {"", ".written"})
        ::unlink((repaired.path().string() + suffix).c_str());
    QUORATE_TRY(check_room(db, static_cast<std::uint64_t>(before.st_size)));
    SnapshotWriter writer(repaired.path(), disk::Sync::follows);
    QUORATE_TRY(disk::walk_db(db, [&](const disk::DbRecord& record) {
        if (record.bucket == "key")
            writer.add(record.key, record.value);
        else if (!is_left_out(record, repair))
            writer.keep(record);
    }));
    QUORATE_TRY(writer.finish_database());
    // An adopted member may be given back to an etcd that runs as another user.
    if (::chmod(repaired.path().c_str(), before.st_mode) != 0 ||
        (::geteuid() == 0 && ::chown(repaired.path().c_str(), before.st_uid, before.st_gid) != 0))
        return failed("set the owner and mode", errno, repaired.path());
    QUORATE_TRY(sync(repaired.path()));
    return move_durably(repaired.path(), db);
}

Result<std::string> repair_database(const fs::path& data_directory, const fs::path& db,
                                    Version binary, const DatabaseMembers& members) {
    DiskReport report;
    QUORATE_TRY(disk::examine_etcd(data_directory, report));
    // The indexes differ if etcd has received another database and not yet moved it into place.
    if (!report.stores ||
        report.consistent_index != QUORATE_TRY(disk::read_db(db)).consistent_index)
        return refused("the log does not show the members; let etcd 3.5 serve here once more", db);
    const MembershipRepair repair = plan_membership_repair(binary, members, report.stores->v2);
    if (repair == MembershipRepair{}) return std::string();
    QUORATE_TRY(write_repaired(fs::canonical(db), repair));
    std::string line =
        "the list of members in etcd's database was repaired, and no key was changed";
    for (const MemberId id : repair.unlist)
        line += "; etcd reads member " + hex(id) + " from its log instead";
    for (const MemberId id : repair.unmark)
        line += "; " + hex(id) + " is no longer marked as removed";
    return line;
}

}  // namespace

Result<DatabaseMembers> read_database_members(const fs::path& db) {
    DatabaseMembers found;
    QUORATE_TRY(disk::walk_db_without(db, "key", [&](const disk::DbRecord& record) {
        if (record.bucket == "members" && found.listed.size() < disk::db_members_max)
            found.listed.push_back(member_id_of(record));
        if (record.bucket == "members_removed") found.removed.push_back(member_id_of(record));
        if (record.bucket == "cluster" && record.key == "clusterVersion")
            found.cluster_version = parse_version(std::string(record.value));
        if (record.bucket == "meta" && record.key == "storageVersion")
            found.storage_version = parse_version(std::string(record.value));
    }));
    return found;
}

Result<std::string> repair_membership(const fs::path& data_directory, Version binary) {
    const fs::path db = disk::files_of_member(data_directory / "member").db;
    if (!present(db)) return std::string();
    const auto members = disk::guarded(db, [&] { return read_database_members(db); });
    // The examination of the volume has judged a file that is empty or damaged.
    if (!members && members.error().kind == FailureKind::refused) return std::string();
    if (!members) return tl::unexpected(members.error());
    const RepairNeed need = membership_repair_need(binary, *members);
    if (need == RepairNeed::none) return std::string();
    auto line =
        disk::guarded(db, [&] { return repair_database(data_directory, db, binary, *members); });
    if (line) return line;
    if (need == RepairNeed::advised)
        return "the list of members in etcd's database is checked again at the next start: " +
               line.error().what;
    return refused("etcd " + minor_text(binary) +
                       " would shut out members that the database marks as removed, and the "
                       "repair failed: " +
                       line.error().what,
                   db);
}

}  // namespace quorate::revisions
