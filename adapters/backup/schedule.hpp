// When a backup begins with a new snapshot.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "adapters/base/result.hpp"
#include "core/base/ids.hpp"
#include "core/base/instant.hpp"

namespace quorate::backup {

// So long after the last snapshot, or at every minute that the fields of cron name. Each field has
// a bit for each of its numbers.
struct Schedule {
    Span every;  // 0: by the fields
    std::uint64_t minutes = 0;
    std::uint64_t hours = 0;
    std::uint64_t days = 0;  // of the month
    std::uint64_t months = 0;
    std::uint64_t weekdays = 0;  // from Sunday, which is 0
    bool is_either_day = false;  // a day of the month or a weekday is enough; else it must be both
    std::string zone = "UTC0";   // for the environment variable TZ
};

// Parses "6h", "@daily", "0 3 * * *" and "CRON_TZ=Europe/Berlin 0 3 * * *", as a CronJob of
// Kubernetes does. Refused: the message names the field.
Result<Schedule> parse_schedule(std::string_view text);

// From now on this process has the schedule's time zone. To be called before it has threads.
void use_zone(const Schedule& schedule);

// The first time after this one, both since the Unix epoch.
Instant next_time(const Schedule& schedule, Instant after);

// How much later this cluster begins, up to five minutes: many with the same fields do not load
// their store at once.
Span delay_of(const Schedule& schedule, const Lineage& cluster);

}  // namespace quorate::backup
