// Announces the end of each problem whose beginning the Announcer has reported. Pure.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "adapters/ports/notices.hpp"
#include "core/findings.hpp"

namespace quorate::agent {

// A replica's trouble often changes its wording and its topic while it lasts, so a problem has
// ended only when no finding of its kind is left for its replica.
class ProblemEnds {
  public:
    // Call it as often as Announcer::news, with the same findings.
    std::vector<Notice> news(const std::vector<Finding>& findings, Instant now);

  private:
    struct Lasting {
        Instant first_seen;
        Instant last_seen;
        std::string headline = {};  // empty: it has not lasted long enough to be announced
    };
    std::map<std::pair<Ordinal, Topic>, Lasting> lasting_;
};

}  // namespace quorate::agent
