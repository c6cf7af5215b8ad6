// kubectl quorate with a real API server that has no nodes: what it finds, what it refuses, and
// what it writes. Tests that need pods are in tests/kube.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <fstream>

#include "adapters/clock/clock.hpp"
#include "adapters/kube/pki.hpp"
#include "tests/contract/kube/api_server.hpp"
#include "tests/support/terminal.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::kube {
namespace {

namespace fs = std::filesystem;
using quorate::test::Ran;
using test::ApiServer;
using test::fresh_name;
using test::patience;
using test::shared_server;
using testing::AllOf;
using testing::HasSubstr;
using Words = std::vector<std::string>;

constexpr int usage = 2;
constexpr int unreachable = 3;
constexpr int timed_out = 4;
constexpr int refused = 5;
constexpr int findings = 9;

class KubectlQuorate : public testing::Test {
  protected:
    void SetUp() override {
        if (ApiServer::program().empty()) GTEST_SKIP() << kube::test::no_api_server;
        fs::create_symlink(quorate::test::quorate_binary(), dir / "kubectl-quorate");
        for (const char* user : {"admin", "unprivileged"})
            write_kubeconfig(user);
        space = fresh_name();
        must_kubectl({"create", "namespace", space});
    }

    // Runs the plugin as kubectl does: under its other name, with that kubectl in PATH.
    Ran quorate(Words words, const std::string& user = "admin") {
        words.insert(words.end(), {"--namespace", space});
        return without_namespace(std::move(words), user);
    }
    Ran without_namespace(Words words, const std::string& user = "admin") {
        words.insert(words.begin(),
                     {"env", "-i", "PATH=" + ApiServer::program().parent_path().string(),
                      "HOME=" + (dir / "").string(), dir / "kubectl-quorate"});
        words.insert(words.end(), {"--kubeconfig", dir / user});
        return quorate::test::run(words);
    }
    std::string must_kubectl(Words words) {
        words.insert(words.begin(), {ApiServer::program().parent_path() / "kubectl", "--kubeconfig",
                                     dir / "admin", "--namespace", space});
        const Ran ran = quorate::test::run(words);
        EXPECT_EQ(ran.status, 0) << ran.err;
        return ran.out;
    }
    // A StatefulSet with the fields of the chart that the plugin reads.
    void make_statefulset(const std::string& name, const std::string& component = "agent",
                          const std::string& app = "") {
        Json labels = {{"app.kubernetes.io/name", "quorate"},
                       {"app.kubernetes.io/instance", name},
                       {"app.kubernetes.io/component", component}};
        if (!app.empty()) labels["app"] = app;
        const Json object = {
            {"apiVersion", "apps/v1"},
            {"kind", "StatefulSet"},
            {"metadata", {{"name", name}, {"namespace", space}, {"labels", labels}}},
            {"spec",
             {{"replicas", 3},
              {"serviceName", name},
              {"podManagementPolicy", "OrderedReady"},
              {"selector", {{"matchLabels", labels}}},
              {"template",
               {{"metadata", {{"labels", labels}}},
                {"spec", {{"containers", {{{"name", "quorate"}, {"image", "none"}}}}}}}}}}};
        const Resource resource{"apps/v1", "statefulsets", space, name};
        const auto made = shared_server().client()->create(resource, object, patience);
        ASSERT_TRUE(made && made->ok());
        const Json service = {{"apiVersion", "v1"},
                              {"kind", "Service"},
                              {"metadata", object["metadata"]},
                              {"spec", {{"clusterIP", "None"}}}};
        ASSERT_TRUE(
            shared_server().client()->create({"v1", "services", space, name}, service, patience));
    }
    // A kubectl that runs itself with these words before each patch, as another writer would.
    std::string kubectl_that_first_runs(const std::string& words) {
        const std::string real = ApiServer::program().parent_path() / "kubectl";
        std::ofstream(dir / "racing")
            << "#!/bin/sh\ncase \" $* \" in *' patch '*) " << real << " --kubeconfig "
            << dir / "admin"
            << " -n " << space << " " << words << " >/dev/null || exit;; esac\n"
            << "exec " << real << " \"$@\"\n";
        fs::permissions(dir / "racing", fs::perms::owner_all);
        return dir / "racing";
    }
    void give_the_backup_a_key() {
        make_statefulset("one");
        must_kubectl(
            {"create", "configmap", "one-config",
             R"(--from-literal=backup.json={"enabled":true,"store":"s3://b/p","secret":"key",)"
             R"("environment":{"AWS_ENDPOINT_URL":"gopher://of-the-backup"}})"});
        must_kubectl({"create", "secret", "generic", "key", "--from-literal=AWS_ACCESS_KEY_ID=a",
                      "--from-literal=AWS_SECRET_ACCESS_KEY=b"});
    }
    Json statefulset(const std::string& name) {
        return Json::parse(must_kubectl({"get", "statefulset", name, "--output", "json"}));
    }
    // The status that the controller writes for a set with nothing to do.
    void say_it_is_settled(const std::string& name) {
        must_kubectl({"patch", "statefulset", name, "--subresource", "status", "--type", "merge",
                      "--patch",
                      R"({"status":{"observedGeneration":1,"replicas":0,"currentRevision":"r",)"
                      R"("updateRevision":"r"}})"});
    }

    quorate::test::TempDir dir;
    std::string space;

  private:
    void write_kubeconfig(const std::string& user) {
        const Access access = shared_server().access(user);
        const Json config = {
            {"apiVersion", "v1"},
            {"kind", "Config"},
            {"current-context", "c"},
            {"contexts", {{{"name", "c"}, {"context", {{"cluster", "k"}, {"user", "u"}}}}}},
            {"clusters",
             {{{"name", "k"},
               {"cluster",
                {{"server", access.server}, {"certificate-authority", access.ca.string()}}}}}},
            {"users", {{{"name", "u"}, {"user", {{"tokenFile", access.token.string()}}}}}}};
        std::ofstream(dir / user) << config.dump();
    }
};

// Other tests leave their StatefulSets on the server, so these select their own by a label.
struct AllNamespaces : KubectlQuorate {
    Ran fleet(Words words, const std::string& user = "admin") {
        words.insert(words.end(), {"--all-namespaces", "--selector", "test=" + space});
        return without_namespace(std::move(words), user);
    }
    void make_cluster(const std::string& name, int replicas) {
        make_statefulset(name);
        must_kubectl(
            {"patch", "statefulset", name, "--type=merge", "--patch",
             Json{{"metadata", {{"labels", {{"test", space}}}}}, {"spec", {{"replicas", replicas}}}}
                 .dump()});
    }
    void make_pod(const std::string& name) {
        const auto client = shared_server().client();
        const Json pod = {
            {"apiVersion", "v1"},
            {"kind", "Pod"},
            {"metadata", {{"name", name}, {"labels", {{"app.kubernetes.io/name", "quorate"}}}}},
            {"spec", {{"containers", {{{"name", "quorate"}, {"image", "none"}}}}}}};
        ASSERT_TRUE(client->create({"v1", "pods", space, name}, pod, patience)->ok());
    }
    void report_healthy(const std::string& pod) {
        must_kubectl({"patch", "pod", pod, "--subresource=status", "--type=merge", "--patch", R"(
            {"status": {"phase": "Running",
              "containerStatuses": [{"name": "quorate", "state": {"running": {}}}],
              "conditions": [{"type": "Ready", "status": "True"},
                             {"type": "quorate/Member", "status": "True"},
                             {"type": "quorate/Problem", "status": "False",
                              "lastProbeTime": ")" + micro_time(clock::wall()) + R"("}]}})"});
    }
};

TEST_F(AllNamespaces, ReadsEveryPageAndCheckFailsUntilAllAreHealthyOrPaused) {
    must_kubectl({"create", "serviceaccount", "default"});
    make_cluster("paused", 0);
    make_cluster("z", 1);
    make_statefulset("not-selected");
    for (int i = 0; i < 500; ++i)
        make_pod("fills-the-first-page-" + std::to_string(i));
    make_pod("z-0");
    const Ran before = fleet({"status", "--problems"});
    EXPECT_EQ(before.status, 0) << before.err;
    EXPECT_THAT(before.out, AllOf(HasSubstr("unknown: pod z-0 has no agent that runs\n"),
                                  HasSubstr("2 clusters: 0 healthy, 1 paused, 1 unknown\n"),
                                  testing::Not(HasSubstr("  paused"))));
    EXPECT_EQ(fleet({"check"}).status, findings);
    report_healthy("z-0");
    const Ran after = fleet({"check", "--output", "json"});
    EXPECT_EQ(after.status, 0) << after.out << after.err;
    EXPECT_EQ(Json::parse(after.out)["clusters"][1]["state"], "healthy");
}

TEST_F(AllNamespaces, BadInputAndAMissingRightGetOneLine) {
    const auto expect_one_line = [](const Ran& ran, int status, const char* part) {
        EXPECT_EQ(ran.status, status) << ran.err;
        EXPECT_EQ(ran.out, "");
        EXPECT_THAT(ran.err, HasSubstr(part));
        EXPECT_EQ(std::ranges::count(ran.err, '\n'), 1) << ran.err;
    };
    expect_one_line(fleet({"check"}), usage, "no Quorate StatefulSet has the labels");
    expect_one_line(fleet({"status", "one"}), usage, "--all-namespaces");
    expect_one_line(fleet({"status", "--namespace", "a"}), usage, "--namespace");
    expect_one_line(fleet({"status", "--watch"}), usage, "--watch");
    expect_one_line(quorate({"status", "--problems"}), usage, "--all-namespaces");
    expect_one_line(without_namespace({"status", "-A", "-l", "a b&c"}), refused, "parse");
    make_cluster("one", 1);
    const Words as{"status", "--as", space};
    expect_one_line(fleet(as), refused, R"(cannot list resource "statefulsets")");
    must_kubectl({"create", "clusterrole", space, "--verb=list", "--resource=statefulsets"});
    must_kubectl({"create", "clusterrolebinding", space, "--clusterrole", space, "--user", space});
    ASSERT_TRUE(quorate::test::eventually(
        [&] { return fleet(as).err.find("statefulsets") == std::string::npos; }));
    expect_one_line(fleet(as), refused, R"(cannot list resource "pods")");
}

TEST_F(KubectlQuorate, WhereNoneIsThatIsSaid) {
    const Ran ran = quorate({"status"});
    EXPECT_EQ(ran.status, usage);
    EXPECT_THAT(ran.err, AllOf(HasSubstr("has none, or does not exist"), HasSubstr("--namespace")));
}

TEST_F(KubectlQuorate, TheOnlyOneNeedsNoNameAndOneOfTwoDoes) {
    make_statefulset("one");
    make_statefulset("store", "etcd");  // the chart's separate etcd does not belong to Quorate
    const Ran only = quorate({"status"});
    EXPECT_EQ(only.status, unreachable) << only.err;
    EXPECT_THAT(only.out, AllOf(HasSubstr("unknown: no agent answers"),
                                HasSubstr("one-2 does not answer: the pod does not exist")));
    make_statefulset("two");
    const Ran which = quorate({"status"});
    EXPECT_EQ(which.status, usage);
    EXPECT_THAT(which.err, HasSubstr("available: one, two"));
    EXPECT_THAT(quorate({"status", "sts/two"}).out, HasSubstr("two-0"));
    EXPECT_THAT(quorate({"status", "store"}).err, HasSubstr("store is not a Quorate StatefulSet"));
}

TEST_F(KubectlQuorate, AMissingRightToListIsNamed) {
    const Ran ran = quorate({"status", "one"}, "unprivileged");
    EXPECT_EQ(ran.status, refused);
    EXPECT_THAT(ran.err,
                HasSubstr("User \"unprivileged\" cannot list resource \"statefulsets\" in API "
                          "group \"apps\""));
}

TEST_F(KubectlQuorate, AnApiServerThatIsSilentIsReportedAfterTheTimeout) {
    shared_server().suspend();
    const Ran ran = quorate({"status", "one", "--request-timeout", "500ms"});
    shared_server().resume();
    EXPECT_EQ(ran.status, unreachable);
    EXPECT_THAT(ran.err, HasSubstr("timed out after 500ms"));
}

TEST_F(KubectlQuorate, AKubectlThatIsNoneIsBadInput) {
    const Ran ran = quorate({"status", "one", "--kubectl", "/nowhere/kubectl"});
    EXPECT_EQ(ran.status, usage);
    EXPECT_THAT(ran.err, AllOf(HasSubstr("/nowhere/kubectl"), HasSubstr("--kubectl PATH")));
}

TEST_F(KubectlQuorate, TheStoreOfTheBackupIsTheDefault) {
    make_statefulset("one");
    must_kubectl({"create", "configmap", "one-config",
                  R"(--from-literal=backup.json={"enabled":true,"store":"file:///in/the/pods"})"});
    EXPECT_THAT(quorate({"backup", "list"}).err, HasSubstr("no running pod that could read"));
}

// The store fails at its endpoint, so it has got that, and a key before.
TEST_F(KubectlQuorate, WithoutCredentialsOfItsOwnItTakesThoseOfTheBackup) {
    give_the_backup_a_key();
    EXPECT_THAT(quorate({"backup", "list"}).err, HasSubstr("AWS_ENDPOINT_URL"));
    EXPECT_THAT(quorate({"backup", "list", "s3://b/p"}).err, HasSubstr("AWS_ENDPOINT_URL"));
    EXPECT_THAT(quorate({"backup", "list", "s3://other/p"}).err, HasSubstr("needs AWS_ACCESS"));
}

TEST_F(KubectlQuorate, AMissingSecretOfTheBackupIsNamed) {
    give_the_backup_a_key();
    must_kubectl({"delete", "secret", "key"});
    EXPECT_THAT(quorate({"backup", "list"}).err, HasSubstr("key of the backup cannot be used"));
}

TEST_F(KubectlQuorate, TheKeyOfTheBackupDoesNotReachKubectl) {
    give_the_backup_a_key();
    std::ofstream(dir / "kubectl")
        << "#!/bin/sh\n[ -z \"$AWS_ACCESS_KEY_ID\" ] && exec kubectl \"$@\"\n"
        << ": >" << (dir / "leaked") << "\n";
    fs::permissions(dir / "kubectl", fs::perms::owner_all);
    const Ran ran = quorate({"restore", "plan", "--kubectl", dir / "kubectl"});
    EXPECT_FALSE(fs::exists(dir / "leaked"));
    EXPECT_THAT(ran.err, HasSubstr("AWS_ENDPOINT_URL"));
}

TEST_F(KubectlQuorate, DamagedSettingsOfTheBackupDoNotMeanThatThereIsNone) {
    make_statefulset("one");
    must_kubectl({"create", "configmap", "one-config", "--from-literal=backup.json={"});
    EXPECT_THAT(quorate({"backup", "list"}).err,
                HasSubstr("backup.json of configmap one-config: is damaged"));
}

TEST_F(KubectlQuorate, TheLiveViewFollowsTheStatefulSetUntilItIsInterrupted) {
    make_statefulset("one");
    quorate::test::Process watch(
        quorate::test::on_a_terminal({"env", "HOME=" + dir.path().string(), dir / "kubectl-quorate",
                                      "status", "--watch", "--kubectl",
                                      ApiServer::program().parent_path() / "kubectl", "--namespace",
                                      space, "--kubeconfig", dir / "admin"}),
        dir / "screen");
    const auto shows = [&](const char* text) {
        return quorate::test::eventually(
            [&] { return quorate::test::text_of(dir / "screen").find(text) != std::string::npos; });
    };
    ASSERT_TRUE(shows("one-2"));
    must_kubectl({"scale", "statefulset", "one", "--replicas", "0"});
    ASSERT_TRUE(shows("paused"));
    for (const pid_t pid : quorate::test::processes_about(dir / "kubectl-quorate"))
        if (pid != watch.pid()) ::kill(pid, SIGINT);
    EXPECT_EQ(watch.await_exit(), 0);
    EXPECT_TRUE(shows("\x1b[?1049l")) << "the first screen is back";
}

TEST_F(KubectlQuorate, WaitEndsAfterItsTimeout) {
    make_statefulset("one");
    const Ran ran = quorate({"wait", "--for", "steady", "--timeout", "1ms"});
    EXPECT_EQ(ran.status, timed_out);
    EXPECT_THAT(ran.err, HasSubstr("not steady after 1ms"));
}

TEST_F(KubectlQuorate, AReplicaThatDoesNotExistIsBadInputAndOneWithoutAPodIsUnreachable) {
    make_statefulset("one");
    for (Words words : {Words{"log"}, {"explain"}, {"journal", "export", "--to", dir.path()}}) {
        words.insert(words.end(), {"--replica", "3"});
        EXPECT_THAT(quorate(words).err, HasSubstr("--replica: one has no pod one-3"));
        words.back() = "2";
        const Ran ran = quorate(words);
        EXPECT_EQ(ran.status, unreachable) << words[0];
        EXPECT_THAT(ran.err, HasSubstr("the pod does not exist"));
    }
    EXPECT_EQ(quorate({"recover", "plan"}).status, unreachable);
}

TEST_F(KubectlQuorate, PauseRemembersHowManyResumeStarts) {
    make_statefulset("one");
    EXPECT_EQ(quorate({"pause", "one"}).status, 0);
    EXPECT_EQ(statefulset("one")["spec"]["replicas"], 0);
    const Ran paused = quorate({"status"});
    EXPECT_EQ(paused.status, 0) << "no agent is meant to answer: " << paused.err;
    EXPECT_THAT(paused.out, HasSubstr("paused: members and data are kept"));
    EXPECT_THAT(paused.out, HasSubstr("kubectl quorate resume"));
    EXPECT_EQ(quorate({"pause", "one"}).status, 0) << "again is no error";
    EXPECT_EQ(quorate({"resume", "one"}).status, 0);
    EXPECT_EQ(statefulset("one")["spec"]["replicas"], 3);
    EXPECT_FALSE(statefulset("one")["metadata"]
                     .value("annotations", Json::object())
                     .contains("quorate/replicas-before-pause"));
}

struct EndedVClusterRestore : KubectlQuorate {
    void leave_marks(const std::string& replicas) {
        make_statefulset("one", "agent", "vcluster");
        must_kubectl({"scale", "statefulset/one", "--replicas", replicas});
        must_kubectl({"annotate", "statefulset/one", "loft.sh/restoring=true",
                      "loft.sh/paused-replicas=3", "loft.sh/paused-date=today"});
    }
    void expect_resumed() {
        EXPECT_EQ(quorate({"resume", "one"}).err, "");
        EXPECT_EQ(statefulset("one")["spec"]["replicas"], 3);
        EXPECT_THAT(statefulset("one")["metadata"]["annotations"].dump(),
                    testing::Not(HasSubstr("loft.sh")));
    }
};

TEST_F(EndedVClusterRestore, LeavesNoMarkAfterResume) {
    leave_marks("0");
    expect_resumed();
}

TEST_F(EndedVClusterRestore, IsNamedByStatusAfterAnotherToolHasScaledUp) {
    leave_marks("3");
    EXPECT_THAT(quorate({"status"}).out,
                AllOf(HasSubstr("for paused"), HasSubstr("kubectl quorate resume one")));
    expect_resumed();
}

TEST_F(EndedVClusterRestore, IsNotResumedWhileItsPodHasTheFirstVolume) {
    leave_marks("0");
    must_kubectl({"create", "serviceaccount", "default"});
    must_kubectl({"run", "restore", "--image=none", "--labels=app=vcluster-snapshot",
                  R"(--overrides={"spec": {"volumes": [{"name": "data",)"
                  R"("persistentVolumeClaim": {"claimName": "data-one-0"}}]}})"});
    EXPECT_THAT(quorate({"resume", "one"}).err, HasSubstr("kubectl delete pod restore"));
    EXPECT_EQ(statefulset("one")["spec"]["replicas"], 0);
}

TEST_F(KubectlQuorate, PauseAndResumeWorkWhileTheControllerReportsPods) {
    make_statefulset("one");
    int pods = 3;
    for (const char* verb : {"pause", "resume"}) {
        const std::string racing = kubectl_that_first_runs(
            R"(patch statefulset one --subresource status -p '{"status":{"replicas":)" +
            std::to_string(pods--) + "}}'");
        const Ran ran = quorate({verb, "--kubectl", racing});
        EXPECT_EQ(ran.status, 0) << ran.err;
    }
    EXPECT_EQ(statefulset("one")["status"]["replicas"], 2);
    EXPECT_EQ(statefulset("one")["spec"]["replicas"], 3);
}

TEST_F(KubectlQuorate, PauseChangesNothingIfTheReplicaCountHasJustChanged) {
    make_statefulset("one");
    const Ran ran = quorate(
        {"pause", "--kubectl", kubectl_that_first_runs("scale statefulset one --replicas 5")});
    EXPECT_EQ(ran.status, refused);
    EXPECT_THAT(ran.err, HasSubstr("was changed meanwhile"));
    EXPECT_EQ(statefulset("one")["spec"]["replicas"], 5);
}

// The API server gives a claim a finalizer, and no controller is here to take it away.
TEST_F(KubectlQuorate, APodWhoseClaimIsBeingDeletedIsNotPaused) {
    make_statefulset("one");
    std::ofstream(dir / "objects.json") << R"(
        {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "default"}}
        {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data-one-1"},
         "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}})";
    must_kubectl({"apply", "--filename", dir / "objects.json"});
    must_kubectl({"run", "one-1", "--image=none",
                  "--labels=app.kubernetes.io/name=quorate,app.kubernetes.io/instance=one,"
                  "app.kubernetes.io/component=agent"});
    must_kubectl({"delete", "pvc", "data-one-1", "--wait=false"});
    const Ran ran = quorate({"pause"});
    EXPECT_EQ(ran.status, refused);
    EXPECT_THAT(ran.err, HasSubstr("one-1 is being deleted"));
    EXPECT_EQ(statefulset("one")["spec"]["replicas"], 3);
}

TEST_F(KubectlQuorate, WhatWouldLoseItsDataIsNotPaused) {
    for (const char* spec :
         {R"({"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Delete"}})",
          R"({"template":{"spec":{"volumes":[{"name":"data","emptyDir":{}}]}}})"}) {
        const std::string name = fresh_name();
        make_statefulset(name);
        must_kubectl(
            {"patch", "statefulset", name, "--patch", "{\"spec\":" + std::string(spec) + "}"});
        const Ran ran = quorate({"pause", name});
        EXPECT_EQ(ran.status, refused);
        EXPECT_THAT(ran.err, HasSubstr(name + " cannot be paused: its "));
        EXPECT_EQ(statefulset(name)["spec"]["replicas"], 3);
    }
}

// No pod runs, so only the Secret is replaced.
TEST_F(KubectlQuorate, AnAuthorityIsReplacedInItsSecretOnceClientsHaveTheNewOne) {
    make_statefulset("one");
    must_kubectl({"create", "configmap", "one-config"});
    must_kubectl({"scale", "statefulset", "one", "--replicas", "0"});
    const quorate::test::TempDir home;
    const auto client = shared_server().client();
    const Names names{"one", space};
    ASSERT_TRUE(ensure_ca(*client, names, home / "pki"));
    const auto authority = [&] {
        const auto answer = client->get(ca_secret_of(names), Read::quorum, patience);
        return ca_in(answer->body, "the Secret").value();
    };
    const auto old = pki::fingerprints_in(authority().certificates);
    const Ran prepared = quorate({"certificates", "rotate", "one", "--ca"});
    EXPECT_EQ(prepared.status, 0) << prepared.err;
    EXPECT_THAT(prepared.out,
                AllOf(HasSubstr("clients now need the following from Secret one-etcd-certs"),
                      HasSubstr("kubectl quorate certificates rotate one --namespace")));
    EXPECT_EQ(pki::stage_of(authority()), pki::Stage::next_signs);
    EXPECT_EQ(pki::fingerprints_in(authority().certificates).size(), 2U);
    const Ran finished = quorate({"certificates", "rotate", "one", "--ca", "--finish"});
    EXPECT_EQ(finished.status, 0) << finished.err;
    EXPECT_EQ(pki::stage_of(authority()), pki::Stage::settled);
    EXPECT_NE(pki::fingerprints_in(authority().certificates), old);
    ASSERT_TRUE(ensure_ca(*client, names, home / "pki"));
    EXPECT_EQ(*pki::read_ca(home / "pki").value(), authority());
}

TEST_F(KubectlQuorate, ResumeGuessesNoNumber) {
    make_statefulset("one");
    must_kubectl({"scale", "statefulset", "one", "--replicas", "0"});
    const Ran ran = quorate({"resume", "one"});
    EXPECT_EQ(ran.status, usage);
    EXPECT_THAT(ran.err, HasSubstr("--replicas"));
    EXPECT_EQ(quorate({"resume", "one", "--replicas", "3"}).status, 0);
    EXPECT_EQ(statefulset("one")["spec"]["replicas"], 3);
}

TEST_F(KubectlQuorate, APolicyIsNotMovedBeforeTheControllerSawTheSet) {
    make_statefulset("one");
    const Ran ran = quorate({"policy", "parallel", "one"});
    EXPECT_EQ(ran.status, refused) << ran.out;
    EXPECT_THAT(ran.err, HasSubstr("has not observed the latest change"));
}

TEST_F(KubectlQuorate, WithTheRightToDeleteButNotToCreateNothingIsDeleted) {
    make_statefulset("one");
    say_it_is_settled("one");
    must_kubectl({"create", "role", "half", "--verb=get,list,delete",
                  "--resource=statefulsets.apps,pods,services"});
    must_kubectl({"create", "rolebinding", "half", "--role=half", "--user=unprivileged"});
    const std::string plan = quorate({"policy", "parallel", "one"}, "unprivileged").out;
    const std::size_t at = plan.find("--approve ");
    ASSERT_NE(at, std::string::npos) << plan;
    const Ran ran = quorate({"policy", "parallel", "one", "--approve", plan.substr(at + 10, 12)},
                            "unprivileged");
    EXPECT_EQ(ran.status, refused) << ran.out;
    EXPECT_THAT(ran.err, AllOf(HasSubstr("nothing was changed"), HasSubstr("cannot create")));
    EXPECT_FALSE(statefulset("one")["metadata"].contains("deletionTimestamp"));
}

// No controller removes the pods here, so the deletion never ends. The test ends it by hand.
TEST_F(KubectlQuorate, APolicyThatIsCutShortIsShownAndContinuedWithoutTheStatefulSet) {
    make_statefulset("one");
    say_it_is_settled("one");
    const std::string plan = quorate({"policy", "parallel", "one"}).out;
    const std::size_t at = plan.find("--approve ");
    ASSERT_NE(at, std::string::npos) << plan;
    const Ran ran = quorate(
        {"policy", "parallel", "one", "--approve", plan.substr(at + 10, 12), "--timeout", "1s"});
    EXPECT_EQ(ran.status, timed_out) << ran.out << ran.err;
    EXPECT_THAT(ran.err, HasSubstr("kubectl quorate policy parallel one"));
    must_kubectl({"patch", "statefulset", "one", "--type", "merge", "--patch",
                  R"({"metadata":{"finalizers":null}})"});
    EXPECT_THAT(quorate({"status"}).out, AllOf(HasSubstr("it has deleted the StatefulSet"),
                                               HasSubstr("kubectl quorate policy parallel one")));
    EXPECT_EQ(quorate({"resize", "--storage", "9Gi"}).status, refused);
    const Ran continued = quorate({"policy", "parallel", "one"});
    EXPECT_EQ(continued.status, 0) << continued.err;
    EXPECT_THAT(quorate({"status"}).out, testing::Not(HasSubstr("not finished")));
    EXPECT_EQ(statefulset("one")["spec"]["podManagementPolicy"], "Parallel");
}

}  // namespace
}  // namespace quorate::kube
