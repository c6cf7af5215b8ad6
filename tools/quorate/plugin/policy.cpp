// kubectl quorate policy: changes OrderedReady to Parallel or back, while every pod runs on. It
// shows the plan first, and carries it out with the token of exactly that plan.
#include <iostream>

#include "tools/cli/duration.hpp"
#include "tools/cli/outcome.hpp"
#include "tools/quorate/kubernetes/policy.hpp"
#include "tools/quorate/kubernetes/replace.hpp"
#include "tools/quorate/plugin/verbs.hpp"

namespace quorate::cli::kubectl {
namespace {

struct PolicyArguments : CommonArguments {
    std::string policy;  // "parallel" or "ordered"
    std::string token;   // empty: only the plan
    Duration timeout = "2m";
};

std::string in_kubernetes(const std::string& policy) {
    return policy == "parallel" ? "Parallel" : "OrderedReady";
}

void print_plan(const Cluster& cluster, const PolicyArguments& arguments, const PodStates& kept) {
    const std::string policy = in_kubernetes(arguments.policy);
    std::cout << cluster.name() << " will change from "
              << cluster.statefulset().value("/spec/podManagementPolicy"_json_pointer, "") << " to "
              << policy << ":\n"
              << "  1. the StatefulSet is saved in an annotation of its headless Service\n"
              << "  2. it is deleted, but its pods are not\n"
              << "  3. it is created again with " << policy << ", and adopts the pods\n"
              << "  4. these pods are checked to confirm that none was replaced or restarted:";
    for (const PodState& one : kept)
        std::cout << " " << one.name;
    std::cout << "\nThen set controlPlane.statefulSet.scheduling.podManagementPolicy: " << policy
              << " in the release's values:\n"
                 "with the old value, the next helm upgrade will fail.\n"
              << "To apply this plan:\n  " << cluster.command("policy " + arguments.policy)
              << " --approve " << policy_token(cluster.statefulset(), policy) << std::endl;
}

Result<void> finish_policy(const Cluster& cluster) {
    const auto change = QUORATE_TRY(unfinished_change(cluster));
    return change ? clear_change(cluster) : Result<void>();
}

Result<void> apply_policy(const Cluster& cluster, const PolicyArguments& arguments, Span wait) {
    const std::string policy = in_kubernetes(arguments.policy);
    if (arguments.token != policy_token(cluster.statefulset(), policy))
        return failure_of(FailureCause::refusal,
                          "the plan id does not match the current plan; run " +
                              cluster.command("policy " + arguments.policy) + " again");
    const UnfinishedChange change{{"policy", arguments.policy},
                                  recreated(cluster.statefulset(), policy)};
    QUORATE_TRY(check_replacement(cluster, change.statefulset));
    QUORATE_TRY(replace_statefulset(cluster, change, wait));
    return finish_policy(cluster);
}

Result<Outcome> policy(const PolicyArguments& arguments) {
    const auto cluster = QUORATE_TRY(find_for_change(arguments, "policy", arguments.timeout));
    const std::string policy = in_kubernetes(arguments.policy);
    if (cluster.statefulset().value("/spec/podManagementPolicy"_json_pointer, "") == policy) {
        std::cout << cluster.name() << " has " << policy << " already" << std::endl;
        QUORATE_TRY(finish_policy(cluster));
        return unchanged();
    }
    if (cluster.is_in_vcluster() && policy != "Parallel")
        return failure_of(FailureCause::refusal,
                          "is a virtual cluster, whose first pod would then wait for a quorum, and "
                          "the others for that pod; keep Parallel",
                          cluster.name());
    if (const std::string refusal = policy_refusal(cluster.statefulset()); !refusal.empty())
        return failure_of(FailureCause::refusal, cluster.name() + ": " + refusal);
    if (const std::string why = pods_refusal(states_of(cluster.pods())); !why.empty())
        return failure_of(FailureCause::refusal, cluster.name() + ": " + why);
    const PodStates kept = kept_in(states_of(cluster.pods()));
    if (!arguments.token.empty())
        return as_change(apply_policy(cluster, arguments, arguments.timeout));
    print_plan(cluster, arguments, kept);
    return listing().with("plan_id", policy_token(cluster.statefulset(), policy));
}

}  // namespace

void add_policy(const Verb& program) {
    auto arguments = std::make_shared<PolicyArguments>();
    const Verb verb = program.add_verb(
        "policy", "changes the StatefulSet's podManagementPolicy; pods keep running");
    for (const char* name : {"parallel", "ordered"}) {
        const Verb to = verb.add_verb(name, "shows the plan, or carries it out");
        add_target(to, *arguments);
        to.add_option("--approve", arguments->token, "id of the plan to carry out");
        to.add_option("--timeout", arguments->timeout,
                      "how long to wait for the Kubernetes controllers")
            .show_default();
        runs_change(to, [arguments, name] {
            arguments->policy = name;
            return policy(*arguments);
        });
    }
}

}  // namespace quorate::cli::kubectl
