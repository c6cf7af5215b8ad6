#include "adapters/clock/clock.hpp"

#include <algorithm>
#include <ctime>

namespace quorate::clock {
namespace {

Instant instant_of(timespec time) {
    return Instant{static_cast<std::int64_t>(time.tv_sec) * 1'000'000 + time.tv_nsec / 1'000};
}

}  // namespace

// No library that is linked in calls timespec_get, so a test can shift this clock alone.
Instant wall() {
    timespec time{};
    std::timespec_get(&time, TIME_UTC);
    return instant_of(time);
}

Instant since_boot() {
    timespec time{};
    clock_gettime(CLOCK_BOOTTIME, &time);
    return instant_of(time);
}

EventClock::EventClock(Instant last_event)
    : origin_(std::max(wall(), last_event)), steady_origin_(since_boot()) {}

Instant EventClock::now() { return origin_ + (since_boot() - steady_origin_); }

JumpWatch::JumpWatch() : offset_(wall() - since_boot()) {}

Span JumpWatch::jumped() {
    const Span now = wall() - since_boot();
    const Span jump{now.us - offset_.us};
    offset_ = now;
    return jump;
}

}  // namespace quorate::clock
