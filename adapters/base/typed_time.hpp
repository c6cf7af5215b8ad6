// Points in time as people type them. A time of day must have its zone, because the machine that
// reads the time may be in another zone than the person.
#pragma once

#include <string>

#include "adapters/base/warn.hpp"
#include "core/base/instant.hpp"

namespace quorate {

// "2027-01-05T10:00Z", "2027-01-05 11:00:00 +0100", "Tue 2027-01-05 10:00:00 UTC".
Result<Instant> parse_time(const std::string& text);

// Also a duration before `now`, as in "10m" or "2 days ago", and a date. A date stands for its
// beginning in UTC, and `note` gets a line that says so.
Result<Instant> parse_past_time(const std::string& text, Instant now, const Warn& note);

}  // namespace quorate
