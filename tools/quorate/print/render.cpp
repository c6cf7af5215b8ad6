#include "tools/quorate/print/render.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <ctime>
#include <nlohmann/json.hpp>
#include <tuple>
#include <vector>

#include "adapters/base/json_field.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/status/findings.hpp"
#include "core/rules/quorum.hpp"
#include "tools/quorate/print/json_text.hpp"
#include "tools/quorate/remote/words.hpp"

namespace quorate::cli {
namespace {

using Json = nlohmann::json;
using Row = std::vector<std::string>;

// How far a member is behind the leader, in entries of the raft log.
std::string lag_text(const Json& member, std::uint64_t leader_index) {
    const auto index = member["raft_index"].get<std::uint64_t>();
    if (index == 0 || leader_index == 0) return "-";
    return index >= leader_index ? "0" : std::to_string(leader_index - index);
}

Row row_of(const Json& member, std::uint64_t leader_index) {
    const bool known = member["raft_index"] != 0;
    return {text_in(member, "name"),
            text_in(member, "member_id"),
            member["leader"] == true ? "leader" : text_in(member, "role"),
            text_in(member, "phase"),
            member["ready"] == true ? "yes" : "no",
            lag_text(member, leader_index),
            known ? text_in(member, "revision") : "-",
            known ? render_size(member["db_size_bytes"].get<std::uint64_t>()) : "-",
            text_in(member, "etcd_version"),
            text_in(member, "client_url")};
}

std::string painted(const std::string& text, const char* code, Colour colour) {
    return colour == Colour::none ? text : std::string("\x1b[") + code + "m" + text + "\x1b[0m";
}

std::string phase_painted(const std::string& phase, Colour colour) {
    if (phase == "steady") return painted(phase, "32", colour);
    if (phase == "parked" || phase == "quorum-lost") return painted(phase, "31", colour);
    return painted(phase, "33", colour);
}

// Only the member's own agent reports it.
bool has_control_plane(const Json& member) {
    return member.is_object() && member.contains("control_plane") &&
           !member["control_plane"].is_null();
}

std::string list_of(const Json& ordinals) {
    std::string text;
    for (const Json& ordinal : ordinals)
        text += (text.empty() ? "" : ", ") + json_line(ordinal);
    return text.empty() ? "none" : text;
}

bool is_among_problems(const Json& member, const std::string& trouble) {
    for (const Json& problem : member.value("problems", Json::array()))
        if (const std::string what = problem.value("what", "");
            what.starts_with(trouble) || trouble.ends_with(what))
            return true;
    return false;
}

// Groups the problems that several replicas share. A group takes the place of its last problem,
// because the output ends with the step to take first.
std::vector<std::vector<Json>> by_cause(const Json& problems) {
    const auto cause = [](const Json& problem) {
        const Finding one = agent::finding_in(problem);
        return std::tuple(one.replica.has_value(), one.what, one.doing);
    };
    std::vector<std::vector<Json>> groups;
    for (const Json& problem : problems) {
        const auto same = std::ranges::find_if(groups, [&](const std::vector<Json>& group) {
            return std::get<bool>(cause(problem)) && cause(group.front()) == cause(problem);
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
std::string shared_headline(const std::vector<Json>& alike) {
    Finding first = agent::finding_in(alike.front());
    if (!first.replica) return agent::headline_of(first);
    std::vector<Ordinal> replicas;
    for (const Json& problem : alike) {
        const Finding one = agent::finding_in(problem);
        replicas.push_back(*one.replica);
        if (one.since != Instant{} && (first.since == Instant{} || one.since < first.since))
            first.since = one.since;
    }
    return agent::headline_of(first, named(replicas));
}

std::string next_steps(const std::vector<Json>& alike) {
    const auto step_of = [](const Json& problem) {
        return problem.value("next_step", agent::next_step_of(agent::finding_in(problem), {}));
    };
    const std::string first = step_of(alike.front());
    if (std::ranges::all_of(alike, [&](const Json& one) { return step_of(one) == first; }))
        return first.empty() ? "" : "  next step: " + first + "\n";
    std::string text;
    for (const Json& one : alike)
        if (const std::string step = step_of(one); !step.empty())
            text += "  next step for replica " + text_in(one, "replica") + ": " + step + "\n";
    return text;
}

std::string backup_progress(const Json& backup) {
    if (field(backup, "/state") == "not-running")
        return "not running; only the leader's agent runs the backup";
    const auto time = [&](const char* before, const char* path) {
        const Instant at{number_field(backup, path)};
        return at == Instant{} ? "" : before + utc_text(at);
    };
    if (number_field(backup, "/stored_until_us") == 0)
        return "nothing stored since the backup started";
    const std::string age = " (" + kubectl::age_text({number_field(backup, "/age_us")}) + " ago)";
    const std::string drill = time(", passed a restore drill at ", "/drilled_at_us");
    if (field(backup, "/continuous") == false)
        return time("newest snapshot from ", "/stored_until_us") + age +
               time(", next at ", "/next_snapshot_us") + drill;
    const std::string proven = time(", verified up to ", "/proven_until_us");
    return time("has every change up to ", "/stored_until_us") + age +
           (proven.empty() ? ", not compared with a member yet" : proven) + drill;
}

}  // namespace

void spell_steps(Json& problems, const std::string& statefulset, const std::string& flags) {
    for (Json& problem : problems)
        problem["next_step"] =
            agent::next_step_of(agent::finding_in(problem), {statefulset, flags});
}

std::string render_problems(const Json& problems, Colour colour) {
    std::string text;
    for (const std::vector<Json>& alike : by_cause(problems)) {
        const Finding one = agent::finding_in(alike.front());
        text += "\n" +
                painted(shared_headline(alike), one.topic == Topic::work ? "33" : "31", colour) +
                "\n";
        if (!one.doing.empty()) text += "  Quorate: " + one.doing + "\n";
        text += next_steps(alike);
    }
    return text;
}

std::string render_unresolved(const Json& members) {
    std::string names;
    for (const Json& member : members)
        // An agent of an older release does not report this.
        if (!member.value("resolves", true))
            names += (names.empty() ? "" : ", ") + text_in(member, "name");
    return names.empty() ? "" : "other replicas cannot resolve the DNS name of: " + names + "\n";
}

std::string render_troubles(const Json& members) {
    std::string text;
    for (const Json& member : members)
        for (const char* key : {"etcd_exit", "certificate", "authentication"})
            // Only the member's own agent reports this, unless its release is older.
            if (const auto trouble = member.find(key);
                trouble != member.end() && trouble->is_string() &&
                !is_among_problems(member, trouble->get<std::string>()))
                text += text_in(member, "name") + ": " + trouble->get<std::string>() + "\n";
    return text;
}

std::string render_quota(const Json& members) {
    std::optional<double> fullest;
    std::string text;
    for (const Json& member : members) {
        // Only the member's own agent reports this, unless its release is older.
        const auto quota = member.value("quota_bytes", std::uint64_t{0});
        const auto size = member["db_size_bytes"].get<std::uint64_t>();
        if (quota == 0 || size == 0) continue;
        const double percent = 100 * static_cast<double>(size) / static_cast<double>(quota);
        if (percent <= fullest) continue;
        fullest = percent;
        text = "the database uses " + render_size(size) + " of its " + render_size(quota) +
               " quota (" + std::to_string(static_cast<int>(percent)) + "%)\n";
    }
    return text;
}

std::string render_others(const Json& others) {
    std::string text;
    for (const Json& other : others) {
        const Json& urls = other["peer_urls"];
        text += "member " + text_in(other, "member_id") +
                " belongs to no replica: " + text_in(other, "role") + " at " +
                (urls.empty() ? "no address" : plain_text(urls[0])) + "\n";
    }
    return text;
}

std::string render_set_aside(const Json& members) {
    std::string text;
    for (const Json& member : members) {
        // Only the member's own agent reports this, unless its release is older.
        const auto reported = member.find("set_aside");
        if (reported == member.end() || !reported->is_object()) continue;
        const std::string name = text_in(member, "name") + ": ";
        std::uint64_t bytes = 0;
        for (const Json& one : (*reported)["kept"])
            bytes += one["bytes"].get<std::uint64_t>();
        const std::size_t more = (*reported)["kept"].size();
        if (more > 0)
            text += name + "old data is kept in " + text_in((*reported)["kept"][0], "folder") +
                    (more > 1 ? " and " + std::to_string(more - 1) + " more" : "") + ", " +
                    render_size(bytes) + "\n";
        for (const Json& one : (*reported)["deleted"])
            text += name + "deleted the old data " + text_in(one, "folder") + ": " +
                    text_in(one, "because") + "\n";
    }
    return text;
}

std::string render_backup(const Json& backup) {
    const std::string state = text_field(backup, "/state", "unknown");
    if (state == "unknown") return "backup: unknown; no agent reports it\n";
    const std::string step = text_field(backup, "/next_step");
    if (state == "none") return "backup: none" + (step.empty() ? "" : "; " + step) + "\n";
    std::string text = "backup to " + text_in(backup, "store") + ": " + backup_progress(backup);
    text += field(backup, "/encrypted") == true ? "; encrypted" : "; not encrypted";
    if (const std::int64_t size = number_field(backup, "/waiting_bytes"); size > 0)
        text += "; " + render_size(static_cast<std::uint64_t>(size)) + " of changes are queued";
    // A trouble that has lasted is among the problems.
    const char* again = field(backup, "/failures") == 0 ? "" : "; trying again";
    if (const std::string trouble = text_field(backup, "/trouble"); !trouble.empty())
        text += state == "failing" ? "; failing" : "; " + trouble + again;
    if (state == "behind") text += "; behind";
    if (const std::string warning = text_field(backup, "/warning"); !warning.empty())
        text += "\nbackup: " + warning;
    const std::string key = text_field(backup, "/signing_key");
    return text + "\n" + (key.empty() ? "" : "backups are signed with the key " + key + "\n");
}

bool any_control_plane(const Json& members) {
    return std::any_of(members.begin(), members.end(), has_control_plane);
}

std::string render_control_plane(const Json& member) {
    if (!has_control_plane(member)) return "-";
    const Json& reported = member["control_plane"];
    const auto exits = reported["exits"].get<std::uint32_t>();
    std::string text = reported["running"] == true ? "runs" : "down";
    if (exits > 0) text += ", " + std::to_string(exits) + (exits == 1 ? " exit" : " exits");
    return text;
}

std::string render_size(std::uint64_t bytes) {
    constexpr std::array units = {"B", "KiB", "MiB", "GiB", "TiB"};
    std::size_t unit = 0;
    std::uint64_t tenths = bytes * 10;
    while (tenths >= 10 * 1024 && unit + 1 < units.size()) {
        tenths /= 1024;
        ++unit;
    }
    std::string text = std::to_string(tenths / 10);
    if (unit > 0) text += "." + std::to_string(tenths % 10);
    return text + " " + units[unit];
}

std::string render_keys(std::uint64_t keys) {
    return std::to_string(keys) + (keys == 1 ? " key" : " keys");
}

std::string text_in(const Json& object, const char* key) {
    if (!object.is_object() || !object.contains(key) || object[key].is_null()) return "-";
    const std::string text = plain_text(object[key]);
    return text.empty() ? "-" : text;
}

std::string render_table(const std::vector<Row>& rows) {
    std::vector<std::size_t> widths(rows.empty() ? 0 : rows.front().size());
    for (const Row& row : rows)
        for (std::size_t i = 0; i < row.size(); ++i)
            widths[i] = std::max(widths[i], row[i].size());
    std::string text;
    for (const Row& row : rows) {
        for (std::size_t i = 0; i < row.size(); ++i) {
            text += row[i];
            if (i + 1 < row.size()) text.append(widths[i] - row[i].size() + 2, ' ');
        }
        text += '\n';
    }
    return text;
}

std::string render_recovery(const Json& plan, const std::string& apply) {
    std::string text = "survivors, best first:\n";
    for (const Json& survivor : plan["survivors"])
        text += "  replica " + text_in(survivor, "ordinal") + "  term " +
                text_in(survivor, "term") + "  index " + text_in(survivor, "index") + "\n";
    text += "volumes lost: " + list_of(plan["gone"]) + "\n";
    Json silent = plan["silent"];
    for (const Json& one : plan.value("unusable", Json::array())) {
        silent.erase(std::remove(silent.begin(), silent.end(), one["ordinal"]), silent.end());
        text += "left out: replica " + text_in(one, "ordinal") + ": " + text_in(one, "why") + "\n";
    }
    text += "no report from: " + list_of(silent) + "\n";
    text += "acknowledged writes: ";
    text += plan["may_lose"] == true
                ? "may be lost if they exist only on lost or unreachable replicas\n"
                : "none will be lost; the most up-to-date surviving replica has all of them\n";
    text += "revision is raised by: " + text_in(plan, "revision_raised_by") + "\n";
    // An agent of an older release does not report this.
    text += render_set_aside(plan.value("set_aside", Json::array())) + "\n";
    if (const std::string blocked = plan.value("blocked_by", ""); !blocked.empty())
        return text + "The plan cannot be applied yet: " + blocked + "\n";
    const std::size_t survivors = plan["survivors"].size();
    if (survivors >= quorum(survivors + plan["gone"].size() + plan["silent"].size()))
        text +=
            "Enough volumes remain for a quorum. Do not rebuild unless the status output "
            "recommends it.\n";
    return text + "If an unreachable replica can be brought back, do that instead of a rebuild.\n" +
           "To rebuild the cluster from replica " + text_in(plan["survivors"][0], "ordinal") +
           ":\n  " + apply + " --token " + text_in(plan, "token") + "\n";
}

std::string render_status(const Json& status, Colour colour) {
    std::string text = "phase " + phase_painted(text_in(status, "phase"), colour) + "   desired " +
                       text_in(status, "desired") + "   epoch " + text_in(status, "epoch") +
                       "   record " + text_in(status, "record_revision") + "   authority " +
                       text_in(status, "authority") + "   lineage " + text_in(status, "lineage") +
                       "\n";
    std::uint64_t leader_index = 0;
    for (const Json& member : status["members"])
        leader_index = std::max(leader_index, member["raft_index"].get<std::uint64_t>());
    std::vector<Row> rows = {
        {"NAME", "MEMBER", "ROLE", "PHASE", "READY", "LAG", "REVISION", "DB", "ETCD", "CLIENT"}};
    const bool beside = any_control_plane(status["members"]);
    if (beside) rows.front().push_back("CONTROL-PLANE");
    for (const Json& member : status["members"]) {
        rows.push_back(row_of(member, leader_index));
        if (beside) rows.back().push_back(render_control_plane(member));
    }
    text += render_table(rows);
    text += render_quota(status["members"]);
    text += render_others(status.value("other_members", Json::array()));
    text += render_unresolved(status["members"]);
    text += render_troubles(status["members"]);
    text += render_set_aside(status["members"]);
    text += render_backup(status.value("backup", Json()));
    if (const Json last = status.value("last_decision", Json()); !last.is_null())
        text += "last decision: replica " + text_in(last, "replica") + " #" +
                text_in(last, "event") + "  " + text_in(last, "reason") + "\n";
    return text + render_problems(status.value("problems", Json::array()), colour);
}

std::string render_time(Instant at) {
    const std::time_t seconds = static_cast<std::time_t>(at.us / 1'000'000);
    std::tm parts{};
    ::localtime_r(&seconds, &parts);
    char text[32];
    std::snprintf(text, sizeof text, "%02d:%02d:%02d.%03d", parts.tm_hour, parts.tm_min,
                  parts.tm_sec, static_cast<int>(at.us / 1'000 % 1'000));
    return text;
}

std::string render_line(const api::Explained& decision, Ordinal replica) {
    return render_time(decision.at) + " replica " + std::to_string(replica.value) + " #" +
           std::to_string(decision.seq.value) + "  " +
           (decision.reason.empty() ? decision.observation : decision.reason);
}

std::string render_whole(const api::Explained& decision, Ordinal replica) {
    std::string text =
        render_time(decision.at) + " replica " + std::to_string(replica.value) +
        (decision.seq == EventSeq{} ? "" : " event " + std::to_string(decision.seq.value)) + "\n";
    text += "    seen      " + decision.observation + "\n";
    if (!decision.rules.empty()) {
        text += "    rules    ";
        for (const std::string& rule : decision.rules)
            text += " " + rule;
        text += "\n";
    }
    if (!decision.reason.empty()) text += "    decided   " + decision.reason + "\n";
    for (const std::string& command : decision.commands)
        text += "    command   " + command + "\n";
    return text;
}

Json as_json(const api::Explained& decision, Ordinal replica) {
    return {{"replica", replica.value},     {"event", decision.seq.value},
            {"at_us", decision.at.us},      {"observation", decision.observation},
            {"rules", decision.rules},      {"reason", decision.reason},
            {"commands", decision.commands}};
}

}  // namespace quorate::cli
