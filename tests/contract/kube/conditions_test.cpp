// The conditions in the pod of a replica, on a real API server.
#include "adapters/kube/conditions.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapters/clock/clock.hpp"
#include "adapters/kube/store.hpp"
#include "tests/contract/kube/api_server.hpp"

namespace quorate::kube {
namespace {

using quorate::test::eventually;
using test::ApiServer;
using test::fresh_name;
using test::patience;
using test::shared_server;
using testing::HasSubstr;
using Status = Condition::Status;

constexpr const char* long_ago = "2020-01-01T00:00:00Z";
constexpr ConditionPace at_once{Span{}, Span{}, milliseconds(50), milliseconds(200)};

class ConditionsOfAPod : public testing::Test {
  protected:
    void SetUp() override {
        if (ApiServer::program().empty()) GTEST_SKIP() << kube::test::no_api_server;
    }

    // Creates a pod as a StatefulSet would, and returns its uid.
    static std::string create(const Client& client, const std::string& name) {
        const Resource account{"v1", "serviceaccounts", "default", "default"};
        const Json accounts = {{"apiVersion", "v1"},
                               {"kind", "ServiceAccount"},
                               {"metadata", {{"name", "default"}, {"namespace", "default"}}}};
        static_cast<void>(client.create(account, accounts, patience));  // or it already exists
        const Json object = {
            {"apiVersion", "v1"},
            {"kind", "Pod"},
            {"metadata", {{"name", name}, {"namespace", "default"}}},
            {"spec", {{"containers", {{{"name", "quorate"}, {"image", "localhost/quorate"}}}}}}};
        const auto made = client.create(pod_of(name), object, patience);
        if (!made || !made->ok())
            throw std::runtime_error(made ? made->body.dump() : made.error().what);
        return made->body["metadata"]["uid"];
    }
    static Resource pod_of(const std::string& name) { return {"v1", "pods", "default", name}; }

