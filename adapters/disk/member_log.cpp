#include "adapters/disk/member_log.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <vector>

#include "adapters/disk/bbolt.hpp"
#include "adapters/disk/bytes.hpp"
#include "adapters/disk/proto_reader.hpp"
#include "adapters/disk/snap.hpp"
#include "adapters/disk/wal.hpp"
#include "adapters/json/reader.hpp"

namespace quorate::disk {
namespace {

// The v2 store keeps the members below /0, and the keys of clients here.
constexpr std::string_view v2_keys_root = "/1/";

// The fields of an InternalRaftRequest that change keys or users: put, delete, transaction, the end
// of a lease, and those of authentication [etcd v3.6.11 api/etcdserverpb/raft_internal.proto]. A
// new lease matters only with a later put.
constexpr std::uint64_t changing_fields[] = {4,    5,    6,    9,    1000, 1011, 1100, 1101,
                                             1103, 1104, 1105, 1200, 1201, 1203, 1204};

bool changes_database(std::string_view request) {
    ProtoReader reader(request);
    // In a request of the v2 API the same numbers mean something else.
    for (ProtoField field; reader.next(field) && field.number != 2;)
        if (std::ranges::count(changing_fields, field.number) != 0) return true;
    return false;
}

// etcdserverpb.Request [etcd v3.4.23 etcdserver/etcdserverpb/etcdserver.proto].
struct V2Request {
    std::string method;
    std::string path;
    bool is_directory = false;
    bool is_conditional = false;
};

V2Request v2_request_of(std::string_view bytes) {
    V2Request request;
    ProtoReader reader(bytes);
    for (ProtoField field; reader.next(field);) {
        if (field.number == 2) request.method = field.bytes;
        if (field.number == 3) request.path = field.bytes;
        if (field.number == 5) request.is_directory = field.value != 0;
        if (field.number == 6 || field.number == 7)
            request.is_conditional |= field.value != 0 || !field.bytes.empty();
        // Only a recursive deletion removes what a directory holds.
        if (field.number == 12 && request.method == "DELETE")
            request.is_directory = field.value != 0;
    }
    return request;
}

void add_v2_keys(const nlohmann::json& node, std::set<std::string>& keys) {
    if (!node.is_object()) return;
    if (const auto children = node.find("Children");
        children != node.end() && children->is_object()) {
        for (const nlohmann::json& child : *children)
            add_v2_keys(child, keys);
    } else if (const auto path = node.find("Path"); path != node.end() && path->is_string()) {
        if (path->get<std::string>().starts_with(v2_keys_root))
            keys.insert(path->get<std::string>());
    }
}

std::optional<std::uint64_t> count_v2_keys(const UsableSnap& snap,
                                           const std::map<LogIndex, V2Request>& requests) {
    std::set<std::string> keys;
    if (!snap.v2_store.empty()) {
        const nlohmann::json store = parse_json(snap.v2_store);
        if (!store.is_object()) return std::nullopt;
        if (const auto root = store.find("Root"); root != store.end()) add_v2_keys(*root, keys);
    }
    for (const auto& [index, request] : requests) {
        if (index <= snap.position.index) continue;
        const std::string& path = request.path;
        if (request.method == "PUT" && !request.is_directory) keys.insert(path);
        if (request.method == "POST" && !request.is_directory)
            keys.insert(path + "/" + std::to_string(index.value));
        if (request.method != "DELETE" || request.is_conditional) continue;
        keys.erase(path);
        // '0' is the character after '/'.
        if (request.is_directory)
            keys.erase(keys.lower_bound(path + "/"), keys.lower_bound(path + "0"));
    }
    return keys.size();
}

LogIndex applied_index(const std::filesystem::path& db) {
    LogIndex applied;
    const auto walked = walk_db_without(db, "key", [&](const DbRecord& record) {
        if (record.bucket == "meta" && record.key == "consistent_index" && record.value.size() == 8)
            applied.value = load_be64(record.value);
    });
    return walked ? applied : LogIndex{};
}

}  // namespace

MemberFiles files_of_member(const std::filesystem::path& member) {
    return {member / "snap" / "db", member / "wal", member / "snap"};
}

Result<MemberLog> read_member_log(const MemberFiles& files) {
    MemberLog log;
    const auto segments = QUORATE_TRY(wal_segments(files.wal));
    if (segments.empty()) {
        log.fault = "is missing";
        return log;
    }
    const LogIndex applied = applied_index(files.db);
    std::map<LogIndex, V2Request> v2_requests;
    const auto wal = read_wal(files.wal, [&](LogIndex index, std::string_view request) {
        // An entry replaces those at and after its index.
        v2_requests.erase(v2_requests.lower_bound(index), v2_requests.end());
        if (changes_database(request)) {
            log.is_ahead |= index > applied;
        } else if (V2Request v2 = v2_request_of(request); v2.path.starts_with(v2_keys_root)) {
            v2_requests[index] = std::move(v2);
        }
    });
    if (!wal && wal.error().kind != FailureKind::refused) return std::unexpected(wal.error());
    if (!wal) {
        log.fault = "cannot be read (" + wal.error().what + ")";
        return log;
    }
    const LogIndex snapshot = wal->snapshots.empty() ? LogIndex{} : wal->snapshots.back().index;
    if (applied > std::max(wal->last.index, snapshot)) log.fault = "is older than the database";
    log.is_ahead |= applied < snapshot || applied.value + 1 < wal->first_index.value;
    log.cluster = wal->cluster_id;
    log.end = std::to_string(wal->last.index.value) + " " + std::to_string(wal->end.crc);
    const auto snap = QUORATE_TRY(newest_usable_snap(files.snap, wal->snapshots));
    log.v2_keys = count_v2_keys(snap, v2_requests);
    // What the log no longer has is only in a .snap file.
    if (snap.position.index.value + 1 < wal->first_index.value) log.v2_keys.reset();
    return log;
}

}  // namespace quorate::disk
