// Some keys return into a cluster that goes on serving: `restore plan` with --key, --prefix or
// --kube-namespace, and `restore apply`.
#include <gtest/gtest.h>

#include <fstream>
#include <map>

#include "tests/e2e/support/cluster.hpp"
#include "tests/e2e/support/control_plane.hpp"

namespace quorate::e2e {
namespace {

struct PartialRestore : testing::Test {
    void start() {
        std::filesystem::create_directory(store);
        cluster.emplace(Cluster::Options{.replicas = 1, .set = {"backup_store=" + store}});
        cluster->await("the first snapshot", [&] {
            const Ran listed = run({quorate_binary(), "backup", "list", store, "--output", "json"});
            return listed.status == 0 && !nlohmann::json::parse(listed.out).empty();
        });
    }
    Ran plan(Cluster::Words words) const {
        words.insert(words.begin(), {"restore", "plan", store, "--output", "json"});
        return cluster->command(words);
    }
    Ran apply(const Ran& planned) const {
        if (planned.status != 0) return planned;
        const std::string token = nlohmann::json::parse(planned.out).at("plan_id");
        return cluster->command({"restore", "apply", "--approve", token});
    }
    std::string value_of(const std::string& key) const {
        const auto answer = cluster->serving_client()->get(key, seconds(30));
        return std::get<std::optional<std::string>>(answer).value_or("absent");
    }

