// Snapshots of a cluster that is written to: they can be restored without Quorate, hold what the
// member held, and nothing that was deleted.
#include <gtest/gtest.h>

#include <fstream>
#include <nlohmann/json.hpp>

#include "adapters/disk/bbolt.hpp"
#include "adapters/revisions/record.hpp"
#include "adapters/seed/private_etcd.hpp"
#include "tests/e2e/support/lifecycle.hpp"
#include "tests/support/mount.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;

class Snapshots : public Lifecycle, public testing::WithParamInterface<const char*> {
  protected:
    void SetUp() override {
        if (etcd_release(GetParam()) == nullptr)
            GTEST_SKIP() << "etcd " << GetParam()
                         << " is not built here: tools/etcd-versions builds it";
        Lifecycle::SetUp();
        fs::create_directory(store);
    }

    nlohmann::json create() {
        const Ran ran = cluster().command({"backup", "create", store, "--output", "json"});
        EXPECT_EQ(ran.status, 0) << ran.err;
        return nlohmann::json::parse(ran.out, nullptr, false);
    }
    Ran snapshot(std::vector<std::string> words) const {
        words.insert(words.begin(), {quorate_binary(), "backup"});
        return run(words);
    }
    Ran up_from(const fs::path& place, const std::string& name = {}) {
        std::vector<std::string> words{"up", "--detach", "--from", place};
        if (!name.empty()) words.insert(words.end(), {"--snapshot", name});
        return cluster().command(words);
    }
    Ran verify() const { return snapshot({"verify", store, "--etcd", cluster_etcd}); }

    // With zstd alone, since a restore must not need Quorate.
    fs::path unpacked(const nlohmann::json& made) const {
        const std::string name = made["name"];
        const fs::path db = dir / (name + ".db");
        const Ran ran = run({"zstd", "-dqf", store / (name + ".db.zst"), "-o", db});
        EXPECT_EQ(ran.status, 0) << ran.err;
        return db;
    }

    // Deleted and compacted, so that no client can read them any more.
    void write_and_delete_secrets() {
        const auto client = cluster().serving_client();
        for (int i = 0; i < 100; ++i)
            client->put(key(i), secret(i) + std::string(2000, 's'), seconds(10));
        Revision last;
        for (int i = 0; i < 100; ++i)
            if (const auto gone = client->erase(key(i), seconds(10));
                const auto* revision = std::get_if<Revision>(&gone))
                last = *revision;
        EXPECT_TRUE(std::holds_alternative<Done>(client->compact(last, seconds(10))));
    }
    static std::string key(int i) { return "secrets/" + std::to_string(i); }
    static std::string secret(int i) { return "password-" + std::to_string(1000 + i); }
    static int secrets_in(const fs::path& file) {
        const std::string text = text_of(file);
        int found = 0;
        for (int i = 0; i < 100; ++i)
            found += text.find(secret(i)) != std::string::npos ? 1 : 0;
        return found;
    }

    const test::TempDir dir;
    const fs::path store = dir / "store";
    fs::path cluster_etcd;
};

// Where releases of etcd do not differ.
struct SnapshotsOfOneRelease : Snapshots {};

TEST_P(Snapshots, AreRestoredByEtcdsOwnTools) {
    form({.replicas = 3, .set = {}, .etcd = GetParam()});
    cluster_etcd = cluster().etcd();
    for (int i = 0; i < 50; ++i)
        cluster().put("key" + std::to_string(i), "value" + std::to_string(i));
    const nlohmann::json made = create();
    ASSERT_TRUE(made.is_object());
    EXPECT_TRUE(made.contains("proof")) << made.dump(2);
    EXPECT_GE(made["keys"].get<int>(), 50);

    const Version version = etcd_release(GetParam())->version;
    const auto tool = agent::restore_tool(cluster_etcd, version);
    ASSERT_TRUE(tool) << tool.error().what;
    const fs::path restored = dir / "restored";
    const Ran ran = run({"env", "ETCDCTL_API=3", *tool, "snapshot", "restore", unpacked(made),
                         "--data-dir", restored});
    ASSERT_EQ(ran.status, 0) << ran.err;
    const auto etcd = agent::PrivateEtcd::start({cluster_etcd,
                                                 restored,
                                                 dir / "etcd.log",
                                                 "default",
                                                 std::nullopt,
                                                 {"--force-new-cluster"}},
                                                seconds(60));
    ASSERT_TRUE(etcd) << etcd.error().what;
    for (int i = 0; i < 50; ++i) {
        const auto value = (*etcd)->client().get("key" + std::to_string(i), seconds(10));
        const auto* found = std::get_if<std::optional<std::string>>(&value);
        ASSERT_NE(found, nullptr);
        EXPECT_EQ(*found, "value" + std::to_string(i));
    }
    EXPECT_EQ((*etcd)->client().status(seconds(10)).revision.value,
              made["revision"].get<std::int64_t>());
    const Ran verified = verify();
    EXPECT_EQ(verified.status, 0) << verified.err;
}

