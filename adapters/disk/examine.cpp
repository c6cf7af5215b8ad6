#include "adapters/disk/examine.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <optional>
#include <string>
#include <vector>

#include "adapters/base/wording.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/disk/file.hpp"
#include "adapters/disk/identity.hpp"
#include "adapters/disk/owners_disks.hpp"
#include "adapters/disk/separate_wal.hpp"
#include "adapters/disk/snap.hpp"
#include "adapters/disk/volume.hpp"
#include "adapters/disk/wal.hpp"
#include "core/base/limits.hpp"

namespace quorate::disk {
namespace fs = std::filesystem;
namespace {

struct Paths {
    fs::path wal;
    fs::path snap;
    fs::path db;
};

Paths paths_of(const fs::path& data_directory) {
    const fs::path member = data_directory / "member";
    return Paths{.wal = member / "wal", .snap = member / "snap", .db = member / "snap" / "db"};
}

// An empty db file is one that bbolt has not begun to write; etcd treats it as absent.
bool db_present(const fs::path& path) {
    std::error_code error;
    return present(path) && (!fs::is_regular_file(path, error) || fs::file_size(path, error) != 0);
}

std::string number(LogIndex index) { return std::to_string(index.value); }

// Keeps the first fault: later ones are often its consequence.
void mark_unreadable(DiskReport& report, std::string fault) {
    report.shape = DiskShape::unreadable;
    if (report.fault.empty()) report.fault = std::move(fault);
}

// True when the read succeeded. Damage goes into the report; only a temporary error is a Failure.
template <class T>
Result<bool> readable(const Result<T>& read, DiskReport& report) {
    if (read) return true;
    if (read.error().kind != FailureKind::refused) return std::unexpected(read.error());
    mark_unreadable(report, read.error().what + " (" + read.error().where + ")");
    return false;
}

// Where raft's log begins for etcd: at the newest snapshot it can use.
struct Start {
    LogPosition snapshot;
    std::string v2_store;    // of that snapshot
    LogIndex newest_record;  // whether or not a file backs it
};

Result<Start> find_start(const fs::path& snap, const WalFacts& wal) {
    std::vector<LogPosition> records = wal.snapshots;
    std::erase_if(records, [&](LogPosition at) { return at.index > wal.commit; });
    Start start;
    for (const LogPosition record : records) {
        start.newest_record = std::max(start.newest_record, record.index);
    }
    auto newest = QUORATE_TRY(newest_usable_snap(snap, records));
    start.snapshot = newest.position;
    start.v2_store = std::move(newest.v2_store);
    return start;
}

void fill_from_wal(const WalFacts& wal, const Start& start, DiskReport& report) {
    report.member_id = wal.member_id;
    report.cluster_id = wal.cluster_id;
    report.first_index = wal.first_index;
    report.last = wal.last;
    // After a member has received a snapshot, its log ends there, whatever entries came before.
    if (wal.last.index < start.snapshot.index) report.last = start.snapshot;
    report.commit = wal.commit;
    report.snapshot_index = start.snapshot.index;
    if (!wal.v2_requests.empty() && wal.v2_requests.back() > start.snapshot.index)
        report.v2_request = wal.v2_requests.back();
}

// Why etcd could not start raft from this WAL; empty when it can.
std::string fault_of_log(const WalFacts& wal, const Start& start, const DiskReport& report) {
    if (start.newest_record.value != 0 && start.snapshot.index.value == 0) {
        return "the WAL has a snapshot at index " + number(start.newest_record) +
               ", but there is no matching .snap file";
    }
    if (wal.first_index.value > start.snapshot.index.value + 1) {
        return "the log begins at index " + number(wal.first_index) +
               ", but the newest usable snapshot is at index " + number(start.snapshot.index);
    }
    // raft.go loadState panics
    if (wal.commit > report.last.index) {
        return "the commit index " + number(wal.commit) + " is beyond the last entry " +
               number(report.last.index);
    }
    return {};
}

// The db that etcd would open: its own, or one that came with a snapshot and is not yet moved into
// place (backend.go RecoverSnapshotBackend). nullopt when there is neither.
Result<std::optional<DbFacts>> read_db_to_open(const Paths& paths, LogIndex snapshot) {
    std::optional<DbFacts> own;
    if (db_present(paths.db)) {
        auto db = QUORATE_TRY(read_db(paths.db));
        own = std::move(db);
    }
    if (own && own->consistent_index >= snapshot) return own;
    const fs::path sent = snap_db_path(paths.snap, snapshot);
    if (!db_present(sent)) return own;
    auto db = QUORATE_TRY(read_db(sent));
    return std::optional<DbFacts>(std::move(db));
}

// Why db and WAL do not belong together; empty when they do.
std::string fault_of_pair(const DbFacts& db, const WalFacts& wal, const DiskReport& report) {
    if (db.consistent_index > report.last.index) {
        return "the db has applied index " + number(db.consistent_index) +
               ", but the WAL ends at " + number(report.last.index) +
               "; etcd would serve stale data and drop writes";
    }
    if (db.consistent_index < report.snapshot_index) {
        return "the db has applied index " + number(db.consistent_index) +
               ", but the snapshot is at index " + number(report.snapshot_index) +
               " and its .snap.db is missing; etcd would panic";
    }
    // A store begins at revision 1, and each write raises it by one at most. If a log from index 1
    // has fewer writes than the revision needs, it did not produce this db. Members that join would
    // still replay only that log.
    const std::uint64_t revision = static_cast<std::uint64_t>(db.revision.value);
    if (report.snapshot_index.value == 0 && revision > wal.writes + 1) {
        return "the db is at revision " + std::to_string(revision) + ", but the log holds only " +
               std::to_string(wal.writes) +
               " writes and no earlier snapshot; new members would not receive the data";
    }
    return {};
}

// Why etcd cannot start without the db; empty when it can build the db from the log.
std::string fault_of_no_db(const DiskReport& report) {
    if (report.snapshot_index.value == 0) return {};
    return "the db is missing, and so is the .snap.db file for the snapshot at index " +
           number(report.snapshot_index) + "; etcd would panic";
}

void fill_from_db(const DbFacts& db, DiskReport& report) {
    report.consistent_index = db.consistent_index;
    report.storage_version = db.storage_version;
    report.cluster_version = db.cluster_version;
    if (db.members.size() <= limits::replicas_max * 2) report.members = db.members;
    for (const ListedMember& member : report.members)
        if (std::ranges::count(db.removed, member.id) > 0)
            report.marked_as_removed.push_back(member.id);
}

// A store begins at revision 1, and each entry raises it by one at most.
Revision revision_at_most(const DbFacts& db, LogIndex last) {
    constexpr std::uint64_t highest = std::uint64_t{1} << 61;  // so that no sum overflows
    const auto stored =
        static_cast<std::uint64_t>(std::max({Revision{1}, db.revision, db.compacted}).value);
    const std::uint64_t unapplied = last.value - std::min(last, db.consistent_index).value;
    return {static_cast<std::int64_t>(std::min(stored, highest) + std::min(unapplied, highest))};
}

// What the log of a member says, and where etcd starts in it.
struct LogFacts {
    WalFacts wal;
    Start start;
};

// Both membership stores as of the db's applied index. From 3.6 on, which writes a storage version,
// there is only one store.
void fill_stores(const DbFacts& db, const LogFacts& log, DiskReport& report) {
    if (!db.storage_version.empty() || db.members_unread || log.wal.conf_changes_unread) return;
    auto v2 = v2_members(log.start.v2_store, log.wal.conf_changes,
                         {log.start.snapshot.index, db.consistent_index});
    if (!v2) return;
    report.stores = MembershipStores{std::move(*v2), {}};
    for (const ListedMember& member : db.members)
        report.stores->db.push_back({member.id, member.learner});
    // The keys of the db are hexadecimal without leading zeros, so they have another order.
    std::ranges::sort(report.stores->db, {}, &StoredMember::id);
}

// Reads the WAL into the report. nullopt when it is damaged; the report then has the fault.
Result<std::optional<LogFacts>> take_wal(const Paths& paths, DiskReport& report) {
    auto wal = read_wal(paths.wal);
    auto sound = QUORATE_TRY(readable(wal, report));
    if (!sound) return std::optional<LogFacts>();
    auto start = QUORATE_TRY(find_start(paths.snap, *wal));
    fill_from_wal(*wal, start, report);
    if (std::string fault = fault_of_log(*wal, start, report); !fault.empty()) {
        mark_unreadable(report, std::move(fault));
    }
    return std::optional<LogFacts>({std::move(*wal), std::move(start)});
}

// Reads the db into the report, and compares it with the WAL where there is one to compare with.
Result<void> take_db(const Paths& paths, const std::optional<LogFacts>& log, DiskReport& report) {
    const auto db = read_db_to_open(paths, report.snapshot_index);
    const auto sound = QUORATE_TRY(readable(db, report));
    if (!sound) return {};
    if (*db) fill_from_db(**db, report);
    if (!log) return {};
    std::string fault = *db ? fault_of_pair(**db, log->wal, report) : fault_of_no_db(report);
    if (const auto& changes = log->wal.conf_changes; !changes.empty())
        report.last_member_change = changes.back().index;
    if (log->wal.conf_changes_unread) report.last_member_change = report.last.index;
    if (!fault.empty()) mark_unreadable(report, std::move(fault));
    if (*db && report.fault.empty()) fill_stores(**db, *log, report);
    if (report.fault.empty())
        report.revision = revision_at_most(db->value_or(DbFacts()), report.last.index);
    return {};
}

// The shape that follows from which files exist, whatever they hold.
DiskShape shape_at_sight(const Paths& paths, bool has_wal, LogIndex snapshot) {
    const bool has_db = db_present(paths.db) || db_present(snap_db_path(paths.snap, snapshot));
    if (has_wal) return has_db ? DiskShape::whole : DiskShape::wal_without_db;
    return has_db ? DiskShape::db_without_wal : DiskShape::empty;
}

// Snapshots mean that there was data here. The shape `empty` would allow a fresh start over it.
Result<void> look_for_orphans(const Paths& paths, DiskReport& report) {
    auto names = QUORATE_TRY(names_in(paths.snap));
    for (const std::string& name : names) {
        if (fs::path(name).extension() != ".snap") continue;
        mark_unreadable(report, "snapshots exist, but the WAL and the db are missing (" +
                                    (paths.snap / name).string() + ")");
    }
    return {};
}

Result<void> examine_parts(const Paths& paths, DiskReport& report) {
    auto segments = QUORATE_TRY(wal_segments(paths.wal));
    auto wal =
        QUORATE_TRY(segments.empty() ? Result<std::optional<LogFacts>>() : take_wal(paths, report));
    const DiskShape shape = shape_at_sight(paths, !segments.empty(), report.snapshot_index);
    if (report.fault.empty()) report.shape = shape;
    if (shape == DiskShape::empty) return look_for_orphans(paths, report);
    return take_db(paths, wal, report);
}

Result<void> examine_stopped(const Paths& paths, DiskReport& report) {
    QUORATE_TRY(readable(examine_parts(paths, report), report));
    return {};
}

// The files change while they are read, so apparent damage may not be real.
Result<void> examine_running(const Paths& paths, DiskReport& report) {
    DiskReport glimpse = report;
    if (examine_stopped(paths, glimpse)) report = glimpse;
    auto segments = QUORATE_TRY(wal_segments(paths.wal));
    report.shape = shape_at_sight(paths, !segments.empty(), report.snapshot_index);
    report.fault.clear();
    // The membership stores stay, because a take-over needs the voters of the v2 store. Only a
    // start judges a difference between the stores, and the volume is examined again before that.
    return {};
}

Result<void> measure_space(const fs::path& data_directory, DiskReport& report) {
    fs::path nearest = data_directory;  // it may not exist yet, but its file system does
    while (!present(nearest) && nearest.has_relative_path())
        nearest = nearest.parent_path();
    struct statvfs facts {};
    if (::statvfs(nearest.empty() ? "." : nearest.c_str(), &facts) != 0) {
        return failed("determine the free space", errno, nearest);
    }
    report.bytes_free.value = std::uint64_t{facts.f_bavail} * facts.f_frsize;
    auto used = QUORATE_TRY(allocated_below(data_directory / "member"));
    report.bytes_used.value = used;
    return {};
}

Result<void> take_identity(const Volume& volume, DiskReport& report) {
    const auto text = read_file(volume.root / "identity", identity_size_max);
    if (!text && text.error().kind != FailureKind::refused) return std::unexpected(text.error());
    if (text && !*text) return {};
    if (text) report.identity = parse_identity(**text);
    report.identity_unreadable = !report.identity.has_value();
    return {};
}

// A disk that is not mounted yet must not count as empty.
Result<void> refuse_broken_link(const fs::path& data_directory) {
    std::error_code error;
    if (!fs::is_symlink(data_directory, error) || fs::exists(data_directory, error)) return {};
    const std::string target = fs::read_symlink(data_directory, error);
    return unavailable("links to " + target +
                           ", which does not exist; mount that disk. Only if the disk is new, run "
                           "on its machine: sudo install --directory --mode=700 --owner=" +
                           std::to_string(::geteuid()) + " " +
                           as_word(data_directory.parent_path() / target),
                       data_directory.string());
}

Result<DiskReport> examine_volume(const Volume& volume) {
    const fs::path data_directory = volume.root / "etcd";
    DiskReport report;
    if (auto there = refuse_broken_link(data_directory); !there) {
        return std::unexpected(there.error());
    }
    QUORATE_TRY(take_identity(volume, report));
    if (auto measured = measure_space(data_directory, report); !measured) {
        return std::unexpected(measured.error());
    }
    if (auto examined = examine_etcd(data_directory, report); !examined) {
        return std::unexpected(examined.error());
    }
    return report;
}

}  // namespace

Result<DiskReport> examine_log(const fs::path& data_directory, const fs::path& wal) {
    const WalFacts facts = QUORATE_TRY(read_wal(wal));
    DiskReport report;
    fill_from_wal(facts, QUORATE_TRY(find_start(data_directory / "member" / "snap", facts)),
                  report);
    return report;
}

Result<std::string> fault_of_running_log(const fs::path& data_directory, const fs::path& wal,
                                         LogIndex applied) {
    Paths paths = paths_of(data_directory);
    paths.wal = wal;
    const auto segments = QUORATE_TRY(wal_segments(wal));
    if (segments.empty()) return unavailable("has no segment", wal);
    const auto drop_cached_pages = [&] {
        for (const std::string& name : segments)
            if (const auto file = File::open(wal / name))
                ::posix_fadvise(file->descriptor(), 0, 0, POSIX_FADV_DONTNEED);
    };
    drop_cached_pages();
    DiskReport report;
    QUORATE_TRY(take_wal(paths, report));
    drop_cached_pages();
    // A sector of zeros looks like a torn tail, and etcd would cut off all that follows.
    if (report.fault.empty() && report.last.index < applied)
        return "the WAL ends at index " + number(report.last.index) +
               ", before entries that the db has applied (" + wal.string() + ")";
    return report.fault;
}

Result<bool> db_in_use(const fs::path& data_directory) {
    const fs::path path = paths_of(data_directory).db;
    if (!present(path)) return false;
    auto db = File::open(path);
    if (!db && db.error().kind == FailureKind::refused) return false;  // no file, so no lock
    if (!db) return std::unexpected(db.error());
    // Shared, and held for a moment only: if etcd starts just now, bbolt tries again after 50 ms.
    const int descriptor = db->descriptor();
    const bool held = ::flock(descriptor, LOCK_SH | LOCK_NB) != 0;
    if (held && errno != EWOULDBLOCK) return failed("test the file lock", errno, path);
    if (!held) ::flock(descriptor, LOCK_UN);
    return held;
}

Result<void> examine_etcd(const fs::path& data_directory, DiskReport& report, const fs::path& wal) {
    Paths paths = paths_of(data_directory);
    if (!wal.empty()) paths.wal = wal;
    auto in_use = QUORATE_TRY(db_in_use(data_directory));
    report.in_use = in_use;
    return in_use ? examine_running(paths, report) : examine_stopped(paths, report);
}

Result<DiskReport> examine(const Volume& volume) {
    return guarded(volume.root, [&]() -> Result<DiskReport> {
        QUORATE_TRY(check_owners_disks(volume));
        QUORATE_TRY(link_separate_wal(volume));
        return examine_volume(volume);
    });
}

}  // namespace quorate::disk
