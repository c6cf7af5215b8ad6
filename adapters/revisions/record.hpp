// The records of etcd's bucket `key`: one for each kept revision of each key
// (docs/etcd-facts.md#database-file).
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "adapters/disk/bbolt.hpp"
#include "core/base/instant.hpp"

namespace quorate::revisions {

// A revision and the number of a change within it. Records lie in this order.
struct Place {
    std::int64_t main = 0;
    std::int64_t sub = 0;
    constexpr auto operator<=>(const Place&) const = default;
};

// What a record is stored under: main, '_' and sub, and a 't' when it deletes its key.
struct RecordKey {
    explicit RecordKey(std::string_view bytes);
    RecordKey(Place of, bool that_deletes) : place(of), deletes(that_deletes), valid(true) {}

    std::string bytes() const;

    Place place;
    bool deletes;
    bool valid;
};

// Fields of a record, which is etcd's KeyValue (api/mvccpb/kv.proto).
std::string_view user_key(std::string_view record);
std::string_view user_value(std::string_view record);
std::int64_t lease_of(std::string_view record);    // 0: none
std::int64_t version_of(std::string_view record);  // 1: it creates its key
std::int64_t created_of(std::string_view record);  // the revision that created its key
struct KeyValue {
    std::string_view key;
    std::string_view value = {};
    std::int64_t created = 0;  // the revision
    std::int64_t modified = 0;
    std::int64_t version = 0;
    std::int64_t lease = 0;
};
std::string record_of(const KeyValue& fields);
// Of a key that was written once.
std::string new_record(std::string_view key, std::string_view value, std::int64_t revision);

// A record of bucket `lease`, which is etcd's leasepb.Lease.
struct GrantedLease {
    std::int64_t id = 0;
    Span time;
};
GrantedLease granted_lease(std::string_view record);

void put_varint(std::string& bytes, std::uint64_t number);  // in the encoding of protobuf

// The two records in which etcd keeps the revision that the store was compacted to. Their values
// look like the keys of bucket `key`.
bool is_compact_revision(const disk::DbRecord& record);

}  // namespace quorate::revisions
