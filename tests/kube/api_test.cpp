// The API server of the host fails, returns old state or refuses requests. Meanwhile etcd serves
// on, and the agents do nothing harmful.
#include <signal.h>

#include <set>
#include <thread>

#include "tests/kube/support/lifecycle.hpp"

namespace quorate::kube_e2e {
namespace {

struct Api : Lifecycle {
    void expect_untouched(const Words& ids) {
        cluster().await_steady(3);
        EXPECT_EQ(cluster().member_ids(3), ids) << "no member joined afresh";
        for (const int i : {0, 1, 2}) {
            EXPECT_TRUE(cluster().set_aside(i).empty()) << i;
            EXPECT_EQ(cluster().restarts(i), 0) << i;
        }
        expect_epoch_one();
        expect_writes_go_on();
    }
    // Expects acknowledged writes in each second of `span`.
    void expect_writes_for(std::chrono::seconds span) {
        const auto until = std::chrono::steady_clock::now() + span;
        while (std::chrono::steady_clock::now() < until) {
            ASSERT_TRUE(writer().goes_on(5));
            std::this_thread::sleep_for(std::chrono::milliseconds(200));
        }
    }
    struct Asked {
        int writes = 0;
        int reads = 0;
        std::size_t open_watches = 0;
    };
    // Requests of all agents since the cluster was installed.
    Asked asked() {
        Asked all;
        std::set<std::string> watches;
        for (const Json& event : asked_by_agents_of(cluster().space())) {
            const std::string verb = event.at("verb");
            if (verb != "watch")
                ++(verb == "get" || verb == "list" ? all.reads : all.writes);
            else if (event.at("stage") == "ResponseStarted")
                watches.insert(event.at("auditID"));
            else
                watches.erase(event.at("auditID"));
        }
        all.open_watches = watches.size();
        return all;
    }
};

// This matters because hundreds of clusters share one host's API server.
TEST_F(Api, AQuietClusterOnlyWatchesAndChecks) {
    form();
    cluster().must_kubectl({"wait", "--for=condition=quorate/Problem=False", "pod/q-0", "pod/q-1",
                            "pod/q-2", "--timeout=180s"});
    const Asked before = asked();
    expect_writes_for(std::chrono::seconds(60));
    const Asked after = asked();
    EXPECT_LE(after.writes - before.writes, 1);
    EXPECT_GT(before.reads, 0) << "it was counted";
    EXPECT_LE(after.reads - before.reads, 9) << "three checks of each agent, every two minutes";
    EXPECT_LE(after.open_watches, 9U) << "the record, the StatefulSet and the CA's Secret";
}

TEST_F(Api, ServerDownForAMinuteChangesNothing) {
    form();
    const Words ids = cluster().member_ids(3);
    lab({"api-stop"});
    expect_writes_for(std::chrono::seconds(60));
    lab({"api-start"});
    expect_untouched(ids);
}

TEST_F(Api, ServerThatAnswersNothingForAMinuteChangesNothing) {
    form();
    const Words ids = cluster().member_ids(3);
    lab({"api-pause"});
    expect_writes_for(std::chrono::seconds(60));
    lab({"api-resume"});
    expect_untouched(ids);
}

// Each call takes seconds, or reaches its time limit.
TEST_F(Api, ServerThatIsSlowForAMinuteChangesNothing) {
    form();
    const Words ids = cluster().member_ids(3);
    const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    while (std::chrono::steady_clock::now() < until) {
        lab({"api-pause"});
        expect_writes_for(std::chrono::seconds(3));
        lab({"api-resume"});
        expect_writes_for(std::chrono::seconds(1));
    }
    expect_untouched(ids);
}

// The agent had the volume all the time, so the claim need not be written again.
TEST_F(Api, AnEtcdThatEndsWhileTheServerIsDownIsStartedAgain) {
    Cluster::Options options;
    options.replicas = 1;
    form(options);
    const Words ids = cluster().member_ids(1);
    const pid_t etcd = cluster().process_in(0, "etcd");
    ASSERT_GT(etcd, 0);
    lab({"api-stop"});
    ASSERT_EQ(::kill(etcd, SIGKILL), 0);
    expect_writes_go_on();
    lab({"api-start"});
    cluster().await_steady(1);
    EXPECT_EQ(cluster().member_ids(1), ids);
    EXPECT_EQ(cluster().restarts(0), 0);
    expect_epoch_one();
}

// A pod that starts while the API server is away has its certificates and its volume. It waits only
// for the record.
TEST_F(Api, AnAgentKilledWhileTheServerIsDownComesBack) {
    form();
    const Words ids = cluster().member_ids(3);
    const std::string pid =
        lab({"container-pid", cluster().space() + "/q-1", cluster().node_of(1), "quorate"});
    lab({"api-stop"});
    ASSERT_EQ(::kill(std::stoi(pid), SIGKILL), 0);
    expect_writes_go_on();
    lab({"api-start"});
    cluster().await_steady(3);
    EXPECT_EQ(cluster().member_ids(3), ids);
    expect_epoch_one();
    expect_writes_go_on();
}

// Another holder takes the lease for a while. Repairs wait until it has expired.
TEST_F(Api, TheLeaseIsStolen) {
    form(without_record_policy());
    const std::string id = cluster().member_id(2);
    cluster().delete_pod_and_claim(2);  // the lease exists from the first repair on
    cluster().await_replaced(2, id);
    cluster().await_steady(3);
    const std::string second_id = cluster().member_id(2);
    const std::uint64_t fence = cluster().lease().at("spec").at("leaseTransitions");
    const std::uint64_t stolen = fence + 1;
    cluster().must_kubectl({"patch", "lease", "q-authority", "--type=merge", "--patch",
                            R"({"spec":{"holderIdentity":"a-stranger","leaseDurationSeconds":20,)"
                            R"("leaseTransitions":)" +
                                std::to_string(stolen) + "}}"});
    cluster().delete_pod_and_claim(2);
    cluster().await_replaced(2, second_id);
    cluster().await_steady(3);
    EXPECT_GT(cluster().lease().at("spec").at("leaseTransitions").get<std::uint64_t>(), stolen);
    EXPECT_GT(cluster().record().fence, Fence{stolen});
    expect_epoch_one();
    expect_writes_go_on();
}

TEST_F(Api, TheLeaseIsDeleted) {
    form();
    for (int turn = 0; turn < 2; ++turn) {
        const std::string id = cluster().member_id(1);
        cluster().delete_pod_and_claim(1);
        cluster().await_replaced(1, id);
        cluster().await_steady(3);
        const Fence before = cluster().record().fence;
        EXPECT_GT(before, Fence{0});
        if (turn == 0)
            cluster().must_kubectl({"delete", "lease", "q-authority"});
        else
            EXPECT_GT(cluster().lease().at("spec").at("leaseTransitions").get<std::uint64_t>(), 1U)
                << "fences never go back";
    }
    expect_epoch_one();
    expect_writes_go_on();
}

TEST_F(Api, TheRecordIsDeleted) {
    form();
    const Words ids = cluster().member_ids(3);
    const RecordRevision before = cluster().record().revision;
    cluster().must_kubectl({"delete", "configmap", "q-record"});
    cluster().await("the record", [&] { return cluster().has_record(); });
    EXPECT_GT(cluster().record().revision, before);
    expect_untouched(ids);
}

TEST_F(Api, TheRecordIsPutBackToAnOlderState) {
    form(without_record_policy());
    const std::string old = cluster().must_kubectl(
        {"get", "configmap", "q-record", "--output", "jsonpath={.data.record\\.json}"});
    const std::string id = cluster().member_id(2);
    cluster().delete_pod_and_claim(2);
    cluster().await_replaced(2, id);
    cluster().await_steady(3);
    const Words ids = cluster().member_ids(3);
    const RecordRevision newest = cluster().record().revision;
    const Json patch = {{"data", {{"record.json", old}}}};
    cluster().must_kubectl(
        {"patch", "configmap", "q-record", "--type=merge", "--patch", patch.dump()});
    cluster().await("a newer record", [&] { return cluster().record().revision > newest; });
    expect_untouched(ids);
}

// Every program with the right to update ConfigMaps can do this. Each of these entries alone would
// stop an etcd, or have its data set aside.
TEST_F(Api, TheRecordIsForged) {
    form(without_record_policy());
    const Words ids = cluster().member_ids(3);
    const auto stored = [&] {
        return Json::parse(cluster().must_kubectl(
            {"get", "configmap", "q-record", "--output", "jsonpath={.data.record\\.json}"}));
    };
    for (const Json& forgery : {Json{{"nonce", "77"}, {"nonce_next", "0"}},
                                Json{{"claim", "expelled"}}, Json{{"member_id", "1"}}}) {
        Json record = stored();
        record.update({{"revision", "18446744073709551615"}, {"lineage", "forged"}});
        for (Json& entry : record["replicas"])
            entry.update(forgery);
        const Json patch = {{"data", {{"record.json", record.dump()}}}};
        cluster().must_kubectl(
            {"patch", "configmap", "q-record", "--type=merge", "--patch", patch.dump()});
        cluster().await("the agents' record", [&] { return stored()["lineage"] != "forged"; });
    }
    expect_untouched(ids);
}

TEST_F(Api, RightsAreTakenAndGivenBack) {
    form();
    const std::string id = cluster().member_id(2);
    const Json binding =
        Json::parse(cluster().must_kubectl({"get", "rolebinding", "q", "--output", "json"}));
    cluster().must_kubectl({"delete", "rolebinding", "q"});
    cluster().delete_pod_and_claim(2);
    cluster().await("words about the missing right", [&] {
        const std::string said = cluster().logs(2);
        return said.find("is forbidden") != std::string::npos &&
               said.find("rbac.yaml") != std::string::npos;
    });
    expect_writes_go_on();
    EXPECT_EQ(cluster().member_id(2), id) << "nothing is decided";
    cluster().must_kubectl(
        {"create", "rolebinding", "q", "--role=q", "--serviceaccount=" + cluster().space() + ":q"});
    cluster().await_replaced(2, id);
    cluster().await_steady(3);
    expect_epoch_one();
    expect_writes_go_on();
}

// All objects return to a state before a replica was restarted, including its volume's claim in the
// record. Agents with the newer record write it again, and no volume is taken for a rolled-back
// one.
TEST_F(Api, TheHostsEtcdIsPutBack) {
    form();
    const TempDir dir;
    const std::string copy = dir / "etcd";
    lab({"host-etcd-save", copy});
    const RecordRevision before = cluster().record().revision;
    // The record changes, including the claims of the volumes.
    const std::string uid = cluster().pod_uid(1);
    const std::string pid =
        lab({"container-pid", cluster().space() + "/q-1", cluster().node_of(1), "quorate"});
    ASSERT_EQ(::kill(std::stoi(pid), SIGKILL), 0);
    cluster().await("a restart", [&] { return cluster().restarts(1) > 0; });
    cluster().await_steady(3);
    const Words ids = cluster().member_ids(3);
    const RecordRevision newest = cluster().record().revision;
    ASSERT_GT(newest, before);
    lab({"host-etcd-restore", copy});
    cluster().await("a record newer than any before",
                    [&] { return cluster().has_record() && cluster().record().revision > newest; });
    cluster().await_steady(3);
    EXPECT_EQ(cluster().member_ids(3), ids);
    EXPECT_EQ(cluster().pod_uid(1), uid);
    for (const int i : {0, 1, 2})
        EXPECT_TRUE(cluster().set_aside(i).empty()) << i;
    expect_epoch_one();
    expect_writes_go_on();
}

}  // namespace
}  // namespace quorate::kube_e2e
