// The backup of a release: made by the leader's agent, or by a pod of its own to a claim.
#include <fstream>
#include <regex>

#include "tests/kube/support/lifecycle.hpp"
#include "tests/kube/support/random_kills.hpp"

namespace quorate::kube_e2e {
namespace {

struct Backup : Lifecycle {
    Backup() { std::filesystem::create_symlink(quorate_binary(), dir / "kubectl-quorate"); }

    // Values that mount the claim `backups` in every replica, as one would a network file system.
    static Words with_shared_volume(Words set) {
        const std::string add = "controlPlane.statefulSet.persistence.add";
        set.insert(set.end(), {add + "Volumes[0].name=backup",
                               add + "Volumes[0].persistentVolumeClaim.claimName=backups",
                               add + "VolumeMounts[0].name=backup",
                               add + "VolumeMounts[0].mountPath=/backup"});
        return set;
    }
    void make_claim(const std::string& mode) {
        const std::filesystem::path file = dir / "claim.yaml";
        std::ofstream(file) << "apiVersion: v1\nkind: PersistentVolumeClaim\n"
                               "metadata: {name: backups}\nspec:\n  accessModes: ["
                            << mode << "]\n  resources: {requests: {storage: 1Gi}}\n";
        cluster().must_kubectl({"apply", "--filename", file});
    }
    Ran plugin(Words words) {
        words.insert(words.begin(), (dir / "kubectl-quorate").string());
        words.insert(words.end(), {"--namespace", cluster().space()});
        return run(words);
    }
    std::string etcdctl(Words words) { return cluster().etcdctl(0, std::move(words)); }
    Json backup() {
        const Json all = Json::parse(plugin({"status", "--output", "json"}).out, nullptr, false);
        return all.is_object() ? all["status"]["backup"] : Json::object();
    }
    void await_state(const std::string& state) {
        cluster().await("a backup that is " + state,
                        [&] { return backup().value("state", "") == state; });
    }
    // Every change until now is in the store.
    void await_backup() {
        const auto now = std::chrono::system_clock::now().time_since_epoch();
        const std::int64_t us = std::chrono::duration_cast<std::chrono::microseconds>(now).count();
        cluster().await("the backup to catch up",
                        [&] { return backup().value("stored_until_us", std::int64_t{0}) > us; });
    }
    // Waits until `status` prints the pattern, and returns its first group.
    std::string await_printed(const std::string& pattern) {
        std::string printed;
        std::smatch found;
        cluster().await("status to print " + pattern, [&] {
            printed = plugin({"status"}).out;
            return std::regex_search(printed, found, std::regex(pattern));
        });
        return found[1];
    }

