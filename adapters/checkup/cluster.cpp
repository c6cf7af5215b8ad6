#include "adapters/checkup/cluster.hpp"

#include <algorithm>

#include "adapters/base/word_for.hpp"
#include "adapters/status/sites.hpp"
#include "adapters/status/tiebreak.hpp"
#include "core/rules/slow_disks.hpp"

namespace quorate::checkup {
namespace {

using agent::ClusterStatus;
using agent::MemberReport;

constexpr Span forecast_notice = hours(24) * 30;
constexpr std::uint64_t live_data_full_from_percent = 80;  // compaction keeps the size below that

std::string command(const ClusterStatus& status, const char* verb) {
    return command_line(status.prompt, agent::verb_action({verb}));
}

const char* check_of(Topic topic) {
    if (topic == Topic::backup) return "backup";
    if (topic == Topic::loss) return "loss";
    if (topic == Topic::outage || topic == Topic::quorum) return "no-quorum";
    return topic == Topic::parked ? "parked" : "replica";
}

void judge_room(const ClusterStatus& status, const MemberReport& member, Checkup& result) {
    const agent::AgentReport& agent = *member.agent;
    const std::string shrink =
        "delete keys (" + command(status, "usage") + " shows what grows), or ";
    // The members hold the same data, so each kind of finding is given once.
    const auto is_new = [&](const std::string& check) {
        return std::ranges::count(result.findings, check, &Finding::check) == 0;
    };
    if (is_new("space") && agent.quota != Bytes{} &&
        member.db_size_in_use.value >= agent.quota.value / 100 * live_data_full_from_percent)
        result.findings.push_back({"space",
                                   member.name + " uses " + mebibytes(member.db_size_in_use.value) +
                                       " of its quota of " + mebibytes(agent.quota.value),
                                   shrink + "raise the quota"});
    if (agent.compacted_by == Compactor::none && agent.quota != Bytes{})
        result.unchecked.push_back({"history", "Quorate does not compact " + member.name,
                                    "see that a client does, or set compaction=on"});
    if (!agent.forecast || agent.forecast->full_in >= forecast_notice ||
        !(agent.forecast->is_disk || is_new("forecast")))
        return;
    const SpaceForecast& forecast = *agent.forecast;
    result.findings.push_back(
        {"forecast",
         member.name + " grows by " + mebibytes(forecast.per_day.value) + " a day, and " +
             (forecast.is_disk ? "fills its disk" : "reaches its quota") + " within " +
             (forecast.full_in < hours(1)
                  ? "an hour"
                  : std::to_string(forecast.full_in.us / hours(1).us + 1) + " hours"),
         shrink + (forecast.is_disk ? "enlarge the disk" : "raise the quota")});
}

void judge_replica(const ClusterStatus& status, const MemberReport& member, Checkup& result) {
    if (!member.agent) {
        result.unchecked.push_back({"member", "the agent of " + member.name + " does not answer",
                                    "see " + command(status, "status")});
        return;
    }
    judge_room(status, member, result);
    const agent::AgentReport& agent = *member.agent;
    if (agent.certificate)
        result.findings.push_back({"certificate", member.name + ": " + agent.certificate->advice,
                                   agent.certificate->action
                                       ? command_line(status.prompt, *agent.certificate->action)
                                       : "see " + command(status, "status")});
    if (!agent.sync_time)
        result.unchecked.push_back(
            {"sync", member.name + " has not measured its disk yet", "check again in two minutes"});
    else if (*agent.sync_time >= sync_is_slow_from)
        result.findings.push_back({"sync",
                                   "half of the syncs of " + member.name + " take " +
                                       std::to_string(agent.sync_time->us / 1000) + " ms or more",
                                   "give etcd a faster disk of its own"});
}

// False: the voters are not known to be in several sites.
bool judge_sites(const ClusterStatus& status, Checkup& result) {
    const std::vector<agent::SiteReport> sites = agent::sites_of(status);
    if (const std::string unplaced = agent::voters_without_site(status); !unplaced.empty()) {
        if (!sites.empty())
            result.unchecked.push_back({"site", "no site is known of " + unplaced,
                                        "give each replica a site; see docs/sites.md"});
        return false;
    }
    if (sites.size() < 2) return false;
    const auto& worst = *std::ranges::max_element(sites, {}, &agent::SiteReport::if_lost);
    const bool has_tiebreak = !agent::render_tiebreak(status).empty();
    if (worst.if_lost == SiteLoss::nothing || (worst.if_lost == SiteLoss::stop && has_tiebreak))
        return true;
    std::string step = "spread the voters over three sites, so that none has half of them";
    if (worst.if_lost == SiteLoss::writes)
        step = "to lose no write, give two sites equally many voters. To go on unattended, " + step;
    else if (status.prompt.statefulset.empty() && sites.size() == 2)
        step += ", or set a tie-breaker: " + command(status, "set") + " tiebreak=s3://BUCKET";
    result.findings.push_back(
        {"site", "if " + worst.name + " is lost, " + agent::consequence_of(worst.if_lost), step});
    return true;
}

std::string about(std::optional<Ordinal> replica, const ClusterStatus& status) {
    const auto member = std::ranges::find(status.members, replica, &MemberReport::ordinal);
    return member == status.members.end() ? "" : member->name + ": ";
}

// A cause without a next step is among the problems, and so is a replica that is not ready.
void judge_claims_of(const ClusterStatus& status, Checkup& result) {
    for (const ClaimVerdict& verdict : status.claims)
        for (const CheckResult& cause : verdict.causes) {
            const std::string step = spell(status.prompt, cause.next_step);
            const auto member =
                std::ranges::find(status.members, cause.replica, &MemberReport::ordinal);
            const std::string what = about(cause.replica, status) + cause.what;
            if (cause.truth == Truth::unknown)
                result.unchecked.push_back({word_for(verdict.claim), what,
                                            step.empty() ? "check again in a minute" : step});
            else if (!step.empty() && (member == status.members.end() || member->ready))
                result.findings.push_back({word_for(verdict.claim), what, step});
        }
}

}  // namespace

Checkup judge(const ClusterStatus& status) {
    Checkup result;
    for (const quorate::Finding& problem : status.problems) {
        if (problem.topic == Topic::risk || (problem.topic == Topic::work && !problem.frees_space))
            continue;
        const std::string step = spell(status.prompt, problem.next_step);
        result.findings.push_back({problem.frees_space ? "alarm" : check_of(problem.topic),
                                   about(problem.replica, status) + problem.what,
                                   step.empty() ? "watch " + command(status, "status") : step});
    }
    for (const MemberReport& member : status.members)
        judge_replica(status, member, result);
    judge_claims_of(status, result);
    // Equal halves need an even number.
    const bool has_halves =
        judge_sites(status, result) && agent::why_no_equal_halves(status).empty();
    if (!has_halves && agent::render_tiebreak(status).empty())
        judge_voters(agent::desired_of(status).size(), result);
    if (is_off(status.backup))
        result.findings.push_back({"backup",
                                   best_of(status.backup.local)
                                       ? "there is no backup that survives the loss of all replicas"
                                       : "there is no backup",
                                   status.backup_step});
    return result;
}

}  // namespace quorate::checkup
