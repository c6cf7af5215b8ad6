#include "adapters/revisions/snapshot_writer.hpp"

#include <system_error>
#include <utility>

#include "adapters/base/files.hpp"
#include "adapters/revisions/record.hpp"
#include "adapters/revisions/trailer.hpp"

namespace quorate::revisions {
namespace {

namespace fs = std::filesystem;

// etcd crashes at its start when one of them is missing.
constexpr const char* buckets_of_etcd[] = {"alarm",   "auth",  "authRoles", "authUsers",
                                           "cluster", "lease", "members",   "members_removed",
                                           "meta"};

std::string lease_key(std::int64_t id) {
    std::string bytes;
    for (int i = 7; i >= 0; --i)
        bytes += static_cast<char>(static_cast<std::uint64_t>(id) >> (8 * i));
    return bytes;
}

// leasepb.Lease: its id and the seconds that it was granted with.
std::string lease_record(std::int64_t id, Span ttl) {
    std::string bytes(1, '\x08');
    put_varint(bytes, static_cast<std::uint64_t>(id));
    bytes += '\x10';
    put_varint(bytes, static_cast<std::uint64_t>(ttl.us / 1'000'000));
    return bytes;
}

}  // namespace

SnapshotWriter::SnapshotWriter(fs::path to, disk::Sync sync)
    : to_(std::move(to)), work_(to_.string() + ".written"), file_(work_, sync) {
    file_.begin_bucket("key");
}

SnapshotWriter::SnapshotWriter(fs::path to, const fs::path& from, const disk::FirstBucket& keys)
    : to_(std::move(to)), work_(from), file_(work_, keys) {}

SnapshotWriter::~SnapshotWriter() {
    std::error_code ignored;
    fs::remove(work_, ignored);
}

void SnapshotWriter::add(std::string_view key, std::string_view record) {
    file_.add(key, record);
    if (see_) see_({"key", key, record});
}

void SnapshotWriter::keep(const disk::DbRecord& record) {
    others_[std::string(record.bucket)][std::string(record.key)] = record.value;
}

void SnapshotWriter::grant(std::int64_t lease, Span ttl) {
    if (ttl.us > 0) others_["lease"].emplace(lease_key(lease), lease_record(lease, ttl));
}

void SnapshotWriter::compact(Revision at) {
    for (const char* record : {"finishedCompactRev", "scheduledCompactRev"})
        others_["meta"][record] = RecordKey({at.value, 0}, false).bytes();
}

Result<void> SnapshotWriter::finish() {
    QUORATE_TRY(write_rest());
    std::error_code error;
    const std::uint64_t size = fs::file_size(work_, error);
    QUORATE_TRY(write_trailer(work_, size));
    return put_in_place();
}

Result<void> SnapshotWriter::finish_database() {
    auto written = write_rest();
    return written ? put_in_place() : written;
}

Result<void> SnapshotWriter::write_rest() {
    for (const char* name : buckets_of_etcd)
        others_[name];
    for (const auto& [name, records] : others_) {
        file_.begin_bucket(name);
        for (const auto& [key, value] : records) {
            file_.add(key, value);
            if (see_) see_({name, key, value});
        }
    }
    return file_.finish();
}

Result<void> SnapshotWriter::put_in_place() {
    std::error_code error;
    fs::rename(work_, to_, error);
    if (error) return failed("rename", error.value(), to_);
    return {};
}

}  // namespace quorate::revisions
