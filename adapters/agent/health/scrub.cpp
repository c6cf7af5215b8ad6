#include "adapters/agent/health/scrub.hpp"

#include <utility>

#include "adapters/clock/clock.hpp"
#include "adapters/disk/file.hpp"
#include "adapters/disk/separate_wal.hpp"
#include "adapters/disk/wal.hpp"
#include "adapters/revisions/running_db.hpp"
#include "core/rules/damage.hpp"

namespace quorate::agent {
namespace {

// etcd ends a write within this time, or its member no longer serves.
constexpr Span fault_is_confirmed_after = seconds(3);

// The last segment has its full size from the start, also while it is nearly empty.
std::uint64_t size_of_closed_segments(const std::filesystem::path& wal) {
    const auto segments = disk::wal_segments(wal).value_or(std::vector<std::string>());
    std::uint64_t size = 0;
    for (std::size_t i = 0; i + 1 < segments.size(); ++i)
        if (const auto file = disk::File::open(wal / segments[i])) size += file->size();
    return size;
}

}  // namespace

// The start of a new etcd has just read all of its files.
void Scrub::tick(pid_t etcd, const MemberStatus& own) {
    const Instant now = clock::since_boot();
    if (std::exchange(etcd_, etcd) != etcd) {
        last_fault_.clear();
        damage_.clear();
        next_at_ = now + scrub_period(config_.policy, {});
    }
    if (etcd == 0 || !own.serves || now < next_at_ || std::exchange(is_under_way_, true)) return;
    tasks_.run([this, etcd, db = own.db_size, stop = stop_.get_token()] {
        const std::filesystem::path wal = disk::running_wal_of({config_.paths.volume});
        auto fault = revisions::scrub_running_member(config_.paths.volume / "etcd", wal, stop);
        const Bytes size{db.value + size_of_closed_segments(wal)};
        return std::function<void()>([this, etcd, size, fault = std::move(fault)] {
            is_under_way_ = false;
            if (etcd == etcd_) ended(fault, size);
        });
    });
}

// A scrub that could not read the files says nothing about them.
void Scrub::ended(const Result<std::string>& fault, Bytes size) {
    const bool is_new = fault && std::exchange(last_fault_, *fault) != *fault && !fault->empty();
    if (fault && !is_new) damage_ = *fault;
    next_at_ = clock::since_boot() +
               (is_new ? fault_is_confirmed_after : scrub_period(config_.policy, size));
}

}  // namespace quorate::agent
