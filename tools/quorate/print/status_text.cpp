#include "tools/quorate/print/status_text.hpp"

#include <algorithm>
#include <map>

#include "adapters/base/utc_stamp.hpp"
#include "adapters/base/word_for.hpp"
#include "adapters/status/claims.hpp"
#include "adapters/status/repairs.hpp"
#include "adapters/status/second_store.hpp"
#include "adapters/status/sites.hpp"
#include "adapters/status/tiebreak.hpp"
#include "adapters/status/tolerance.hpp"
#include "core/explain.hpp"
#include "core/rules/etcd_versions.hpp"
#include "core/rules/quorum.hpp"
#include "core/rules/slow_disks.hpp"
#include "tools/cli/replica_names.hpp"
#include "tools/quorate/print/kubectl_words.hpp"
#include "tools/quorate/print/local_backup_text.hpp"
#include "tools/quorate/print/render.hpp"

namespace quorate::cli {
namespace {

// How much older than the writer's report a reading may be that a command has just renewed.
constexpr Span readers_lag_max = seconds(15);

using agent::MemberReport;
using agent::Phase;

std::string or_dash(const std::string& text) { return text.empty() ? "-" : text; }

std::string painted(const std::string& text, const char* code, Colour colour) {
    return colour == Colour::none ? text : std::string("\x1b[") + code + "m" + text + "\x1b[0m";
}

// Agents call a quorum lost only after a while, but clients notice it at once.
bool reaches_no_quorum(const agent::ClusterStatus& status) {
    return status.quorum_lost ||
           (status.phase == Phase::degraded && !status.members.empty() &&
            std::ranges::none_of(status.members, agent::serves_clients) &&
            std::ranges::count(status.problems, Topic::outage, &Finding::topic) > 0);
}

std::string verdict_painted(const agent::ClusterStatus& status, Colour colour) {
    const Phase phase = status.phase;
    if (is_healthy(status)) return painted("healthy", "32", colour);
    const bool is_grave =
        phase == Phase::parked || phase == Phase::quorum_lost || reaches_no_quorum(status);
    return painted(word_for(phase), is_grave ? "31" : "33", colour);
}

Truth truth_of(HealthClaim claim, const agent::ClusterStatus& status) {
    const ClaimVerdict* verdict = verdict_on(claim, status);
    return verdict == nullptr ? Truth::unknown : verdict->truth;
}

std::string service_summary(const agent::ClusterStatus& status) {
    const auto serving = static_cast<std::size_t>(std::ranges::count_if(
        status.members,
        [](const MemberReport& member) { return member.ready || member.serves_without_agent; }));
    const std::size_t replicas = std::max<std::size_t>(desired_of(status).size(), serving);
    const std::string count = std::to_string(serving) + " of " + std::to_string(replicas) +
                              (serving == 1 ? " serves" : " serve");
    if (agent::either_half_may_fail(status)) return count + ", either half may fail";
    const auto spare = agent::tolerance_of(status).nodes;
    if (!spare) return count;
    const Truth truth = truth_of(HealthClaim::one_may_fail, status);
    if (*spare == 0 || truth == Truth::fails) return count + ", none may fail";
    if (truth == Truth::unknown) return count + ", unknown whether one may fail";
    return count + ", " + (*spare == 1 ? "one" : std::to_string(*spare)) + " may fail";
}

std::string risk_summary(const agent::ClusterStatus& status) {
    std::string text;
    // A member that serves without its agent is why a cluster can be degraded while all serve.
    if (const auto alone =
            std::ranges::count_if(status.members, &MemberReport::serves_without_agent))
        text += "; " + std::to_string(alone) + (alone == 1 ? " has" : " have") + " no agent";
    if (std::ranges::count(status.problems, Topic::loss, &Finding::topic) > 0)
        text += "; it has lost acknowledged writes";
    if (truth_of(HealthClaim::starts_again, status) == Truth::fails) text += "; a restart may fail";
    if (truth_of(HealthClaim::heals, status) == Truth::fails) text += "; a repair may fail";
    return text;
}

std::string cause_text(const CheckResult& cause, const agent::Prompt& prompt) {
    const std::string step = spell(prompt, cause.next_step);
    return "  " + (cause.replica ? named({*cause.replica}) + ": " : "") + cause.what + "\n" +
           (step.empty() || cause.truth == Truth::fails ? "" : "    next step: " + step + "\n");
}

std::string backup_summary(const agent::ClusterStatus& status) {
    const agent::BackupReport& backup = status.backup;
    if (!backup.known) return "";
    const auto works = [](const agent::LocalCopy& copy) { return copy.is_on && !copy.has_failed; };
    if (is_off(backup))
        return std::ranges::any_of(backup.local, works) ? "; no remote backup" : "; no backup";
    if (!backup.running) return "; the backup is not running";
    const bool is_failing = backup.health == BackupHealth::failing;
    const auto& age = status.restorable_age;
    if (is_failing && !age) return "; the backup is failing";
    if (!backup.age || backup.progress.stored_until == Instant{}) return "; the backup is starting";
    const bool fails = truth_of(HealthClaim::restorable, status) == Truth::fails;
    if (!age)
        return fails ? "; the backup cannot be read back" : "; no replica has read the backup back";
    const auto is_in_backup = [](const quorate::Finding& one) {
        return one.topic == Topic::loss && !one.replica;
    };
    if (std::ranges::any_of(status.problems, is_in_backup)) return "";
    const bool is_refuted = !needs_attention(backup.health) && fails;
    return "; backed up " + kubectl::age_text(*age) + " ago" +
           (is_failing   ? ", but failing now"
            : is_refuted ? ", but not every replica can restore it"
                         : "");
}

// The second store is named only when the two differ in whether they work.
std::string summary_of_backups(const agent::ClusterStatus& status) {
    if (status.backup.second.empty()) return backup_summary(status);
    if (is_off(status.backup)) return backup_summary(agent::of_second_store(status));
    const Truth second = truth_of(HealthClaim::second_store, status);
    const bool first_fails = truth_of(HealthClaim::restorable, status) == Truth::fails;
    return backup_summary(status) + (second == Truth::fails ? "; the second backup has a problem"
                                     : second == Truth::holds && first_fails
                                         ? "; the second backup works"
                                         : "");
}

std::string control_plane_cell(const agent::ControlPlaneReport& report) {
    const std::string state = report.running ? "runs" : "down";
    if (report.exits == 0) return state;
    return state + ", " + std::to_string(report.exits) + (report.exits == 1 ? " exit" : " exits");
}

bool is_among_problems(const agent::AgentReport& agent, const std::string& trouble) {
    return std::ranges::any_of(agent.problems, [&](const Finding& one) {
        return one.what.starts_with(trouble) || trouble.ends_with(one.what);
    });
}

// Groups the problems that several replicas share. A group takes the place of its last problem,
// because the output ends with the step to take first.
std::vector<std::vector<Finding>> by_cause(const std::vector<Finding>& problems) {
    std::vector<std::vector<Finding>> groups;
    for (const Finding& problem : problems) {
        const auto same = std::ranges::find_if(groups, [&](const std::vector<Finding>& group) {
            const Finding& first = group.front();
            return problem.replica && first.replica && first.what == problem.what &&
                   first.doing == problem.doing;
        });
        if (same == groups.end())
            groups.emplace_back();
        else
            std::rotate(same, same + 1, groups.end());
        groups.back().push_back(problem);
    }
    return groups;
}

// Gives the earliest time that is known.
std::string shared_headline(const std::vector<Finding>& alike) {
    Finding first = alike.front();
    if (!first.replica) return agent::headline_of(first);
    std::vector<Ordinal> replicas;
    for (const Finding& one : alike) {
        replicas.push_back(*one.replica);
        if (one.since != Instant{} && (first.since == Instant{} || one.since < first.since))
            first.since = one.since;
    }
    return agent::headline_of(first, named(replicas));
}

std::string shared_next_steps(const std::vector<Finding>& alike, const agent::Prompt& prompt) {
    const std::string first = spell(prompt, alike.front().next_step);
    const auto is_same = [&](const Finding& one) { return spell(prompt, one.next_step) == first; };
    if (std::ranges::all_of(alike, is_same))
        return first.empty() ? "" : "  next step: " + first + "\n";
    std::string text;
    for (const Finding& one : alike)
        if (const std::string step = spell(prompt, one.next_step); !step.empty())
            text += "  next step for " + named({*one.replica}) + ": " + step + "\n";
    return text;
}

std::string backup_progress(const agent::ClusterStatus& status) {
    const agent::BackupReport& backup = status.backup;
    if (!backup.running) return "not running; only the leader's agent runs the backup";
    const agent::BackupProgress& progress = backup.progress;
    const auto time = [](const char* before, Instant at) {
        return at == Instant{} ? "" : before + utc_text(at);
    };
    if (progress.stored_until == Instant{})
        return "has started, and has added nothing yet to what is stored";
    const std::string age = " (" + kubectl::age_text(backup.age.value_or(Span{})) + " ago)";
    const std::string drill = time(", passed a restore drill at ", progress.drilled_at);
    if (!backup.continuous)
        return time("newest snapshot from ", progress.stored_until) + age +
               time(", next at ", progress.next_snapshot) + drill;
    // The writer knows only what it has sent.
    const auto& read = status.restorable_age;
    if (!read || *read > backup.age.value_or(Span{}) + readers_lag_max)
        return time("was written up to ", progress.stored_until) + age +
               ", but has not been read back that far" + drill;
    const std::string proven = time(", verified up to ", progress.proven_until);
    return time("has every change up to ", progress.stored_until) + age +
           (proven.empty() ? ", not compared with a member yet" : proven) + drill;
}

std::string store_lines(const agent::ClusterStatus& status, const std::string& name) {
    const agent::BackupReport& backup = status.backup;
    const agent::BackupProgress& progress = backup.progress;
    const auto is = [&](BackupHealth health) { return backup.running && backup.health == health; };
    std::string text = name + " to " + backup.store + ": " + backup_progress(status);
    text += backup.encrypted ? "; encrypted" : "; not encrypted";
    if (progress.waiting > Bytes{})
        text += "; " + render_size(progress.waiting.value) + " of changes are queued";
    // A trouble that has lasted is among the problems.
    if (const std::string trouble = progress.trouble.empty() ? progress.catches_up_with
                                                             : progress.trouble + "; trying again";
        !trouble.empty())
        text += is(BackupHealth::failing) ? "; failing" : "; " + trouble;
    if (is(BackupHealth::behind)) text += "; behind";
    if (!progress.warning.empty()) text += "\n" + name + ": " + progress.warning;
    for (const agent::LeftQueue& queue : backup.queues)
        text += "\n  " + with_names(named({queue.replica})) + " still has " +
                render_size(queue.size.value) + " of changes to send";
    return text + "\n";
}

// `has_own_names`: people have chosen the names, so these do not show the ordinals.
std::string member_table(const MemberReports& members, bool has_own_names, Detail detail) {
    std::vector<std::vector<std::string>> rows = {
        {"NAME", "MEMBER", "ROLE", "PHASE", "READY", "LAG", "REVISION", "DB", "ETCD", "CLIENT"}};
    const bool beside = any_control_plane(members);
    if (beside) rows.front().push_back("CONTROL-PLANE");
    if (has_own_names) rows.front().insert(rows.front().begin() + 1, "REPLICA");
    for (const MemberReport& member : members) {
        const MemberCells cells = cells_of(member, members);
        rows.push_back({or_dash(member.name), cells.member_id, cells.role, cells.phase, cells.ready,
                        cells.lag, cells.revision, cells.db_size, cells.etcd_version,
                        cells.client_url});
        if (beside) rows.back().push_back(cells.control_plane);
        if (has_own_names)
            rows.back().insert(rows.back().begin() + 1, std::to_string(member.ordinal.value));
    }
    if (detail != Detail::verbose) remove_column(rows, "MEMBER");
    if (detail == Detail::brief) remove_column(rows, "CLIENT");
    return render_table(rows);
}

// A prepared downgrade looks like the first seconds after an upgrade
// (docs/etcd-facts.md#downgrades).
std::string render_downgrade(const agent::ClusterStatus& status) {
    const auto format = agent::older_format_in(status);
    if (!format) return {};
    const auto upgrade_to = [&](const std::string& release) {
        return command_line(status.prompt, agent::verb_action({"upgrade", "--etcd", release}));
    };
    return "etcd " + format->running + " has data in the format of " + format->stored +
           "; after an upgrade, that ends within seconds\n"
           "  if it stays, a downgrade is prepared, and no lost member can be replaced\n"
           "  to go on: " +
           upgrade_to(format->stored) + "\n  to cancel it: " + upgrade_to(format->running) + "\n";
}

std::string render_holds(const agent::ClusterStatus& status) {
    std::string text;
    if (const auto& running = status.maintenance)
        text += "maintenance: " + named({running->replica}) + ", until " +
                utc_text(running->ends_at) + "; its repairs are held back\n";
    if (agent::asks_before_repairs(status)) text += "repairs: each waits for an approval\n";
    return text;
}

// Empty if all agents that answer run the same build.
std::string render_builds(const MemberReports& members) {
    std::map<std::string, std::string> names_by_build;
    for (const MemberReport& member : members) {
        if (!member.agent) continue;
        std::string& names = names_by_build[member.agent->build];
        names += (names.empty() ? "" : ", ") + member.name;
    }
    if (names_by_build.size() < 2) return {};
    std::string text =
        "the replicas run different builds of Quorate; the cluster uses what all of them have\n";
    for (const auto& [build, names] : names_by_build)
        text += "  " + names + ": " +
                (build.empty() ? "an earlier build, which does not report its version" : build) +
                "\n";
    return text;
}

}  // namespace

MemberCells cells_of(const MemberReport& member, const MemberReports& all) {
    MemberCells cells{.role = member.leader ? "leader" : word_for(member.role),
                      .phase = or_dash(member.phase),
                      .ready = member.ready                  ? "yes"
                               : member.serves_without_agent ? "no agent"
                                                             : "no",
                      .etcd_version = or_dash(member.etcd_version),
                      .client_url = or_dash(member.client_url)};
    // The agent's phase says that it runs its etcd, which may lack a quorum.
    if (cells.phase == "serving" && cells.ready == "no") cells.phase = "running";
    if (member.member_id != MemberId{}) cells.member_id = hex(member.member_id);
    if (member.agent && member.agent->control_plane)
        cells.control_plane = control_plane_cell(*member.agent->control_plane);
    if (member.raft_index == LogIndex{}) return cells;
    // Members are probed at different moments, so a follower may seem ahead of its leader.
    LogIndex highest = member.raft_index;
    for (const MemberReport& other : all)
        if (!member.leader || other.leader) highest = std::max(highest, other.raft_index);
    cells.lag = std::to_string(highest.value - member.raft_index.value);
    cells.revision = std::to_string(member.revision.value);
    cells.db_size = render_size(member.db_size.value);
    return cells;
}

std::string render_operation(const agent::ClusterStatus& status) {
    if (!status.operation) return "";
    const agent::OperationReport& report = *status.operation;
    const Operation& operation = report.operation;
    if (operation.stage == OperationStage::failed)
        return with_names("last operation: " + operation.title + ": " + report.step + "\n");
    if (has_ended(operation)) return "";
    std::string text = "operation: " + operation.title + "\n  " + progress_text(report) + "\n";
    if (!operation.failure.empty()) text += "  because " + operation.failure + "\n";
    if (report.can_be_cancelled)
        text += "  to cancel: " + command_line(status.prompt, {ActionKind::abort_operation}) + "\n";
    return with_names(text);
}

std::string render_problems(const std::vector<Finding>& problems, const agent::Prompt& prompt,
                            Colour colour) {
    std::string text;
    for (const std::vector<Finding>& alike : by_cause(problems)) {
        const Finding& one = alike.front();
        text += "\n" +
                painted(shared_headline(alike), one.topic == Topic::work ? "33" : "31", colour) +
                "\n";
        if (!one.doing.empty()) text += "  Quorate: " + one.doing + "\n";
        text += shared_next_steps(alike, prompt);
    }
    return with_names(text);
}

std::string render_unresolved(const MemberReports& members) {
    std::string names;
    for (const MemberReport& member : members)
        if (!member.resolves) names += (names.empty() ? "" : ", ") + member.name;
    return names.empty() ? "" : "other replicas cannot resolve the DNS name of: " + names + "\n";
}

std::string render_troubles(const agent::ClusterStatus& status) {
    std::string text = agent::render_sites(status) + agent::render_tiebreak(status) +
                       render_builds(status.members) + render_downgrade(status);
    for (const MemberReport& member : status.members) {
        if (!member.agent) continue;
        const auto add = [&](const NextStep& trouble) {
            if (!is_among_problems(*member.agent, trouble.advice))
                text += member.name + ": " + spell(status.prompt, trouble) + "\n";
        };
        if (member.agent->etcd_exit) add({*member.agent->etcd_exit});
        if (member.agent->certificate) add(*member.agent->certificate);
        if (const auto time = member.agent->sync_time; time && *time >= sync_is_slow_from)
            text += member.name + ": its disk is slow: a sync takes " +
                    std::to_string(time->us / 1'000) + " ms, and etcd needs less than 10 ms\n";
        if (!member.agent->stop_waits_for.empty())
            text += member.name + ": was asked to stop, but keeps etcd serving; it waits for " +
                    member.agent->stop_waits_for + "\n";
    }
    return text;
}

std::string render_unknown_claims(const agent::ClusterStatus& status) {
    std::string text;
    for (const ClaimVerdict& verdict : status.claims) {
        if (status.phase != Phase::steady || verdict.truth != Truth::unknown) continue;
        text += std::string("unknown whether ") + words_of(verdict.claim) + ":\n";
        for (const CheckResult& cause : verdict.causes)
            text += cause_text(cause, status.prompt);
    }
    return with_names(text);
}

std::string render_claims(const agent::ClusterStatus& status) {
    std::string text;
    for (const ClaimVerdict& verdict : status.claims) {
        if (verdict.claim == HealthClaim::second_store && verdict.truth == Truth::not_made)
            continue;
        text +=
            std::string("claim \"") + words_of(verdict.claim) + "\": " + word_for(verdict.truth);
        if (verdict.truth == Truth::holds)
            text += ", by evidence of the last " + kubectl::age_text(verdict.age + seconds(1));
        text += "\n";
        for (const CheckResult& cause : verdict.causes)
            text += cause_text(cause, status.prompt);
    }
    return with_names(text);
}

std::string render_quota(const MemberReports& members) {
    std::optional<double> fullest;
    std::string text;
    for (const MemberReport& member : members) {
        const std::uint64_t quota = member.agent ? member.agent->quota.value : 0;
        const std::uint64_t size = member.db_size.value;
        if (quota == 0 || size == 0) continue;
        const double percent = 100 * static_cast<double>(size) / static_cast<double>(quota);
        if (percent <= fullest) continue;
        fullest = percent;
        text = "the database uses " + render_size(size) + " of its " + render_size(quota) +
               " quota (" + std::to_string(static_cast<int>(percent)) + "%)\n";
    }
    return text;
}

std::string render_compactor(const MemberReports& members) {
    for (const MemberReport& member : members)
        switch (member.agent ? member.agent->compacted_by : Compactor::unknown) {
            case Compactor::kube_apiserver:
                return "history: compacted by kube-apiserver\n";
            case Compactor::etcd:
                return "history: compacted by etcd (--auto-compaction-retention)\n";
            case Compactor::quorate:
                return "history: compacted by Quorate when it nears the quota\n";
            case Compactor::none:
                return "history: Quorate compacts only after etcd has refused writes\n";
            case Compactor::unknown:
                break;
        }
    return {};
}

std::string render_forecast(const agent::ClusterStatus& status) {
    const MemberReport* first = nullptr;
    for (const MemberReport& member : status.members)
        if (member.agent && member.agent->forecast &&
            (first == nullptr || member.agent->forecast->full_in < first->agent->forecast->full_in))
            first = &member;
    if (first == nullptr) return {};
    const SpaceForecast& forecast = *first->agent->forecast;
    return "forecast: live data grows by " + render_size(forecast.per_day.value) + " a day and " +
           (forecast.is_disk ? "fills the disk of " + first->name : "reaches the quota") + " in " +
           kubectl::age_text(forecast.full_in) + "; delete keys (" +
           command_line(status.prompt, agent::verb_action({"usage"})) + " shows what grows) or " +
           (forecast.is_disk ? "enlarge the disk" : "raise the quota") + "\n";
}

std::string render_space(const agent::ClusterStatus& status) {
    return render_quota(status.members) + render_compactor(status.members) +
           render_forecast(status);
}

std::string render_others(const std::vector<agent::OtherMember>& others) {
    std::string text;
    for (const agent::OtherMember& other : others)
        text += "member " + hex(other.member_id) +
                " belongs to no replica: " + word_for(other.role) + " at " +
                (other.peer_urls.empty() ? "no address" : other.peer_urls.front()) + "\n";
    return text;
}

std::string render_set_aside(const MemberReports& members) {
    std::string text;
    for (const MemberReport& member : members) {
        if (!member.agent) continue;
        const auto& [kept, deleted] = member.agent->set_aside;
        std::uint64_t bytes = 0;
        for (const agent::KeptFolder& one : kept)
            bytes += one.bytes.value;
        if (!kept.empty())
            text += member.name + ": old data is kept in " + kept.front().folder +
                    (kept.size() > 1 ? " and " + std::to_string(kept.size() - 1) + " more" : "") +
                    ", " + render_size(bytes) + "\n";
        for (const agent::DeletedFolder& one : deleted)
            text +=
                member.name + ": deleted the old data " + one.folder + ": " + one.because + "\n";
    }
    return text;
}

std::optional<Revision> revision_of(Ordinal replica, const MemberReports& members) {
    const auto member = std::ranges::find(members, replica, &MemberReport::ordinal);
    if (member == members.end() || member->raft_index == LogIndex{}) return std::nullopt;
    return member->revision;
}

std::string render_survivors(const RecoveryPlan& plan, const MemberReports& members) {
    std::string text = "survivors, best first:\n";
    for (const auto& [replica, position] : plan.survivors) {
        const auto revision = revision_of(replica, members);
        text += "  " + named({replica}) + "  revision " +
                (revision ? std::to_string(revision->value) : "unknown (no answer from its etcd)") +
                "  term " + std::to_string(position.term.value) + "  index " +
                std::to_string(position.index.value) + "\n";
    }
    return text;
}

std::string render_backup(const agent::ClusterStatus& status) {
    const agent::BackupReport& backup = status.backup;
    if (!backup.known)
        return status.phase == Phase::paused ? "" : "backup: unknown; no agent reports it\n";
    std::string text;
    if (!is_off(backup))
        text = store_lines(status, "backup");
    else
        text = (backup.second.empty() ? "remote backup: none" : "first backup: none") +
               (status.backup_step.empty() ? "" : "; " + status.backup_step) + "\n";
    std::string key = backup.signing_key;
    if (!backup.second.empty() && !backup.second.front().store.empty()) {
        text += store_lines(agent::of_second_store(status), "second backup");
        if (key.empty()) key = backup.second.front().signing_key;
    }
    return key.empty() ? text : text + "backups are signed with the key " + key + "\n";
}

bool any_control_plane(const MemberReports& members) {
    return std::ranges::any_of(members, [](const MemberReport& member) {
        return member.agent && member.agent->control_plane;
    });
}

std::string render_summary(const agent::ClusterStatus& status, Colour colour) {
    const std::string verdict = verdict_painted(status, colour) + ": ";
    if (status.phase == Phase::unknown) return verdict + "no agent answers\n";
    if (status.phase == Phase::paused) {
        const bool is_lost =
            std::ranges::count(status.problems, Topic::parked, &Finding::topic) > 0;
        return verdict + (is_lost ? "no replica runs\n" : "members and data are kept\n");
    }
    // Its members serve reads, which would look as if all were well.
    if (is_closed_by_migration(status))
        return verdict + "closed by a migration; it refuses writes\n";
    const char* loss = reaches_no_quorum(status) && status.phase != Phase::quorum_lost
                           ? ", no quorum is reachable"
                           : "";
    return verdict + service_summary(status) + loss + risk_summary(status) +
           summary_of_backups(status) + "\n";
}

std::string render_ids(const agent::ClusterStatus& status) {
    return std::string("phase ") + word_for(status.phase) + "   desired " +
           number_or_dash(status.desired) + "   epoch " + number_or_dash(status.epoch) +
           "   record " + number_or_dash(status.record_revision) + "   authority " +
           number_or_dash(status.authority) + "   lineage " +
           or_dash(status.lineage.value_or(Lineage{}).value) + "\n";
}

std::string render_status(const agent::ClusterStatus& status, Colour colour,
                          const std::string& growth, Detail detail) {
    std::string text = render_summary(status, colour);
    if (detail == Detail::verbose) text += render_ids(status);
    text += member_table(status.members, status.prompt.is_on_server, detail);
    text += render_operation(status) + render_holds(status);
    text += detail == Detail::brief ? render_forecast(status) : render_space(status) + growth;
    text += render_others(status.other_members);
    text += render_unresolved(status.members);
    text += render_troubles(status);
    text += detail == Detail::verbose ? render_claims(status) : render_unknown_claims(status);
    if (detail != Detail::brief)
        text +=
            render_set_aside(status.members) + render_local_backup(status) + render_backup(status);
    if (detail != Detail::brief && !status.backup.advice.empty())
        text += "backup: " + status.backup.advice + "\n";
    if (const auto& last = status.last_decision; last && detail == Detail::verbose)
        text += "last decision: " + named({last->replica}) + " #" +
                std::to_string(last->event.value) + "  " + or_dash(last->reason) + "\n";
    return with_names(text) + render_problems(status.problems, status.prompt, colour);
}

}  // namespace quorate::cli
