// A replica that lost its data returns as another member with the whole content.
#include <algorithm>
#include <filesystem>
#include <set>

#include "tests/kube/support/lifecycle.hpp"

namespace quorate::kube_e2e {
namespace fs = std::filesystem;
namespace {

struct Damage : Lifecycle {
    // The reasons in the events of this object.
    std::set<std::string> events_of(const std::string& kind, const std::string& name) {
        const Json listed = Json::parse(cluster().must_kubectl(
            {"get", "events", "--output", "json", "--field-selector",
             "involvedObject.kind=" + kind + ",involvedObject.name=" + name}));
        std::set<std::string> reasons;
        for (const Json& item : listed.at("items"))
            if (item.value("/source/component"_json_pointer, "") == "quorate")
                reasons.insert(item.at("reason").get<std::string>());
        return reasons;
    }
};

TEST_F(Damage, ADeletedClaimIsFilledAgainAlsoThatOfReplicaZero) {
    form();
    for (const int ordinal : {0, 2}) {
        const std::string id = cluster().member_id(ordinal);
        cluster().delete_pod_and_claim(ordinal);
        cluster().await_replaced(ordinal, id);
        cluster().await_steady(3);
        expect_writes_go_on();
    }
    // The events of the StatefulSet show each step.
    const std::set<std::string> steps{"RemovingMember", "AddingLearner", "PromotingLearner"};
    cluster().await("events of each step", [&] {
        const auto reported = events_of("StatefulSet", "q");
        return std::includes(reported.begin(), reported.end(), steps.begin(), steps.end());
    });
    cluster().await("an event of the start",
                    [&] { return events_of("Pod", "q-2").count("StartingEtcd") == 1; });
    expect_epoch_one();
}

// Under this policy the other pods are created only after replica 0, which needs them.
TEST_F(Damage, ADeletedClaimOfReplicaZeroIsFilledAgainUnderOrderedReady) {
    form({.policy = "OrderedReady"});
    const std::string id = cluster().member_id(0);
    cluster().delete_pod_and_claim(0);
    cluster().await_replaced(0, id);
    cluster().await_steady(3);
    EXPECT_LE(cluster().restarts(0), 3);
    expect_epoch_one();
    expect_writes_go_on();
}

// The copy has its replica's identity, so it is set aside, and this replica joins with its own.
TEST_F(Damage, AClaimClonedFromAnotherReplicaJoinsAfresh) {
    form({}, 2);
    cluster().scale(2);
    cluster().await_steady(2);
    const Words ids = cluster().member_ids(2);
    const fs::path clone = cluster().volume(2);
    // The content of a cloned volume that was in use: files of about one instant.
    for (const auto& entry : fs::directory_iterator(clone))
        fs::remove_all(entry.path());
    const Ran copied =
        run({"cp", "--archive", (cluster().volume(1) / ".").string(), clone.string()});
    ASSERT_EQ(copied.status, 0) << copied.err;
    cluster().scale(3);
    cluster().await_steady(3);
    EXPECT_EQ(cluster().member_ids(2), ids);
    EXPECT_EQ(cluster().set_aside(2).size(), 1U);
    EXPECT_TRUE(cluster().set_aside(1).empty());
    expect_epoch_one();
    expect_writes_go_on();
}

// A volume is bound to the wrong release. With the other cluster's certificates the pod does not
// start, without them the replica parks. The two other replicas go on, and the foreign data stays.
TEST_F(Damage, AClaimOfAnotherClusterIsReportedAndNotTouched) {
    form({}, 2);
    cluster().scale(2);
    cluster().await_steady(2);
    const Words ids = cluster().member_ids(2);
    {
        const Cluster other("damage-another-cluster", {.replicas = 1});
        other.await_steady(1);
        other.scale(0);
        other.await_no_pods();
        for (const auto& entry : fs::directory_iterator(cluster().volume(2)))
            fs::remove_all(entry.path());
        const Ran copied = run(
            {"cp", "--archive", (other.volume(0) / ".").string(), cluster().volume(2).string()});
        ASSERT_EQ(copied.status, 0) << copied.err;
    }
    const fs::path volume = cluster().volume(2);
    const std::string identity = text_of(volume / "identity");
    const std::string authority = text_of(volume / "pki/etcd/ca.crt");
    const std::string content = text_of(volume / "etcd/member/snap/db");
    const auto expect_untouched = [&] {
        EXPECT_EQ(text_of(volume / "identity"), identity);
        EXPECT_TRUE(text_of(volume / "etcd/member/snap/db") == content);
        EXPECT_TRUE(cluster().set_aside(2).empty());
        EXPECT_EQ(cluster().member_ids(2), ids);
        expect_writes_go_on();
    };
    cluster().scale(3);
    cluster().await("words about the other authority", [&] {
        return cluster().logs(2).find("q-etcd-certs") != std::string::npos ||
               cluster().logs(2, true).find("q-etcd-certs") != std::string::npos;
    });
    EXPECT_EQ(text_of(volume / "pki/etcd/ca.crt"), authority);
    expect_untouched();

    fs::remove_all(volume / "pki");
    cluster().await("a parked replica", [&] {
        const Json now = cluster().status(2);
        return now.is_object() && now.dump().find("data from another cluster") != std::string::npos;
    });
    expect_untouched();

    cluster().delete_pod_and_claim(2);
    cluster().await_steady(3);
    EXPECT_EQ(cluster().member_ids(2), ids);
    expect_epoch_one();
    expect_writes_go_on();
}

}  // namespace
}  // namespace quorate::kube_e2e
