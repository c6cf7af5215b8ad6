// What an agent learns from watches, and what it does under a Role that allows none.
#include "adapters/kube/watch.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapters/json/field.hpp"
#include "adapters/kube/object_cache.hpp"
#include "tests/contract/kube/api_server.hpp"

namespace quorate::kube {
namespace {

class UnderARole : public testing::Test {
  protected:
    void SetUp() override {
        if (test::ApiServer::program().empty()) GTEST_SKIP() << test::no_api_server;
        admin = test::shared_server().client();
        agent = test::shared_server().client("unprivileged");
    }

    void create(const Resource& resource, const char* kind, Json object) const {
        object.update({{"apiVersion", resource.group},
                       {"kind", kind},
                       {"metadata", {{"name", resource.name}}}});
        const auto made = admin->create(resource, object, test::patience);
        ASSERT_TRUE(made && made->ok()) << (made ? made->body.dump() : made.error().what);
    }
    void change(const Resource& resource, const char* path, const Json& value) const {
        Json object = admin->get(resource, Read::quorum, test::patience)->body;
        object[Json::json_pointer(path)] = value;
        ASSERT_TRUE(admin->replace(resource, object, test::patience)->ok());
    }
    // On the one name, as in the chart. Returns when the API server has seen the Role.
    void allow(const std::vector<std::string>& verbs) const {
        const std::string rbac = "rbac.authorization.k8s.io";
        const Json rule = {{"apiGroups", {"", "apps"}},
                           {"resources", {"secrets", "statefulsets"}},
                           {"resourceNames", {name}},
                           {"verbs", verbs}};
        create({rbac + "/v1", "roles", "default", name}, "Role", {{"rules", Json::array({rule})}});
        create({rbac + "/v1", "rolebindings", "default", name}, "RoleBinding",
               {{"roleRef", {{"apiGroup", rbac}, {"kind", "Role"}, {"name", name}}},
                {"subjects", Json::array({{{"kind", "User"}, {"name", "unprivileged"}}})}});
        ASSERT_TRUE(quorate::test::eventually([&] {
            return agent->list(secret, test::patience)->ok() ||
                   agent->get(secret, Read::quorum, test::patience)->status != 403;
        }));
    }
    void create_statefulset(int replicas) const {
        const Json labels = {{"app", name}};
        const Json pod = {{"metadata", {{"labels", labels}}},
                          {"spec", {{"containers", {{{"name", "c"}, {"image", "none"}}}}}}};
        create(statefulset_of(names), "StatefulSet",
               {{"spec",
                 {{"replicas", replicas},
                  {"selector", {{"matchLabels", labels}}},
                  {"template", pod}}}});
    }

    void start_watch() {
        watch.emplace(loop, agent, names, std::make_shared<ApiStore>(agent, names, Ordinal{0}));
        const auto take = [this](const Result<std::optional<Desired>>& desired) {
            if (desired)
                counts.push_back(desired->value().replicas);
            else
                complaints.push_back(desired.error().what);
        };
        ASSERT_TRUE(watch->start({take, [](const auto&) {}}));
    }
    bool arrives(std::uint32_t replicas) {
        return quorate::test::eventually([&] {
            loop.run_one(milliseconds(100));
            return !counts.empty() && counts.back() == replicas;
        });
    }
    // Each number once, and none while there is no StatefulSet.
    void expect_it_follows_the_statefulset() {
        create_statefulset(3);
        start_watch();
        ASSERT_TRUE(arrives(3));
        change(statefulset_of(names), "/metadata/labels/changes", "no-spec");
        change(statefulset_of(names), "/spec/replicas", 5);
        ASSERT_TRUE(arrives(5));
        ASSERT_TRUE(admin->remove(statefulset_of(names), test::patience)->ok());
        create_statefulset(2);
        ASSERT_TRUE(arrives(2));
        EXPECT_THAT(counts, testing::ElementsAre(3, 5, 2));
    }
    // "404": there is no such Secret.
    bool cache_gives(ObjectCache& cache, const std::string& value) const {
        return quorate::test::eventually([&] {
            const auto answer = cache.get(secret, test::patience);
            return answer &&
                   value == text_field(answer->body, "/data/value", std::to_string(answer->status));
        });
    }
    void expect_cache_follows_the_secret() const {
        ObjectCache cache(agent);
        EXPECT_TRUE(cache_gives(cache, "404"));
        create(secret, "Secret", {{"data", {{"value", "AAAA"}}}});
        EXPECT_TRUE(cache_gives(cache, "AAAA"));
        change(secret, "/data/value", "BBBB");
        EXPECT_TRUE(cache_gives(cache, "BBBB"));
        ASSERT_TRUE(admin->remove(secret, test::patience)->ok());
        EXPECT_TRUE(cache_gives(cache, "404"));
    }

    const std::string name = test::fresh_name();
    const Names names{name, "default"};
    const Resource secret{"v1", "secrets", "default", name};
    std::shared_ptr<const Client> admin, agent;
    Loop loop;
    std::vector<std::uint32_t> counts;
    std::vector<std::string> complaints;
    std::optional<ObjectWatch> watch;
};

// Without the verb get, only a watch can bring the changes.
TEST_F(UnderARole, TheStatefulSetIsWatchedAndNotRead) {
    allow({"list", "watch"});
    expect_it_follows_the_statefulset();
    EXPECT_THAT(complaints, testing::IsEmpty());
}

TEST_F(UnderARole, WithoutListTheStatefulSetIsReadAndTheMissingRightIsNamedOnce) {
    allow({"get"});
    expect_it_follows_the_statefulset();
    EXPECT_THAT(complaints, testing::ElementsAre(testing::HasSubstr("cannot list")));
}

TEST_F(UnderARole, WithoutWatchTheStatefulSetIsReadAndTheMissingRightIsNamedOnce) {
    allow({"get", "list"});
    expect_it_follows_the_statefulset();
    EXPECT_THAT(complaints, testing::ElementsAre(testing::HasSubstr("cannot watch")));
}

TEST_F(UnderARole, ASecretIsWatchedAndNotRead) {
    allow({"list", "watch"});
    expect_cache_follows_the_secret();
}

TEST_F(UnderARole, WithoutListASecretIsRead) {
    allow({"get"});
    expect_cache_follows_the_secret();
}

TEST_F(UnderARole, WithoutAnOpenWatchTheCacheDoesNotAnswer) {
    test::ApiServer server;
    admin = server.client();
    agent = server.client("unprivileged");
    allow({"list", "watch"});
    create(secret, "Secret", {{"data", {{"value", "AAAA"}}}});
    ObjectCache cache(agent);
    ASSERT_TRUE(cache_gives(cache, "AAAA"));
    server.kill();
    EXPECT_TRUE(quorate::test::eventually([&] { return !cache.get(secret, test::patience); }));
    server.start();
    change(secret, "/data/value", "BBBB");
    EXPECT_TRUE(cache_gives(cache, "BBBB"));
}

}  // namespace
}  // namespace quorate::kube
