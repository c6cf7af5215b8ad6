// Backups and restores that failed with other tools and were reported in public. Each case is named
// after its report. Those that need no whole cluster are tests of tests/contract/revisions:
//   gardener/etcd-backup-restore#1045, #1046, #583  Tail.HasAKeyThatEndedWithItsLeaseOnce
//   gardener/etcd-backup-restore#1043               Tail.MayBeWrittenByTwoAtOnce
//   gardener/etcd-backup-restore#749, #778 Tail.GoesOnFromAnOlderSnapshotWhenTheNewestIsCutOff
// And those about addresses that are not known yet, and about another store that moves into etcd:
//   siderolabs/talos#11257   Dns.ThatAnswersLateKeepsNoReplicaOut of tests/kube
//   clastix/kamaji#1080      Migration.EveryRevisionOfKineStaysWhileClientsWrite
//   kubernetes/kops#6764     tests/deploy/chart_test.py
//   test_a_deployed_etcd_is_migrated_or_abandoned
#include <gtest/gtest.h>

#include <memory>
#include <set>

#include "tests/e2e/support/cluster.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;

struct PublicCases : testing::Test {
    static Cluster::Options one(std::vector<std::string> set = {}) {
        return {.replicas = 1, .set = std::move(set)};
    }
    static std::string get(Cluster& cluster, const std::string& key) {
        const auto answer = cluster.serving_client()->get(key, seconds(30));
        const auto* found = std::get_if<std::optional<std::string>>(&answer);
        return found == nullptr ? "no answer" : found->value_or("none");
    }
    static void begin_from(Cluster& cluster, const fs::path& source) {
        cluster.stop_all();
        fs::remove_all(cluster.volume(0));
        cluster.start({"--from", source});
        cluster.await_steady(1);
    }
    // Takes a snapshot and every change after it to `store`, until it is destroyed.
    std::unique_ptr<test::Process> follow(Cluster& cluster) {
        fs::create_directory(store);
        auto follower = std::make_unique<test::Process>(
            std::vector<std::string>{quorate_binary(), "backup", "follow", store, "--dir",
                                     cluster.layout().home()},
            dir / "follow.log");
        cluster.await("the first snapshot", [&] {
            return text_of(dir / "follow.log").find("all later changes") != std::string::npos;
        });
        return follower;
    }
    static Ran etcdctl(Cluster& cluster, const std::string& words) {
        return run(
            {"sh", "-c", ". " + cluster.layout().client_env().string() + " && etcdctl " + words});
    }

    const test::TempDir dir;
    const fs::path plain = dir / "plain.db";
    const fs::path store = dir / "store";
};

// k0sproject/k0s#7876: the restored member had the addresses of the machine that was backed up.
TEST_F(PublicCases, K0s7876ARestoreElsewhereHasItsOwnAddresses) {
    Cluster first(one());
    first.put("a", "value");
    first.serving_client()->snapshot(plain, seconds(30));
    Cluster second(one());
    begin_from(second, plain);
    EXPECT_EQ(get(second, "a"), "value");
    first.put("a", "of the first");
    EXPECT_EQ(get(second, "a"), "value");
}

// k0sproject/k0s#2358, bitnami/charts#6871: the restored store was full, and refused every write.
TEST_F(PublicCases, K0s2358AFullDatabaseHasRoomAfterItsRestore) {
    Cluster cluster(one({"etcd_arguments=--quota-backend-bytes=16777216", "compaction=off"}));
    const auto client = cluster.serving_client();
    bool full = false;
    for (int i = 0; i < 40 && !full; ++i) {
        const auto answer = client->put("the same", std::string(1U << 20, 'x'), seconds(30));
        const auto* refused = std::get_if<Refused>(&answer);
        full = refused != nullptr && refused->refusal == Refusal::no_space;
    }
    ASSERT_TRUE(full);
    client->snapshot(plain, seconds(30));
    begin_from(cluster, plain);
    cluster.put("a", std::string(1U << 20, 'y'));
    const auto alarms = cluster.serving_client()->alarms(seconds(30));
    EXPECT_TRUE(std::get<std::vector<etcd::Alarm>>(alarms).empty());
}

