// A restore, a rollout and a CA rotation end by themselves wherever their command and an agent are
// killed. The same cases for `beginFrom` and the migrations are beside the other cases of those.
#include "tests/kube/support/lifecycle.hpp"
#include "tests/kube/support/random_kills.hpp"

namespace quorate::kube_e2e {
namespace {

struct LongKilledOperations : Lifecycle {
    LongKilledOperations() { pause_of_writer = std::chrono::milliseconds(200); }

    std::string must_plugin(const Words& words) {
        const Ran ran = run(cluster().plugin(words));
        EXPECT_EQ(ran.status, 0) << ran.out << ran.err;
        return ran.out;
    }
    void put(const std::string& value) {
        cluster().await("a write", [&] {
            return std::holds_alternative<Revision>(
                cluster().client(0)->put("key", value, seconds(10)));
        });
    }
    std::optional<std::string> get(int ordinal) {
        etcd::Answer<std::optional<std::string>> answer;
        cluster().await("a read", [&] {
            answer = cluster().client(ordinal)->get("key", seconds(10));
            return answer.index() == 0;
        });
        return std::get<0>(answer);
    }
    std::string trusted_authorities() {
        return cluster().must_kubectl({"get", "secret", "q-etcd-certs", "--output",
                                       "go-template={{index .data \"ca.crt\" | base64decode}}"});
    }
    // Once the controller has seen the newest template, it counts the pods that have it.
    bool all_pods_are_replaced() {
        const Json statefulset = object({"apps/v1", "statefulsets", cluster().space(), "q"});
        if (statefulset.is_null()) return false;
        const Json& status = statefulset["status"];
        return statefulset["metadata"]["generation"] == status["observedGeneration"] &&
               status.value("updatedReplicas", 0) == 3;
    }
};

TEST_F(LongKilledOperations, ARestoreEndsByItself) {
    install({}).await_steady(3);
    const TempDir store;
    put("then");
    must_plugin({"backup", "create", store.path()});
    for (RandomKills kills(cluster()); kills.needs_round();) {
        put("now");
        const Epoch epoch = cluster().record().epoch;
        const Json plan = Json::parse(must_plugin(
            {"restore", "plan", store.path(), "--accept-loss", "signature", "--output", "json"}));
        kills.disturb_command({"restore", "apply", store.path(), "--accept-loss", "signature",
                               "--approve", plan.at("plan_id")});
        EXPECT_EQ(cluster().record().epoch.value, epoch.value + 1);
        for (const int i : {0, 1, 2}) {
            EXPECT_EQ(get(i), "then") << i;
            // Twenty copies of each log would take 8 GB.
            for (const std::string& name : cluster().set_aside(i))
                std::filesystem::remove_all(cluster().volume(i) / "set-aside" / name);
        }
    }
}

// In Kubernetes both are one `helm upgrade`, which has returned before the first pod ends.
TEST_F(LongKilledOperations, AnotherImageAndSettingReachEveryPod) {
    const Words tags{"next", "after-next"};
    for (const std::string& tag : tags)
        import_image("localhost/quorate:" + tag);
    form();
    const Words ids = cluster().member_ids(3);
    std::size_t round = 0;
    for (RandomKills kills(cluster()); kills.needs_round(); ++round) {
        const std::string flag = "--max-wals=" + std::to_string(10 + round);
        cluster().upgrade({"quorate.image.tag=" + tags[round % 2],
                           "controlPlane.backingStore.etcd.embedded.extraArgs={" + flag + "}"});
        kills.disturb([&] { return all_pods_are_replaced(); });
        for (const int i : {0, 1, 2}) {
            const std::string etcd = std::to_string(cluster().process_in(i, "etcd"));
            EXPECT_NE(text_of("/proc/" + etcd + "/cmdline").find(flag), std::string::npos);
        }
        EXPECT_EQ(cluster().member_ids(3), ids);
        expect_writes_go_on();
    }
    expect_epoch_one();
}

TEST_F(LongKilledOperations, ACaRotationEndsByItself) {
    form();
    const Words ids = cluster().member_ids(3);
    for (RandomKills kills(cluster()); kills.needs_round();) {
        const std::string former = trusted_authorities();
        kills.disturb_command({"certificates", "rotate", "--ca"});
        EXPECT_NE(trusted_authorities().find(former), std::string::npos);
        expect_writes_go_on();
        write_with_a_new_certificate(3);
        kills.disturb_command({"certificates", "rotate", "--ca", "--finish"});
        EXPECT_EQ(trusted_authorities().find(former), std::string::npos);
        EXPECT_EQ(cluster().member_ids(3), ids);
        expect_writes_go_on();
    }
    expect_epoch_one();
}

}  // namespace
}  // namespace quorate::kube_e2e