TEST_P(SnapshotsOfOneRelease, HoldNothingThatWasDeleted) {
    form({.replicas = 1, .set = {}, .etcd = GetParam()});
    write_and_delete_secrets();
    const fs::path plain = dir / "plain.db";
    const auto saved = cluster().serving_client()->snapshot(plain, seconds(30));
    ASSERT_TRUE(std::holds_alternative<Bytes>(saved));
    EXPECT_GT(secrets_in(plain), 0) << "etcd's own snapshot has free pages with old content";
    EXPECT_EQ(secrets_in(unpacked(create())), 0);
}

TEST_P(Snapshots, OfFilesNeedNoUserOfEtcd) {
    form({.replicas = 1, .set = {}, .etcd = GetParam()});
    cluster_etcd = cluster().etcd();
    stop_writing_and_settle(1);
    for (const char* words : {"put last value", "user add root --new-user-password=pw",
                              "user grant-role root root", "auth enable"}) {
        const Ran done = run({"sh", "-c",
                              ". " + cluster().layout().client_env().string() +
                                  " && ETCDCTL_API=3 etcdctl " + words});
        ASSERT_EQ(done.status, 0) << words << ": " << done.err;
    }
    cluster().kill_everything();
    const Ran made = snapshot({"create", store, "--data", cluster().volume(0), "--etcd",
                               cluster_etcd, "--output", "json"});
    ASSERT_EQ(made.status, 0) << made.err;
    const Ran verified = verify();
    EXPECT_EQ(verified.status, 0) << verified.err;
    std::string last;
    std::string enabled;
    bool has_root = false;
    EXPECT_TRUE(
        disk::walk_db(unpacked(nlohmann::json::parse(made.out)), [&](const disk::DbRecord& record) {
            if (record.bucket == "key" && revisions::user_key(record.value) == "last")
                last = revisions::user_value(record.value);
            if (record.bucket == "auth" && record.key == "authEnabled") enabled = record.value;
            has_root |= record.bucket == "authUsers" && record.key == "root";
        }));
    EXPECT_EQ(last, "value");
    EXPECT_EQ(enabled, "\1") << "the snapshot has what the member had";
    EXPECT_TRUE(has_root);
    fs::remove_all(cluster().volume(0));
    cluster().start({"--from", store});
    cluster().await_steady(1);
}

INSTANTIATE_TEST_SUITE_P(Etcd, Snapshots, testing::Values("3.4", "3.5", "3.6", "3.7"),
                         [](const auto& one) { return "v3_" + std::string(one.param + 2); });

// All volumes are lost, and nothing but the snapshot is left.
TEST_P(SnapshotsOfOneRelease, BringBackAClusterThatLostAllItsVolumes) {
    form({.replicas = 3, .set = {}, .etcd = GetParam()});
    stop_writing_and_settle(3);
    cluster().put("kept", "value");
    const auto made = create()["revision"].get<std::int64_t>();
    EXPECT_EQ(up_from(store).status, 2) << "it is in use";
    cluster().stop_all();
    EXPECT_EQ(up_from(store).status, 2) << "the volumes still hold data";
    for (const int lost : {0, 1, 2})
        fs::remove_all(cluster().volume(lost));
    EXPECT_EQ(up_from(dir / "nothing").status, 2);
    EXPECT_EQ(up_from(store, "no-such").status, 2);

    cluster().start({"--from", store});
    cluster().await_steady(3);
    const auto client = cluster().serving_client();
    const auto value = client->get("kept", seconds(10));
    const auto* found = std::get_if<std::optional<std::string>>(&value);
    ASSERT_NE(found, nullptr);
    EXPECT_EQ(*found, "value");
    EXPECT_GE(client->status(seconds(10)).revision.value, made + 1'000'000)
        << "no client may see a revision twice";
    EXPECT_GT(cluster().record().epoch, Epoch{1});
}

