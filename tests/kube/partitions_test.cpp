// Agents that cannot reach each other, but can reach the API server. What they read there does not
// allow them to act alone.
#include "tests/kube/support/lifecycle.hpp"

namespace quorate::kube_e2e {
namespace {

struct Partitions : Lifecycle {
    void cut(int ordinal) { lab({"pod-cut", place_of(ordinal), cluster().node_of(ordinal)}); }
    void heal(int ordinal) { lab({"pod-heal", place_of(ordinal), cluster().node_of(ordinal)}); }
    std::string place_of(int ordinal) {
        return cluster().space() + "/q-" + std::to_string(ordinal);
    }
    std::string phase_of(int ordinal) {
        return cluster().status(ordinal).value("/view/cluster_phase"_json_pointer, "");
    }
};

// The two connected replicas remove its member, whatever it writes to the record meanwhile.
TEST_F(Partitions, AReplicaThatReachesOnlyTheApiIsReplaced) {
    form({.set = {"quorate.settings.unresponsive_after=15s"}});
    const int leader = cluster().leader(3);
    const std::string id = cluster().member_id(leader);
    cut(leader);
    cluster().await("its removal", [&] { return cluster().member_id(leader) != id; });
    expect_writes_go_on();
    heal(leader);
    cluster().await_replaced(leader, id);
    cluster().await_steady(3);
    EXPECT_EQ(cluster().restarts(leader), 0) << "the same pod";
    expect_epoch_one();
    expect_writes_go_on();
}

// Each may seem to be the last one, but none may go on alone.
TEST_F(Partitions, ReplicasThatReachOnlyTheApiWaitForEachOther) {
    form({.set = {"quorate.settings.unresponsive_after=15s",
                  "quorate.settings.quorum_lost_after=10s"}});
    const Words ids = cluster().member_ids(3);
    for (const int i : {0, 1, 2})
        cut(i);
    cluster().await("each to know that the quorum is lost", [&] {
        return phase_of(0) == "parked" && phase_of(1) == "parked" && phase_of(2) == "parked";
    });
    for (const int i : {0, 1, 2})
        heal(i);
    cluster().await_steady(3);
    EXPECT_EQ(cluster().member_ids(3), ids) << "no member joined afresh";
    for (const int i : {0, 1, 2})
        EXPECT_TRUE(cluster().set_aside(i).empty()) << i;
    expect_epoch_one();
    expect_writes_go_on();
}

}  // namespace
}  // namespace quorate::kube_e2e
