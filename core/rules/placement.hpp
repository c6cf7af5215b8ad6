// Where the pods of a cluster run and could run, and what a drain or the loss of a zone would do.
// Selectors and taints are weighed as Kubernetes' scheduler does; room and affinities are not.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace quorate {

using NodeLabels = std::map<std::string, std::string>;

// Also a toleration, in which an empty part matches any.
struct Taint {
    std::string key, value, effect;
};

struct NodeFacts {
    std::string name;
    std::string zone = {};  // empty: it has none
    bool is_cordoned = false;
    NodeLabels labels = {};
    std::vector<Taint> taints = {};  // those that keep pods away; a node that is not ready has one
};

struct PlacedPod {
    std::string name;
    std::string node = {};  // empty: it has none
    NodeLabels selector = {};
    std::vector<Taint> tolerations = {};
    bool has_required_affinity = false;  // to nodes
};

struct Placement {
    std::vector<PlacedPod> pods;
    std::vector<NodeFacts> nodes;
};

// The first pod on a cordoned node for which no node without a member is left.
std::optional<PlacedPod> pod_without_free_node(const Placement& placement);

struct ZoneSpread {
    std::string fullest, emptiest;
    std::vector<std::string> pods_in_fullest;
    bool is_at_risk = false;  // the quorum ends with the fullest zone, and moving a pod would help
};
// nullopt: the pods cannot be spread over three zones, or their owner has chosen their nodes.
std::optional<ZoneSpread> zone_spread_of(const Placement& placement);

}  // namespace quorate
