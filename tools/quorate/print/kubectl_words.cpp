#include "tools/quorate/print/kubectl_words.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/text.hpp"

#include <yaml-cpp/emitter.h>

#include <charconv>
#include <ctime>
#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>
#include <vector>

#include "tools/cli/failure.hpp"

namespace quorate::cli::kubectl {
namespace {

using Json = nlohmann::json;

bool is_digit(char letter) { return letter >= '0' && letter <= '9'; }

constexpr std::string_view exit_line = "command terminated with exit code ";

// Lines beside an error that are not the error itself: the container that kubectl chose, the exit
// code, and the same error as a line of klog, "E1130 15:04:05 ...", or of etcdctl's log.
bool is_aside(const std::string& line) {
    return line.starts_with(exit_line) || line.starts_with("Defaulted container ") ||
           line.starts_with("{\"level\":") ||
           (line.size() > 5 && line[0] == 'E' && is_digit(line[1]) && is_digit(line[4]));
}

std::string errors_in(const std::string& err) {
    std::string text;
    std::size_t from = 0;
    while (from < err.size()) {
        const std::size_t end = std::min(err.find('\n', from), err.size());
        const std::string line = err.substr(from, end - from);
        from = end + 1;
        if (line.empty() || is_aside(line)) continue;
        text += (text.empty() ? "" : "; ") + line;
    }
    return text;
}

std::string without_prefix(std::string text, std::string_view prefix) {
    return text.starts_with(prefix) ? text.substr(prefix.size()) : text;
}

std::string text_at(const Json& json, const char* pointer) {
    const Json::json_pointer at(pointer);
    return json.contains(at) && json[at].is_string() ? json[at].get<std::string>() : "";
}

std::string with_message(const std::string& reason, const std::string& message) {
    return message.empty() ? reason : reason + ": " + message;
}

// The condition PodScheduled, while it is false.
std::string unscheduled(const Json& pod) {
    for (const Json& condition : pod.value("/status/conditions"_json_pointer, Json::array()))
        if (condition.value("type", "") == "PodScheduled" &&
            condition.value("status", "") == "False")
            return with_message(condition.value("reason", ""), condition.value("message", ""));
    return "";
}

std::string waiting_in(const Json& statuses) {
    for (const Json& status : statuses) {
        for (const char* state : {"waiting", "terminated"}) {
            const Json::json_pointer at("/state/" + std::string(state));
            if (!status.contains(at)) continue;
            if (std::string_view(state) == "terminated" && status[at].value("exitCode", 1) == 0)
                continue;
            return "container " + status.value("name", "") + " is " + state + ": " +
                   with_message(
                       text_at(status, ("/state/" + std::string(state) + "/reason").c_str()),
                       text_at(status, ("/state/" + std::string(state) + "/message").c_str()));
        }
    }
    return "";
}

const Json& named_in_lists(const Json& pod, const std::string& name,
                           std::initializer_list<const char*> lists) {
    static const Json none;
    for (const char* list : lists)
        for (const Json& item : field(pod, list))
            if (text_field(item, "/name") == name) return item;
    return none;
}

// Every string is quoted, so that no reader takes one for a number, a date or a truth value.
void emit(YAML::Emitter& out, const Json& json) {
    if (json.is_structured() && json.empty()) out << YAML::Flow;
    if (json.is_object()) {
        out << YAML::BeginMap;
        for (const auto& [key, value] : json.items())
            emit(out << key, value);
        out << YAML::EndMap;
    } else if (json.is_array()) {
        out << YAML::BeginSeq;
        for (const Json& value : json)
            emit(out, value);
        out << YAML::EndSeq;
    } else if (json.is_string()) {
        out << YAML::DoubleQuoted << json.get<std::string>();
    } else if (json.is_null()) {
        out << YAML::LowerNull << YAML::Null;
    } else {
        out << json_line(json);
    }
}

}  // namespace

std::optional<int> exit_in(const std::string& err) {
    const std::size_t at = err.rfind(exit_line);
    if (at == std::string::npos) return std::nullopt;
    int code = 0;
    const char* from = err.data() + at + exit_line.size();
    const auto [end, error] = std::from_chars(from, err.data() + err.size(), code);
    return error == std::errc() && end != from ? std::optional(code) : std::nullopt;
}

Failure failure_in(const std::string& err, const std::string& where) {
    const std::string whole = errors_in(err);
    if (const auto code = exit_in(err))
        return {*code == 3 ? FailureKind::unavailable : FailureKind::refused,
                without_prefix(whole, "quorate: "), where, cause_of_exit_code(*code)};
    // ... is forbidden: User "eve" cannot create resource "pods/exec" in API group "" in the
    // namespace "db" (RBAC writes it, k8s.io/apiserver registry of authorizer errors).
    const std::size_t user = whole.find("User \"");
    if (user != std::string::npos && whole.find("\" cannot ", user) != std::string::npos)
        return {
            FailureKind::refused,
            whole.substr(user) + "; you need an RBAC role that allows this verb on this resource",
            where};
    if (whole.find("in a completed pod") != std::string::npos)
        return {FailureKind::unavailable, "the pod has stopped", where};
    if (whole.find("container not found") != std::string::npos)
        return {FailureKind::unavailable, "its container is starting, or has just ended", where};
    const std::string bare = without_prefix(without_prefix(whole, "error: "), "Error from server ");
    for (const char* silence :
         {"Unable to connect", "connection refused", "was refused - did you specify", "i/o timeout",
          "TLS handshake timeout", "connection reset", "EOF", "no route to host"})
        if (whole.find(silence) != std::string::npos)
            return {FailureKind::unavailable, bare, where};
    return {FailureKind::refused, bare.empty() ? "failed without an error message" : bare, where};
}

const Json& container_in(const Json& pod, const std::string& name) {
    return named_in_lists(pod, name, {"/spec/containers", "/spec/initContainers"});
}

const Json& container_status_in(const Json& pod, const std::string& name) {
    return named_in_lists(pod, name,
                          {"/status/containerStatuses", "/status/initContainerStatuses"});
}

std::string trouble_of(const Json& pod) {
    if (!pod.is_object()) return "the pod does not exist";
    // A sidecar answers whatever the state of vCluster's container is, which exits without etcd.
    if (field(named_in_lists(pod, "quorate", {"/status/initContainerStatuses"}), "/state/running")
            .is_object())
        return "";
    const std::string phase = text_at(pod, "/status/phase");
    const Json none = Json::array();
    for (const char* kind : {"/status/initContainerStatuses", "/status/containerStatuses"})
        if (const std::string waits = waiting_in(pod.value(Json::json_pointer(kind), none));
            !waits.empty())
            return "the pod is " + phase + ", " + waits;
    if (phase == "Running") return "";
    if (const std::string why = unscheduled(pod); !why.empty())
        return "the pod is " + phase + ", " + why;
    return "the pod is " + (phase.empty() ? "not started" : phase);
}

std::string age_text(Span age) {
    const std::int64_t seconds = std::max<std::int64_t>(0, age.us / 1'000'000);
    if (seconds < 120) return std::to_string(seconds) + "s";
    if (seconds < 3 * 3600) return std::to_string(seconds / 60) + "m";
    if (seconds < 48 * 3600) return std::to_string(seconds / 3600) + "h";
    return std::to_string(seconds / 86400) + "d";
}

std::optional<std::int64_t> seconds_in(const std::string& time) {
    std::tm parts{};
    const char* end = ::strptime(time.c_str(), "%Y-%m-%dT%H:%M:%SZ", &parts);
    if (end == nullptr || *end != '\0') return std::nullopt;
    return static_cast<std::int64_t>(::timegm(&parts));
}

std::string as_yaml(const Json& json) {
    YAML::Emitter out;
    emit(out, json);
    return std::string(out.c_str()) + "\n";
}

}  // namespace quorate::cli::kubectl