// Every write that was acknowledged before the last change in the store comes back.
TEST_P(SnapshotsOfOneRelease, AreFollowedByEveryChange) {
    form({.replicas = 3, .set = {}, .etcd = GetParam()});
    const test::Process follower(
        {quorate_binary(), "backup", "follow", store, "--dir", cluster().layout().home()},
        dir / "follow.log");
    cluster().await("the first snapshot", [&] {
        return text_of(dir / "follow.log").find("all later changes") != std::string::npos;
    });
    EXPECT_TRUE(writer().goes_on(200));
    writer().stop();
    cluster().put("undone", "value");
    cluster().erase("undone");
    const auto plan = [&](const std::string& key) {
        return cluster().command({"restore", "plan", store, "--before-delete", key});
    };
    cluster().await("the deletion in the store", [&] { return plan("undone").status == 0; });
    EXPECT_EQ(plan("never there").status, 2);
    cluster().kill_everything();
    for (const int lost : {0, 1, 2})
        fs::remove_all(cluster().volume(lost));
    cluster().start({"--from", store});
    cluster().await_steady(3);
}

// vCluster with a store that is no embedded etcd writes a file for each key.
TEST_P(SnapshotsOfOneRelease, CanBeArchivesOfKeys) {
    form({.replicas = 1, .set = {}, .etcd = GetParam()});
    stop_writing_and_settle(1);
    const fs::path plain = dir / "plain.db";
    EXPECT_TRUE(
        std::holds_alternative<Bytes>(cluster().serving_client()->snapshot(plain, seconds(30))));
    auto files = nlohmann::json::object({{"/vcluster/snapshot/release", "{}"},
                                         {"/vcluster/snapshot/revision", "7000000"},
                                         {"/" + std::string(150, 'n'), "long name"}});
    EXPECT_TRUE(disk::walk_db(plain, [&](const disk::DbRecord& record) {
        if (record.bucket == "key")
            files[std::string(revisions::user_key(record.value))] =
                revisions::user_value(record.value);
    }));
    std::ofstream(dir / "files.json") << files;
    const fs::path archive = dir / "vcluster.tar.gz";
    const Ran made = run({"python3", "-c", R"(
import io, json, sys, tarfile
with tarfile.open(sys.argv[2], "w:gz") as archive:
    for name, text in json.load(open(sys.argv[1])).items():
        entry = tarfile.TarInfo(name)
        entry.size = len(text)
        archive.addfile(entry, io.BytesIO(text.encode())))",
                          dir / "files.json", archive});
    ASSERT_EQ(made.status, 0) << made.err;
    cluster().stop_all();
    fs::remove_all(cluster().volume(0));
    cluster().start({"--from", archive});
    cluster().await_steady(1);
    const auto client = cluster().serving_client();
    const auto value = client->get("/" + std::string(150, 'n'), seconds(10));
    EXPECT_EQ(std::get<std::optional<std::string>>(value), "long name");
    EXPECT_GE(client->status(seconds(10)).revision.value, 8'000'000);
}

// `up --from` was killed while it read the snapshot. No empty cluster begins instead.
TEST_P(SnapshotsOfOneRelease, AreBegunWithAgainAfterAKill) {
    form({.replicas = 1, .set = {}, .etcd = GetParam()});
    stop_writing_and_settle(1);
    const fs::path plain = dir / "plain.db";
    EXPECT_TRUE(
        std::holds_alternative<Bytes>(cluster().serving_client()->snapshot(plain, seconds(30))));
    cluster().stop_all();
    fs::remove_all(cluster().volume(0));
    fs::create_directory(cluster().layout().cluster() / "beginning");
    const Ran without =
        run({quorate_binary(), "up", "--detach", "--dir", cluster().layout().home()});
    EXPECT_EQ(without.status, 2);
    EXPECT_NE(without.err.find("--from"), std::string::npos) << without.err;
    cluster().start({"--from", plain});
    cluster().await_steady(1);
    cluster().await("the deletion of the source",
                    [&] { return !fs::exists(cluster().layout().cluster() / "beginning"); });
}