// kubernetes/kubernetes#86812: what API servers had written with a lease came back without one, and
// stayed for ever.
TEST_F(PublicCases, Kubernetes86812KeysWithALeaseStillEnd) {
    Cluster cluster(one());
    const Ran granted = etcdctl(cluster, "lease grant 15");
    ASSERT_EQ(granted.status, 0) << granted.err;
    const std::string lease = granted.out.substr(6, granted.out.find(' ', 6) - 6);
    ASSERT_EQ(etcdctl(cluster, "put --lease=" + lease + " /registry/masterleases/a x").status, 0);
    cluster.serving_client()->snapshot(plain, seconds(30));
    begin_from(cluster, plain);
    cluster.await("an end of the key",
                  [&] { return get(cluster, "/registry/masterleases/a") == "none"; });
}

// rancher/rancher#42472 and its like: something else was restored than what was looked at.
TEST_F(PublicCases, Rancher42472OnlyThePlannedContentIsRestored) {
    Cluster cluster(one());
    cluster.serving_client()->snapshot(plain, seconds(30));
    const Ran plan = cluster.command({"restore", "plan", plain, "--output", "json"});
    ASSERT_EQ(plan.status, 0) << plan.err;
    cluster.put("a", "value");
    fs::remove(plain);
    cluster.serving_client()->snapshot(plain, seconds(30));
    const std::string token = nlohmann::json::parse(plan.out)["plan_id"];
    const Ran applied = cluster.command({"restore", "apply", "--approve", token});
    EXPECT_EQ(applied.status, 7);
    EXPECT_NE(applied.err.find("plan the restore again"), std::string::npos) << applied.err;
    EXPECT_EQ(get(cluster, "a"), "value");
}

// Revisions of another cluster may continue those of the backup by chance.
TEST_F(PublicCases, ABackupDoesNotGoOnWithAnotherCluster) {
    Cluster cluster(one());
    fs::create_directory(dir / "store");
    // Without the directory in its words, it outlives the cluster.
    const test::Process follower({"/usr/bin/env", "-C", cluster.layout().home(), quorate_binary(),
                                  "backup", "follow", dir / "store", "--dir", "."},
                                 dir / "follow.log");
    const auto said = [&](const std::string& line) {
        cluster.await(line,
                      [&] { return text_of(dir / "follow.log").find(line) != std::string::npos; });
    };
    said("backing up all later changes");
    cluster.stop_all();
    fs::remove_all(cluster.layout().root());
    cluster.start({"--begin-empty"});
    cluster.await_steady(1);
    cluster.put("a", "value");
    said("starting over with a new snapshot");
}

// k3s-io/k3s#8824: the running database was moved away before the source turned out to be cut off.
TEST_F(PublicCases, K3s8824ASourceThatIsCutOffChangesNothing) {
    Cluster cluster(one());
    cluster.put("a", "value");
    cluster.serving_client()->snapshot(plain, seconds(30));
    fs::resize_file(plain, fs::file_size(plain) / 2);
    EXPECT_EQ(cluster.command({"restore", "plan", plain}).status, 2);
    cluster.stop_all();
    const Ran up = cluster.command({"up", "--detach", "--from", plain});
    EXPECT_EQ(up.status, 2) << up.err;
    cluster.start();
    cluster.await_steady(1);
    EXPECT_EQ(get(cluster, "a"), "value");
}

// gardener/etcd-backup-restore#963: the changes after a snapshot were sent to etcd as requests, and
// one was larger than etcd accepts.
TEST_F(PublicCases, EtcdBackupRestore963AChangeMayBeLargerThanARequest) {
    Cluster cluster(one({"etcd_arguments=--max-request-bytes=33554432"}));
    auto follower = follow(cluster);
    const std::string large(12U << 20, 'x');
    cluster.put("large", large);
    cluster.await("the change in the store", [&] {
        const Ran plan = cluster.command({"restore", "plan", store, "--output", "json"});
        return plan.status == 0 && nlohmann::json::parse(plan.out)["keys"] == 1;
    });
    follower.reset();
    begin_from(cluster, store);
    EXPECT_TRUE(get(cluster, "large") == large);
}

