#include "tools/quorate/remote/remote.hpp"

#include <algorithm>
#include <future>

#include "tools/quorate/print/output.hpp"
#include "tools/quorate/remote/by_kubectl.hpp"
#include "tools/quorate/remote/local.hpp"

namespace quorate::cli {
namespace {

FoundRemote find_locally(const TargetArguments& arguments, Needs needs) {
    const machine::Layout layout = home_at(arguments.dir);
    if (const auto runs = must_run(layout);
        !runs && (needs == Needs::agents || runs.error().kind == FailureKind::refused))
        return not_running(runs.error());
    return {std::make_unique<LocalRemote>(layout)};
}

FoundRemote find_by_kubectl(const TargetArguments& arguments) {
    auto found = kubectl::Cluster::find(arguments);
    if (!found) return found.error();
    return {std::make_unique<KubectlRemote>(std::move(*found))};
}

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

FoundRemote find_remote(const TargetArguments& arguments, Needs needs) {
    FoundRemote remote = arguments.reach == Reach::by_kubectl ? find_by_kubectl(arguments)
                                                              : find_locally(arguments, needs);
    if (!remote) return remote;
    remote->select(arguments.replica);
    if (!arguments.replica || !remote->replicas().empty()) return remote;
    const bool sees_one_pod = remote->home() != nullptr && is_pod(*remote->home());
    return fail(Exit::usage, "--replica: " + remote->name() + " has no replica " +
                                 std::to_string(*arguments.replica) +
                                 (sees_one_pod ? "; use kubectl quorate" : ""));
}

std::vector<kubectl::Pod> Remote::replicas() const {
    std::vector<kubectl::Pod> all = all_replicas();
    if (selected_)
        std::erase_if(all, [this](const auto& one) { return one.ordinal.value != *selected_; });
    return all;
}

std::vector<Reply> Remote::ask(const kubectl::Words& in_pod, const Here& here) const {
    std::vector<std::future<Reply>> asked;
    for (const kubectl::Pod& one : replicas())
        asked.push_back(std::async(std::launch::async, [&, one] {
            return Reply{one, ask_one(one, in_pod, here)};
        }));
    std::vector<Reply> replies;
    for (auto& one : asked)
        replies.push_back(one.get());
    return replies;
}

bool any_answered(const std::vector<Reply>& replies) {
    return std::ranges::any_of(replies, [](const Reply& one) { return one.said.has_value(); });
}

}  // namespace quorate::cli
