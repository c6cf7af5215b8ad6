// What hosted registries demand beyond the specification, played by a server on 127.0.0.1.
#include <optional>

#include "tests/contract/object_stores/fixture.hpp"
#include "tests/contract/object_stores/scripted_registry.hpp"

namespace quorate::store {
namespace {

struct HostedRegistry : StoreTest {
    // The token is the list of actions that were asked for, and a serial number.
    void demand_tokens(bool knows_delete) {
        instead = [=, this](const test::HttpRequest& request) -> std::optional<test::HttpAnswer> {
            if (request.target.starts_with("/token")) {
                scopes.push_back(request.target.substr(request.target.rfind(':') + 1));
                if (!knows_delete && scopes.back().contains("delete")) return test::HttpAnswer{400};
                return test::HttpAnswer{
                    200, R"({"token": ")" + scopes.back() + std::to_string(scopes.size()) + "\"}"};
            }
            const char* needed = knows_delete && request.method == "DELETE" ? "delete" : "push";
            const bool expires =
                request.method == "DELETE" && std::exchange(expires_at_delete, false);
            if (!expires && request.header("authorization").contains(needed)) return std::nullopt;
            return test::HttpAnswer{
                401, "", {"WWW-Authenticate: Bearer realm=\"" + server.url() + "/token\""}};
        };
    }

    // One layer of any size, and no summary.
    void add_as_earlier_release(const std::string& name, const std::string& bytes) {
        const std::string digest = HostedRepository::digest(bytes);
        repository.blobs[digest] = bytes;
        repository.tags[name] = R"({"layers": [{"digest": ")" + digest + R"(", "size": )" +
                                std::to_string(bytes.size()) + "}]}";
    }

    HostedRepository repository;
    Names scopes;
    bool expires_at_delete = false;
    std::function<std::optional<test::HttpAnswer>(const test::HttpRequest&)> instead =
        [](const auto&) { return std::nullopt; };
    test::ScriptedServer server{[this](const test::HttpRequest& request) {
        const auto answer = instead(request);
        return answer ? *answer : repository.answer(request);
    }};
    const std::string url = "oci://" + server.address() + "/backups";
};

TEST_F(HostedRegistry, TakesALargeObjectWithOnePutForEachBlob) {
    EXPECT_EQ(outcome(check_store(**open_store(url))), "ok");
    EXPECT_TRUE(repository.tags.empty());
}

TEST_F(HostedRegistry, CountsNoPullForListingReadingOrDeletingSmallObjects) {
    for (const char* name : {"a", "bb"})
        ASSERT_TRUE(put(**open_store(url), name, name));
    const auto store = *open_store(url);
    ASSERT_EQ(names_of(*store), (Names{"a", "bb"}));
    EXPECT_EQ(store->objects()->back().size, 2U);
    EXPECT_EQ(get(*store, "bb"), "bb");
    EXPECT_EQ(outcome(put(*store, "a", "again")), url + ":a: already exists");
    EXPECT_TRUE(store->remove("a"));
    EXPECT_EQ(repository.pulls, 0);
}

TEST_F(HostedRegistry, HasObjectsOfEarlierReleasesWhichAreListedWithOnePullEach) {
    add_as_earlier_release("a", "0123456789");
    const auto store = *open_store(url);
    EXPECT_EQ(names_of(*store), Names{"a"});
    EXPECT_EQ(store->objects()->front().size, 10U);
    EXPECT_EQ(repository.pulls, 1);
    EXPECT_EQ(get_from(*store, "a", 7), "789");
    EXPECT_TRUE(store->remove("a"));
}

TEST_F(HostedRegistry, GivesNoBytesOfATagThatWasMovedOrDeletedSinceTheListing) {
    const auto store = *open_store(url);
    ASSERT_TRUE(put(*store, "a", "first"));
    ASSERT_EQ(names_of(*store), Names{"a"});
    add_as_earlier_release("a", "second");
    EXPECT_EQ(get(*store, "a"), "second");
    repository.tags.erase("a");
    EXPECT_EQ(get(*store, "a"), "the object does not exist");
    EXPECT_EQ(names_of(*store), Names{});
}

TEST_F(HostedRegistry, IsAskedForTheRightToDeleteOnlyForADeletion) {
    demand_tokens(true);
    const auto store = *open_store(url);
    ASSERT_EQ(outcome(put(*store, "a", "small")), "ok");
    EXPECT_EQ(outcome(store->remove("a")), "ok");
    EXPECT_EQ(scopes, (Names{"pull,push", "pull,push,delete"}));
}

// Quay answers 400 to a scope with another action than pull, push and *.
TEST_F(HostedRegistry, ThatKnowsNoRightToDeleteIsWrittenAndPruned) {
    demand_tokens(false);
    const auto store = *open_store(url);
    ASSERT_EQ(outcome(put(*store, "a", "small")), "ok");
    expires_at_delete = true;
    EXPECT_EQ(outcome(store->remove("a")), "ok");
}

TEST_F(HostedRegistry, ThatIsFullIsReportedAfterOneAttempt) {
    instead = [is_full = true](const test::HttpRequest& request) mutable {
        const test::HttpAnswer full{
            500, R"({"errors":[{"code":"UNKNOWN","detail":{"Op":"write","Err":28}}]})"};
        return request.method == "PUT" && std::exchange(is_full, false) ? std::optional(full)
                                                                        : std::nullopt;
    };
    EXPECT_THAT(outcome(put(**open_store(url), "a", "small")), HasSubstr("the store is full"));
}

}  // namespace
}  // namespace quorate::store