// gardener/etcd-backup-restore#1044: the name of a snapshot said another revision than it held.
TEST_F(PublicCases, EtcdBackupRestore1044TheRevisionIsReadInTheFile) {
    Cluster cluster(one());
    cluster.put("a", "value");
    const fs::path named = dir / "Full-00000000-00999999-1700000000";
    cluster.serving_client()->snapshot(named, seconds(30));
    const Revision served = cluster.serving_client()->status(seconds(30)).revision;
    const Ran plan = cluster.command({"restore", "plan", named, "--output", "json"});
    ASSERT_EQ(plan.status, 0) << plan.err;
    EXPECT_EQ(nlohmann::json::parse(plan.out)["revision"], served.value);
}

// rancher/rancher#42472, k3s-io/k3s#4046: without what it was to be restored from, an empty cluster
// was founded.
TEST_F(PublicCases, Rancher42472WithoutItsSourceNoClusterIsFounded) {
    Cluster cluster(one());
    cluster.put("a", "value");
    fs::create_directory(store);
    ASSERT_EQ(cluster.command({"backup", "create", store}).status, 0);
    cluster.stop_all();
    fs::rename(cluster.volume(0), dir / "lost");
    for (const std::vector<std::string>& source : std::vector<std::vector<std::string>>{
             {"--from", store, "--snapshot", "another"}, {"--from", dir / "elsewhere"}}) {
        std::vector<std::string> up{"up", "--detach"};
        up.insert(up.end(), source.begin(), source.end());
        EXPECT_EQ(cluster.command(up).status, 2);
        EXPECT_FALSE(fs::exists(cluster.volume(0) / "etcd" / "member"));
    }
    cluster.start({"--from", store});
    cluster.await_steady(1);
    EXPECT_EQ(get(cluster, "a"), "value");
}

// rancher/rancher#18599: a restore left its own source empty.
TEST_F(PublicCases, Rancher18599TheSourceStaysAsItIs) {
    Cluster cluster(one());
    cluster.put("a", "value");
    // The database that a restore of the same cluster moves away.
    const fs::path own = cluster.volume(0) / "etcd" / "member" / "snap" / "db";
    cluster.serving_client()->snapshot(plain, seconds(30));
    fs::permissions(plain, fs::perms::owner_read);
    const std::string before = text_of(plain);
    const Ran plan = cluster.command({"restore", "plan", plain, "--output", "json"});
    ASSERT_EQ(plan.status, 0) << plan.err;
    const Ran applied = cluster.command(
        {"restore", "apply", "--approve", nlohmann::json::parse(plan.out)["plan_id"]});
    ASSERT_EQ(applied.status, 0) << applied.err;
    EXPECT_TRUE(text_of(plain) == before);
    cluster.stop_all();
    EXPECT_EQ(cluster.command({"up", "--detach", "--from", own}).status, 2);
    cluster.start();
    cluster.await_steady(1);
    EXPECT_EQ(get(cluster, "a"), "value");
}

// rancher-archives/rke#2559: the API server had another encryption key than the restored data.
TEST_F(PublicCases, Rke2559ThePlanNamesTheEncryptionKeysOfTheData) {
    Cluster cluster(one());
    cluster.put("/registry/secrets/default/a", "k8s:enc:aescbc:v1:key-of-may:ciphertext");
    cluster.put("/bootstrap/0123456789ab", "certificates of k3s");
    cluster.serving_client()->snapshot(plain, seconds(30));
    const Ran plan = cluster.command({"restore", "plan", plain});
    ASSERT_EQ(plan.status, 0) << plan.err;
    EXPECT_NE(plan.out.find("needs its encryption key for this snapshot: aescbc key-of-may"),
              std::string::npos)
        << plan.out;
    EXPECT_NE(plan.out.find("begins with 0123456789ab"), std::string::npos) << plan.out;
}

// canonical/microk8s#4259: for months each backup was nearly empty, and none failed.
TEST_F(PublicCases, Microk8s4259ASnapshotThatShrankIsReported) {
    Cluster cluster(one());
    for (int i = 0; i < 40; ++i)
        cluster.put(std::to_string(i), "value");
    fs::create_directory(store);
    const Ran first = cluster.command({"backup", "create", store});
    ASSERT_EQ(first.status, 0) << first.err;
    EXPECT_EQ(first.err, "");
    for (int i = 1; i < 40; ++i)
        cluster.serving_client()->erase(std::to_string(i), seconds(30));
    const Ran second = cluster.command({"backup", "create", store});
    ASSERT_EQ(second.status, 0) << second.err;
    EXPECT_NE(second.err.find("holds 1 key; the previous snapshot held 40"), std::string::npos)
        << second.err;
}

