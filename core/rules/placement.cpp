#include "core/rules/placement.hpp"

#include <algorithm>
#include <set>

#include "core/rules/quorum.hpp"

namespace quorate {
namespace {

// With fewer, one zone must hold half of the voters.
constexpr std::size_t zones_for_a_spare = 3;

const NodeFacts* node_of(const PlacedPod& pod, const Placement& placement) {
    const auto found = std::ranges::find(placement.nodes, pod.node, &NodeFacts::name);
    return found == placement.nodes.end() ? nullptr : &*found;
}

bool tolerates(const PlacedPod& pod, const Taint& taint) {
    return std::ranges::any_of(pod.tolerations, [&](const Taint& toleration) {
        const auto allows = [&](std::string Taint::*part) {
            return (toleration.*part).empty() || toleration.*part == taint.*part;
        };
        return allows(&Taint::key) && allows(&Taint::value) && allows(&Taint::effect);
    });
}

bool could_run(const PlacedPod& pod, const NodeFacts& node) {
    return !node.is_cordoned && std::ranges::includes(node.labels, pod.selector) &&
           std::ranges::all_of(node.taints, [&](const Taint& one) { return tolerates(pod, one); });
}

}  // namespace

std::optional<PlacedPod> pod_without_free_node(const Placement& placement) {
    std::set<std::string> taken;
    for (const PlacedPod& pod : placement.pods)
        taken.insert(pod.node);
    for (const PlacedPod& pod : placement.pods) {
        const NodeFacts* own = node_of(pod, placement);
        if (own == nullptr || !own->is_cordoned) continue;
        const auto spare = std::ranges::find_if(placement.nodes, [&](const NodeFacts& node) {
            return !taken.contains(node.name) && could_run(pod, node);
        });
        if (spare == placement.nodes.end()) return pod;
        taken.insert(spare->name);
    }
    return std::nullopt;
}

std::optional<ZoneSpread> zone_spread_of(const Placement& placement) {
    std::map<std::string, std::vector<std::string>> in_zone;
    for (const PlacedPod& pod : placement.pods) {
        const NodeFacts* own = node_of(pod, placement);
        if (own == nullptr || pod.has_required_affinity) return std::nullopt;
        in_zone[own->zone].push_back(pod.name);
        for (const NodeFacts& node : placement.nodes)
            if (could_run(pod, node)) in_zone.try_emplace(node.zone);
    }
    in_zone.erase("");
    const std::size_t pods = placement.pods.size();
    if (std::min(in_zone.size(), pods) < zones_for_a_spare) return std::nullopt;
    const auto [emptiest, fullest] =
        std::ranges::minmax_element(in_zone, {}, [](const auto& one) { return one.second.size(); });
    const std::size_t together = fullest->second.size();
    return ZoneSpread{fullest->first, emptiest->first, fullest->second,
                      pods - together < quorum(pods) && together > emptiest->second.size() + 1};
}

}  // namespace quorate
