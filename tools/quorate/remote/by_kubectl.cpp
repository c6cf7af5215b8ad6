#include "tools/quorate/remote/by_kubectl.hpp"

#include <algorithm>
#include <ctime>
#include <iostream>

#include "tools/quorate/kubernetes/causes.hpp"
#include "tools/quorate/kubernetes/pod_rollout.hpp"

namespace quorate::cli {

kubectl::Picture KubectlRemote::picture() const {
    kubectl::Picture seen =
        picture_of(cluster_.statefulset(), cluster_.exec_everywhere({"quorate", "status", "--own"}),
                   cluster_.spoken());
    add_causes(cluster_, seen);
    add_pod_rollout(cluster_, seen);
    return seen;
}

Result<ClusterStatus> KubectlRemote::status() {
    QUORATE_TRY(cluster_.refresh());
    return picture().status;
}

Exit KubectlRemote::print_status(const kubectl::CommonArguments& output) const {
    const kubectl::Picture seen = picture();
    if (!printed(output, json_of(seen))) {
        const auto width = output.output == "wide" ? kubectl::Width::wide : kubectl::Width::normal;
        std::cout << render_replicas(seen, width, std::time(nullptr))
                  << render_verdict(seen, cluster_.spoken()) << std::flush;
    }
    const auto answers = [](const kubectl::PodReport& pod) { return pod.silent_because.empty(); };
    // A paused cluster has no pods.
    return seen.pods.empty() || std::ranges::any_of(seen.pods, answers) ? Exit::ok
                                                                        : Exit::unreachable;
}

std::string KubectlRemote::causes_outside() const {
    return render_verdict(picture(), cluster_.spoken());
}

Result<std::string> KubectlRemote::relay(Ordinal agent, const char* option,
                                         const std::string& value) const {
    const std::string replica = std::to_string(agent.value);
    const auto pod = std::ranges::find(cluster_.pods(), agent, &kubectl::Pod::ordinal);
    if (pod == cluster_.pods().end()) return unavailable("it has no pod", "replica " + replica);
    return cluster_.exec(*pod, {"quorate", "relay", "--replica", replica, option, value}, -1,
                         request_deadline);
}

Result<std::string> KubectlRemote::request(Ordinal agent, const std::string& operation) const {
    return relay(agent, "--request", operation);
}

Result<std::string> KubectlRemote::cancel(Ordinal agent, OperationId operation) const {
    return relay(agent, "--cancel", std::to_string(operation.value));
}

// Each question starts a kubectl for each pod.
Span KubectlRemote::polling_pause(Span) const { return seconds(1); }

bool KubectlRemote::has_stopped() const { return false; }

std::string KubectlRemote::name() const { return cluster_.name(); }

std::string KubectlRemote::reworded(const std::string& text) const {
    return in_kubectls_words(text, cluster_.spoken());
}

Exit KubectlRemote::print_failure(const Failure& failure) const {
    return kubectl::print_failure(failure, cluster_.spoken());
}

std::vector<kubectl::Pod> KubectlRemote::all_replicas() const { return cluster_.pods(); }

Result<std::string> KubectlRemote::ask_one(const kubectl::Pod& replica,
                                           const kubectl::Words& in_pod, const Here&) const {
    return cluster_.exec(replica, in_pod);
}

std::string KubectlRemote::spell(const std::string& verb, const std::string& flags) const {
    return cluster_.command(verb) + flags;
}

}  // namespace quorate::cli
