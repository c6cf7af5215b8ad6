#include "core/facts/growth.hpp"

#include <algorithm>
#include <utility>

namespace quorate {
namespace {

MemberStatus without_growth(MemberStatus status) {
    status.term = {};
    status.index = {};
    status.applied = {};
    status.revision = {};
    status.db_size = {};
    status.db_size_in_use = {};
    status.storage.reset();
    return status;
}

}  // namespace

bool is_news(const MemberStatus& posted, const MemberStatus& status, Bytes quota) {
    if (without_growth(posted) != without_growth(status)) return true;
    if (!status.storage) return false;
    // Under this alarm only deletions raise the revision, and a repair may be waiting for them.
    if (status.alarm_nospace && status.revision != posted.revision) return true;
    const auto are_apart = [&](Bytes one, Bytes other) {
        return std::max(one, other).value - std::min(one, other).value > quota.value / 64;
    };
    return !posted.storage || posted.storage->compacted != status.storage->compacted ||
           are_apart(posted.db_size_in_use, status.db_size_in_use) ||
           are_apart(posted.storage->live.value_or(Bytes{}),
                     status.storage->live.value_or(Bytes{}));
}

// If a comparison finds the same doubt again, the agent reports it at once. Another agent may have
// ended the first doubt in between, and an agent that knows of that takes silence for agreement
// (S14).
std::optional<ContentFound> without_growth(std::optional<ContentFound> found) {
    if (!found) return found;
    if (found->doubted.empty()) found->at = {};
    found->age = {};
    return found;
}

PeerReport without_growth(PeerReport report) {
    report.sequence = 0;
    report.record = {};
    report.first_served = {};
    report.self.position = {};
    for (auto& [ordinal, remembered] : report.others)
        remembered.position = {};
    report.content = without_growth(std::move(report.content));
    return report;
}

}  // namespace quorate
