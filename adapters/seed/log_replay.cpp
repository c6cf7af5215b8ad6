#include "adapters/seed/log_replay.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>

#include "adapters/base/files.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/config/paths.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/disk/proto_reader.hpp"
#include "adapters/disk/wal_commit.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/revisions/snapshot_writer.hpp"
#include "adapters/revisions/users.hpp"
#include "adapters/seed/private_etcd.hpp"

namespace quorate::agent {
namespace {

namespace fs = std::filesystem;

constexpr Span replay_deadline = minutes(10);  // a large log takes minutes on a slow disk
constexpr int replays_max = 3;

// Fields of etcdserverpb.InternalRaftRequest.
constexpr std::uint64_t v2_field = 2;
constexpr std::uint64_t lease_revoke_field = 9;
constexpr char alarm_field = 10;
constexpr std::uint64_t first_membership_field = 1300;

// Values of etcdserverpb.AlarmRequest.
constexpr std::uint64_t activate_alarm = 1;
constexpr std::uint64_t deactivate_alarm = 2;
constexpr std::uint64_t no_space_alarm = 1;
constexpr std::uint64_t corrupt_alarm = 2;

// An alarm of this member is the last request, so a database that has it has all others too.
constexpr std::uint64_t end_marker = 0x5a17a6e;

std::optional<disk::ProtoField> field_in(std::string_view message, std::uint64_t number) {
    disk::ProtoReader reader(message);
    for (disk::ProtoField field; reader.next(field);)
        if (field.number == number) return field;
    return std::nullopt;
}

std::uint64_t number_in(std::string_view message, std::uint64_t number) {
    return field_in(message, number).value_or(disk::ProtoField{}).value;
}

// Requests about members and versions name members that the private etcd does not have. Up to 3.5
// they use API v2, on which 3.6 panics.
bool is_for_the_database(std::string_view request) {
    disk::ProtoReader reader(request);
    for (disk::ProtoField field; reader.next(field);)
        if (field.number == v2_field || field.number >= first_membership_field) return false;
    return !request.empty();
}

std::string alarm_request(std::uint64_t action, std::uint64_t member, std::uint64_t alarm) {
    // etcd reads the request's header if it has no ID, and panics without one.
    return disk::proto_field(1, end_marker) +
           disk::proto_field(alarm_field, disk::proto_field(1, action) +
                                              disk::proto_field(2, member) +
                                              disk::proto_field(3, alarm));
}

enum class Alarms { kept, dropped };

// Returns the members that have an alarm in `db`. The snapshot has no member, but lists those of
// `replay` as removed: by them a restore knows that the snapshot's users are the cluster's own.
Result<std::set<std::uint64_t>> copy_as_snapshot(const LogReplay& replay, const fs::path& db,
                                                 const fs::path& to, Alarms alarms) {
    revisions::SnapshotWriter writer(to);
    std::set<std::uint64_t> alarmed;
    const auto copy = [&](const disk::DbRecord& record) {
        if (record.bucket == "key") return writer.add(record.key, record.value);
        if (record.bucket == "alarm") alarmed.insert(number_in(record.key, 1));
        if ((record.bucket == "alarm" && alarms == Alarms::dropped) || record.bucket == "cluster" ||
            record.bucket.starts_with("members") ||
            (record.bucket == "meta" && record.key == "storageVersion"))
            return;
        writer.keep(record);
    };
    if (!db.empty()) QUORATE_TRY(disk::walk_db(db, copy));
    for (const std::string& member : revisions::member_keys_in(replay.db))
        writer.keep({"members_removed", member, "removed"});
    QUORATE_TRY(writer.finish());
    return alarmed;
}

// Alarms stay while the entries are applied, because etcd has refused writes under them. With a
// CORRUPT alarm at the end, the private etcd would never serve.
std::vector<std::string> requests_to_apply(std::vector<disk::LogEntry> entries,
                                           std::set<std::uint64_t> alarmed) {
    std::vector<std::string> requests;
    for (disk::LogEntry& entry : entries) {
        if (!is_for_the_database(entry.request)) continue;
        if (const auto alarm = field_in(entry.request, alarm_field))
            alarmed.insert(number_in(alarm->bytes, 2));
        requests.push_back(std::move(entry.request));
    }
    for (const std::uint64_t member : alarmed)
        requests.push_back(alarm_request(deactivate_alarm, member, corrupt_alarm));
    requests.push_back(alarm_request(activate_alarm, end_marker, no_space_alarm));
    return requests;
}

// Replaces `snapshot` by one that has the requests too. False, and nothing is replaced: etcd ended
// before it wrote all of them, or a lease expired while it ran, which has deleted keys.
Result<bool> apply_in_private_etcd(const LogReplay& replay,
                                   const std::vector<std::string>& requests,
                                   const fs::path& snapshot) {
    const auto tool = restore_tool(replay.etcd.path, replay.etcd.version);
    if (!tool) return unavailable(tool.error().what, tool.error().where);
    const Scratch data(replay.scratch / "data");
    const fs::path log = replay.scratch / "etcd.log";
    const fs::path wal = data / "member" / "wal";
    const RestoredMember member{snapshot,  data.path(),          log,
                                "salvage", "http://127.0.0.1:1", "salvage"};
    QUORATE_TRY(restore_snapshot(*tool, member, replay_deadline));
    const auto last = QUORATE_TRY(disk::commit_requests(wal, requests));
    // Without certificates every user of the machine could read the Secrets meanwhile.
    const fs::path keys = replay.scratch / "pki";
    QUORATE_TRY(pki::ensure_pki(keys, loopback_names));
    QUORATE_TRY(PrivateEtcd::start(
        {replay.etcd.path, data.path(), log, member.name, keys, {"--quota-backend-bytes=-1"}},
        replay_deadline));

    const auto own = QUORATE_TRY(disk::salvage_log(wal, last));
    if (std::ranges::any_of(own.entries, [](const disk::LogEntry& entry) {
            return is_for_the_database(entry.request) &&
                   field_in(entry.request, lease_revoke_field);
        }))
        return false;
    const Scratch applied(replay.scratch / "applied.db");
    const auto alarmed = QUORATE_TRY(
        copy_as_snapshot(replay, data / "member" / "snap" / "db", applied.path(), Alarms::dropped));
    if (!alarmed.contains(end_marker)) return false;
    QUORATE_TRY(move_durably(applied.path(), snapshot));
    return true;
}

}  // namespace

Result<void> write_replayed_snapshot(LogReplay replay, const fs::path& to) {
    const bool has_entries = !replay.entries.empty();
    const auto alarmed = QUORATE_TRY(
        copy_as_snapshot(replay, replay.db, to, has_entries ? Alarms::kept : Alarms::dropped));
    if (!has_entries) return {};
    const auto requests = requests_to_apply(std::move(replay.entries), alarmed);
    for (int tries = 0; tries < replays_max; ++tries) {
        const auto applied = QUORATE_TRY(apply_in_private_etcd(replay, requests, to));
        if (applied) return {};
    }
    return unavailable(
        "the temporary etcd did not stop in time; try again when the machine is less busy",
        replay.scratch);
}

}  // namespace quorate::agent
