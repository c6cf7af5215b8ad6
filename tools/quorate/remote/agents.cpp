#include "tools/quorate/remote/agents.hpp"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <future>
#include <nlohmann/json.hpp>
#include <system_error>

#include "adapters/base/files.hpp"
#include "adapters/http/client.hpp"
#include "adapters/places/machine/desired.hpp"
#include "adapters/places/machine/lease.hpp"
#include "adapters/places/machine/record.hpp"
#include "adapters/status/backup_report.hpp"
#include "tools/quorate/backup_setup.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/merge.hpp"
#include "tools/quorate/print/json_text.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/restore/beginning.hpp"

namespace quorate::cli {

using Json = nlohmann::json;

std::vector<Ordinal> reachable(const machine::Layout& layout) {
    std::vector<Ordinal> ordinals;
    std::error_code error;
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i)
        if (std::filesystem::exists(layout.socket(Ordinal{i}), error)) ordinals.push_back({i});
    return ordinals;
}

std::vector<Json> ask_status(const machine::Layout& layout, Span deadline) {
    // In parallel: agents that hang delay this by one deadline, not by one each.
    std::vector<std::future<Result<std::string>>> asked;
    for (const Ordinal ordinal : reachable(layout))
        asked.push_back(std::async(std::launch::async, [socket = layout.socket(ordinal), deadline] {
            return api::Client(socket).status(deadline);
        }));
    std::vector<Json> answers;
    for (auto& one : asked) {
        const auto text = one.get();
        if (!text) continue;
        Json json = json_in(*text);
        if (json.is_object() && json.contains("self")) answers.push_back(std::move(json));
    }
    return answers;
}

namespace {

// Null when there is no answer, or when it is not from an agent.
Json status_page(const std::string& host) {
    const auto body = http::get({host, pod_pages_port, "/status"}, ask_deadline);
    if (!body) return nullptr;
    Json json = json_in(*body);
    return json.is_object() && json.contains("self") ? json : Json();
}

// https://HOST:PORT
std::string host_in(const std::string& url) {
    const std::size_t from = url.find("://");
    if (from == std::string::npos) return "";
    return url.substr(from + 3, url.rfind(':') - from - 3);
}

Json pod_status(const machine::Layout& layout) {
    std::vector<Json> answers = ask_status(layout);
    // The backup's pod has no agent. This Service leads to any of them.
    if (const char* agents = std::getenv("QUORATE_AGENTS"); agents != nullptr && answers.empty())
        if (Json any = status_page(agents); !any.is_null()) answers.push_back(std::move(any));
    Known known;
    if (answers.empty()) return merge(known, answers);
    for (Json& other : ask_pages(answers.front()))
        answers.push_back(std::move(other));
    known.authority = authority_in(answers);
    Json status = merge(known, answers);
    if (status["backup"]["state"] == "none") status["backup"]["next_step"] = backup_step_in_pods;
    return status;
}

// Empty: there is no backup, or a replica holds data that it would replace.
std::string command_of_backup(const machine::Layout& layout) {
    const auto backup = agent::read_backup_settings(backup_settings_file(layout));
    if (!backup || !*backup || !(*backup)->enabled || !check_volumes_are_empty(layout)) return "";
    return command_to_begin_again(layout, (*backup)->store) +
           (is_encrypted(**backup) ? " --identity PRIVATE-KEY-FILE" : "");
}

// While no agent answers, the file still says whether there is a backup.
void complete_backup(Json& backup, const machine::Layout& layout) {
    if (backup["state"] == "unknown")
        if (const auto read = agent::read_backup_settings(backup_settings_file(layout))) {
            const agent::BackupSettings settings = read->value_or(agent::BackupSettings());
            backup = agent::backup_json({.known = true,
                                         .store = settings.enabled ? settings.store : "",
                                         .continuous = settings.continuous,
                                         .encrypted = is_encrypted(settings)});
            backup.erase("running");
            backup["replica"] = nullptr;
        }
    if (backup["state"] == "none")
        backup["next_step"] = "to turn it on: quorate backup enable STORE" + in_dir(layout);
}

// A printed command must work as it stands, and only this program knows the directory.
void complete_next_step(Json& parked, const machine::Layout& layout) {
    if (!parked.is_object() || layout.root() == default_dir()) return;
    std::string step = parked.value("next_step", "");
    constexpr std::string_view any_snapshot = "a snapshot (quorate up --from)";
    if (step.ends_with(any_snapshot))
        if (const std::string command = command_of_backup(layout); !command.empty()) {
            step.resize(step.size() - any_snapshot.size());
            parked["next_step"] = step + "the backup: " + command;
        }
    if (const Json command = parked.value("command", Json::array()); !command.empty())
        if (step.ends_with(command.back().get<std::string>()))
            parked["next_step"] = step + in_dir(layout);
}

// An agent whose disk fails can neither run nor log why. Only its absence makes it safe to touch
// that disk: on one that hangs, the agent would still be there.
void name_failing_disk(Json& problem, const machine::Layout& layout, const Known& known) {
    if (problem["topic"] != "agent") return;
    const Ordinal replica{problem["replica"].get<std::uint32_t>()};
    if (std::ranges::count(known.agents, replica) > 0) return;
    const FileDescriptor log(::open(layout.agent_log(replica).c_str(), O_WRONLY | O_CLOEXEC));
    const int error = log.get() < 0 ? errno : 0;
    if (error != EIO && error != EROFS && error != ESTALE && error != ENOTCONN) return;
    problem["what"] = "its agent cannot start, because the disk of " +
                      layout.replica(replica).string() +
                      " fails: " + std::generic_category().message(error);
    problem["doing"] = "keeps trying to start the agent";
    problem["step"] =
        "repair and remount the disk, or mount an empty one; the kernel's log has the cause";
    problem["command"] = {"dmesg"};
}

}  // namespace

