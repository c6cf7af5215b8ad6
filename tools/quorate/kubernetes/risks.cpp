#include "tools/quorate/kubernetes/risks.hpp"

#include <algorithm>

#include "adapters/json/field.hpp"
#include "adapters/status/tolerance.hpp"

namespace quorate::cli::kubectl {
namespace {

std::string claim_of(const Pod& pod) { return "data-" + pod.name; }

StepAction deletion_of(const std::string& pod, const Picture& picture) {
    Words words{"kubectl", "delete", "pod", pod};
    words.insert(words.end(), picture.status.prompt.flags.begin(),
                 picture.status.prompt.flags.end());
    return agent::program_action(std::move(words));
}

// Only the first gets a command: two pods that end together may take the quorum and its data.
void add_volumes_that_go(Picture& picture, const std::vector<Pod>& going) {
    for (const Pod& pod : going) {
        NextStep step{"keep this pod running until " + going.front().name + " has a new volume"};
        if (agent::tolerance_of(picture.status).members.value_or(0) == 0)
            step = {
                "keep this pod running, and see that there is a backup: no member may fail now"};
        else if (&pod == &going.front())
            step = {"let it go now, while the others serve", deletion_of(pod.name, picture)};
        picture.status.problems.push_back(
            {.topic = Topic::replica,
             .replica = pod.ordinal,
             .what = "its PersistentVolumeClaim is being deleted, so its data goes when it ends",
             .doing = "then fills the new volume from the other members, if they have a quorum",
             .next_step = std::move(step)});
    }
}

void add_node_with_quorum(Picture& picture) {
    const agent::ClusterStatus& status = picture.status;
    const agent::Tolerance tolerance = agent::tolerance_of(status);
    if (tolerance.members.value_or(0) == 0 || tolerance.nodes != 0U) return;
    const std::vector<Ordinal>& together = tolerance.on_fullest_node;
    const auto follower = std::ranges::find_if(status.members, [&](const MemberReport& member) {
        return !member.leader && std::ranges::count(together, member.ordinal) > 0;
    });
    const std::string pod =
        status.prompt.statefulset + "-" + std::to_string(follower->ordinal.value);
    picture.status.problems.push_back(
        {.topic = Topic::replica,
         .what = named(together) + " run on the node " + status.nodes.at(together.front()) +
                 ", so the quorum fails with that node",
         .doing = "leaves it to Kubernetes where a pod runs",
         .next_step = {
             "see that another node can run " + pod + " and mount its volume, then move it",
             deletion_of(pod, picture)}});
}

}  // namespace

std::vector<Pod> pods_whose_volume_goes(const std::vector<Pod>& pods, const Json& claims) {
    std::vector<Pod> going;
    for (const Pod& pod : pods)
        for (const Json& claim : field(claims, "/items"))
            if (!pod.object.is_null() && text_field(claim, "/metadata/name") == claim_of(pod) &&
                !field(claim, "/metadata/deletionTimestamp").is_null())
                going.push_back(pod);
    return going;
}

void add_risks(Picture& picture, const Result<Json>& claims) {
    if (!claims)
        return picture.status.problems.push_back(
            {.topic = Topic::replica,
             .what = "it is unknown whether a volume is being deleted: " + claims.error().what,
             .doing = "does not call the cluster healthy without knowing that",
             .next_step = {"repeat this with the right to list persistentvolumeclaims"}});
    std::vector<Pod> pods;
    for (const PodReport& report : picture.pods)
        pods.push_back(report.pod);
    const std::vector<Pod> going = pods_whose_volume_goes(pods, *claims);
    // No pod is to be moved while its volume would go with it.
    going.empty() ? add_node_with_quorum(picture) : add_volumes_that_go(picture, going);
}

}  // namespace quorate::cli::kubectl
