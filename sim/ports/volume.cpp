#include "sim/ports/volume.hpp"

#include <algorithm>

#include "core/rules/etcd_versions.hpp"
#include "sim/world/cluster.hpp"

namespace quorate::sim {

namespace {

// The members as the log up to the db's applied index has them, without names.
std::vector<ListedMember> members_of(const EtcdData& data) {
    std::vector<ListedMember> members;
    for (std::uint64_t i = 0; i < std::min<std::uint64_t>(data.in_db, data.log.size()); ++i) {
        const LogEntry& entry = data.log[i];
        const MemberId id{entry.payload};
        if (entry.kind == EntryKind::add_voter || entry.kind == EntryKind::add_learner)
            members.push_back(
                {id, "", {Cluster::peer_url(entry.ordinal)}, entry.kind == EntryKind::add_learner});
        if (entry.kind == EntryKind::remove)
            std::erase_if(members, [&](const ListedMember& one) { return one.id == id; });
        for (ListedMember& one : members)
            if (entry.kind == EntryKind::promote && one.id == id) one.learner = false;
    }
    std::sort(members.begin(), members.end(),
              [](const auto& a, const auto& b) { return a.id < b.id; });
    return members;
}

// In the db itself, a promotion may be missing.
MembershipStores stores_of(const EtcdData& data) {
    MembershipStores stores;
    for (const ListedMember& member : members_of(data))
        stores.v2.push_back({member.id, member.learner});
    stores.db = stores.v2;
    for (StoredMember& one : stores.db)
        one.learner |= std::find(data.unpromoted.begin(), data.unpromoted.end(), one.id) !=
                       data.unpromoted.end();
    std::erase_if(stores.v2, [&](const StoredMember& one) {
        return std::ranges::count(data.listed_early, one.id) > 0;
    });
    return stores;
}

// The examiner's result for damaged files (tests/contract/disk/damage_test.cpp). nullopt: the
// examiner does not see the damage.
std::optional<DiskShape> shape_of(const EtcdData& data) {
    switch (data.damage) {
        case Damage::wal_bit:
        case Damage::wal_last_bit:
        case Damage::wal_last_half:
        case Damage::restore_killed:
        case Damage::db_half:
        case Damage::db_pages:
            return DiskShape::unreadable;
        case Damage::wal_lost:
            return DiskShape::db_without_wal;
        case Damage::db_lost:
            return data.snapshot == 0 ? DiskShape::wal_without_db : DiskShape::unreadable;
        case Damage::snap_lost:
            if (data.snapshot != 0) return DiskShape::unreadable;
            break;
        case Damage::none:
        case Damage::wal_last_sector:
        case Damage::wal_cut:
        case Damage::db_record:
        case Damage::db_value:
            break;
    }
    return std::nullopt;
}

// Reports what is left of the log.
void read_log(const EtcdData& data, DiskReport& report) {
    report.member_id = data.id;
    report.cluster_id = data.cluster;
    report.last = data.last();
    report.first_index = LogIndex{data.log.empty() ? 0U : 1U};
    report.commit = LogIndex{data.commit};
    for (std::size_t i = 0; i < data.log.size(); ++i)
        if (const EntryKind kind = data.log[i].kind;
            kind == EntryKind::add_voter || kind == EntryKind::add_learner ||
            kind == EntryKind::promote || kind == EntryKind::remove)
            report.last_member_change = LogIndex{i + 1};
    const auto writes = std::ranges::count(data.log, EntryKind::write, &LogEntry::kind);
    report.revision =
        Revision{static_cast<std::int64_t>(data.revision_base + data.kept.size()) + writes + 1};
}

void read_db(const EtcdData& data, DiskReport& report) {
    report.consistent_index = LogIndex{data.commit};
    report.members = members_of(data);
    report.marked_as_removed = data.marked_as_removed;
    // The log of a rebuilt cluster has no agreement here, so a member that has joined it lacks the
    // version. A take-over still needs the members of that running etcd.
    if (data.cluster_version == Version{} && report.in_use) report.stores = stores_of(data);
    if (data.cluster_version == Version{}) return;
    report.cluster_version = to_text(data.cluster_version);
    if (data.cluster_version >= Version{3, 6, 0})
        report.storage_version = report.cluster_version;
    else if (report.shape == DiskShape::whole)
        report.stores = stores_of(data);
}

}  // namespace

DiskReport examine(const Volume& volume, InUse in_use) {
    DiskReport report;
    report.shape = volume.data ? DiskShape::whole : DiskShape::empty;
    report.identity = volume.identity;
    report.in_use = in_use == InUse::yes;
    if (!volume.data) return report;
    const EtcdData& data = *volume.data;
    // While etcd writes, files may look damaged that are not.
    if (!report.in_use) report.shape = shape_of(data).value_or(DiskShape::whole);
    if (report.shape == DiskShape::unreadable) report.fault = "a file is damaged";
    if (report.shape != DiskShape::db_without_wal) read_log(data, report);
    if (report.shape != DiskShape::wal_without_db) read_db(data, report);
    return report;
}

void stamp(Volume& volume, const VolumeIdentity& identity) {
    if (volume.identity != identity) volume.identity_before = volume.identity;
    volume.identity = identity;
}

void repair_membership(EtcdData& data, const RepairMembers& repair) {
    for (const MemberId id : repair.unlist)
        std::erase(data.listed_early, id);
    for (const MemberId id : repair.unmark)
        std::erase(data.marked_as_removed, id);
}

bool set_aside(Volume& volume, const std::string& reason, InUse in_use) {
    if (in_use == InUse::yes) return false;
    if (!volume.data) return true;
    volume.set_aside.push_back(reason);
    if (volume.identity) volume.identity->data_seen = true;
    volume.data.reset();
    return true;
}

std::vector<FormerFolder> former_folders(const Volume& volume, Bytes disk_free) {
    std::vector<FormerFolder> folders;
    for (std::size_t i = volume.set_aside.size(); i > 0; --i) {
        const std::string path = std::to_string(i) + "-" + volume.set_aside[i - 1];
        if (std::ranges::count(volume.deleted, path) == 0)
            folders.push_back({path, FormerDataKind::set_aside, Span{}, Bytes{1 << 30}, disk_free});
    }
    return folders;
}

}  // namespace quorate::sim