    const TempDir dir;
};

using LongBackup = Backup;

TEST_F(Backup, BringsKeysUsersAndRolesBackAfterEverythingButTheStoreWasDeleted) {
    install({.set = with_shared_volume(
                 {"quorate.backup.continuous=true", "quorate.backup.store=file:///backup"})});
    make_claim("ReadWriteMany");
    cluster().await_steady(3);
    await_backup();
    etcdctl({"put", "greeting", "hello"});
    for (const char* user : {"root", "quorate client"}) {
        etcdctl({"user", "add", user, "--no-password"});
        etcdctl({"user", "grant-role", user, "root"});
    }
    etcdctl({"role", "add", "reader"});
    etcdctl({"auth", "enable"});
    etcdctl({"put", "later", "also"});
    await_backup();

    cluster().end();
    cluster().must_kubectl({"delete", "pvc", "data-q-0", "data-q-1", "data-q-2"});
    cluster().must_kubectl({"delete", "configmaps,secrets,leases", "--all"});
    cluster().install();
    cluster().upgrade({await_printed("--set (quorate.beginFrom.store=[^; ]+)")});
    if (cluster().is_in_vcluster()) cluster().must_kubectl({"delete", "pods", "--all"});
    cluster().await_steady(3);
    // In pods like those of vCluster, the keys of an API server come before "a".
    EXPECT_EQ(etcdctl({"get", "a", "--from-key"}), "greeting\nhello\nlater\nalso\n");
    EXPECT_EQ(etcdctl({"user", "list"}), "quorate client\nroot\n");
    EXPECT_NE(etcdctl({"role", "list"}).find("reader"), std::string::npos);
    EXPECT_NE(etcdctl({"auth", "status"}).find("Status: true"), std::string::npos);
    await_backup();
}

TEST_F(Backup, BringsItsCaAndNamedSecretsBackButReplacesNoSecretThatExists) {
    const std::string key = dir / "key.txt";
    ASSERT_EQ(run({"age-keygen", "-o", key}).status, 0);
    std::string public_key = run({"age-keygen", "-y", key}).out;
    public_key.pop_back();
    const std::string add = "controlPlane.statefulSet.persistence.add";
    Words values = with_shared_volume(
        {"quorate.backup.continuous=true", "quorate.backup.store=file:///backup",
         "quorate.backup.encryptTo={" + public_key + "}", "quorate.backup.secrets={tokens,other}"});
    values.insert(values.end(),
                  {add + "Volumes[1].name=key", add + "Volumes[1].secret.secretName=key",
                   add + "VolumeMounts[1].name=key", add + "VolumeMounts[1].mountPath=/key"});
    const auto create = [&](const std::string& name, const std::string& from) {
        cluster().must_kubectl({"create", "secret", "generic", name, from});
    };
    const auto data_of = [&](const std::string& name) {
        return cluster().kubectl({"get", "secret", name, "--output", "jsonpath={.data}"}).out;
    };
    install({.replicas = 1, .set = values});
    make_claim("ReadWriteMany");
    create("key", "--from-file=" + key);
    create("other", "--from-literal=value=old");
    await_printed("(the backup to file:///backup fails: .*tokens: does not exist)");
    create("tokens", "--from-literal=value=first");
    // vCluster makes this one, and its backup holds it unasked.
    const Words defaults = cluster().is_in_vcluster() ? Words{"q-certs"} : Words{};
    for (const std::string& name : defaults)
        create(name, "--from-literal=ca.crt=old");
    await_backup();
    etcdctl({"put", "greeting", "hello"});
    const std::string first = backup()["snapshot"];
    cluster().must_kubectl(
        {"patch", "secret", "tokens", "--patch", R"({"stringData": {"value": "second"}})"});
    cluster().await("a snapshot with the changed Secret", [&] {
        const std::string now = backup().value("snapshot", "");
        return !now.empty() && now != first;
    });
    const std::string ca = data_of("q-etcd-certs");
    const std::string tokens = data_of("tokens");

    cluster().end();
    cluster().must_kubectl({"delete", "pvc", "data-q-0"});
    cluster().must_kubectl({"delete", "configmaps,secrets,leases", "--all"});
    create("key", "--from-file=" + key);
    create("other", "--from-literal=value=new");
    const std::string other = data_of("other");
    cluster().install();
    const std::string from = await_printed("--set (quorate.beginFrom.store=[^; ]+)");
    EXPECT_EQ(data_of("q-etcd-certs"), "") << "a new CA would keep the former one out";
    cluster().upgrade({from, "quorate.beginFrom.identity=/key/key.txt"});
    cluster().delete_pod(0);
    cluster().await("the startup probe", [&] {
        return cluster().pod(0).dump().find(R"("started":true)") != std::string::npos &&
               !cluster().status(0).is_null();
    });
    EXPECT_EQ(data_of("tokens"), tokens);
    EXPECT_EQ(data_of("q-etcd-certs"), ca);
    EXPECT_EQ(data_of("other"), other);
    for (const std::string& name : defaults)
        EXPECT_NE(data_of(name), "");
    cluster().await("the Event about the Secret that was kept", [&] {
        return cluster()
                   .kubectl({"get", "events", "--field-selector=reason=SecretNotRestored"})
                   .out.find("other: differs from the one in the backup") != std::string::npos;
    });
    cluster().await_steady(1);
    EXPECT_EQ(etcdctl({"get", "greeting"}), "greeting\nhello\n");

    // A pod with an empty volume looks for the identity before it has the CA.
    cluster().scale(2);
    cluster().await_steady(2);
}

TEST_F(Backup, StatusNamesEachDeletedSecretOfItAlsoForAPodThatHasNoCopy) {
    install({.set = with_shared_volume({"quorate.backup.continuous=true",
                                        "quorate.backup.store=file:///backup",
                                        "quorate.backup.credentials=key"})});
    const Words create_credentials{"create", "secret", "generic", "key",
                                   "--from-literal=AWS_REGION=x"};
    cluster().must_kubectl(create_credentials);
    make_claim("ReadWriteMany");
    await_printed("^(healthy): .*backed up");

    cluster().must_kubectl({"delete", "secret", "key"});
    await_printed("(the Secret key with the credentials of the backup's store is missing)");
    cluster().must_kubectl(create_credentials);
    await_printed("^(healthy): ");

    cluster().must_kubectl({"delete", "secret", "q-backup-key"});
    await_printed("(the Secret q-backup-key with the key that signs the backup is missing)");
    const std::string former_pod = cluster().pod_uid(2);
    cluster().delete_pod_and_claim(2);
    cluster().await("another pod", [&] {
        const std::string now = cluster().pod_uid(2);
        return !now.empty() && now != former_pod;
    });
    cluster().await_steady(3);
    await_printed("(kubectl create secret generic q-backup-key)");
    cluster().must_kubectl({"create", "secret", "generic", "q-backup-key"});
    await_printed("^(healthy): ");
}

TEST_F(Backup, OnAClaimOfItsOwnIsSeenAndReadByThePlugin) {
    install({.replicas = 1,
             .set = {"quorate.backup.continuous=true", "quorate.backup.store=file:///backup",
                     "quorate.backup.volumeClaim=backups"}});
    cluster().await_steady(1);
    await_printed("(the backup's pod does not answer)");
    make_claim("ReadWriteOnce");
    await_backup();
    etcdctl({"put", "undone", "value"});
    etcdctl({"del", "undone"});
    await_backup();
    const Ran listed = plugin({"backup", "list", "file:///backup", "--output", "json"});
    ASSERT_EQ(listed.status, 0) << listed.err;
    EXPECT_EQ(Json::parse(listed.out).size(), 1U);
    const Ran plan = plugin(
        {"restore", "plan", "file:///backup", "--before-delete", "undone", "--output", "json"});
    ASSERT_EQ(plan.status, 0) << plan.err;
    EXPECT_EQ(Json::parse(plan.out)["keys"], 1) << plan.out;
    cluster().must_kubectl({"delete", "deployment", "q-backup"});  // no pod may be left at the end
}

// The kubelet takes up to a minute and a half to update a mounted ConfigMap.
TEST_F(LongBackup, IsTurnedOnAndOffWithoutRestartingAPod) {
    install({.replicas = 1, .set = with_shared_volume({})});
    make_claim("ReadWriteMany");
    cluster().await_steady(1);
    const std::string pod = cluster().pod_uid(0);
    await_state("none");
    cluster().upgrade({"quorate.backup.schedule=@daily", "quorate.backup.store=file:///backup",
                       "quorate.backup.credentials=key"});
    await_printed("(the backup to file:///backup fails: .*key: does not exist)");
    cluster().await("an Event", [&] {
        return cluster().must_kubectl({"get", "events"}).find("the backup to") != std::string::npos;
    });
    cluster().must_kubectl({"create", "secret", "generic", "key", "--from-literal=AWS_REGION=x"});
    await_state("current");
    cluster().upgrade({"quorate.backup.schedule="});
    await_state("none");
    EXPECT_EQ(cluster().pod_uid(0), pod);
    EXPECT_EQ(cluster().restarts(0), 0);
}

TEST_F(LongBackup, ABeginningFromItIsNotRepeatedWhenTheVolumeIsLostAgain) {
    install({.replicas = 1,
             .set = with_shared_volume(
                 {"quorate.backup.continuous=true", "quorate.backup.store=file:///backup"})});
    make_claim("ReadWriteMany");
    cluster().await_steady(1);
    etcdctl({"put", "greeting", "hello"});
    await_backup();
    cluster().empty_volumes();
    cluster().upgrade(
        {"quorate.backup.continuous=false", "quorate.beginFrom.store=file:///backup"});
    cluster().scale(1);
    cluster().await_steady(1);
    EXPECT_EQ(etcdctl({"get", "greeting"}), "greeting\nhello\n");
    const Epoch restored = cluster().record().epoch;

    cluster().empty_volumes();
    cluster().scale(1);
    await_printed("^(parked)");
    EXPECT_NE(cluster().logs(0).find("beginFrom: is not restored again"), std::string::npos);
    EXPECT_EQ(cluster().record().epoch, restored);
}

// In every third round the record outlives the volumes.
TEST_F(LongBackup, ABeginningFromItEndsByItselfWhereverAnAgentIsKilled) {
    install({.set = with_shared_volume(
                 {"quorate.backup.continuous=true", "quorate.backup.store=file:///backup"})});
    make_claim("ReadWriteMany");
    cluster().await_steady(3);
    etcdctl({"put", "greeting", "hello"});
    await_backup();
    cluster().empty_volumes();
    cluster().upgrade({"quorate.backup.continuous=false", "quorate.beginFrom.store=file:///backup",
                       "controlPlane.statefulSet.highAvailability.replicas=0"});
    int round = 0;
    for (RandomKills kills(cluster()); kills.needs_round(); ++round) {
        cluster().empty_volumes();
        if (round % 3 != 0) cluster().delete_record();
        cluster().must_kubectl({"annotate", "secret/q-etcd-certs", "quorate/begun-from-"});
        const OperationId former = kills.last_operation();
        cluster().scale(3);
        kills.disturb_operation_after(former);
        for (const int i : {0, 1, 2})
            EXPECT_EQ(cluster().etcdctl(i, {"get", "", "--prefix"}), "greeting\nhello\n") << i;
    }
}

}  // namespace
}  // namespace quorate::kube_e2e