    const test::TempDir dir;
    const std::string store = dir / "store";
    std::optional<Cluster> cluster;
};

// More keys and bytes than one transaction takes. The plan is made before the backup has the
// deletion.
TEST_F(PartialRestore, BringsBackAPrefixAndKeepsAllLaterWrites) {
    start();
    std::map<std::string, std::string> deleted;
    for (std::size_t i = 0; i < 140; ++i)
        deleted["/app/" + std::to_string(i)] = std::string(i < 3 ? 700'000 : 1, 'v');
    for (const auto& [key, value] : deleted)
        cluster->put(key, value);
    std::vector<etcd::Change> changes;
    for (const auto& [key, value] : deleted) {
        changes.push_back({Revision{}, 0, true, key, ""});
        if (changes.size() < 70) continue;
        const auto erased = cluster->serving_client()->repeat(changes, seconds(30));
        ASSERT_TRUE(std::holds_alternative<Revision>(erased));
        changes.clear();
    }
    cluster->put("/app/later", "kept");
    Writer writer(cluster->clients(1));
    const Ran planned = plan({"--prefix", "/app/"});
    for (int times = 0; times < 2; ++times) {
        const Ran applied = apply(planned);
        ASSERT_EQ(applied.status, 0) << applied.err;
    }
    writer.stop();
    EXPECT_EQ(nlohmann::json::parse(planned.out)["keys"].size(), deleted.size());
    for (const auto& [key, value] : deleted)
        EXPECT_TRUE(value_of(key) == value) << key;
    EXPECT_EQ(value_of("/app/later"), "kept");
    EXPECT_EQ(writer.missing(), "");
}

TEST_F(PartialRestore, OverwritesAKeyOnlyWithConsentToItsCurrentValue) {
    start();
    cluster->put("a", "saved");
    cluster->erase("a");
    const Ran while_absent = plan({"--key", "a"});
    cluster->put("a", "again");
    EXPECT_EQ(apply(while_absent).status, 5);
    EXPECT_TRUE(nlohmann::json::parse(plan({"--key", "a"}).out)["plan_id"].is_null());
    const Ran outdated = plan({"--key", "a", "--overwrite"});
    cluster->put("a", "newer");
    EXPECT_EQ(apply(outdated).status, 5);
    EXPECT_EQ(value_of("a"), "newer");
    EXPECT_EQ(apply(plan({"--key", "a", "--overwrite"})).status, 0);
    EXPECT_EQ(value_of("a"), "saved");
}

struct ExactRestore : PartialRestore {
    Ran plan_for(Revision then, Cluster::Words more = {}) const {
        more.insert(more.end(),
                    {"--prefix", "/t1/", "--exact", "--revision", std::to_string(then.value)});
        return plan(more);
    }
    // Returns when the backup has it.
    Revision put_and_save(const std::string& key, const std::string& value) {
        const Revision revision = cluster->put(key, value);
        cluster->await("the backup", [&] {
            return plan({"--key", key, "--revision", std::to_string(revision.value)}).status == 0;
        });
        return revision;
    }
    std::string values_of(const Cluster::Words& keys) const {
        std::string values;
        for (const std::string& key : keys)
            values += value_of(key) + " ";
        return values;
    }
    static std::string line_after(const Ran& ran, const std::string& label) {
        const std::size_t at = ran.out.find(label);
        if (at == std::string::npos) throw std::runtime_error("no " + label + ran.out + ran.err);
        const std::string rest = ran.out.substr(at + label.size());
        return rest.substr(0, rest.find('\n'));
    }
};

TEST_F(ExactRestore, TakesOnlyItsPrefixBackAlsoBehindACompaction) {
    start();
    cluster->put("/t1/changed", "old");
    const Revision then = put_and_save("/t1/deleted", "old");
    cluster->erase("/t1/deleted");
    const Cluster::Words later{"/t1/changed", "/t1/made", "/t1/\xFF\xFF", "/t1", "/t10", "/t10/a"};
    for (const std::string& key : later)
        cluster->put(key, "new");
    cluster->serving_client()->compact(put_and_save("/other", ""), seconds(30));
    const Ran applied = apply(plan_for(then));
    ASSERT_EQ(applied.status, 0) << applied.err;
    EXPECT_EQ(values_of(later), "old absent absent new new new ");
    EXPECT_EQ(value_of("/t1/deleted"), "old");
    EXPECT_TRUE(nlohmann::json::parse(plan_for(then).out)["plan_id"].is_null());
}

TEST_F(ExactRestore, IsUndoneByTheCommandThatItPrints) {
    start();
    const Revision then = put_and_save("/t1/a", "old");
    cluster->erase("/t1/a");
    cluster->put("/t1/b", "new");
    const Ran applied = apply(plan_for(then));
    ASSERT_EQ(values_of({"/t1/a", "/t1/b"}), "old absent ") << applied.err;
    const Ran undone =
        type(line_after(type(line_after(applied, "To undo it: ")), "To restore them: "));
    ASSERT_EQ(undone.status, 0) << undone.out << undone.err;
    EXPECT_EQ(values_of({"/t1/a", "/t1/b"}), "absent new ");
}

TEST_F(ExactRestore, IsPlannedAppliedAndUndoneThroughThePlugin) {
    start();
    const Revision then = put_and_save("/t1/a", "old");
    cluster->erase("/t1/a");
    cluster->put("/t1/b", "new");
    const std::filesystem::path home = cluster->layout().home();
    std::ofstream(home / "client-port") << cluster->ports().client;
    std::filesystem::create_symlink(quorate_binary(), dir / "kubectl-quorate");
    std::ofstream(dir / "kubectl")
        << "#!/bin/sh\nif [ $1 = quorate ]; then shift; exec kubectl-quorate \"$@\"; fi\n"
        << "exec python3 " QUORATE_E2E_SUPPORT "/kubectl_on_one_machine.py '" << quorate_binary()
        << "' " << home << " \"$@\"\n";
    std::filesystem::permissions(dir / "kubectl", std::filesystem::perms::owner_all);
    const auto in_shell = [&](const std::string& line) {
        const Ran ran = run({"sh", "-c", "PATH=" + dir.path().string() + ":$PATH; " + line});
        EXPECT_EQ(ran.status, 0) << line << "\n" << ran.err;
        return ran;
    };
    const Ran planned = in_shell("kubectl quorate restore plan " + store +
                                 " --prefix /t1/ --exact --revision " + std::to_string(then.value));
    const Ran applied = in_shell(line_after(planned, "To restore them: "));
    ASSERT_EQ(values_of({"/t1/a", "/t1/b"}), "old absent ");
    in_shell(line_after(in_shell(line_after(applied, "To undo it: ")), "To restore them: "));
    EXPECT_EQ(values_of({"/t1/a", "/t1/b"}), "absent new ");
}

TEST_F(ExactRestore, KeepsAndNamesWhatWasWrittenAfterThePlan) {
    start();
    const Revision then = put_and_save("/t1/a", "old");
    cluster->put("/t1/b", "seen");
    cluster->put("/t1/c", "seen");
    const Ran planned = plan_for(then);
    for (const char* key : {"/t1/a", "/t1/b", "/t1/d"})
        cluster->put(key, "unseen");
    const Ran applied = apply(planned);
    EXPECT_EQ(applied.status, 5);
    EXPECT_NE(applied.out.find("keep       /t1/d"), std::string::npos) << applied.out;
    EXPECT_EQ(values_of({"/t1/a", "/t1/b", "/t1/c", "/t1/d"}), "unseen unseen absent unseen ");
}

TEST_F(ExactRestore, EmptiesAPrefixOnlyWithConsent) {
    start();
    const Revision then = put_and_save("/t10/a", "old");
    cluster->put("/t1/a", "new");
    EXPECT_EQ(plan_for(then).status, 5);
    EXPECT_EQ(apply(plan_for(then, {"--accept-loss", "all-keys"})).status, 0);
    EXPECT_EQ(values_of({"/t1/a", "/t10/a"}), "absent old ");
}

TEST_F(ExactRestore, NeedsAPrefixWithASlashAndAMoment) {
    start();
    cluster->put("/t1/a", "old");
    cluster->erase("/t1/a");
    for (Cluster::Words words : std::vector<Cluster::Words>{{"--revision", "2"},
                                                            {"--revision", "2", "--key", "/t1/"},
                                                            {"--revision", "2", "--prefix", "/t1"},
                                                            {"--prefix", "/t1/"}}) {
        words.push_back("--exact");
        const Ran ran = plan(words);
        EXPECT_EQ(ran.status, 2) << ran.err;
        EXPECT_NE(ran.err.find("--exact: needs"), std::string::npos) << ran.err;
    }
}

// More keys than one page of a read or one transaction takes.
TEST_F(ExactRestore, EndsWhenItIsKilledAndRepeated) {
    start();
    const Revision then = put_and_save("/t1/a", "old");
    const auto client = cluster->serving_client();
    for (int hundred = 10; hundred < 60; ++hundred) {
        std::vector<etcd::StoredKey> keys;
        for (int i = 0; i < 100; ++i)
            keys.push_back({"/t1/" + std::to_string(hundred * 100 + i), "new"});
        ASSERT_TRUE(std::holds_alternative<bool>(client->compare_and_put(keys, seconds(30))));
    }
    cluster->erase("/t1/a");
    const Ran planned = plan_for(then);
    ASSERT_EQ(planned.status, 0) << planned.err;
    Process first;
    first.start({quorate_binary(), "restore", "apply", "--dir", cluster->layout().root(),
                 "--approve", nlohmann::json::parse(planned.out).at("plan_id").get<std::string>()},
                dir / "first.log");
    cluster->await("the first deletion", [&] { return value_of("/t1/1000") == "absent"; });
    first.kill();
    const Ran applied = apply(planned);
    ASSERT_EQ(applied.status, 0) << applied.err;
    EXPECT_EQ(std::get<std::vector<std::string>>(client->keys("/t1/", seconds(30))),
              Cluster::Words{"/t1/a"});
}

using LongPartialRestore = PartialRestore;

TEST_F(LongPartialRestore, TakesTheNewestSnapshotIfTheBackupEndsBeforeTheDeletion) {
    std::filesystem::create_directory(store);
    cluster.emplace(Cluster::Options{.replicas = 1, .set = {}});
    cluster->put("a", "saved");
    ASSERT_EQ(cluster->command({"backup", "create", store}).status, 0);
    cluster->erase("a");
    const Ran applied = apply(plan({"--key", "a"}));
    ASSERT_EQ(applied.status, 0) << applied.err;
    EXPECT_EQ(value_of("a"), "saved");
}

TEST_F(LongPartialRestore, ThatIsExactRefusesATimeAfterTheEndOfTheBackup) {
    std::filesystem::create_directory(store);
    cluster.emplace(Cluster::Options{.replicas = 1, .set = {}});
    cluster->put("/t1/a", "saved");
    ASSERT_EQ(cluster->command({"backup", "create", store}).status, 0);
    cluster->put("/t1/b", "not saved");
    const std::string now = run({"date", "--utc", "+%FT%T.%3NZ"}).out;
    const Ran ran = plan({"--prefix", "/t1/", "--exact", "--at", now.substr(0, now.find('\n'))});
    EXPECT_EQ(ran.status, 2);
    EXPECT_NE(ran.err.find("give --revision"), std::string::npos) << ran.out << ran.err;
}

constexpr const char* objects_of_prod = R"(
{apiVersion: v1, kind: Namespace, metadata: {name: prod}}
---
{apiVersion: v1, kind: Secret, metadata: {name: a, namespace: prod}, stringData: {password: a}}
---
{apiVersion: v1, kind: Secret, metadata: {name: b, namespace: prod}, stringData: {password: b}}
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: prod}
spec: {type: NodePort, selector: {app: web}, ports: [{port: 80}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: prod}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: none}]}
)";