// Two of three are lost for good, so no member serves. What the third one has is in its log.
TEST_P(SnapshotsOfOneRelease, AreTakenFromTheFilesOfAMemberThatDoesNotRun) {
    form({.replicas = 3, .set = {}, .etcd = GetParam()});
    cluster_etcd = cluster().etcd();
    stop_writing_and_settle(3);
    const Revision last = cluster().put("last", "value");
    EXPECT_EQ(
        snapshot({"create", store, "--data", cluster().volume(1), "--etcd", cluster_etcd}).status,
        5)
        << "it runs";
    cluster().await("the last write on replica 1",
                    [&] { return cluster().client(1)->status(seconds(10)).revision >= last; });
    cluster().kill_everything();
    const Ran made = snapshot({"create", store, "--data", cluster().volume(1), "--etcd",
                               cluster_etcd, "--output", "json"});
    ASSERT_EQ(made.status, 0) << made.err;
    const nlohmann::json manifest = nlohmann::json::parse(made.out);
    EXPECT_EQ(manifest["revision"], last.value);
    EXPECT_EQ(manifest["cluster"], cluster().record().lineage.value);
    const Ran verified = verify();
    EXPECT_EQ(verified.status, 0) << verified.err;
    cluster().start();
    cluster().await_steady(3);
}

// Age and zstd are enough to read it, and the key is needed.
TEST_P(SnapshotsOfOneRelease, AreEncryptedToPublicKeys) {
    if (run({"age", "--version"}).status != 0) GTEST_SKIP() << "age is not installed";
    form({.replicas = 1, .set = {}, .etcd = GetParam()});
    stop_writing_and_settle(1);
    cluster().put("kept", secret(0));
    const std::string identity = dir / "key.txt";
    ASSERT_EQ(run({"age-keygen", "-o", identity}).status, 0);
    std::string key = run({"age-keygen", "-y", identity}).out;
    key.pop_back();
    const Ran made =
        cluster().command({"backup", "create", store, "--encrypt-to", key, "--output", "json"});
    ASSERT_EQ(made.status, 0) << made.err;
    const std::string name = nlohmann::json::parse(made.out)["name"];
    const std::string object = store / (name + ".db.zst.age");
    EXPECT_EQ(run({"sh", "-c",
                   "age -d -i " + identity + " " + object + " | zstd -d | grep -c " + secret(0)})
                  .status,
              0);

    const std::string plain = dir / "plain.db";
    EXPECT_EQ(snapshot({"get", store, "--to", plain}).status, 2) << "without the key";
    EXPECT_EQ(snapshot({"get", store, "--to", plain, "--identity", identity}).status, 0);
    cluster().stop_all();
    fs::remove_all(cluster().volume(0));
    cluster().start({"--from", store, "--identity", identity});
    cluster().await_steady(1);
    const auto value = cluster().serving_client()->get("kept", seconds(10));
    EXPECT_EQ(std::get<std::optional<std::string>>(value), secret(0));
}

TEST_P(SnapshotsOfOneRelease, AreFoundWhereverAByteChanged) {
    form({.replicas = 1, .set = {}, .etcd = GetParam()});
    cluster_etcd = cluster().etcd();
    const nlohmann::json made = create();
    const fs::path object = store / (made["name"].get<std::string>() + ".db.zst");
    const std::string whole = text_of(object);
    for (std::size_t at = 0; at < whole.size(); at += whole.size() / 20 + 1) {
        std::string damaged = whole;
        damaged[at] = static_cast<char>(damaged[at] ^ 1);
        std::ofstream(object, std::ios::binary) << damaged;
        const fs::path to = dir / "damaged.db";
        const Ran ran = snapshot({"get", store, "--to", to});
        EXPECT_EQ(ran.status, 7) << "byte " << at << ": " << ran.out;
        EXPECT_FALSE(fs::exists(to));
    }
    std::ofstream(object, std::ios::binary) << whole.substr(0, whole.size() / 2);
    EXPECT_EQ(verify().status, 7);
    std::ofstream(object, std::ios::binary) << whole;
    const Ran good = verify();
    EXPECT_EQ(good.status, 0) << good.err;

    cluster().put("later", "value");
    const std::string later = create()["name"];
    fs::remove(store / (later + ".db.zst"));
    EXPECT_EQ(verify().status, 7) << "the older snapshot lacks a write";
    EXPECT_EQ(snapshot({"delete", store, later}).status, 0);

    EXPECT_EQ(snapshot({"delete", store, "no-such"}).status, 2);
    EXPECT_EQ(snapshot({"delete", store, made["name"]}).status, 0);
    EXPECT_TRUE(fs::is_empty(store));
    EXPECT_EQ(snapshot({"verify", store}).status, 2) << "there is none left";
}

