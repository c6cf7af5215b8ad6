#include "tools/quorate/salvage_plan.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "adapters/base/sha256.hpp"
#include "adapters/status/findings.hpp"
#include "core/rules/readiness.hpp"
#include "tools/cli/failure.hpp"
#include "tools/quorate/print/render.hpp"

namespace quorate::cli {
namespace {

using Json = nlohmann::json;

constexpr std::size_t salvage_token_size = 16;

bool may_hold_data(const ClusterRecord& record, Ordinal replica) {
    const ReplicaEntry* entry = record.replicas.find(replica);
    return entry != nullptr && is_member(record, replica, *entry);
}

// Its step may bring a replica back as it is. A damaged volume only waits for the others, or for
// this plan.
bool can_be_mended(const Finding& problem) {
    if (problem.topic == Topic::unusable) return problem.next_step.advice != quorum_is_needed_step;
    if (problem.next_step.is(ActionKind::plan_recovery) ||
        problem.next_step.is(ActionKind::plan_salvage))
        return false;
    return problem.topic == Topic::agent || problem.topic == Topic::replica ||
           problem.topic == Topic::parked;
}

// One for each replica: the step of its last problem is the one to take first.
std::vector<SalvageObstacle> obstacles_of(const ClusterRecord& record,
                                          const std::vector<SurveyedReplica>& replicas,
                                          const agent::ClusterStatus& status) {
    std::map<Ordinal, SalvageObstacle> found;
    for (const auto& [replica, entry] : record.replicas)
        found[replica] = {named({replica}),
                          "its volume is not available, so its content is unknown",
                          "start the replica"};
    std::set<Ordinal> unread;
    for (const auto& [replica, survey] : replicas) {
        found.erase(replica);
        if (survey) continue;
        unread.insert(replica);
        found[replica] = {named({replica}), "its volume was not read, so its content is unknown: " +
                                                text_of(survey.error())};
    }
    for (const Finding& problem : status.problems) {
        if (!problem.replica || !can_be_mended(problem)) continue;
        SalvageObstacle& one = found[*problem.replica];
        if (!unread.contains(*problem.replica)) one.cause = problem.what;
        one.subject = named({*problem.replica});
        one.next_step = spell(status.prompt, problem.next_step);
    }
    std::vector<SalvageObstacle> obstacles;
    for (const auto& [replica, one] : found)
        if (may_hold_data(record, replica)) obstacles.push_back(one);
    return obstacles;
}

std::string counted(std::uint64_t count, const char* one, const char* many) {
    return std::to_string(count) + " " + (count == 1 ? one : many);
}

std::string lacks_of(const RankedSource& one) {
    if (one.missing_entries > 0)
        return "up to " + counted(one.missing_entries, "log entry", "log entries");
    if (one.revisions_behind > 0)
        return counted(static_cast<std::uint64_t>(one.revisions_behind), "revision", "revisions");
    return one.source.position ? "nothing known" : "unknown";
}

// Never "nothing": after a power cut a log may have lost its end without a trace.
std::vector<std::string> losses_of(const SalvagePlan& plan, const RankedSource& chosen) {
    const std::string after =
        "writes after revision " + std::to_string(chosen.source.revision.value);
    std::vector<std::string> losses;
    if (chosen.missing_entries > 0)
        losses.push_back(after + ": the cluster's log went on for up to " +
                         counted(chosen.missing_entries, "entry", "entries"));
    else if (chosen.source.position)
        losses.push_back(after + ", if there were any; nothing that could be read goes further");
    else
        losses.push_back(after + " that had not reached the backup");
    if (chosen.revisions_behind > 0)
        losses.push_back(
            counted(static_cast<std::uint64_t>(chosen.revisions_behind), "revision", "revisions") +
            " that " + plan.ranking.front().source.name + " has");
    for (const Loss& loss : plan.details.at(chosen.source.name).losses)
        losses.push_back(loss.text);
    return losses;
}

std::string render_sources(const SalvagePlan& plan) {
    if (plan.ranking.empty()) return "nothing of this cluster could be read\n";
    std::vector<std::vector<std::string>> rows{
        {"SOURCE", "REVISION", "KEYS", "LOG INDEX", "LACKS"}};
    for (const RankedSource& one : plan.ranking) {
        const SalvageSource& source = one.source;
        rows.push_back({source.name, std::to_string(source.revision.value),
                        std::to_string(plan.details.at(source.name).keys),
                        source.position ? std::to_string(source.position->index.value) : "-",
                        lacks_of(one)});
    }
    std::string text = "what can be read, best first:\n" + render_table(rows);
    if (const auto backup = plan.details.find(backup_source_name); backup != plan.details.end())
        text += "backup: " + backup->second.name + "\n";
    return text;
}

}  // namespace

SalvagePlan plan_salvage(const ClusterRecord& record, const std::vector<SurveyedReplica>& replicas,
                         const std::optional<Result<SurveyedBackup>>& backup,
                         const agent::ClusterStatus& status) {
    SalvagePlan plan{
        record.lineage, record.epoch, {}, {}, obstacles_of(record, replicas, status), {}};
    std::vector<SalvageSource> sources;
    std::vector<LogPosition> reached;
    for (const auto& [replica, survey] : replicas) {
        if (!survey) continue;
        const std::string prefix = "replica-" + std::to_string(replica.value) + "/";
        for (const std::string& line : survey->damage)
            plan.left_out.push_back(prefix + line);
        for (const std::string& line : survey->failures)
            plan.obstacles.push_back({named({replica}), "a source could not be made: " + line});
        for (const agent::FoundLog& log : survey->logs)
            if (is_of_this_epoch(log.origin, record))
                reached.insert(reached.end(), {log.last, LogPosition{Term{}, log.commit}});
        for (const agent::FoundSource& found : survey->sources) {
            const std::string name = prefix + found.source.name;
            if (!is_of_this_epoch(found.origin, record)) {
                plan.left_out.push_back(name + ": is not known to be of this cluster and epoch");
                continue;
            }
            sources.emplace_back(found.source).name = name;
            plan.details[name] = {replica, found.source.name, found.digest, found.keys,
                                  loss_of_v2_keys(found.v2_keys)};
        }
    }
    if (backup && *backup) {
        sources.push_back({backup_source_name, (*backup)->revision});
        plan.details[backup_source_name] = (*backup)->details;
    } else if (backup) {
        plan.obstacles.push_back({"the backup", "it was not read, so its content is unknown: " +
                                                    text_of(backup->error())});
    }
    plan.ranking = rank_sources(sources, std::move(reached), record);
    return plan;
}

std::string token_of(const SalvagePlan& plan, const RankedSource& chosen) {
    Sha256 hash;
    hash.add(plan.lineage.value + "\n" + std::to_string(plan.epoch.value) + "\n" +
             chosen.source.name + "\n");
    for (const auto& [name, details] : plan.details)
        hash.add(name + " " + details.digest + "\n");
    return hex_of(hash.finish()).substr(0, salvage_token_size);
}

bool is_salvage_token(const std::string& token) { return token.size() == salvage_token_size; }

std::string render(const SalvagePlan& plan, const RankedSource* chosen,
                   const SalvageCommands& commands) {
    std::string text;
    if (!plan.obstacles.empty()) {
        text += "Look at this first; it may save data that a salvage would lose:\n";
        for (const auto& [subject, cause, next_step] : plan.obstacles)
            text += "  " + subject + ": " + cause + "\n" +
                    (next_step.empty() ? "" : "    next step: " + next_step + "\n");
        text += "\n";
    }
    text += render_sources(plan);
    for (const std::string& line : plan.left_out)
        text += "left out: " + line + "\n";
    if (plan.ranking.empty() || (chosen == nullptr && plan.obstacles.empty())) return text;
    if (chosen == nullptr)
        return text + "\nOnly if that cannot be mended, choose a source yourself:\n  " +
               commands.plan + " --use " + plan.ranking.front().source.name + "\n";

    text += "\n" + chosen->source.name + " reaches revision " +
            std::to_string(chosen->source.revision.value) + ".\n";
    for (const std::string& loss : losses_of(plan, *chosen))
        text += "may be lost: " + loss + "\n";
    if (chosen->doubtful_entries > 0)
        text += "may be added: writes that were never acknowledged, in its last " +
                counted(chosen->doubtful_entries, "log entry", "log entries") + "\n";
    text +=
        "The data on the volumes is set aside unchanged. Revisions are raised, so clients must "
        "list again.\n\n";
    if (plan.ranking.size() > 1)
        text += "To choose another source: " + commands.plan + " --use SOURCE\n";
    return text + "To start the cluster again from " + chosen->source.name + ":\n  " +
           commands.apply + " --approve " + token_of(plan, *chosen) + "\n";
}

Json json_of(const SalvagePlan& plan, const RankedSource* chosen) {
    Json json = {{"sources", Json::array()},  {"obstacles", Json::array()},
                 {"left_out", plan.left_out}, {"chosen", nullptr},
                 {"may_lose", nullptr},       {"plan_id", nullptr}};
    for (const RankedSource& one : plan.ranking) {
        const SalvageSource& source = one.source;
        json["sources"].push_back(
            {{"name", source.name},
             {"revision", source.revision.value},
             {"keys", plan.details.at(source.name).keys},
             {"index", source.position ? Json(source.position->index.value) : Json()},
             {"missing_entries", source.position ? Json(one.missing_entries) : Json()},
             {"doubtful_entries", one.doubtful_entries},
             {"revisions_behind", one.revisions_behind}});
    }
    for (const auto& [subject, cause, next_step] : plan.obstacles)
        json["obstacles"].push_back(
            {{"subject", subject}, {"cause", cause}, {"next_step", next_step}});
    if (chosen != nullptr)
        json.update({{"chosen", chosen->source.name},
                     {"may_lose", true},
                     {"losses", losses_of(plan, *chosen)},
                     {"plan_id", token_of(plan, *chosen)}});
    return json;
}

}  // namespace quorate::cli