TEST_F(LongPartialRestore, BringsBackANamespaceWhoseObjectsKeepTheirUidsAndStay) {
    if (ControlPlane::programs().empty())
        GTEST_SKIP() << "no Kubernetes: run tools/kube-versions ci, and set QUORATE_KUBE_DIR to "
                        "tools/kube-versions --dir";
    start();
    ControlPlane kube(dir.path());
    kube.start_api_server(*cluster);
    kube.start_controllers("*");
    const auto kubectl = [&](const Cluster::Words& words) {
        const Ran ran = kube.kubectl(words);
        EXPECT_EQ(ran.status, 0) << ran.err;
        return ran.out;
    };
    const auto uids = [&](const std::string& kinds) {
        return kubectl({"get", kinds, "--namespace=prod", "--no-headers",
                        "--output=custom-columns=:.kind,:.metadata.name,:.metadata.uid,"
                        ":.metadata.deletionTimestamp,:.spec.clusterIP"});
    };
    const auto has_pods = [&](int count) {
        return eventually([&] { return std::ranges::count(uids("pods"), '\n') == count; });
    };
    const std::string kinds =
        "deployments,replicasets,pods,secrets,services,endpoints,serviceaccounts,configmaps";
    std::ofstream(dir / "prod.yaml") << "# The objects of the test." << objects_of_prod;
    kubectl({"apply", "--filename", dir / "prod.yaml"});
    ASSERT_TRUE(has_pods(2));
    ASSERT_TRUE(eventually([&] { return !uids("configmaps").empty(); }));
    const std::string before = uids(kinds);

    Writer writer(cluster->clients(1));
    for (const char* round : {"first", "second"}) {
        kubectl({"delete", "namespace", "prod"});
        kubectl({"create", "configmap", round});
        const Ran applied = apply(plan({"--kube-namespace", "prod"}));
        ASSERT_EQ(applied.status, 0) << applied.out << applied.err;
        // When the garbage collector has removed this orphan, it has seen all that came before.
        std::ofstream(dir / "orphan.yaml")
            << "apiVersion: v1\nkind: Pod\nspec: {containers: [{name: a, image: none}]}\n"
               "metadata: {name: orphan, namespace: prod, ownerReferences: "
               "[{apiVersion: v1, kind: Secret, name: none, uid: none}]}\n";
        kubectl({"create", "--filename", dir / "orphan.yaml"});
        ASSERT_TRUE(has_pods(2));
        EXPECT_EQ(uids(kinds), before) << applied.out;
        kubectl({"get", "configmap", round});
    }
    kubectl({"scale", "deployment", "web", "--namespace=prod", "--replicas=3"});
    EXPECT_TRUE(has_pods(3));
    writer.stop();
    EXPECT_EQ(writer.missing(), "");
    EXPECT_TRUE(writer.failures().empty());
}

}  // namespace
}  // namespace quorate::e2e
