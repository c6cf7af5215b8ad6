// The chart's ValidatingAdmissionPolicy for the record on a real API
// server: which requests it refuses, and from which accounts.
#include <gtest/gtest.h>

#include <fstream>

#include "tests/contract/kube/api_server.hpp"
#include "tests/support/environment.hpp"

namespace quorate::kube {
namespace {

using test::ApiServer;
using Words = std::vector<std::string>;

constexpr const char* agents = "system:serviceaccount:ns:q";
constexpr const char* operators = "system:serviceaccount:ns:some-operator";
constexpr const char* controllers = "system:serviceaccount:kube-system:namespace-controller";
constexpr const char* person = "jane";

// The users have every right that a role can give, so a refusal comes from the policy.
quorate::test::Ran kubectl(const std::string& user, const Words& words) {
    const Access access = test::shared_server().access();
    Words command{ApiServer::program().parent_path() / "kubectl",
                  "--kubeconfig=/dev/null",
                  "--server=" + access.server,
                  "--certificate-authority=" + access.ca.string(),
                  "--token=admin-token",
                  "--as=" + user,
                  "--as-group=system:masters",
                  "--namespace=ns"};
    command.insert(command.end(), words.begin(), words.end());
    return quorate::test::run(command);
}

void expect_done(const std::string& user, const Words& words) {
    const auto ran = kubectl(user, words);
    EXPECT_EQ(ran.status, 0) << user << " " << words.at(0) << ": " << ran.err;
}

bool is_refused(const std::string& user, const Words& words) {
    return kubectl(user, words).err.find("only the agents of ns/q may write this object") !=
           std::string::npos;
}

std::string policy_of_the_chart(const std::string& values) {
    using quorate::test::variable;
    return quorate::test::run(
               {variable("QUORATE_KUBE_DIR") + "/helm/helm", "template", "q",
                variable("QUORATE_ROOT") + "/deploy/chart", "--namespace=ns",
                "--kube-version=1.33.0", "--show-only=templates/admissionpolicy.yaml",
                "--set=controlPlane.statefulSet.highAvailability.replicas=1" + values})
        .out;
}

TEST(AdmissionPolicy, OnlyAgentsWriteTheRecordAndTheLease) {
    if (ApiServer::program().empty()) GTEST_SKIP() << test::no_api_server;
    const quorate::test::TempDir dir;
    std::ofstream(dir / "policy.yaml")
        << policy_of_the_chart(",quorate.admissionPolicy.enabled=true");
    std::ofstream(dir / "lease.yaml")
        << "{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: q-authority}}";
    expect_done(person, {"create", "namespace", "ns"});
    expect_done(person, {"create", "--filename", dir / "policy.yaml"});

    const Words take_authority{"create", "--dry-run=server", "--filename", dir / "lease.yaml"};
    const Words write_record{"annotate", "--overwrite", "configmap/q-record", "changed=yes"};
    const Words delete_record{"delete", "configmap/q-record"};
    // The API server learns of its policies through a watch.
    EXPECT_TRUE(quorate::test::eventually([&] { return is_refused(operators, take_authority); }));
    expect_done(agents, take_authority);
    expect_done(agents, {"create", "configmap", "q-record"});
    expect_done(agents, write_record);
    for (const char* user : {operators, controllers, person})
        EXPECT_TRUE(is_refused(user, write_record)) << user;
    EXPECT_TRUE(is_refused(operators, delete_record));
    // A request for the whole collection names no object.
    EXPECT_TRUE(is_refused(operators, {"delete", "--raw", "/api/v1/namespaces/ns/configmaps"}));
    expect_done(operators, {"create", "configmap", "of-its-own"});
    expect_done(person, delete_record);
    expect_done(agents, {"create", "configmap", "q-record"});
    expect_done(controllers, delete_record);

    // By default a tool may restore both objects, but not put an older record over the present one.
    std::ofstream(dir / "policy.yaml") << policy_of_the_chart("");
    expect_done(person, {"apply", "--filename", dir / "policy.yaml"});
    EXPECT_TRUE(quorate::test::eventually([&] { return !is_refused(operators, take_authority); }));
    expect_done(operators, {"create", "configmap", "q-record", "--from-literal=record.json=new"});
    expect_done(operators, write_record);
    const Words put_back{"patch", "configmap/q-record", "--patch", "data: {record.json: old}"};
    for (const char* user : {operators, person})
        EXPECT_TRUE(is_refused(user, put_back)) << user;
    expect_done(agents, put_back);
    expect_done(operators, {"create", "--filename", dir / "lease.yaml"});
    EXPECT_TRUE(is_refused(operators,
                           {"patch", "lease/q-authority", "--patch", "spec: {holderIdentity: x}"}));
}

}  // namespace
}  // namespace quorate::kube
