#include "tools/quorate/remote/cluster.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <future>

#include "adapters/base/files.hpp"
#include "adapters/base/replica_name.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/text.hpp"
#include "adapters/kube/store.hpp"
#include "adapters/kube/vcluster.hpp"
#include "adapters/questions/program_line.hpp"
#include "adapters/questions/questions.hpp"
#include "core/base/limits.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/remote/field_managers.hpp"
#include "tools/quorate/remote/unfinished_change.hpp"

namespace quorate::cli::kubectl {
namespace {

// Names from the chart (deploy/chart/templates/_helpers.tpl, _agent.tpl).
constexpr const char* labels = "app.kubernetes.io/name=quorate,app.kubernetes.io/component=agent";
constexpr const char* container = "quorate";

// Not kubectl's --cluster: the verbs that read a store have an option of that name.
constexpr std::array passed_on = {"--context", "--kubeconfig", "--user", "--as", "--as-group"};

std::string bare(std::string name) {
    for (const std::string_view kind :
         {"statefulset/", "statefulsets/", "sts/", "statefulset.apps/", "statefulsets.apps/"})
        if (name.starts_with(kind)) return name.substr(kind.size());
    return name;
}

std::optional<Ordinal> ordinal_of(const std::string& pod, const std::string& statefulset) {
    const auto parsed = parse_replica_name(pod);
    if (!parsed || parsed->set != statefulset) return std::nullopt;
    return parsed->ordinal.value < limits::replicas_max ? std::optional(parsed->ordinal)
                                                        : std::nullopt;
}

std::string names_of(const Json& list) {
    std::string names;
    for (const Json& item : list)
        names += (names.empty() ? "" : ", ") + item["metadata"]["name"].get<std::string>();
    return names;
}

std::string selector_of(const Json& statefulset) {
    const Json labelled =
        statefulset.value("/spec/selector/matchLabels"_json_pointer, Json::object());
    std::string text;
    for (const auto& [key, value] : labelled.items())
        text += (text.empty() ? "" : ",") + key + "=" + value.get<std::string>();
    return text;
}

// The pods of a StatefulSet that is being replaced still run, so the cluster must still be found.
std::optional<Json> statefulset_to_recreate(const Cluster& cluster, const std::string& name) {
    const Json services =
        cluster.get({"services", "--selector", "app.kubernetes.io/name=quorate"}).value_or(Json());
    for (const Json& service : field(services, "/items")) {
        auto change = unfinished_change_in(service);
        const std::string noted = change ? text_field(change->statefulset, "/metadata/name") : "";
        if (noted.empty() || (!name.empty() && noted != name)) continue;
        change->statefulset["metadata"].update({{"uid", ""}, {"resourceVersion", ""}});
        return std::optional<Json>(std::in_place, std::move(change->statefulset));
    }
    return std::nullopt;
}

std::string program_of(const CommonArguments& arguments) {
    if (!arguments.program.empty()) return arguments.program;
    const char* named = std::getenv("KUBECTL");
    return named != nullptr && *named != '\0' ? named : "kubectl";
}

void add_target_as(const std::string& name, const Verb& verb, CommonArguments& arguments) {
    verb.add_option(name, arguments.name,
                    "name of the StatefulSet, as [statefulset/]NAME; optional if the namespace has "
                    "only one that runs Quorate");
    verb.add_option(
        "-n,--namespace",
        [&arguments](const std::string& value) {
            arguments.passed.emplace_back("--namespace", value);
        },
        "same as in kubectl");
    for (const char* flag : passed_on)
        verb.add_option(
            flag,
            [&arguments, flag](const std::string& value) {
                arguments.passed.emplace_back(flag, value);
            },
            "same as in kubectl");
    verb.add_option("--kubectl", arguments.program,
                    "kubectl binary; default: $KUBECTL, then kubectl from PATH");
    verb.add_option("--request-timeout", arguments.request_timeout, "timeout for each kubectl call")
        .show_default();
}

}  // namespace

void add_target(const Verb& verb, CommonArguments& arguments) {
    add_target_as("name", verb, arguments);
}

void add_target_by_flag(const Verb& verb, CommonArguments& arguments) {
    add_target_as("--statefulset", verb, arguments);
}

// --- Finding it ----------------------------------------------------------------------------------

Cluster Cluster::none(const CommonArguments& arguments) {
    Cluster cluster;
    cluster.timeout_ = arguments.request_timeout;
    cluster.kubectl_ = {program_of(arguments)};
    for (const auto& [flag, value] : arguments.passed) {
        cluster.kubectl_.insert(cluster.kubectl_.end(), {flag, value});
        cluster.spoken_.flags += " " + flag + " " + value;
    }
    return cluster;
}

Result<Cluster> Cluster::find(const CommonArguments& arguments, Among among) {
    Cluster cluster = none(arguments);
    auto listed = cluster.get({"statefulsets", "--selector", among == Among::all ? "" : labels});
    cluster.spoken_.name = bare(arguments.name);
    if (!listed && listed.error().kind == FailureKind::refused &&
        listed.error().where == cluster.kubectl_.front())
        return failure_of(FailureCause::input, listed.error());  // kubectl cannot be run
    if (!listed) return std::unexpected(listed.error());
    const Json& all = (*listed)["items"];
    std::optional<Json> found;
    for (const Json& one : all)
        if (arguments.name.empty() ? all.size() == 1
                                   : one["metadata"]["name"] == bare(arguments.name))
            found = one;
    if (!found && (all.empty() || !arguments.name.empty())) {
        found = statefulset_to_recreate(cluster, bare(arguments.name));
        cluster.statefulset_is_missing_ = found.has_value();
    }
    if (!found && all.empty())
        for (const Json deployments =
                 cluster.get({"deployments", "--selector", labels}).value_or(Json());
             const Json& one : field(deployments, "/items"))
            if (kube::is_of_vcluster(one))
                return bad_input(kube::vcluster_is_a_deployment, text_field(one, "/metadata/name"));
    if (!found) {
        const auto space = std::ranges::find_if(
            arguments.passed, [](const auto& one) { return one.first == "--namespace"; });
        const std::string where =
            space == arguments.passed.end() ? "this namespace" : "the namespace " + space->second;
        const bool names_pod = std::ranges::any_of(all, [&](const Json& one) {
            return bare(arguments.name).starts_with(text_field(one, "/metadata/name") + "-");
        });
        const std::string there =
            all.empty()
                ? where + " has none, or does not exist; choose another with --namespace"
                : "available: " + names_of(all) +
                      (names_pod ? "; log and explain select a pod with --replica POD" : "");
        const std::string kind =
            among == Among::all ? "a StatefulSet: " : "a Quorate StatefulSet: ";
        return bad_input(arguments.name.empty() ? "specify " + kind + there
                                                : bare(arguments.name) + " is not " + kind + there);
    }
    cluster.statefulset_ = std::move(*found);
    cluster.name_ = cluster.spoken_.name = cluster.statefulset_["metadata"]["name"];
    cluster.pods_ = QUORATE_TRY(cluster.pods_now());
    return cluster;
}

bool Cluster::statefulset_is_deleted() const {
    return statefulset_is_missing_ || !field(statefulset_, "/metadata/deletionTimestamp").is_null();
}

std::uint32_t Cluster::replicas() const {
    return statefulset_.value("/spec/replicas"_json_pointer, std::uint32_t{1});
}

Pod Cluster::pod(Ordinal replica) const {
    const auto found = std::ranges::find(pods_, replica, &Pod::ordinal);
    if (found != pods_.end()) return *found;
    return {replica, name_ + "-" + std::to_string(replica.value), nullptr};
}

Result<std::vector<Pod>> Cluster::pods_now() const {
    auto listed = QUORATE_TRY(get({"pods", "--selector", selector_of(statefulset_)}));
    std::vector<Pod> pods;
    for (std::uint32_t i = 0; i < std::min(replicas(), limits::replicas_max); ++i)
        pods.push_back({Ordinal{i}, name_ + "-" + std::to_string(i), nullptr});
    for (const Json& object : listed["items"]) {
        const std::string pod_name = object["metadata"]["name"];
        const auto ordinal = ordinal_of(pod_name, name_);
        if (!ordinal) continue;
        const auto known = std::find_if(pods.begin(), pods.end(),
                                        [&](const Pod& pod) { return pod.ordinal == *ordinal; });
        if (known != pods.end())
            known->object = object;
        else
            pods.push_back({*ordinal, pod_name, object});
    }
    std::sort(pods.begin(), pods.end(),
              [](const Pod& a, const Pod& b) { return a.ordinal < b.ordinal; });
    return pods;
}

Result<void> Cluster::refresh() {
    statefulset_ = QUORATE_TRY(get({"statefulset", name_}));
    statefulset_is_missing_ = false;
    pods_ = QUORATE_TRY(pods_now());
    return {};
}

Result<Json> Cluster::statefulset_now() const {
    auto text = QUORATE_TRY(
        kubectl({"get", "statefulset", name_, "--ignore-not-found", "--output", "json"}));
    if (text.empty()) return Json();
    Json json = json_in(text);
    if (!json.is_object())
        return failure_of(FailureCause::refusal, "did not print JSON", "kubectl get");
    return json;
}

namespace {

Result<std::string> output_of(Result<Ran> ran, const std::string& where) {
    if (!ran) return from_cluster(ran.error());
    if (ran->status != 0) return from_cluster(failure_in(ran->err, where));
    return std::move(ran->out);
}

std::unexpected<Failure> no_answer(const std::string& why, const Pod& pod) {
    return from_cluster(unavailable(why, pod.name).error());
}

Result<void> check_runs_quorate(const Pod& pod) {
    if (const std::string trouble = trouble_of(pod.object); !trouble.empty())
        return no_answer(trouble, pod);
    if (text_field(pod.object, "/spec/containers/0/name") == "etcd")
        return no_answer("it has the former chart's etcd, and no agent yet", pod);
    if (text_field(pod.object, "/spec/containers/0/name") == "syncer" &&
        container_in(pod.object, container).is_null())
        return no_answer("it has vCluster's container, and no agent yet", pod);
    return {};
}

// `quorate answer` puts every failure of a question into its reply. So if it ends as for bad input,
// the image does not have that verb.
Failure why_line_ended(const std::string& errors, const std::string& pod) {
    const auto code = exit_in(errors);
    if (!code || cause_of_exit_code(*code) != FailureCause::input)
        return from_cluster(failure_in(errors, pod)).error();
    return {FailureKind::refused,
            "its release of Quorate does not know this question; use the same release as the pods",
            pod, FailureCause::unsupported};
}

}  // namespace

// --- Calls ---------------------------------------------------------------------------------------

Result<Ran> Cluster::run(Words words, const std::string& input, int out) const {
    words.insert(words.begin(), kubectl_.begin(), kubectl_.end());
    return kubectl::run({.command = words, .input = input, .out = out}, timeout_);
}

Result<std::string> Cluster::kubectl(Words words, const std::string& input) const {
    const std::string where = "kubectl " + words.front();
    return output_of(run(std::move(words), input, -1), where);
}

Result<Json> Cluster::get(Words words) const {
    words.insert(words.begin(), "get");
    words.insert(words.end(), {"--output", "json"});
    auto text = QUORATE_TRY(kubectl(std::move(words)));
    Json json = json_in(text);
    if (!json.is_object())
        return failure_of(FailureCause::refusal, "did not print JSON", "kubectl get");
    return json;
}

bool Cluster::is_in_vcluster() const { return kube::is_of_vcluster(statefulset_); }

Result<std::string> Cluster::config_file(const std::string& name) const {
    if (is_in_vcluster()) return kube::config_files_in_vcluster(statefulset_)[name];
    return text_field(QUORATE_TRY(get({"configmap", name_ + "-config"})),
                      ("/data/" + name).c_str());
}

Result<std::optional<ClusterRecord>> Cluster::record() const {
    const kube::Names names{name_, space()};
    const std::string text = QUORATE_TRY(kubectl({"get", "configmap", kube::record_of(names).name,
                                                  "--ignore-not-found", "--output", "json"}));
    if (text.empty()) return std::optional<ClusterRecord>();
    return kube::record_in(json_in(text), names);
}

Words Cluster::exec_words(const Pod& pod, const Words& command, bool reads) const {
    Words words{"exec", pod.name, "--container", container};
    if (reads) words.push_back("--stdin");
    words.push_back("--");
    words.insert(words.end(), command.begin(), command.end());
    return words;
}

Result<std::string> Cluster::exec(const Pod& pod, const Words& command, int out) const {
    QUORATE_TRY(check_runs_quorate(pod));
    return output_of(run(exec_words(pod, command, false), {}, out), pod.name);
}

Result<std::unique_ptr<questions::Line>> Cluster::line_to(const Pod& pod) const {
    QUORATE_TRY(check_runs_quorate(pod));
    const Words answer{"quorate", "answer", "--replica", std::to_string(pod.ordinal.value)};
    return QUORATE_TRY(questions::ProgramLine::start(
        {exec_command(pod, answer), timeout_, environment_of_kubectl(),
         [name = pod.name](const std::string& errors) { return why_line_ended(errors, name); }}));
}

Failure Cluster::become(const Pod& pod, const Words& command, const std::string& input) const {
    if (const std::string trouble = trouble_of(pod.object); !trouble.empty())
        return {FailureKind::unavailable, trouble, pod.name};
    if (!input.empty()) {
        const FileDescriptor memory(::memfd_create("input", MFD_CLOEXEC));
        if (::pwrite(memory.get(), input.data(), input.size(), 0) != std::ssize(input) ||
            ::dup2(memory.get(), STDIN_FILENO) < 0)
            return failed("pass input to", errno, kubectl_.front()).error();
    }
    Words words = exec_words(pod, command, !input.empty());
    if (hand_over_json_outcome()) words.emplace_back("--output=json");
    words.insert(words.begin(), kubectl_.begin(), kubectl_.end());
    std::vector<char*> arguments;
    for (std::string& word : words)
        arguments.push_back(word.data());
    arguments.push_back(nullptr);
    ::execvp(arguments.front(), arguments.data());
    return {FailureKind::refused, std::generic_category().message(errno), words.front()};
}

Words Cluster::exec_command(const Pod& pod, const Words& command) const {
    Words words = exec_words(pod, command, true);
    words.insert(words.begin(), kubectl_.begin(), kubectl_.end());
    return words;
}

Result<std::string> Cluster::send(const Pod& pod, const Words& command,
                                  const std::filesystem::path& file, Span deadline) const {
    if (const std::string trouble = trouble_of(pod.object); !trouble.empty())
        return no_answer(trouble, pod);
    const FileDescriptor in(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
    if (in.get() < 0) return failed("open", errno, file);
    const Words words = exec_command(pod, command);
    Ran ran = QUORATE_TRY(kubectl::run({.command = words, .in = in.get()}, deadline));
    if (ran.status != 0) return std::unexpected(failure_in(ran.err, pod.name));
    return std::move(ran.out);
}

Result<std::unique_ptr<Forward>> Cluster::forward(const Pod& pod, std::uint16_t port) const {
    if (const std::string trouble = trouble_of(pod.object); !trouble.empty())
        return no_answer(trouble, pod);
    Words words = kubectl_;
    words.insert(words.end(), {"port-forward", "--address", "127.0.0.1", "pod/" + pod.name,
                               ":" + std::to_string(port)});
    return Forward::start(words, timeout_);
}

Result<Json> Cluster::scale(const Json& statefulset, std::uint32_t replicas,
                            const Json& annotations) const {
    Json wanted = statefulset;
    wanted["spec"]["replicas"] = replicas;
    wanted["metadata"]["annotations"].merge_patch(annotations);
    Json patch = Json::diff(statefulset, wanted);
    // Unlike the resourceVersion, these stay while the controller reports pods that start or end.
    const Json& before = statefulset["metadata"];
    for (const std::string field : {"uid", "generation"})
        patch.insert(
            patch.begin(),
            Json{{"op", "test"}, {"path", "/metadata/" + field}, {"value", before[field]}});
    const auto text = kubectl({"patch", "statefulset", name_, "--type", "json", "--patch",
                               json_line(patch), "--output", "json", as_own_manager});
    if (text) return json_in(*text);
    // The API server does not say which test has failed.
    if (const auto now = statefulset_now();
        now && !now->is_null() && (*now)["metadata"]["generation"] != before["generation"])
        return failure_of(FailureCause::refusal,
                          "its StatefulSet was changed meanwhile; run this command again", name_);
    return std::unexpected(text.error());
}

std::vector<PodReply> Cluster::ask_agents() const {
    const auto status_of = [this](const Pod& pod) -> Result<agent::AgentStatus> {
        const auto line = QUORATE_TRY(line_to(pod));
        auto status = ask(*line, questions::Status{.renews_evidence = true});
        if (!status)
            return from_cluster(Failure{status.error().kind, status.error().what, pod.name});
        if (!*status) return no_answer("its agent is starting", pod);
        return std::move(**status);
    };
    // In parallel: nodes that hang delay this by one deadline, not by one each.
    std::vector<std::future<Result<agent::AgentStatus>>> asked;
    for (const Pod& pod : pods_)
        asked.push_back(std::async(std::launch::async, status_of, std::cref(pod)));
    std::vector<PodReply> replies;
    for (std::size_t i = 0; i < pods_.size(); ++i)
        replies.push_back({pods_[i], asked[i].get()});
    return replies;
}

}  // namespace quorate::cli::kubectl
