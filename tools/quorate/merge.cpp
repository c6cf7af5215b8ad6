#include "tools/quorate/merge.hpp"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <tuple>
#include <utility>

#include "adapters/status/findings.hpp"
#include "adapters/status/operation_json.hpp"
#include "core/rules/quorum.hpp"

namespace quorate::cli {
namespace {

using Json = nlohmann::json;

// The view to take values from that cannot be merged: that of a member that serves, then one that
// has a quorum in sight, then the one with the newest record, then that of the lowest ordinal.
const Json* best_view(const std::vector<Json>& answers) {
    const Json* best = nullptr;
    const auto rank = [](const Json& answer) {
        return std::tuple(answer["self"]["ready"].get<bool>(),
                          answer["view"]["quorum_lost"] != true,
                          answer["view"]["record_revision"].get<std::uint64_t>());
    };
    for (const Json& answer : answers)
        if (best == nullptr || rank(*best) < rank(answer)) best = &answer;
    return best == nullptr ? nullptr : &(*best)["view"];
}

Json members_of(const Json& view, const std::vector<Json>& answers) {
    std::map<std::uint32_t, Json> members;
    for (Json member : view["members"]) {
        // Only a replica's own agent can say that it is ready.
        member["serves_without_agent"] = std::exchange(member["ready"], false);
        members[member["ordinal"].get<std::uint32_t>()] = member;
    }
    for (const Json& answer : answers) {
        Json self = answer["self"];
        const auto ordinal = self["ordinal"].get<std::uint32_t>();
        // The role comes from the view: an agent's own member list may be older.
        if (members.contains(ordinal)) self["role"] = members[ordinal]["role"];
        if (members.contains(ordinal) && self["member_id"] == "")
            self["member_id"] = members[ordinal]["member_id"];
        self.erase("awaits_peers");
        self.erase("backup");
        members[ordinal] = self;
    }
    // An agent can answer here although the other replicas cannot resolve its name.
    for (const Json& answer : answers)
        for (const Json& seen : answer["view"]["members"])
            if (const auto one = members.find(seen["ordinal"].get<std::uint32_t>());
                one != members.end() && !seen.value("resolves", true))
                one->second["resolves"] = false;
    // One leader: the best view's, if it names one.
    const auto named = std::find_if(view["members"].begin(), view["members"].end(),
                                    [](const Json& member) { return member["leader"] == true; });
    Json list = Json::array();
    for (auto& [ordinal, member] : members) {
        if (named != view["members"].end())
            member["leader"] = member["member_id"] == (*named)["member_id"];
        list.push_back(std::move(member));
    }
    return list;
}

// What parks a whole cluster that serves comes before what parks one replica. A lost quorum comes
// last: a replica that starts again may restore it, while a rebuild may lose something.
int urgency(const Json& view) {
    if (!view["parked"]["replica"].is_null()) return 1;
    return view["quorum_lost"] == true ? 0 : 2;
}

// Members that serve overrule an agent that reaches none of them.
Json first_parked(const std::vector<Json>& answers, bool serving) {
    const Json* first = nullptr;
    for (const Json& answer : answers) {
        const Json& view = answer["view"];
        if (view["parked"].is_null() || (serving && urgency(view) == 0)) continue;
        if (first == nullptr || urgency(*first) < urgency(view)) first = &view;
    }
    return first == nullptr ? Json() : (*first)["parked"];
}

Diagnosis diagnosis_from(const Json& answer) {
    const Ordinal self{answer["self"]["ordinal"].get<std::uint32_t>()};
    const Json& view = answer["view"];
    if (view.contains("diagnosis")) return agent::diagnosis_in(view["diagnosis"], self);
    // An agent of an older release reports only why it is parked.
    const Json& parked = view["parked"];
    if (parked.is_null()) return {self};
    return {self,
            {{urgency(view) == 0 ? Topic::quorum : Topic::parked,
              agent::finding_in(parked).replica,
              {},
              parked.value("reason", ""),
              "waits for a person",
              parked.value("next_step", "")}}};
}

std::vector<Finding> findings_from(const Known& known, std::uint32_t desired,
                                   const std::vector<Json>& answers, bool serving) {
    std::vector<Ordinal> expected;
    for (std::uint32_t i = 0; i < desired; ++i)
        expected.push_back({i});
    for (const Ordinal agent : known.agents)
        if (agent.value >= desired) expected.push_back(agent);
    std::vector<Diagnosis> all;
    for (const Json& answer : answers)
        all.push_back(diagnosis_from(answer));
    std::vector<Finding> findings = findings_of(all, expected, serving);
    // The causes that an agent knows from outside its core replace the symptoms of its replica.
    for (const Json& answer : answers) {
        const Json causes = answer["self"].value("problems", Json::array());
        if (causes.empty()) continue;
        const Ordinal self{answer["self"]["ordinal"].get<std::uint32_t>()};
        std::erase_if(findings, [&](const Finding& one) {
            return one.replica == self &&
                   (one.topic == Topic::replica || one.topic == Topic::member);
        });
        for (const Json& cause : causes) {
            const auto at = std::find_if(findings.begin(), findings.end(), [](const Finding& one) {
                return one.topic > Topic::replica;
            });
            findings.insert(at, agent::finding_in(cause))->replica = self;
        }
    }
    return findings;
}

// Reads need no disk, so an idle cluster goes on serving them after it has lost the ability to
// write. Nothing but the disks themselves shows that.
void add_blocked_writes(std::vector<Finding>& findings, const Json& members) {
    std::size_t voters = 0;
    std::size_t writing = 0;
    std::vector<Ordinal> stalled;
    for (const Json& member : members) {
        if (member["role"] != "voter") continue;
        ++voters;
        if (disk_stalls(member))
            stalled.push_back({member["ordinal"].get<std::uint32_t>()});
        else if (serves_clients(member) || member["raft_index"] != 0)
            ++writing;
    }
    const auto is_outage = [](const Finding& one) {
        return one.topic == Topic::outage || one.topic == Topic::quorum;
    };
    if (stalled.empty() || writing >= quorum(voters) || std::ranges::any_of(findings, is_outage))
        return;
    findings.insert(
        std::ranges::find_if(findings,
                             [](const Finding& one) { return one.topic > Topic::outage; }),
        {Topic::outage,
         {},
         {},
         "writes cannot complete: " + std::to_string(writing) + " of " + std::to_string(voters) +
             " voters can write to disk, and a quorum needs " + std::to_string(quorum(voters)),
         "keeps all data and waits for the disks",
         "check the storage of " + named(stalled)});
}

Json problems_json(const std::vector<Finding>& findings) {
    Json problems = Json::array();
    for (const Finding& one : findings)
        problems.push_back(agent::finding_json(one));
    return problems;
}

// A single agent offers a rebuild, or a restore, without knowing what the other volumes hold.
void reconsider_rebuild(Json& parked, const std::vector<Finding>& findings) {
    if (parked.is_null() || !parked["replica"].is_null()) return;
    const Json recover{"quorate", "recover", "plan"};
    const bool offers = parked.value("command", Json()) == recover;
    for (const Finding& one : findings)
        if ((one.topic == Topic::outage || one.topic == Topic::quorum) &&
            (offers || Json(one.command) == recover))
            parked.update({{"reason", one.what},
                           {"next_step", agent::next_step_of(one, {})},
                           {"command", one.command}});
}

bool any_serves(const Json& members) {
    return std::any_of(members.begin(), members.end(), serves_clients);
}

bool any_says(const std::vector<Json>& answers, const char* phase) {
    return std::any_of(answers.begin(), answers.end(), [&](const Json& answer) {
        return answer["view"]["cluster_phase"] == phase;
    });
}

bool all_idle(const std::vector<Json>& answers) {
    return std::all_of(answers.begin(), answers.end(),
                       [](const Json& answer) { return answer["view"]["repair"] == "idle"; });
}

// The desired replicas, and no others, are voters. Each serves, as its own agent reports, and no
// surplus agent still runs.
bool is_steady(const Known& known, std::uint32_t desired, const Json& view, const Json& members,
               const std::vector<Json>& answers) {
    if (std::any_of(known.agents.begin(), known.agents.end(),
                    [&](Ordinal agent) { return agent.value >= desired; }))
        return false;
    if (view["stage"] != "formed" || view["learners"] != 0 || view["voters"] != desired)
        return false;
    if (answers.size() < desired || !all_idle(answers)) return false;
    if (members.size() != desired) return false;
    return std::all_of(members.begin(), members.end(), [&](const Json& member) {
        return member["role"] == "voter" && member["ready"] == true &&
               member["ordinal"].get<std::uint32_t>() < desired && member["agent_pid"].is_number();
    });
}

std::string phase_of(const Known& known, std::uint32_t desired, const Json& view,
                     const Json& members, const Json& parked, const std::vector<Json>& answers) {
    if (!parked.is_null())
        return !parked["replica"].is_null() && any_serves(members) ? "degraded" : "parked";
    if (desired == 0) return "paused";
    if (any_says(answers, "rebuilding")) return "rebuilding";
    if (view["quorum_lost"] == true && !any_serves(members)) return "quorum-lost";
    if (view["stage"] != "formed") return "forming";
    for (const char* work : {"repairing", "growing", "shrinking"})
        if (any_says(answers, work)) return work;
    return is_steady(known, desired, view, members, answers) ? "steady" : "degraded";
}

// As the newest record has it. The file counts only while no agent has read it.
Json operation_of(const Known& known, const std::vector<Json>& answers) {
    Json operation;
    std::uint64_t newest = 0;
    for (const Json& answer : answers) {
        const auto revision = answer["view"]["record_revision"].get<std::uint64_t>();
        if (revision < newest || (revision == newest && answer["self"]["ready"] != true)) continue;
        newest = revision;
        operation = answer["view"].value("operation", Json());
    }
    if (known.record && known.record->revision.value > newest) {
        Facts facts;
        facts.record = known.record;
        facts.desired.emplace().replicas = known.desired.value_or(0);
        newest = known.record->revision.value;
        auto report = agent::operation_report(facts);
        if (report && facts.desired->replicas > 0) report->waits_for.clear();
        operation = agent::operation_json(report);
    }
    if (operation.is_object()) operation["record_revision"] = newest;
    return operation;
}

// The phase of a cluster in which this operation runs; empty: it does not run.
std::string phase_during(const Json& operation) {
    const auto report = agent::operation_in(operation);
    if (!report || has_ended(report->operation)) return {};
    return agent::is_restore(report->operation) ? "restoring" : "restarting";
}

Json with_operation(Json status, const Known& known, const std::vector<Json>& answers) {
    status["operation"] = operation_of(known, answers);
    const std::string phase = phase_during(status["operation"]);
    if (!phase.empty() && status["phase"] != "parked") status["phase"] = phase;
    return status;
}

// The status when no agent answers: only what the files say.
Json status_of_files(const Known& known) {
    const bool paused = known.desired && *known.desired == 0;
    const std::optional<ClusterRecord>& record = known.record;
    return {{"lineage", record ? Json(record->lineage.value) : Json()},
            {"home", record ? record->home : ""},
            {"epoch", record ? Json(record->epoch.value) : Json()},
            {"desired", known.desired ? Json(*known.desired) : Json()},
            {"phase", paused   ? "paused"
                      : record ? "degraded"
                               : "forming"},
            {"authority", known.authority ? Json(known.authority->value) : Json()},
            {"record_revision", record ? Json(record->revision.value) : Json()},
            {"members", Json::array()},
            {"other_members", Json::array()},
            {"parked", nullptr},
            {"problems", problems_json(findings_from(known, known.desired.value_or(0), {}, false))},
            {"quorum_lost", false},
            {"backup", {{"state", "unknown"}}},
            {"last_decision", nullptr}};
}

Json last_decision(const std::vector<Json>& answers) {
    Json last;
    for (const Json& answer : answers) {
        Json reported = answer["view"]["last_decision"];
        if (reported.is_null()) continue;
        reported["replica"] = answer["self"]["ordinal"];
        if (last.is_null() || last["at_us"] < reported["at_us"]) last = reported;
    }
    return last;
}

// As the agent reports it that runs it. While none does, any agent knows the settings.
Json backup_of(const std::vector<Json>& answers) {
    Json backup = {{"state", "unknown"}};
    for (const Json& answer : answers) {
        // An agent of an older release reports no state.
        const Json own = answer["self"].value("backup", Json());
        if (!own.contains("state")) continue;
        const bool runs = own.value("running", false);
        // An agent that has lost its quorum may still believe that its member leads.
        const bool is_better =
            backup.value("replica", Json()).is_null() || (runs && answer["self"]["ready"] == true);
        if (!is_better || !(runs || own.contains("problem") || backup["state"] == "unknown"))
            continue;
        backup = own;
        backup["replica"] = runs ? answer["self"]["ordinal"] : Json();
    }
    backup.erase("running");
    return backup;
}

}  // namespace

bool serves_quorate(const Json& member) {
    return member["ready"] == true || member.value("serves_without_agent", false);
}

bool serves_clients(const Json& member) {
    return serves_quorate(member) || member.value("denies_agent", false);
}

// An agent of an older release does not report this.
bool disk_stalls(const Json& member) { return member.value("disk_stalls", false); }

bool quorum_depends_on(const Json& status, Ordinal replica) {
    std::size_t voters = 0;
    std::size_t others_ready = 0;
    bool runs = false;
    bool may_serve = false;
    for (const Json& member : status["members"]) {
        if (member["role"] != "voter") continue;
        ++voters;
        may_serve = may_serve || serves_clients(member) || disk_stalls(member);
        if (member["ordinal"] == replica.value)
            runs = member["etcd_pid"].is_number() || serves_quorate(member);
        else if (member["ready"] == true)
            ++others_ready;
    }
    return voters >= 3 && runs && may_serve && others_ready < quorum(voters);
}

std::optional<Ordinal> authority_in(const std::vector<Json>& answers) {
    const auto speaks = [&](Ordinal replica) {
        return std::any_of(answers.begin(), answers.end(), [&](const Json& answer) {
            return answer.contains("self") && answer["self"]["ordinal"] == replica.value;
        });
    };
    std::optional<Ordinal> seen;
    for (const Json& answer : answers) {
        if (!answer.contains("self") || !answer.contains("view")) continue;
        const Json& holder = answer["view"]["authority"];
        if (!holder.is_number()) continue;
        const Ordinal named{holder.get<std::uint32_t>()};
        if (answer["self"]["ordinal"] == named.value) return named;
        if (!speaks(named)) seen = named;
    }
    return seen;
}

Json merge(const Known& known, const std::vector<Json>& reported) {
    std::vector<Json> answers;
    for (const Json& answer : reported)
        if (answer.contains("self") && answer.contains("view")) answers.push_back(answer);
    const Json* view = best_view(answers);
    if (view == nullptr) return with_operation(status_of_files(known), known, answers);
    const Json members = members_of(*view, answers);
    Json parked = first_parked(answers, any_serves(members));
    // The file decides: an agent may not have read its last change yet.
    const Json desired = known.desired ? Json(*known.desired) : (*view)["desired"];
    const std::uint32_t number = desired.is_null() ? 0 : desired.get<std::uint32_t>();
    std::vector<Finding> findings = findings_from(known, number, answers, any_serves(members));
    reconsider_rebuild(parked, findings);
    add_blocked_writes(findings, members);
    Json problems = problems_json(findings);
    Json backup = backup_of(answers);
    // It comes first, because the step to take first comes last, and etcd matters more.
    if (backup.contains("problem")) problems.insert(problems.begin(), backup["problem"]);
    backup.erase("problem");
    const bool lost = std::any_of(answers.begin(), answers.end(), [](const Json& answer) {
        return answer["view"]["quorum_lost"] == true;
    });
    const Json status = {{"lineage", (*view)["lineage"]},
                         {"home", view->value("home", "")},
                         {"epoch", (*view)["epoch"]},
                         {"desired", desired},
                         {"phase", phase_of(known, number, *view, members, parked, answers)},
                         {"authority", known.authority ? Json(known.authority->value) : Json()},
                         {"record_revision", (*view)["record_revision"]},
                         {"members", members},
                         // An agent of an older release does not report them.
                         {"other_members", view->value("other_members", Json::array())},
                         {"parked", parked},
                         {"problems", problems},
                         {"quorum_lost", lost && !any_serves(members)},
                         {"backup", backup},
                         {"last_decision", last_decision(answers)}};
    return with_operation(status, known, answers);
}

}  // namespace quorate::cli
