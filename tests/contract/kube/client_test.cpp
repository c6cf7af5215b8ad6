// The Kubernetes API as the agent uses it, against a real API server.
#include "adapters/kube/client.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <future>
#include <set>
#include <thread>

#include "adapters/base/files.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/kube/pki.hpp"
#include "adapters/kube/store.hpp"
#include "adapters/kube/watch.hpp"
#include "tests/contract/kube/api_server.hpp"

namespace quorate::kube {
namespace {

using quorate::test::TempDir;
using test::ApiServer;
using test::fresh_name;
using test::patience;
using test::shared_server;
using testing::AllOf;
using testing::HasSubstr;

class Api : public testing::Test {
  protected:
    void SetUp() override {
        if (ApiServer::program().empty()) GTEST_SKIP() << kube::test::no_api_server;
    }
};
using ApiCalls = Api;
using ApiWatch = Api;
struct AuthoritySecret : Api {
    TempDir home;
};

Resource config_map(const std::string& name) { return {"v1", "configmaps", "default", name}; }

Json with(const std::string& name, const std::string& value) {
    return {{"apiVersion", "v1"},
            {"kind", "ConfigMap"},
            {"metadata", {{"name", name}, {"namespace", "default"}}},
            {"data", {{"value", value}}}};
}

TEST_F(ApiCalls, WhatWasCreatedIsReadAndReplacedOnce) {
    const auto client = shared_server().client();
    const Resource resource = config_map(fresh_name());
    EXPECT_EQ(client->get(resource, Read::quorum, patience)->status, 404);
    const auto made = client->create(resource, with(resource.name, "one"), patience);
    EXPECT_EQ(made->status, 201);
    EXPECT_EQ(client->create(resource, with(resource.name, "two"), patience)->status, 409);
    Json changed = made->body;
    changed["data"]["value"] = "three";
    EXPECT_EQ(client->replace(resource, changed, patience)->status, 200);
    // The version that was read first is no longer the newest.
    EXPECT_EQ(client->replace(resource, changed, patience)->status, 409);
    EXPECT_EQ(client->get(resource, Read::quorum, patience)->body["data"]["value"], "three");
    EXPECT_EQ(client->list(resource, patience)->body["items"].size(), 1U);
}

TEST_F(ApiCalls, AMissingRightIsNamedWithVerbResourceAndTheRoleThatGrantsIt) {
    const Resource resource = config_map(fresh_name());
    const auto answer =
        shared_server().client("unprivileged")->get(resource, Read::quorum, patience);
    ASSERT_EQ(answer->status, 403);
    const Failure failure = failure_of(*answer, resource);
    EXPECT_THAT(failure.what, AllOf(HasSubstr("unprivileged"), HasSubstr("cannot get"),
                                    HasSubstr("configmaps"), HasSubstr("rbac.yaml")));
}

TEST_F(ApiCalls, ATokenThatIsRenewedIsSeen) {
    const TempDir dir;
    const auto file = dir / "token";
    std::ofstream(file) << "of yesterday";
    Access access = shared_server().access();
    const std::string good = **read_file(access.token);
    access.token = file;
    const auto client = *Client::create(access);
    const Resource resource = config_map(fresh_name());
    EXPECT_EQ(client->get(resource, Read::quorum, patience)->status, 401);
    std::ofstream(file) << good;
    EXPECT_EQ(client->get(resource, Read::quorum, patience)->status, 404);
    std::filesystem::remove(file);
    EXPECT_EQ(client->get(resource, Read::quorum, patience).error().kind, FailureKind::unavailable);
}

TEST_F(ApiCalls, AnAuthorityThatDidNotSignTheServerIsNotBelieved) {
    const TempDir home;
    const auto dir = home / "pki";
    Access access = shared_server().access();
    ASSERT_TRUE(ensure_ca(*shared_server().client(), {fresh_name(), "default"}, dir));
    access.ca = dir / "ca.crt";
    const auto client = *Client::create(access);
    const auto answer = client->get(config_map("any"), Read::quorum, patience);
    ASSERT_FALSE(answer);
    EXPECT_EQ(answer.error().kind, FailureKind::unavailable);
    EXPECT_THAT(answer.error().what, HasSubstr("certificate"));
}

// A caller that does not know the outcome must look before it acts again (S11).
TEST_F(ApiCalls, AWriteWithoutAnAnswerMayHaveHappenedAndAReadChangedNothing) {
    ApiServer server;
    const auto client = server.client();
    const Resource resource = config_map("one");
    ASSERT_EQ(client->get(resource, Read::quorum, patience)->status, 404);
    server.suspend();
    const auto write = client->create(resource, with("one", "x"), milliseconds(500));
    ASSERT_FALSE(write);
    EXPECT_EQ(write.error().kind, FailureKind::unknown);
    const auto read = client->get(resource, Read::quorum, milliseconds(500));
    ASSERT_FALSE(read);
    EXPECT_EQ(read.error().kind, FailureKind::unavailable);
    server.resume();
    server.kill();
    const auto dead = client->create(resource, with("one", "x"), patience);
    ASSERT_FALSE(dead);
    EXPECT_EQ(dead.error().kind, FailureKind::unavailable);
}

// An eviction is delayed for ten seconds if no controller has checked the pod's budget (kubernetes
// v1.33 pkg/registry/core/pod/storage/eviction.go). Here is no controller.
TEST_F(ApiCalls, AServerThatSaysWhenToComeBackIsAskedAgainThen) {
    const auto client = shared_server().client();
    const std::string name = fresh_name();
    const Json meta = {{"name", name}, {"namespace", "default"}, {"labels", {{"app", name}}}};
    const Resource account{"v1", "serviceaccounts", "default", "default"};
    static_cast<void>(
        client->create(account,
                       {{"apiVersion", "v1"},
                        {"kind", "ServiceAccount"},
                        {"metadata", {{"name", "default"}, {"namespace", "default"}}}},
                       patience));  // or it already exists
    const Resource pod{"v1", "pods", "default", name};
    ASSERT_EQ(client
                  ->create(pod,
                           {{"apiVersion", "v1"},
                            {"kind", "Pod"},
                            {"metadata", meta},
                            {"spec", {{"containers", {{{"name", "a"}, {"image", "none"}}}}}}},
                           patience)
                  ->status,
              201);
    ASSERT_TRUE(client->patch_status(pod, {{"status", {{"phase", "Running"}}}}, patience)->ok());
    const Resource budget{"policy/v1", "poddisruptionbudgets", "default", name};
    ASSERT_EQ(
        client
            ->create(budget,
                     {{"apiVersion", "policy/v1"},
                      {"kind", "PodDisruptionBudget"},
                      {"metadata", meta},
                      {"spec",
                       {{"maxUnavailable", 1}, {"selector", {{"matchLabels", {{"app", name}}}}}}}},
                     patience)
            ->status,
        201);
    const auto evict = [&](Span deadline) {
        return client->create(
            {"v1", "pods/" + name + "/eviction", "default", name},
            {{"apiVersion", "policy/v1"}, {"kind", "Eviction"}, {"metadata", meta}}, deadline);
    };
    const auto refused = evict(seconds(5));
    ASSERT_EQ(refused->status, 429) << refused->body;
    EXPECT_EQ(refused->retry_after, seconds(10));
    auto patient = std::async(std::launch::async, evict, patience);
    ASSERT_EQ(patient.wait_for(std::chrono::seconds(2)), std::future_status::timeout)
        << "it does not wait";
    ASSERT_TRUE(client->remove(budget, patience)->ok());
    EXPECT_EQ(patient.get()->status, 201);
}

TEST_F(ApiWatch, ReportsEachChangeOfTheOneObject) {
    const auto client = shared_server().client();
    const Resource resource = config_map(fresh_name());
    const Resource other = config_map(fresh_name());
    const auto from = client->list(resource, patience)->body["metadata"]["resourceVersion"];
    static_cast<void>(client->create(other, with(other.name, "other"), patience).has_value());
    auto made = client->create(resource, with(resource.name, "one"), patience);
    made->body["data"]["value"] = "two";
    static_cast<void>(client->replace(resource, made->body, patience).has_value());

    std::stop_source stop;
    std::vector<std::string> received;
    const auto ended = client->watch(resource, from.get<std::string>(), minutes(5),
                                     stop.get_token(), [&](Event event, const Json& object) {
                                         if (event == Event::bookmark) return;
                                         received.push_back(object["data"]["value"]);
                                         if (received.size() == 2) stop.request_stop();
                                     });
    EXPECT_TRUE(ended->ok());
    EXPECT_THAT(received, testing::ElementsAre("one", "two"));
}

TEST_F(ApiWatch, EndsWhenTheServerSaysSoAndGoesOnFromWhereItWas) {
    const auto client = shared_server().client();
    const Resource resource = config_map(fresh_name());
    const auto from = client->list(resource, patience)->body["metadata"]["resourceVersion"];
    const auto ended =
        client->watch(resource, from.get<std::string>(), seconds(1), {}, [](Event, const Json&) {});
    EXPECT_TRUE(ended->ok());
}

TEST_F(ApiWatch, AVersionThatTheServerHasForgottenIsReportedAsGone) {
    ApiServer server;
    const auto client = server.client();
    const Resource resource = config_map("one");
    const auto made = client->create(resource, with("one", "x"), patience);
    ASSERT_TRUE(client->create(config_map("two"), with("two", "x"), patience)->ok());
    server.kill();
    server.start();  // and has no memory of earlier versions
    const auto ended = client->watch(
        resource, made->body["metadata"]["resourceVersion"], minutes(5), {},
        [](Event, const Json& object) { ADD_FAILURE() << "unexpected event for " << object; });
    EXPECT_EQ(ended->status, 410) << ended->body;
}

// Changes of the store reach the loop, even if the server was away in between.
TEST_F(ApiWatch, AServerThatWasAwayIsFollowedAgain) {
    ApiServer server;
    const auto client = server.client();
    const Names names{"t", "default"};
    Loop loop;
    std::optional<ClusterRecord> record;
    int complaints = 0;
    const auto store = std::make_shared<ApiStore>(client, names, Ordinal{0}, patience);
    ObjectWatch watch(loop, client, names, store);
    ASSERT_TRUE(watch.start({[](const auto&) {},
                             [&](const Result<std::optional<ClusterRecord>>& received) {
                                 if (!received)
                                     ++complaints;
                                 else
                                     record = *received;
                             }}));
    const auto until = [&](const std::function<bool()>& condition) {
        const Instant give_up = clock::since_boot() + minutes(2);
        while (!condition() && clock::since_boot() < give_up)
            loop.run_one(milliseconds(100));
        return condition();
    };
    const auto write = [&](std::uint64_t revision) {
        ClusterRecord next;
        next.revision = RecordRevision{revision};
        next.lineage = Lineage{"one"};
        const auto swapped = store->swap({RecordRevision{revision - 1}, next, {}});
        return swapped && !swapped->conflict;
    };
    ASSERT_TRUE(write(1));
    EXPECT_TRUE(until([&] { return record && record->revision == RecordRevision{1}; }));
    server.kill();
    EXPECT_TRUE(until([&] { return complaints > 0; }));
    EXPECT_EQ(record->revision, RecordRevision{1});
    server.start();
    ASSERT_TRUE(write(2));
    EXPECT_TRUE(until([&] { return record->revision == RecordRevision{2}; }));
}

TEST_F(AuthoritySecret, IsMadeByTheFirstAndTakenByTheOthers) {
    const auto client = shared_server().client();
    const Names names{fresh_name(), "default"};
    const auto first = home / "first";
    const auto second = home / "second";
    ASSERT_TRUE(ensure_ca(*client, names, first));
    ASSERT_TRUE(ensure_ca(*client, names, second));
    EXPECT_EQ(*read_file(first / "ca.crt"), *read_file(second / "ca.crt"));
    EXPECT_EQ(*read_file(first / "ca.key"), *read_file(second / "ca.key"));
}

TEST_F(AuthoritySecret, OfManyThatBeginAtOnceOneWins) {
    const Names names{fresh_name(), "default"};
    std::vector<std::filesystem::path> dirs;
    std::vector<std::thread> agents;
    for (int i = 0; i < 5; ++i)
        dirs.push_back(home / std::to_string(i));
    for (const auto& dir : dirs)
        agents.emplace_back(
            [&names, dir] { EXPECT_TRUE(ensure_ca(*shared_server().client(), names, dir)); });
    for (auto& agent : agents)
        agent.join();
    std::set<std::string> authorities;
    for (const auto& dir : dirs)
        authorities.insert(read_file(dir / "ca.crt")->value_or("none"));
    EXPECT_EQ(authorities.size(), 1U);
    EXPECT_EQ(authorities.count("none"), 0U);
}

TEST_F(AuthoritySecret, ThatIsGoneIsWrittenAgainByAVolumeThatHoldsIt) {
    const auto client = shared_server().client();
    const Names names{fresh_name(), "default"};
    const auto first = home / "first";
    const auto empty = home / "empty";
    ASSERT_TRUE(ensure_ca(*client, names, first));
    ClusterRecord record;
    record.revision = RecordRevision{1};
    ASSERT_TRUE(ApiStore(client, names, Ordinal{0}, patience).swap({{}, record, {}}));
    ASSERT_TRUE(client->remove(ca_secret_of(names), patience)->ok());
    const auto made = ensure_ca(*client, names, empty);
    ASSERT_FALSE(made) << "the members that run would trust no other authority";
    EXPECT_EQ(FailureKind::unavailable, made.error().kind);
    ASSERT_TRUE(ensure_ca(*client, names, first));
    ASSERT_TRUE(ensure_ca(*client, names, empty));
    EXPECT_EQ(*read_file(first / "ca.crt"), *read_file(empty / "ca.crt"));
}

TEST_F(AuthoritySecret, FailsItsCheckIfAStartWouldRefuseIt) {
    const auto client = shared_server().client();
    const Names names{fresh_name(), "default"};
    ASSERT_TRUE(ensure_ca(*client, names, home / "own"));
    ASSERT_TRUE(ensure_ca(*client, {fresh_name(), "default"}, home / "other"));
    Answer secret = client->get(ca_secret_of(names), Read::quorum, patience).value();
    EXPECT_TRUE(check_ca_secret(secret, names, home / "own"));
    EXPECT_FALSE(check_ca_secret(secret, names, home / "other"));
    secret.body["data"].erase("ca.key");
    EXPECT_FALSE(check_ca_secret(secret, names, home / "own"));
    secret.body.erase("data");
    EXPECT_TRUE(check_ca_secret(secret, names, home / "own")) << "a start fills an empty one";
}

TEST_F(AuthoritySecret, OfAnotherClusterIsRefusedAndNothingIsReplaced) {
    const auto client = shared_server().client();
    const auto dir = home / "pki";
    ASSERT_TRUE(ensure_ca(*client, {fresh_name(), "default"}, dir));
    const auto before = *read_file(dir / "ca.crt");
    const Names other{fresh_name(), "default"};
    const auto elsewhere = home / "elsewhere";
    ASSERT_TRUE(ensure_ca(*client, other, elsewhere));
    const auto refused = ensure_ca(*client, other, dir);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().kind, FailureKind::refused);
    EXPECT_THAT(refused.error().what, HasSubstr(other.statefulset + "-etcd-certs"));
    EXPECT_EQ(*read_file(dir / "ca.crt"), before);
}

// What `kubectl quorate certificates rotate --ca` writes, and how agents follow.
TEST_F(AuthoritySecret, AgentsFollowEachStepAlsoAfterTheyWereAway) {
    const auto client = shared_server().client();
    const Names names{fresh_name(), "default"};
    const Resource resource = ca_secret_of(names);
    const auto near = home / "near";
    const auto away = home / "away";
    ASSERT_TRUE(ensure_ca(*client, names, near));
    ASSERT_TRUE(ensure_ca(*client, names, away));
    pki::Ca authority = *pki::read_ca(near).value();
    const Json first = client->get(resource, Read::quorum, patience)->body;
    const auto put = [&](const pki::Ca& next) {
        Json secret = client->get(resource, Read::quorum, patience)->body;
        secret["data"] = data_of(next);
        ASSERT_TRUE(client->replace(resource, secret, patience)->ok());
    };
    for (const auto step : {+[](const pki::Ca& now) { return pki::trust_next(now); },
                            +[](const pki::Ca& now) { return pki::sign_by_next(now); },
                            +[](const pki::Ca& now) { return pki::forget_former(now); }}) {
        authority = step(authority).value();
        put(authority);
        ASSERT_TRUE(take_ca(*client, names, near));
        EXPECT_EQ(*pki::read_ca(near).value(), authority);
    }
    ASSERT_TRUE(ensure_ca(*client, names, away));
    EXPECT_EQ(*pki::read_ca(away).value(), authority);
    // An old copy of the Secret removes nothing.
    Json old = client->get(resource, Read::quorum, patience)->body;
    old["data"] = first["data"];
    ASSERT_TRUE(client->replace(resource, old, patience)->ok());
    ASSERT_TRUE(ensure_ca(*client, names, near));
    EXPECT_EQ(*pki::read_ca(near).value(), authority);
}

TEST_F(AuthoritySecret, AReaderThatNeedsTheNewestDoesNotTakeSilenceForAnAnswer) {
    const Names names{fresh_name(), "default"};
    const auto dir = home / "pki";
    ASSERT_TRUE(ensure_ca(*shared_server().client(), names, dir));
    EXPECT_TRUE(ensure_ca(*shared_server().client("unprivileged"), names, dir));
    EXPECT_FALSE(take_ca(*shared_server().client("unprivileged"), names, dir));
}

// L8: an authority on the volume needs no API server, and restores a Secret that was lost.
TEST_F(AuthoritySecret, AVolumeThatHasItStartsWithoutAnswersAndRemembers) {
    const auto client = shared_server().client();
    const Names names{fresh_name(), "default"};
    const auto dir = home / "pki";
    ASSERT_TRUE(ensure_ca(*client, names, dir));
    EXPECT_TRUE(ensure_ca(*shared_server().client("unprivileged"), names, dir));
    const Names lost{fresh_name(), "default"};
    ASSERT_TRUE(ensure_ca(*client, lost, dir));
    const auto other = home / "other";
    ASSERT_TRUE(ensure_ca(*client, lost, other));
    EXPECT_EQ(*read_file(dir / "ca.crt"), *read_file(other / "ca.crt"));
    const auto without = ensure_ca(*shared_server().client("unprivileged"), names, home / "new");
    ASSERT_FALSE(without);
}

}  // namespace
}  // namespace quorate::kube
