#include "adapters/agent/problem_ends.hpp"

#include <algorithm>

#include "adapters/status/findings.hpp"

namespace quorate::agent {

std::vector<Notice> ProblemEnds::news(const std::vector<Finding>& findings, Instant now) {
    for (const Finding& one : findings) {
        if (one.topic == Topic::work) continue;
        // All later topics mean that something does not serve.
        const Topic kind = std::min(one.topic, Topic::member);
        const std::pair key(one.replica.value_or(no_replica), kind);
        Lasting& lasting = lasting_.try_emplace(key, now, now).first->second;
        lasting.last_seen = now;
        if (now >= lasting.first_seen + Announcer::patience) lasting.headline = headline_of(one);
    }
    // Without a quorum, the agent reports only that, although the other problems may last.
    const bool has_outage = std::ranges::any_of(findings, [](const Finding& one) {
        return one.topic == Topic::outage || one.topic == Topic::quorum;
    });
    std::vector<Notice> notices;
    for (auto it = lasting_.begin(); it != lasting_.end();) {
        Lasting& lasting = it->second;
        if (has_outage && !lasting.headline.empty()) lasting.last_seen = now;
        const bool is_brief = lasting.headline.empty() && lasting.last_seen != now;
        // A problem that comes and goes gets no line each time.
        const bool has_ended = now >= lasting.last_seen + Announcer::patience;
        if (has_ended && !is_brief)
            notices.push_back({Notice::Kind::normal, Notice::About::cluster, "ProblemEnded",
                               "this agent no longer sees: " + lasting.headline});
        it = is_brief || has_ended ? lasting_.erase(it) : std::next(it);
    }
    return notices;
}

}  // namespace quorate::agent