std::vector<Json> ask_pages(const Json& own) {
    std::vector<std::future<Json>> asked;
    for (const Json& member : own["view"]["members"])
        if (member["ordinal"] != own["self"]["ordinal"])
            asked.push_back(std::async(std::launch::async, status_page,
                                       host_in(member["client_url"].get<std::string>())));
    std::vector<Json> answers;
    for (auto& one : asked)
        if (Json json = one.get(); !json.is_null()) answers.push_back(std::move(json));
    return answers;
}

Json cluster_status(const machine::Layout& layout) {
    if (is_pod(layout)) return pod_status(layout);
    Known known;
    if (const auto desired = machine::read_desired(layout.desired()); desired && *desired)
        known.desired = (*desired)->replicas;
    if (const auto holder = machine::Lease(layout.lease(), Ordinal{0}).holder(); holder)
        known.authority = *holder;
    if (const auto record = machine::read_record(layout.record()); record) known.record = *record;
    std::error_code error;
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i)
        if (std::filesystem::exists(layout.agent_pid(Ordinal{i}), error))
            known.agents.push_back(Ordinal{i});
    Json status = merge(known, ask_status(layout));
    complete_next_step(status["parked"], layout);
    complete_backup(status["backup"], layout);
    for (Json& problem : status["problems"])
        name_failing_disk(problem, layout, known);
    spell_steps(status["problems"], "", in_dir(layout));
    for (Json& problem : status["problems"])
        if (problem["command"].empty()) complete_next_step(problem, layout);
    return status;
}

bool trusts_others(const Json& self, std::vector<std::string> trusted) {
    const Json reported = self.value("etcd_trusts", Json::array());
    auto own = reported.get<std::vector<std::string>>();
    if (own.empty()) return false;
    std::sort(own.begin(), own.end());
    std::sort(trusted.begin(), trusted.end());
    return own != trusted;
}

bool next_may_start(const std::string& status) {
    const Json json = json_in(status);
    if (!json.is_object() || !json.contains("self")) return false;
    const Json& self = json["self"];
    return self["ready"] == true || self["awaits_peers"] == true;
}

}  // namespace quorate::cli
