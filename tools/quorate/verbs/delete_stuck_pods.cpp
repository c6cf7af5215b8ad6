// quorate delete-stuck-pods: the program of the chart's Job (adapters/kube/stuck_pods.hpp).
#include <iostream>

#include "adapters/kube/access.hpp"
#include "adapters/kube/stuck_pods.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

Result<void> delete_stuck_pods(const kube::Names& names) {
    auto access = QUORATE_TRY(as_input(kube::in_cluster()));
    const auto client = QUORATE_TRY(as_input(kube::Client::create(std::move(access))));
    const auto deleted = QUORATE_TRY(kube::delete_stuck_pods(*client, names));
    for (const std::string& pod : deleted)
        std::cout << "deleted " << pod << ": it was not ready, and had a former template\n";
    if (deleted.empty()) std::cout << "no pod holds up the rollout\n";
    return {};
}

}  // namespace

void add_delete_stuck_pods(const Verb& program) {
    auto names = std::make_shared<kube::Names>();
    const Verb verb = program.add_verb(
        "delete-stuck-pods", "deletes unready pods that hold up a rollout; used by the chart");
    verb.add_option("namespace", names->space, "namespace of the StatefulSet").required();
    verb.add_option("name", names->statefulset, "name of the StatefulSet").required();
    verb.runs([names] { return delete_stuck_pods(*names); });
}

}  // namespace quorate::cli