// siderolabs/omni#3300: the machine went down in the middle of the restore, which counted as done.
TEST_F(PublicCases, Omni3300AnInterruptedRestoreIsNotDone) {
    Cluster cluster(one());
    cluster.put("a", "value");
    cluster.serving_client()->snapshot(plain, seconds(30));
    cluster.stop_all();
    fs::remove_all(cluster.volume(0));
    test::Process up({quorate_binary(), "up", "--dir", cluster.layout().home(), "--from", plain},
                     dir / "up.log");
    cluster.await("some of the restored data", [&] {
        return fs::exists(cluster.volume(0)) && !fs::is_empty(cluster.volume(0));
    });
    up.kill();
    cluster.kill_everything();
    // On a fast machine it was done before the kill. Then the content must be there.
    const Ran again = cluster.command({"up", "--detach"});
    const bool is_done = again.status == 0;
    if (is_done) {
        cluster.stop_all();
    } else {
        EXPECT_EQ(again.status, 2);
        EXPECT_NE(again.err.find("--from"), std::string::npos) << again.err;
    }
    cluster.start(is_done ? Cluster::Words{} : Cluster::Words{"--from", plain});
    cluster.await_steady(1);
    EXPECT_EQ(get(cluster, "a"), "value");
}

// kubernetes/kubernetes#89595: each member was restored from a snapshot of its own, and they
// differed for ever.
TEST_F(PublicCases, Kubernetes89595AllMembersHoldOneContent) {
    Cluster cluster({.replicas = 3, .set = {}});
    cluster.put("a", "value");
    cluster.serving_client()->snapshot(plain, seconds(30));
    cluster.stop_all();
    for (const int lost : {0, 1, 2})
        fs::remove_all(cluster.volume(lost));
    cluster.start({"--from", plain});
    cluster.await_steady(3);
    // etcd 3.4 gives no hash of the revision that it was compacted to.
    cluster.put("b", "value");
    const Revision at = cluster.serving_client()->status(seconds(30)).revision;
    std::set<std::uint32_t> hashes;
    for (const int replica : {0, 1, 2}) {
        const auto client = cluster.client(replica);
        cluster.await("the newest revision",
                      [&] { return client->status(seconds(30)).revision >= at; });
        hashes.insert(std::get<ContentHash>(client->hash(at, seconds(30))).hash);
    }
    EXPECT_EQ(hashes.size(), 1);
}

// coreos/etcd-operator#1051: authentication was on, and refused the operator itself.
TEST_F(PublicCases, EtcdOperator1051UsersOfEtcdDoNotLockTheAgentsOut) {
    Cluster cluster(one());
    for (const char* words : {"put a value", "user add root --new-user-password=pw",
                              "user grant-role root root", "auth enable"})
        ASSERT_EQ(etcdctl(cluster, words).status, 0) << words;
    // The member answers, and only the agent is refused: nothing is lost.
    cluster.await("the reason", [&] {
        const std::string status = cluster.command({"status"}).out;
        return status.find("authentication rejects the agents") != std::string::npos;
    });
    // That release denies the agent even the member's status (docs/etcd-facts.md#status).
    if (etcd_release()->version != Version{3, 6, 10})
        cluster.await("a ready member", [&] { return cluster.member(0)["ready"] == true; });
    const std::string as_root = "--dial-timeout 1m --user root:pw ";
    const Ran saved = etcdctl(cluster, as_root + "snapshot save " + plain.string());
    ASSERT_EQ(saved.status, 0) << saved.err;
    begin_from(cluster, plain);
    EXPECT_EQ(get(cluster, "a"), "value");
    EXPECT_EQ(etcdctl(cluster, "user get root").status, 0) << "users are kept";
    EXPECT_NE(etcdctl(cluster, "--user root:wrong get a").status, 0) << "authentication stays on";
    cluster.scale(2);
    cluster.await_steady(2);
}

}  // namespace
}  // namespace quorate::e2e
