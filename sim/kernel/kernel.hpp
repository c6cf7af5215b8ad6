// Time, order, randomness and digest of one simulated life. Everything that happens goes through
// here, so equal digests mean equal lives.
#pragma once

#include <cstdint>

#include "core/base/instant.hpp"
#include "core/base/mix.hpp"
#include "sim/kernel/queue.hpp"
#include "sim/kernel/streams.hpp"

namespace quorate::sim {

struct Kernel {
    explicit Kernel(std::uint64_t seed) : streams(seed), digest(scramble(seed)) {}

    void schedule(Span after, Happening happening) {
        happening.at = now + after;
        happening.since = now;
        queue.push(happening);
    }

    // Reserves a turn for something that the caller keeps instead of the queue. `schedule_booked`
    // puts it into the queue later, at the place that it would have had there from the beginning.
    Turn book(Span after) { return {now + after, now, queue.number()}; }
    void schedule_booked(const Turn& booked, Happening happening) {
        happening.at = booked.at;
        happening.since = booked.since;
        happening.seq = booked.seq;
        queue.push_numbered(happening);
    }

    Happening next() {
        const Happening what = queue.pop();
        now = what.at;
        turn = {what.at, what.since, what.seq};
        return what;
    }
    // Moves the time to `until`, when nothing is due before.
    void rest(Instant until) {
        now = until;
        turn = {until, until, UINT64_MAX};
    }

    void note(std::uint64_t value) { digest = mix(digest, value); }
    // Notes what an agent observed or decided, or a member applied, with its time.
    void note_deed(std::uint64_t value) {
        note(value);
        deeds = mix(mix(deeds, static_cast<std::uint64_t>(now.us)), value);
    }

    // A life begins one second after zero, because the core uses the instant zero for "never".
    static constexpr Instant beginning{1'000'000};
    Instant now = beginning;
    Turn turn{now, {}, 0};  // the turn that runs now; everything before it has happened
    Queue queue;
    Streams streams;
    std::uint64_t digest;     // of all that happened
    std::uint64_t deeds = 0;  // of `note_deed`; equal with and without leaps (sim/world/beats.cpp)
    std::uint64_t events = 0;
};

}  // namespace quorate::sim
