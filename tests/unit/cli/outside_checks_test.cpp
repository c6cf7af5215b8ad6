#include "tools/quorate/kubernetes/outside_checks.hpp"

#include <gmock/gmock.h>

namespace quorate::cli::kubectl {
namespace {

struct OutsideChecks : testing::Test {
    OutsideChecks() {
        for (std::uint32_t i = 0; i < 3; ++i)
            pods.push_back({Ordinal{i},
                            "db-" + std::to_string(i),
                            {{"spec", {{"nodeName", add_node("a")["metadata"]["name"]}}}}});
    }
    Json& add_node(const std::string& zone) {
        const std::string name = "node" + std::to_string(nodes.size());
        nodes.push_back(
            {{"kind", "Node"},
             {"metadata", {{"name", name}, {"labels", {{"topology.kubernetes.io/zone", zone}}}}}});
        return nodes.back();
    }
    void cordon(std::size_t node) { nodes[node]["spec"]["unschedulable"] = true; }

    std::vector<Pod> pods;
    Json nodes = Json::array();
    Json statefulset = Json::parse(R"({
        "metadata": {"annotations": {"quorate/client-service": "db"}},
        "spec": {"serviceName": "db-headless", "template": {
            "metadata": {"labels": {"app": "db", "team": "shop"}},
            "spec": {"volumes": [{"configMap": {"name": "db-config"}},
                                 {"configMap": {"name": "more", "optional": true}}]}}}})");
    Json objects = Json::parse(R"([
        {"kind": "Service", "metadata": {"name": "db"}, "spec": {"selector": {"app": "db"}}},
        {"kind": "Service", "metadata": {"name": "db-headless"},
         "spec": {"selector": {"app": "db"}}},
        {"kind": "ConfigMap", "metadata": {"name": "db-config"}}])");
};

TEST_F(OutsideChecks, APodNeedsEachObjectThatIsNotOptional) {
    EXPECT_EQ(check_objects_of_pod(statefulset, objects).truth, Truth::holds);
    objects.erase(2);
    EXPECT_EQ(check_objects_of_pod(statefulset, objects).what,
              "the ConfigMap db-config is missing, and a new pod needs it");
}

TEST_F(OutsideChecks, TheServiceForClientsMustSelectThePods) {
    EXPECT_EQ(check_client_service(statefulset, objects).truth, Truth::holds);
    objects[0]["spec"]["selector"]["app"] = "other";
    EXPECT_EQ(check_client_service(statefulset, objects).truth, Truth::fails);
}

TEST_F(OutsideChecks, AServiceIsMissingOnlyIfTheChartHasMadeOne) {
    objects.erase(0);
    EXPECT_EQ(check_client_service(statefulset, objects).truth, Truth::fails);
    statefulset.erase("metadata");
    EXPECT_EQ(check_client_service(statefulset, objects).truth, Truth::not_made);
}

TEST_F(OutsideChecks, EachPodOnACordonedNodeNeedsAFreeNode) {
    add_node("a");
    cordon(0);
    EXPECT_EQ(check_cordons(pods, nodes).truth, Truth::holds);
    cordon(2);
    EXPECT_EQ(check_cordons(pods, nodes).next_step.advice, "add a node, or uncordon node2");
}

TEST_F(OutsideChecks, ANodeWithATaintIsFreeOnlyForAPodThatToleratesIt) {
    add_node("a")["spec"]["taints"].push_back({{"key", "gpu"}, {"effect", "NoSchedule"}});
    cordon(0);
    EXPECT_EQ(check_cordons(pods, nodes).truth, Truth::fails);
    pods[0].object["spec"]["tolerations"].push_back({{"key", "gpu"}, {"operator", "Exists"}});
    EXPECT_EQ(check_cordons(pods, nodes).truth, Truth::holds);
}

TEST_F(OutsideChecks, ZonesCountOnlyWhereThereAreThree) {
    pods[0].object["spec"]["nodeName"] = add_node("b")["metadata"]["name"];
    EXPECT_EQ(check_zones(pods, nodes).truth, Truth::not_made);
    const Json third = add_node("c")["metadata"]["name"];
    EXPECT_THAT(check_zones(pods, nodes).what,
                testing::StartsWith("2 of 3 pods run in the zone a"));
    pods[2].object["spec"]["nodeName"] = third;
    EXPECT_EQ(check_zones(pods, nodes).truth, Truth::holds);
}

}  // namespace
}  // namespace quorate::cli::kubectl