    static std::unique_ptr<PodConditions> of(const std::shared_ptr<const Client>& client,
                                             const std::string& name, const std::string& uid,
                                             ConditionPace pace = at_once) {
        return std::make_unique<PodConditions>(client, PodConditions::Pod{"default", name, uid},
                                               pace);
    }
    static Json read(const Client& client, const std::string& name) {
        const auto answer = client.get(pod_of(name), Read::quorum, patience);
        return answer && answer->ok() ? answer->body : Json();
    }
    // An old condition, as an earlier life of the agent left it.
    static void leave(const Client& client, const std::string& name, Json condition) {
        condition["type"] = "quorate/Member";
        condition["lastTransitionTime"] = long_ago;
        const Json patch = {{"status", {{"conditions", Json::array({condition})}}}};
        const auto answer = client.patch_status(pod_of(name), patch, patience);
        ASSERT_TRUE(answer && answer->ok());
    }
    // null: the pod has no condition of this type.
    static Json condition(const Client& client, const std::string& name, const std::string& type) {
        const Json pod = read(client, name);
        for (const Json& one : pod.value("/status/conditions"_json_pointer, Json::array()))
            if (one["type"] == type) return one;
        return {};
    }
};

Condition member(Status status, const std::string& message = "a line") {
    return {"Member", status, status == Status::yes ? "Voter" : "Learner", message};
}

TEST_F(ConditionsOfAPod, AreInItsStatusBesideThoseOfOthers) {
    const std::string name = fresh_name();
    const auto client = shared_server().client();
    const std::string uid = create(*client, name);
    const Json others = {{"status", {{"conditions", {{{"type", "Ready"}, {"status", "True"}}}}}}};
    ASSERT_TRUE(client->patch_status(pod_of(name), others, patience)->ok());
    const auto conditions = of(client, name, uid);
    conditions->are(
        {member(Status::yes), {"Quorum", Status::unknown, "NotFormed", "there is no cluster yet"}});
    ASSERT_TRUE(eventually([&] { return conditions->published(); }));
    const Json published = condition(*client, name, "quorate/Member");
    EXPECT_EQ(published["status"], "True");
    EXPECT_EQ(published["reason"], "Voter");
    EXPECT_EQ(published["message"], "a line");
    EXPECT_TRUE(published["lastTransitionTime"].is_string()) << published;
    EXPECT_EQ(condition(*client, name, "quorate/Quorum")["status"], "Unknown");
    EXPECT_EQ(condition(*client, name, "Ready")["status"], "True");
}

TEST_F(ConditionsOfAPod, OtherWordsAreNoTransition) {
    const std::string name = fresh_name();
    const auto client = shared_server().client();
    const std::string uid = create(*client, name);
    leave(*client, name, {{"status", "False"}});
    const auto conditions = of(client, name, uid);
    conditions->are({member(Status::no, "other words")});
    ASSERT_TRUE(eventually([&] { return conditions->published(); }));
    EXPECT_EQ(condition(*client, name, "quorate/Member")["message"], "other words");
    EXPECT_EQ(condition(*client, name, "quorate/Member")["lastTransitionTime"], long_ago);
    conditions->are({member(Status::yes)});
    ASSERT_TRUE(eventually([&] { return conditions->published(); }));
    EXPECT_NE(condition(*client, name, "quorate/Member")["lastTransitionTime"], long_ago);
}

// An agent that starts again in its pod does not write the same conditions again.
TEST_F(ConditionsOfAPod, WhatIsThereIsNotWrittenAgain) {
    const std::string name = fresh_name();
    const auto client = shared_server().client();
    const std::string uid = create(*client, name);
    leave(*client, name,
          {{"status", "True"},
           {"reason", "Voter"},
           {"message", "a line"},
           {"lastProbeTime", micro_time(clock::wall())}});
    const Json before = read(*client, name);
    const auto conditions = of(client, name, uid);
    conditions->are({member(Status::yes)});
    ASSERT_TRUE(eventually([&] { return conditions->published(); }));
    EXPECT_EQ(read(*client, name), before);
}

TEST_F(ConditionsOfAPod, AreRenewedWithoutAChange) {
    const std::string name = fresh_name();
    const auto client = shared_server().client();
    ConditionPace pace = at_once;
    pace.renewal = milliseconds(500);
    const auto conditions = of(client, name, create(*client, name), pace);
    conditions->are({member(Status::yes)});
    ASSERT_TRUE(eventually([&] { return conditions->published(); }));
    const auto first = conditions_written_at(read(*client, name));
    ASSERT_TRUE(first);
    EXPECT_TRUE(eventually([&] { return conditions_written_at(read(*client, name)) > first; }));
}

TEST_F(ConditionsOfAPod, AnotherWriteWaitsForItsTime) {
    const std::string name = fresh_name();
    const auto client = shared_server().client();
    const std::string uid = create(*client, name);
    ConditionPace pace = at_once;
    pace.period = minutes(60);
    const auto conditions = of(client, name, uid, pace);
    conditions->are({member(Status::yes)});
    ASSERT_TRUE(eventually([&] { return conditions->published(); }));
    conditions->are({member(Status::no)});
    // Meanwhile another pod's condition is written, which takes longer than this one would have.
    const std::string next = fresh_name();
    const auto witness = of(client, next, create(*client, next));
    witness->are({member(Status::no)});
    ASSERT_TRUE(eventually([&] { return witness->published(); }));
    EXPECT_FALSE(conditions->published());
    EXPECT_EQ(condition(*client, name, "quorate/Member")["status"], "True");
}

TEST_F(ConditionsOfAPod, OfWhatFlapsTheLastArrives) {
    const std::string name = fresh_name();
    const auto client = shared_server().client();
    const std::string uid = create(*client, name);
    ConditionPace pace = at_once;
    pace.period = milliseconds(300);
    const auto conditions = of(client, name, uid, pace);
    conditions->are({member(Status::yes, "first")});
    ASSERT_TRUE(eventually([&] { return conditions->published(); }));
    for (int i = 0; i <= 200; ++i)
        conditions->are({member(i % 2 == 0 ? Status::yes : Status::no, std::to_string(i))});
    ASSERT_TRUE(eventually([&] { return conditions->published(); }));
    EXPECT_EQ(condition(*client, name, "quorate/Member")["message"], "200");
}

// After a forced deletion the old agent may still run when a new pod has the same name. It must not
// write to that pod.
TEST_F(ConditionsOfAPod, APodOfTheSameNameThatCameAfterIsNotTouched) {
    const std::string name = fresh_name();
    const auto client = shared_server().client();
    create(*client, name);
    testing::internal::CaptureStderr();
    {
        const auto conditions = of(client, name, "11111111-2222-3333-4444-555555555555");
        conditions->are({member(Status::yes)});
        EXPECT_TRUE(eventually([&] { return conditions->failures() > 1; }));
    }
    const Json of_another = {{"metadata", {{"uid", "another"}}}};
    EXPECT_EQ(client->patch_status(pod_of(name), of_another, patience)->status, 422);
    EXPECT_THAT(testing::internal::GetCapturedStderr(), HasSubstr("uid"));
    EXPECT_TRUE(condition(*client, name, "quorate/Member").is_null());
}

TEST_F(ConditionsOfAPod, WhatWaitedForAServerThatWasAwayIsSentWhenItIsBack) {
    ApiServer server;
    const std::string name = fresh_name();
    const auto client = server.client();
    const std::string uid = create(*client, name);
    const auto conditions = of(client, name, uid);
    server.kill();
    conditions->are({member(Status::no)});
    conditions->are({member(Status::yes)});
    server.start();
    ASSERT_TRUE(eventually([&] { return conditions->published(); }));
    EXPECT_EQ(condition(*client, name, "quorate/Member")["status"], "True");
}

TEST_F(ConditionsOfAPod, AMissingRightIsNamedOnce) {
    const std::string name = fresh_name();
    const auto client = shared_server().client();
    const std::string uid = create(*client, name);
    testing::internal::CaptureStderr();
    {
        const auto conditions = of(shared_server().client("unprivileged"), name, uid);
        conditions->are({member(Status::yes)});
        EXPECT_TRUE(eventually([&] { return conditions->failures() > 3; }));
    }
    const std::string said = testing::internal::GetCapturedStderr();
    EXPECT_THAT(said, HasSubstr("cannot patch resource \"pods/status\""));
    EXPECT_THAT(said, HasSubstr("templates/rbac.yaml"));
    EXPECT_EQ(said.find("cannot set the conditions"), said.rfind("cannot set the conditions"));
}

TEST_F(ConditionsOfAPod, TheAgentDoesNotWaitForAServerThatHangs) {
    ApiServer server;
    const std::string name = fresh_name();
    const auto client = server.client();
    const std::string uid = create(*client, name);
    server.suspend();
    {
        const auto conditions = of(client, name, uid);
        for (int i = 0; i < 100; ++i)
            conditions->are({member(Status::yes, std::to_string(i))});
    }
    server.resume();
}

}  // namespace
}  // namespace quorate::kube
