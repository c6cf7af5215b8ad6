#include "adapters/status/health_conditions.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <sstream>
#include <utility>

#include "adapters/base/word_for.hpp"
#include "adapters/status/claims.hpp"
#include "adapters/status/findings.hpp"

namespace quorate::agent {
namespace {

// A finding may quote another program.
constexpr std::size_t problem_bytes_max = 2'048;
constexpr std::size_t summary_word_bytes_max = 40;

// In the order of Topic.
constexpr std::array topic_reasons{"Work",     "Backup", "Risk",    "Loss",   "Member", "Agent",
                                   "Unusable", "Outage", "Replica", "Quorum", "Parked"};
static_assert(topic_reasons.size() == static_cast<std::size_t>(Topic::parked) + 1);

Condition problem_about(Topic topic, const std::string& line) {
    return {problem_condition_type, Condition::Status::yes,
            topic_reasons.at(static_cast<std::size_t>(topic)), line.substr(0, problem_bytes_max)};
}

Condition unproven(const char* reason, const std::string& line) {
    return {problem_condition_type, Condition::Status::unknown, reason,
            line.substr(0, problem_bytes_max)};
}

// Empty: the desired replicas, and no others, are voters that serve, and nothing is being changed.
std::string why_not_steady(const AgentStatus& own) {
    const ClusterView& view = own.view;
    if (view.phase != Phase::steady && view.phase != Phase::following)
        return "the phase is " + word_for(view.phase);
    if (!own.self.ready) return named({own.self.ordinal}) + " is not ready";
    if (!own.self.agent->stop_waits_for.empty()) return named({own.self.ordinal}) + " is to stop";
    if (!view.desired) return "the number of desired replicas is not known";
    const auto serving = std::ranges::count_if(
        view.members, [](const MemberReport& one) { return one.role == Role::voter && one.ready; });
    if (serving != *view.desired)
        return std::to_string(serving) + " voters serve, and " + std::to_string(*view.desired) +
               " are desired";
    if (view.voters != *view.desired || view.learners > 0 || view.repair != ChangePhase::idle)
        return "the members are being changed";
    return "";
}

}  // namespace

Condition unjudged_problem_condition() { return unproven("NotSteady", "the agent is starting"); }

Condition problem_condition(const AgentStatus& own, const std::vector<Finding>& findings,
                            const Prompt& prompt) {
    // `status` ends with the step to take first.
    const Finding* first = nullptr;
    for (const Finding& one : findings)
        if (first == nullptr || one.topic >= first->topic) first = &one;
    if (first != nullptr) return problem_about(first->topic, one_line_of(*first, prompt));
    if (const std::string why = why_not_steady(own); !why.empty())
        return unproven("NotSteady", why);
    for (const ClaimVerdict& verdict : claims_seen_by(own))
        if (!verdict.causes.empty())
            return unproven("NoEvidence",
                            std::string("cannot promise that ") + words_of(verdict.claim) + ": " +
                                named({own.self.ordinal}) + ": " + verdict.causes.front().what);
    return {problem_condition_type, Condition::Status::no, "Healthy",
            "the cluster is steady, and the checks of this replica have passed"};
}

std::optional<Topic> topic_in(const Condition& problem) {
    const auto found = std::ranges::find(topic_reasons, problem.reason);
    if (found == topic_reasons.end()) return std::nullopt;
    return static_cast<Topic>(found - topic_reasons.begin());
}

ReplicaSummary summary_of(const AgentStatus& own, const std::string& release) {
    ReplicaSummary summary{own.self.etcd_version, release.substr(0, release.find(' '))};
    const std::uint64_t quota = own.self.agent->quota.value;
    if (quota >= 10 && own.self.db_size != Bytes{})
        summary.space_percent = static_cast<std::uint32_t>(
            std::min<std::uint64_t>(own.self.db_size.value / (quota / 10), 10) * 10);
    const auto claims = claims_seen_by(own);
    const Truth restorable =
        std::ranges::find(claims, HealthClaim::restorable, &ClaimVerdict::claim)->truth;
    const Truth second =
        std::ranges::find(claims, HealthClaim::second_store, &ClaimVerdict::claim)->truth;
    if (!problems_of(own.backup).empty() || restorable == Truth::fails || second == Truth::fails)
        summary.backup = BackupState::failing;
    else if (is_off(own.backup))
        summary.backup = BackupState::off;
    else if (restorable == Truth::holds && second != Truth::unknown && own.self.ready)
        summary.backup = BackupState::ok;
    return summary;
}

Condition summary_condition(const ReplicaSummary& summary) {
    const std::string space =
        summary.space_percent ? " space=" + std::to_string(*summary.space_percent) + "%" : "";
    return {summary_condition_type, Condition::Status::yes, "Reported",
            "etcd=" + summary.etcd + " quorate=" + summary.quorate + space +
                " backup=" + word_for(summary.backup)};
}

ReplicaSummary summary_in(const Condition& condition) {
    ReplicaSummary summary;
    std::istringstream words(condition.message.substr(0, problem_bytes_max));
    for (std::string word; words >> word;) {
        const std::size_t sign = word.find('=');
        if (sign == word.npos || word.size() > summary_word_bytes_max) continue;
        const std::string key = word.substr(0, sign), value = word.substr(sign + 1);
        if (key == "etcd") summary.etcd = value;
        if (key == "quorate") summary.quorate = value;
        if (std::uint32_t percent = 0;
            key == "space" &&
            std::from_chars(value.data(), value.data() + value.size(), percent).ec == std::errc())
            summary.space_percent = percent;
        for (const BackupState state : {BackupState::off, BackupState::ok, BackupState::failing})
            if (key == "backup" && value == word_for(state)) summary.backup = state;
    }
    return summary;
}

void SlowMessage::update(Condition next, Instant now) {
    const bool is_alike = next.status == condition_.status && next.reason == condition_.reason;
    // The words of an unknown one follow the phase, and have no such number.
    const bool waits =
        is_alike && next.status == Condition::Status::yes && now < changed_at_ + period;
    if (waits || next == condition_) return;
    condition_ = std::move(next);
    changed_at_ = now;
}

}  // namespace quorate::agent