// This machine is the pod: in place of kubectl, a script runs here what it should run there.
TEST_P(SnapshotsOfOneRelease, AreKeptOnAVolumeOfAPod) {
    if (!test::Mount::possible()) GTEST_SKIP() << test::Mount::not_possible;
    form({.replicas = 1, .set = {}, .etcd = GetParam()});
    stop_writing_and_settle(1);
    cluster().put("kept", "value");
    const test::Mount volume(dir / "backups", "size=50m");
    const std::string place = "container://" + (dir / "backups").string();
    const Ran outside = snapshot({"list", place});
    EXPECT_EQ(outside.status, 2);
    EXPECT_NE(outside.err.find("kubectl quorate backup"), std::string::npos) << outside.err;

    std::ofstream(dir / "kubectl") << R"(#!/bin/sh
case "$*" in
*"get statefulsets"*) echo '{"items": [{"metadata": {"name": "db"}, "spec": {"replicas": 1}}]}' ;;
*"get configmap"*) printf %s '{"data": {"backup.json": "{\"enabled\": false}"}}' ;;
*"get pods"*) echo '{"items": [{"metadata": {"name": "db-0"}, "status": {"phase": "Running"}}]}' ;;
*)
    while [ "$1" != -- ]; do shift; done
    shift 2
    [ "$2" != create ] || set -- "$@" $MEMBER
    export KUBERNETES_SERVICE_HOST=here
    exec "$PROGRAM" "$@" ;;
esac
)";
    fs::permissions(dir / "kubectl", fs::perms::owner_all);
    fs::create_symlink(quorate_binary(), dir / "kubectl-quorate");
    const auto in_pod = [&](std::vector<std::string> words) {
        words.insert(
            words.begin(),
            {"env", "KUBECTL=" + (dir / "kubectl").string(), "PROGRAM=" + quorate_binary(),
             "PATH=" + cluster().etcd().parent_path().string() + ":/usr/bin:/bin",
             "MEMBER=--endpoint https://127.0.0.1:" + std::to_string(cluster().ports().client) +
                 " --cert-dir " + cluster().layout().pki().string(),
             dir / "kubectl-quorate", "backup"});
        return run(words);
    };
    const Ran made = in_pod({"create", place, "db", "--output", "json"});
    ASSERT_EQ(made.status, 0) << made.err;
    const std::string name = nlohmann::json::parse(made.out)["name"];
    EXPECT_NE(in_pod({"list", place}).out.find(name), std::string::npos);
    for (const std::vector<std::string>& words : {std::vector<std::string>{"check", place},
                                                  {"verify", place, name},
                                                  {"prune", place, "--keep", "last=1"}}) {
        const Ran ran = in_pod(words);
        EXPECT_EQ(ran.status, 0) << words.front() << ": " << ran.err;
    }
    const fs::path copy = dir / "copy.db";
    const Ran got = in_pod({"get", place, "--to", copy});
    EXPECT_EQ(got.status, 0) << got.err;
    bool has_key = false;
    EXPECT_TRUE(disk::walk_db(copy, [&](const disk::DbRecord& record) {
        has_key |= record.bucket == "key" && revisions::user_key(record.value) == "kept";
    }));
    EXPECT_TRUE(has_key);
    EXPECT_EQ(in_pod({"delete", place, "no-such"}).status, 2) << "the exit code comes through";
    EXPECT_EQ(in_pod({"delete", place, name}).status, 0);
    EXPECT_EQ(in_pod({"list", place}).out, "no snapshots found\n");
}

INSTANTIATE_TEST_SUITE_P(Etcd, SnapshotsOfOneRelease, testing::Values("3.6"));

}  // namespace
}  // namespace quorate::e2e
