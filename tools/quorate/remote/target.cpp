#include "tools/quorate/remote/target.hpp"

#include <algorithm>
#include <future>

#include "adapters/base/files.hpp"
#include "adapters/base/replica_name.hpp"
#include "adapters/status/status_json.hpp"
#include "tools/quorate/kubernetes/causes.hpp"
#include "tools/quorate/kubernetes/picture.hpp"
#include "tools/quorate/kubernetes/pod_rollout.hpp"
#include "tools/quorate/print/output.hpp"
#include "tools/quorate/remote/agents.hpp"

namespace quorate::cli {
namespace {

// In a pod only its own replica is at hand.
std::vector<kubectl::Pod> replicas_at_hand(const machine::Layout& layout) {
    const std::string pod = read_file(layout.pod()).value_or(std::nullopt).value_or("");
    const auto own = parse_replica_name(pod.substr(0, pod.find('\n')));
    std::vector<kubectl::Pod> found;
    for (Ordinal i{0}; i.value < limits::replicas_max; ++i.value)
        if (own ? own->ordinal == i : present(layout.replica(i)) || present(layout.socket(i)))
            found.push_back({i, "replica " + std::to_string(i.value), nullptr});
    return found;
}

constexpr Span request_deadline = agent::request_patience + seconds(5);

}  // namespace

void TargetArguments::add_cluster(const Verb& verb, Reach how) {
    reach = how;
    if (reach == Reach::by_kubectl) return kubectl::add_target(verb, *this);
    verb.add_option("--dir", dir, "directory of the cluster").show_default();
}

void TargetArguments::add_replica(const Verb& verb, const std::string& help) {
    verb.add_option("--replica", replica, help).in_range(0U, limits::replicas_max - 1);
}

void TargetArguments::add_format(const Verb& verb, kubectl::Formats formats) {
    if (reach == Reach::by_kubectl) return kubectl::add_formats(verb, *this, formats);
    output = "text";
    add_output(verb, output);
}

tl::expected<Target, Exit> Target::find(const TargetArguments& arguments, Needs needs) {
    const machine::Layout layout = home_at(arguments.dir);
    Target target(layout);
    std::string name = is_pod(layout) ? "this pod" : layout.root().string();
    if (arguments.reach == Reach::by_kubectl) {
        auto found = kubectl::Cluster::find(arguments);
        if (!found) return tl::unexpected(found.error());
        name = found->name();
        target = Target(std::move(*found));
    } else if (const auto runs = must_run(layout); !runs) {
        if (needs == Needs::agents || runs.error().kind == FailureKind::refused)
            return tl::unexpected(not_running(runs.error()));
    }
    target.only_ = arguments.replica;
    if (!arguments.replica || !target.replicas().empty()) return target;
    return tl::unexpected(
        fail(Exit::usage, "--replica: " + name + " has no replica " +
                              std::to_string(*arguments.replica) +
                              (target.home_ && is_pod(layout) ? "; use kubectl quorate" : "")));
}

std::vector<kubectl::Pod> Target::replicas() const {
    std::vector<kubectl::Pod> all = home_ ? replicas_at_hand(*home_) : cluster_->pods();
    std::erase_if(all, [this](const auto& one) { return only_ && one.ordinal.value != *only_; });
    return all;
}

std::vector<Reply> Target::ask(const kubectl::Words& in_pod, const Here& here) const {
    std::vector<std::future<Reply>> asked;
    for (const kubectl::Pod& one : replicas())
        asked.push_back(std::async(std::launch::async, [&, one] {
            return Reply{one, home_ ? here(*home_, one.ordinal) : cluster_->exec(one, in_pod)};
        }));
    std::vector<Reply> replies;
    for (auto& one : asked)
        replies.push_back(one.get());
    return replies;
}

Result<std::string> Target::relay(Ordinal agent, const char* option,
                                  const std::string& value) const {
    const std::string replica = std::to_string(agent.value);
    for (const kubectl::Pod& pod : cluster_->pods())
        if (pod.ordinal == agent)
            return cluster_->exec(pod, {"quorate", "relay", "--replica", replica, option, value},
                                  -1, request_deadline);
    return unavailable("it has no pod", "replica " + replica);
}

Result<std::string> Target::request(Ordinal agent, const std::string& operation) const {
    if (cluster_) return relay(agent, "--request", operation);
    return api::Client(home_->socket(agent)).request_operation(operation, request_deadline);
}

Result<std::string> Target::cancel(Ordinal agent, OperationId operation) const {
    if (cluster_) return relay(agent, "--cancel", std::to_string(operation.value));
    return api::Client(home_->socket(agent)).cancel_operation(operation, request_deadline);
}

kubectl::Picture Target::picture() const {
    kubectl::Picture seen =
        picture_of(cluster_->statefulset(),
                   cluster_->exec_everywhere({"quorate", "status", "--own"}), cluster_->spoken());
    add_causes(*cluster_, seen);
    add_pod_rollout(*cluster_, seen);
    return seen;
}

Result<ClusterStatus> Target::status() {
    if (home_) return cluster_status(*home_);
    if (auto read = cluster_->refresh(); !read) return tl::unexpected(read.error());
    return picture().status;
}

std::string Target::command(const std::string& verb, const std::string& flags) const {
    if (cluster_) return cluster_->command(verb) + flags;
    const bool is_default = home_->root() == home_at(default_dir()).root();
    return "quorate " + verb + flags + (is_default ? "" : in_dir(*home_));
}

std::string Target::reworded(const std::string& text) const {
    return cluster_ ? in_kubectls_words(text, cluster_->spoken()) : text;
}

Exit Target::print_failure(const Failure& failure) const {
    if (cluster_) return kubectl::print_failure(failure, cluster_->spoken());
    return fail(failure.kind == FailureKind::refused ? Exit::refused : Exit::unreachable, failure);
}

bool any_answered(const std::vector<Reply>& replies) {
    return std::ranges::any_of(replies, [](const Reply& one) { return one.said.has_value(); });
}

}  // namespace quorate::cli
