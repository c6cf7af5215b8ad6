#include "adapters/revisions/newest_changes.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <utility>

#include "adapters/revisions/change.hpp"

namespace quorate::revisions {
namespace {

// In bytes. A key that is written again within so many costs no write to the file.
constexpr std::size_t recent_changes_max = 4 << 20;
// Running members may use this disk too, and no manifest bounds the size of the changes.
constexpr std::uint64_t room_left_by_changes = 96 << 20;

// Records of nearly the same size get the same room, so that one can take the place of another. At
// most an eighth is wasted.
std::uint64_t room_for_record(std::uint64_t size) {
    const std::uint64_t step = std::max<std::uint64_t>(std::bit_floor(size) / 8, 16);
    return (size + step - 1) / step * step;
}

}  // namespace

NewestChanges::NewestChanges(std::filesystem::path file, Revision snapshot, Keep keep)
    : path_(std::move(file)), snapshot_(snapshot), keep_(keep) {}

Result<void> NewestChanges::add(const etcd::Change& change) {
    recent_.push_back(change);
    recent_size_ += sizeof change + change.key.size() + change.record.size();
    return recent_size_ > recent_changes_max ? store_recent() : Result<void>();
}

Result<void> NewestChanges::finish() {
    if (!file_) return {};
    QUORATE_TRY(store_recent());
    for (const auto& [key, stored] : by_key_)
        in_order_.push_back(stored);
    std::ranges::sort(in_order_, {}, [](const Stored& one) { return one.key.place; });
    return {};
}

Result<void> NewestChanges::store_recent() {
    if (!file_) {
        file_ = FileDescriptor(::open(path_.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
        if (!file_ || ::unlink(path_.c_str()) != 0) return failed("create", errno, path_);
    }
    if (file_size_ > room_left_by_changes / 4) QUORATE_TRY(check_room(path_, room_left_by_changes));
    std::unordered_map<std::string_view, const etcd::Change*> last_of_key;
    for (const etcd::Change& change : recent_)
        last_of_key[change.key] = &change;
    for (const etcd::Change& change : recent_)
        QUORATE_TRY(keep_ == Keep::all
                        ? write(in_order_.emplace_back(key_of(change)), change.record)
                        : store(change, last_of_key[change.key] == &change));
    has_dropped_ = keep_ == Keep::newest;
    recent_.clear();
    recent_size_ = 0;
    return {};
}

Result<void> NewestChanges::store(const etcd::Change& change, bool is_last_of_key) {
    const auto [entry, is_first] = by_key_.try_emplace(change.key);
    Stored& stored = entry->second;
    if (is_first) {
        stored.is_in_snapshot = change.deletes || created_of(change.record) <= snapshot_.value;
        // A deletion does not show the size of the value.
        constexpr std::size_t usual_record_size = 2 << 10;
        if (stored.is_in_snapshot)
            replaced_size_ += change.deletes ? usual_record_size : change.record.size();
    }
    if (stored.size > 0)
        free_[room_for_record(std::exchange(stored.size, 0))].push_back(stored.offset);
    stored.key = key_of(change);
    if (change.deletes && !stored.is_in_snapshot)
        by_key_.erase(entry);
    else if (is_last_of_key)
        return write(stored, change.record);
    return {};
}

Result<void> NewestChanges::write(Stored& stored, std::string_view record) {
    stored.size = static_cast<std::uint32_t>(record.size());
    const std::uint64_t room = room_for_record(record.size());
    if (std::vector<std::uint64_t>& places = free_[room]; places.empty()) {
        stored.offset = std::exchange(file_size_, file_size_ + room);
    } else {
        stored.offset = places.back();
        places.pop_back();
    }
    const ssize_t written =
        ::pwrite(file_.get(), record.data(), record.size(), static_cast<off_t>(stored.offset));
    if (written == std::ssize(record)) return {};
    return failed("write", written < 0 ? errno : ENOSPC, path_);
}

Result<void> NewestChanges::read(
    const std::function<void(const RecordKey&, std::string_view)>& see) const {
    std::string record;
    for (const Stored& stored : in_order_) {
        record.resize(stored.size);
        const ssize_t got =
            ::pread(file_.get(), record.data(), record.size(), static_cast<off_t>(stored.offset));
        if (got != std::ssize(record)) return failed("read", got < 0 ? errno : EIO, path_);
        see(stored.key, record);
    }
    for (const etcd::Change& change : recent_)
        see(key_of(change), change.record);
    return {};
}

}  // namespace quorate::revisions
