#include "adapters/agent/db_reader.hpp"

#include <algorithm>
#include <functional>
#include <system_error>

#include "adapters/clock/clock.hpp"

namespace quorate::agent {
namespace {

// An agent that waits for a hash asks many times a second.
constexpr Span hash_is_dropped_after = seconds(10);
// Bytes of the file for each second until the next measurement. That is about a thousandth of what
// one core reads.
constexpr std::uint64_t measuring_rate = 2 << 20;
constexpr std::uint64_t measuring_pause_max_s = 3600;

// False: the limit of processes is reached.
bool start(std::jthread& thread, std::function<void(const std::stop_token&)> work) try {
    thread = std::jthread(std::move(work));
    return true;
} catch (const std::system_error&) {
    return false;
}

}  // namespace

void DbReader::follow(const MemberStatus& own) {
    const std::lock_guard lock(mutex_);
    const Instant now = clock::since_boot();
    for (Hashing& one : hashings_)
        if (now >= one.asked_at + hash_is_dropped_after) one.thread.request_stop();
    // A thread that hangs on the disk is not joined, or the agent would hang with it.
    hashings_.remove_if([](const Hashing& one) {
        return one.progress && one.thread.get_stop_token().stop_requested();
    });
    if (own.answers && std::exchange(member_, own.member_id) != own.member_id) live_.reset();
    if (!own.serves || !measures_at_ || now < *measures_at_) return;
    if (live_ && live_->revision == own.revision) return;
    const Span for_size = seconds(static_cast<std::int64_t>(
        std::min<std::uint64_t>(own.db_size.value / measuring_rate, measuring_pause_max_s)));
    const Span pause = std::max(period_, for_size);
    if (start(measuring_, [this, pause](const std::stop_token& stop) { measure(pause, stop); }))
        measures_at_.reset();
}

void DbReader::measure(Span pause, const std::stop_token& stop) {
    const auto measured = revisions::measure_running_db(data_, stop);
    const std::lock_guard lock(mutex_);
    live_ = measured ? std::optional(*measured) : std::nullopt;
    measures_at_ = clock::since_boot() + pause;
}

std::optional<Bytes> DbReader::live_size() const {
    const std::lock_guard lock(mutex_);
    return live_ ? std::optional(live_->size) : std::nullopt;
}

peer::HashProgress DbReader::hash(Ordinal asker, const peer::HashRequest& request) {
    const std::lock_guard lock(mutex_);
    const Instant now = clock::since_boot();
    bool earlier_goes_on = false;
    for (Hashing& one : hashings_) {
        if (one.asker != asker) continue;
        if (one.request == request) {
            one.asked_at = now;
            return one.progress;
        }
        one.thread.request_stop();
        earlier_goes_on |= !one.progress;
    }
    if (earlier_goes_on) return std::nullopt;
    if (request.member != member_) return ContentHash{};
    Hashing& next = hashings_.emplace_back(Hashing{asker, request, now});
    const bool has_begun = start(next.thread, [this, &next](const std::stop_token& stop) {
        const auto hash = revisions::hash_running_db(data_, next.request.revision, stop);
        const std::lock_guard ended(mutex_);
        next.progress = hash.value_or(ContentHash{});
    });
    if (!has_begun) hashings_.pop_back();
    return has_begun ? std::nullopt : peer::HashProgress(ContentHash{});
}

}  // namespace quorate::agent
