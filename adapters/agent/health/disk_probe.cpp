#include "adapters/agent/health/disk_probe.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>

#include "adapters/base/files.hpp"
#include "adapters/clock/clock.hpp"

namespace quorate::agent {
namespace {

bool ends_within(const std::shared_future<int>& writing, Span span) {
    return writing.wait_for(std::chrono::microseconds(span.us)) == std::future_status::ready;
}

}  // namespace

int try_to_write(const std::filesystem::path& folder) {
    const FileDescriptor open(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (open.get() >= 0 && ::futimens(open.get(), nullptr) == 0 && ::fsync(open.get()) == 0)
        return 0;
    return errno == EIO || errno == EROFS || errno == ESTALE || errno == ENOTCONN ? errno : 0;
}

std::optional<Span> DiskProbe::stalled_for(const std::filesystem::path& folder) {
    std::unique_lock guard(mutex_);
    const Instant now = clock::since_boot();
    if (!writing_.valid() || ends_within(writing_, Span{})) {
        began_ = now;
        writing_ = std::async(std::launch::async, try_to_write, folder);
    }
    const std::shared_future<int> writing = writing_;
    const Instant began = began_;
    guard.unlock();  // requests that come together share the write instead of waiting in line
    if (ends_within(writing, began + patience - now)) return std::nullopt;
    return clock::since_boot() - began;
}

}  // namespace quorate::agent
