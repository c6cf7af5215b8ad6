#include "core/rules/checkup/checkup.hpp"

#include <algorithm>
#include <iterator>

#include "core/rules/etcd_versions.hpp"
#include "core/rules/membership_repair.hpp"
#include "core/rules/migration_mark.hpp"
#include "core/rules/version_gate.hpp"

namespace quorate::checkup {
namespace {

using std::to_string;

constexpr std::uint64_t full_from_percent = 70;
constexpr std::uint64_t syncs_min = 20;  // fewer say nothing about a disk
constexpr Span certificate_notice = hours(24) * 30;
constexpr Span forecast_from_uptime = hours(1);
constexpr std::uint64_t forecast_hours = 7 * 24;

std::string name_of(const ListedMember& member) {
    return "member " + hex(member.id) + (member.name.empty() ? "" : " (" + member.name + ")");
}

std::size_t voters_among(const std::vector<ListedMember>& members) {
    return static_cast<std::size_t>(std::ranges::count(members, false, &ListedMember::learner));
}

void judge_file(const Member& member, std::uint64_t quota, Checkup& result) {
    const std::string name = name_of(member.listed);
    const std::uint64_t size = member.status.db_size.value;
    const std::uint64_t used = std::min(size, member.status.db_size_in_use.value);
    if (quota == 0) return;
    if (size >= quota / 100 * full_from_percent)
        result.findings.push_back(
            {"space", name + " takes " + mebibytes(size) + " of its quota of " + mebibytes(quota),
             "compact and defragment, delete keys, or raise --quota-backend-bytes"});
    // Below a quarter of the quota, neither waste nor history threatens anything yet.
    if (size >= quota / 4 && used <= size / 2)
        result.findings.push_back(
            {"waste", name + " uses only " + mebibytes(used) + " of its " + mebibytes(size),
             "run etcdctl defrag on one member at a time, the leader last"});
}

void judge_history(const Member& member, const Metrics& metrics, Checkup& result) {
    const std::string name = name_of(member.listed);
    const std::uint64_t quota = metrics.quota.value;
    const std::uint64_t used = std::min(member.status.db_size, member.status.db_size_in_use).value;
    if (quota == 0) return;
    const auto kept = static_cast<std::uint64_t>(
        std::max(member.status.revision, metrics.compacted).value - metrics.compacted.value);
    if (used >= quota / 4 && kept / 4 > metrics.keys)
        result.findings.push_back({"history",
                                   name + " keeps " + to_string(kept) + " revisions of " +
                                       to_string(metrics.keys) + " keys",
                                   "run etcdctl compact, and set --auto-compaction-retention"});
    // Only without compactions does all that was written stay in the database.
    if (metrics.compacted != Revision{} || metrics.uptime < forecast_from_uptime) {
        result.unchecked.push_back({"forecast",
                                    name + " compacts, or has run for less than an hour",
                                    "compare its size with that of an earlier day"});
        return;
    }
    const std::uint64_t hourly =
        metrics.written.value / static_cast<std::uint64_t>(metrics.uptime.us / hours(1).us);
    if (hourly > 0 && used < quota && (quota - used) / hourly < forecast_hours)
        result.findings.push_back(
            {"forecast",
             name + " grows by " + mebibytes(hourly) + " an hour, and reaches its quota in about " +
                 to_string((quota - used) / hourly) + " hours",
             "set --auto-compaction-retention, or raise --quota-backend-bytes"});
}

// A leader sends no heartbeat while it syncs, and one is due every 100 ms.
void judge_syncs(const std::string& name, const Metrics& metrics, Checkup& result) {
    if (metrics.syncs < syncs_min)
        result.unchecked.push_back(
            {"sync", name + " has synced too rarely", "check again after some writes"});
    else if (metrics.syncs_over_32ms > metrics.syncs / 2 ||
             metrics.syncs_over_128ms > metrics.syncs / 100 + 1)
        result.findings.push_back(
            {"sync",
             "of " + to_string(metrics.syncs) + " syncs of " + name + ", " +
                 to_string(metrics.syncs_over_32ms) + " took over 32 ms and " +
                 to_string(metrics.syncs_over_128ms) + " over 128 ms",
             "give etcd a faster disk of its own, or raise --election-timeout"});
}

// `sees_peer_ports`: one of them answers, so no firewall hides them all.
void judge_member(const Member& member, bool sees_peer_ports, Checkup& result) {
    const std::string name = name_of(member.listed);
    const std::string remove = "etcdctl member remove " + hex(member.listed.id);
    if (member.listed.name.empty()) {
        result.findings.push_back(
            {"never-started",
             name + " was added but never started; " +
                 (member.listed.learner ? "as a learner it may block further joins"
                                        : "it counts for the quorum"),
             "start it, or run " + remove});
        return;
    }
    const std::string peer =
        name + " at its peer URL " +
        (member.listed.peer_urls.empty() ? "" : member.listed.peer_urls.front());
    if (member.peer_port == PeerPort::of_another_cluster)
        result.findings.push_back(
            {"other-cluster", "another cluster answers for " + peer,
             "run " + remove + ", then add it again with an empty data directory"});
    else if (member.peer_port == PeerPort::silent && !sees_peer_ports)
        result.unchecked.push_back(
            {"peer-url", "nothing answers for " + peer, "check from the machine of a member"});
    else if (member.peer_port == PeerPort::silent && member.status.answers)
        result.findings.push_back({"peer-url", "the client port answers, but nothing for " + peer,
                                   "correct the firewall, or the URL with etcdctl member update"});
    else if (member.peer_port == PeerPort::silent)
        result.findings.push_back(
            {"member-down", "neither port answers for " + peer, "start it, or run " + remove});
    if (!member.status.answers) {
        result.unchecked.push_back({"member", name + " gives no status at its client URL",
                                    "check it with its own --endpoint"});
        return;
    }
    if (!member.listed.learner && !member.status.serves)
        result.findings.push_back({"no-quorum", name + " completes no linearizable read",
                                   "bring back the members that it cannot reach"});
    if (member.status.alarm_nospace)
        result.findings.push_back({"alarm", name + " has the alarm NOSPACE",
                                   "compact, defragment, then run etcdctl alarm disarm"});
    if (has_migration_mark(member.status.accused))
        result.findings.push_back({"alarm", name + " refuses writes, because it was migrated",
                                   "use the new cluster, or go back with quorate migrate abort"});
    else if (member.status.alarm_corrupt)
        result.findings.push_back(
            {"alarm", name + " has the alarm CORRUPT",
             "replace the member that differs, then run etcdctl alarm disarm"});
    if (const std::string fault = version_refusal(member.status.version); !fault.empty())
        result.findings.push_back(
            {"release", name + ": " + fault,
             minor_of(member.status.version) > std::prev(end_of_upgrade_floors())->to
                 ? "check it with a newer Quorate"
                 : "upgrade to the newest patch release"});
    const std::optional<Bytes> quota = member.metrics ? member.metrics->quota : member.quota;
    if (quota) judge_file(member, quota->value, result);
    if (!member.metrics) {
        result.unchecked.push_back(
            {quota ? "sync" : "space",
             name + " serves no /metrics on its client port or two ports above it, so its " +
                 (quota ? "" : "quota, ") + "history and sync times are unknown",
             "check from its machine, or read them at its --listen-metrics-urls"});
        return;
    }
    judge_history(member, *member.metrics, result);
    judge_syncs(name, *member.metrics, result);
}

// Hashes are comparable only for one compact revision (docs/etcd-facts.md#content-hashes).
void judge_content(const std::vector<Member>& members, Checkup& result) {
    if (members.size() < 2) return;
    const ContentHash* first = nullptr;
    bool differ = false;
    std::string hashes;
    for (const Member& member : members) {
        if (first == nullptr && member.hash) first = &*member.hash;
        if (!member.hash || member.hash->compact_revision != first->compact_revision) {
            result.unchecked.push_back({"content",
                                        name_of(member.listed) + " gave no comparable hash",
                                        "check again when it is a serving voter"});
            continue;
        }
        differ |= member.hash->hash != first->hash;
        hashes += "; " + name_of(member.listed) + " has " + to_string(member.hash->hash);
    }
    if (differ)
        result.findings.push_back(
            {"content", "the hashes of one revision differ" + hashes,
             "take a snapshot of each member, then replace the one in the minority"});
}

// The causes are in docs/etcd-facts.md#membership-stores.
void judge_membership_stores(const DiskReport& member, const std::vector<MemberId>& removed,
                             Checkup& result) {
    const auto add = [&](const std::string& evidence, const char* next_step) {
        result.findings.push_back({"membership-stores", evidence, next_step});
    };
    const std::string difference = difference_of(*member.stores);
    if (parse_version(member.cluster_version) < Version{3, 5, 0}) {
        if (!difference.empty())
            add("the database lists other members than the log at its applied index, so etcd 3.5 "
                "may mark live members as removed",
                "upgrade with Quorate; or write any key with 3.4, then run 3.5.26 or later before "
                "3.6");
    } else if (!difference.empty()) {
        add("etcd 3.6 would start with wrong members: " + difference,
            "run 3.5.26 or later before the upgrade to 3.6");
    }
    DatabaseMembers database{{}, {}, {}, removed};
    for (const StoredMember& one : member.stores->db)
        database.listed.push_back(one.id);
    const MembershipRepair repair = plan_membership_repair({3, 6, 0}, database, member.stores->v2);
    std::string marked;
    for (const MemberId id : repair.unmark)
        marked += (marked.empty() ? "" : ", ") + hex(id);
    if (!marked.empty())
        add("etcd 3.6 would shut out live members that the database marks as removed: " + marked,
            "upgrade with Quorate, which takes out the marks; or replace these members first");
}

}  // namespace

std::string mebibytes(std::uint64_t bytes) { return to_string(bytes >> 20) + " MiB"; }

void judge_voters(std::size_t voters, Checkup& result) {
    if (voters > 0 && voters % 2 == 0)
        result.findings.push_back(
            {"even-voters",
             to_string(voters) + " voters survive no more failures than " + to_string(voters - 1),
             "add or remove one voter"});
}

std::vector<Finding> judge(const std::vector<Certificate>& certificates) {
    std::vector<Finding> findings;
    for (const auto& [name, left, until_valid] : certificates)
        if (until_valid > Span{})
            findings.push_back(
                {"certificate",
                 name + " is not valid for another " +
                     to_string(until_valid.us / minutes(1).us + 1) + " minutes",
                 "correct the clock of this machine, or of the one that issued it, and renew it"});
        else if (left < certificate_notice)
            findings.push_back(
                {"certificate",
                 name + (left < Span{} ? " has ended"
                                       : " ends in " + to_string(left.us / hours(1).us) + " hours"),
                 "renew it"});
    return findings;
}

Checkup judge(const RunningEtcd& etcd) {
    Checkup result{judge(etcd.certificates), {}};
    const bool sees_peer_ports =
        std::ranges::count(etcd.members, PeerPort::answers, &Member::peer_port) > 0;
    std::vector<ListedMember> listed;
    for (const Member& member : etcd.members) {
        judge_member(member, sees_peer_ports, result);
        listed.push_back(member.listed);
    }
    judge_voters(voters_among(listed), result);
    judge_content(etcd.members, result);
    for (const std::string& url : etcd.unread_certificates)
        result.unchecked.push_back({"certificate", url + " showed no certificate",
                                    "check from the machine of that member"});
    result.unchecked.push_back({"backup", "etcd does not know whether it is backed up",
                                "check your newest backup with --snapshot-file"});
    return result;
}

Checkup judge(const DiskReport& stopped_member, const std::vector<MemberId>& removed) {
    Checkup result;
    if (stopped_member.shape != DiskShape::whole)
        result.findings.push_back({"damage",
                                   stopped_member.fault.empty()
                                       ? "the log or the database is missing"
                                       : stopped_member.fault,
                                   "remove this member and add it again with an empty directory; "
                                   "without a quorum, restore a backup"});
    if (stopped_member.stores) judge_membership_stores(stopped_member, removed, result);
    judge_voters(voters_among(stopped_member.members), result);
    return result;
}

}  // namespace quorate::checkup
