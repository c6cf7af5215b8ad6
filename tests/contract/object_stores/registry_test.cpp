// Snapshots in a container registry, against a real one (Debian's docker-registry): objects of any
// size, with and without a login, with TLS, and what a person reads when something is wrong.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "adapters/object_store/object_store.hpp"
#include "adapters/pki/pki.hpp"
#include "tests/contract/object_stores/fixture.hpp"
#include "tests/contract/object_stores/scripted_server.hpp"
#include "tests/support/free_port.hpp"
#include "tests/support/process.hpp"

namespace quorate::store {
namespace {

namespace fs = std::filesystem;

struct RegistryServer : StoreTest {
    void SetUp() override {
        if (test::run({"sh", "-c", "command -v docker-registry"}).status != 0)
            GTEST_SKIP() << "no docker-registry: tools/setup --test installs it";
    }

    void start(const std::string& http = "", const std::string& more = "") {
        std::ofstream(dir / "config.yml")
            << "version: 0.1\nlog: {level: error}\nstorage: {filesystem: {rootdirectory: "
            << (dir / "data").string() << "}, delete: {enabled: true}}\nhttp: {addr: " << address
            << http << "}\n"
            << more;
        server = test::Process({"/usr/bin/docker-registry", "serve", dir / "config.yml"},
                               dir / "server.log");
        ASSERT_TRUE(test::eventually([&] { return !test::port_is_unused(port); }));
    }
    std::string failure() const {
        const auto store = open_store(url);
        if (!store) return store.error().what;
        const auto all = (*store)->objects();
        return all ? "none" : all.error().what;
    }

    const std::uint16_t port = test::free_port();
    const std::string address = "127.0.0.1:" + std::to_string(port);
    const std::string url = "oci://" + address + "/team/backups";
    test::Process server;
};

TEST_F(RegistryServer, KeepsObjectsOfAnySize) {
    start();
    auto store = *open_store(url);
    EXPECT_TRUE(store->objects()->empty());
    ASSERT_TRUE(put(*store, "20261221T224956.153Z-r5123.db.zst", large));
    ASSERT_TRUE(put(*store, "a.json", "small"));
    ASSERT_TRUE(put(*store, "b.json", "small"));
    const auto all = store->objects();
    ASSERT_EQ(all->size(), 3U);
    EXPECT_EQ(all->front().size, large.size());
    EXPECT_TRUE(get(*store, all->front().name) == large);
    EXPECT_EQ(get(*store, "c"), "the object does not exist");
    EXPECT_EQ(put(*store, "a.json", "again").error().what, "already exists");
    ASSERT_TRUE(store->remove("a.json"));
    EXPECT_EQ(store->objects()->size(), 2U) << "b.json has the same content";
    EXPECT_EQ(get(*store, "b.json"), "small");
}

TEST_F(RegistryServer, PassesTheCheck) {
    start();
    EXPECT_EQ(outcome(check_store(**open_store(url))), "ok");
}

TEST_F(RegistryServer, ReadsFromAnyOffsetOfAnObjectInSeveralLayers) {
    start();
    ASSERT_TRUE(put(**open_store(url), "a", large));
    const auto store = *open_store(url);
    for (const std::size_t offset : {upload_part_size - 1, 2 * upload_part_size, large.size() - 1})
        EXPECT_TRUE(get_from(*store, "a", offset) == large.substr(offset)) << offset;
}

TEST_F(RegistryServer, KeepsNoTagOfObjectsThatWereDeletedInParallel) {
    start();
    const auto store = *open_store(url);
    for (std::size_t i = 0; i < parallel_calls_max; ++i)
        ASSERT_TRUE(put(*store, std::to_string(i), i == 0 ? "" : "small"));
    EXPECT_EQ(get(*store, "0"), "");
    EXPECT_THAT(
        on_each_thread([&](const std::string& name) { return outcome(store->remove(name)); }),
        testing::Each("ok"));
    EXPECT_TRUE(
        fs::is_empty(dir / "data/docker/registry/v2/repositories/team/backups/_manifests/tags"));
}

struct RegistryWithLogin : RegistryServer {
    void SetUp() override {
        RegistryServer::SetUp();
        if (IsSkipped()) return;
        ASSERT_TRUE(pki::ensure_pki(dir / "pki", {"127.0.0.1"}));
        // Of user ci and password s3cret, by crypt's bcrypt.
        const auto hashed = test::run(
            {"perl", "-e", "print 'ci:' . crypt('s3cret', '$2y$05$abcdefghijklmnopqrstuu')"});
        ASSERT_EQ(hashed.status, 0) << hashed.err;
        std::ofstream(dir / "htpasswd") << hashed.out << "\n";
        start(", tls: {certificate: " + (dir / "pki/peer.crt").string() +
                  ", key: " + (dir / "pki/peer.key").string() + "}",
              "auth: {htpasswd: {realm: ci, path: " + (dir / "htpasswd").string() + "}}\n");
        set("SSL_CERT_FILE", dir / "pki/ca.crt");
    }
    void configure(const std::string& json) const { std::ofstream(dir / "config.json") << json; }
    static std::string auths(const std::string& key, const std::string& entry) {
        return R"({"auths": {")" + key + R"(": )" + entry + "}}";
    }

    const std::string login = R"({"auth": "Y2k6czNjcmV0"})";
};

TEST_F(RegistryWithLogin, ReadsTheLoginAgainWhenItIsRefused) {
    auto store = *open_store(url);
    EXPECT_THAT(outcome(store->objects()), HasSubstr("docker login"));
    configure(auths(address, R"({"username": "ci", "password": "expired"})"));
    EXPECT_THAT(outcome(store->objects()), HasSubstr("docker login"));
    configure(auths(address, login));
    ASSERT_EQ(outcome(put(*store, "a", "small")), "ok");
    EXPECT_EQ(get(*store, "a"), "small");
}

TEST_F(RegistryWithLogin, FindsTheLoginInEachFormOfTheFile) {
    for (const std::string& json :
         {auths("https://" + address, login), auths("https://" + address + "/v1/", login),
          auths(address, R"({"username": "ci", "password": "s3cret"})")}) {
        configure(json);
        EXPECT_EQ(failure(), "none") << json;
    }
    configure("{}");
    write_secret(".dockerconfigjson", auths(address, login));
    EXPECT_EQ(failure(), "none");
}

TEST_F(RegistryWithLogin, AsksTheCredentialHelper) {
    configure(R"({"credsStore": "vault"})");
    EXPECT_THAT(listing_of(url), AllOf(HasSubstr("docker-credential-vault"), HasSubstr("PATH")));
    std::ofstream(dir / "docker-credential-vault")
        << "#!/bin/sh\n[ \"$1 $(cat)\" = 'get " << address
        << R"(' ] && echo '{"Username": "ci", "Secret": "s3cret"}')";
    fs::permissions(dir / "docker-credential-vault", fs::perms::owner_all);
    set("PATH", dir.path().string() + ":" + path);
    EXPECT_EQ(failure(), "none");
    configure(R"({"credsStore": "none", "credHelpers": {")" + address + R"(": "vault"}})");
    EXPECT_EQ(failure(), "none");
}

// A registry that wants a login and then answers with `answer`, and another server.
struct ScriptedRegistry : StoreTest {
    ScriptedRegistry() {
        std::ofstream(dir / "config.json")
            << R"({"auths": {")" << registry.address() << R"(": {"auth": "Y2k6czNjcmV0"}}})";
    }
    void expect_no_login_elsewhere() const {
        ASSERT_FALSE(other.requests().empty());
        for (const test::HttpRequest& request : other.requests())
            EXPECT_EQ(request.header("authorization"), "") << request.target;
    }

    std::string challenge = "Basic realm=\"ci\"";
    test::HttpAnswer answer;
    test::ScriptedServer registry{[this](const test::HttpRequest& request) -> test::HttpAnswer {
        if (request.header("authorization").empty())
            return {401, "", {"WWW-Authenticate: " + challenge}};
        if (request.target.starts_with("/token")) return {200, R"({"token": "granted"})"};
        return request.target.find("/manifests/") == std::string::npos ? answer
                                                                       : test::HttpAnswer{404};
    }};
    test::ScriptedServer other{[](const test::HttpRequest&) -> test::HttpAnswer {
        return {401, "", {"WWW-Authenticate: Basic realm=\"other\""}};
    }};
    const std::string url = "oci://" + registry.address() + "/backups";
};

TEST_F(ScriptedRegistry, ALinkToAnotherServerGetsNoLogin) {
    answer = {200, R"({"tags": []})", {"Link: <" + other.url() + "/next>; rel=\"next\""}};
    EXPECT_NE(listing_of(url), "ok");
    expect_no_login_elsewhere();
}

TEST_F(ScriptedRegistry, ARedirectToAnotherServerGetsNoLogin) {
    answer = {307, "", {"Location: " + other.url() + "/elsewhere"}};
    EXPECT_NE(listing_of(url), "ok");
    expect_no_login_elsewhere();
}

TEST_F(ScriptedRegistry, AnUploadToAnotherServerGetsNoLogin) {
    answer = {202, "", {"Location: " + other.url() + "/upload"}};
    EXPECT_FALSE(put(**open_store(url), "a", "small"));
    expect_no_login_elsewhere();
}

TEST_F(ScriptedRegistry, AnotherServerForTokensNeedsTls) {
    challenge = "Bearer realm=\"" + other.url() + "/token\",service=\"ci\"";
    EXPECT_THAT(listing_of(url), HasSubstr("the login was not sent"));
    EXPECT_TRUE(other.requests().empty());
}

TEST_F(ScriptedRegistry, TheLoginIsExchangedForAToken) {
    challenge = "Bearer realm=\"" + registry.url() + "/token\",service=\"ci\"";
    answer = {200, R"({"tags": null})"};
    EXPECT_EQ(listing_of(url), "ok");
    EXPECT_EQ(registry.requests().back().header("authorization"), "Bearer granted");
}

TEST_F(ScriptedRegistry, AnOddAnswerEndsInOneLine) {
    const std::vector<std::pair<test::HttpAnswer, std::string>> cases{
        {{200, R"({"tags": [1]})"}, "not a list of tags"},
        {{200, R"({"tags": "a"})"}, "not a list of tags"},
        {{200, "<html>"}, "not a list of tags"},
        {{200, std::string(200'000, '[')}, "not a list of tags"},
        {{200, "{}", {"Link: </v2/backups/tags/list?n=1000>"}}, "does not end"},
        {{400, R"({"errors": 7})"}, "HTTP 400;"},
        {{400, R"({"errors": [{"code": "A", "message": "b\nc"}]})"}, "HTTP 400 A: b c;"}};
    for (const auto& [odd, expected] : cases) {
        answer = odd;
        EXPECT_THAT(listing_of(url), AllOf(HasSubstr(url), HasSubstr(expected)));
    }
}

TEST_F(RegistryServer, ThatIsNotThereOrHasNoSuchNameIsSaidInOneLine) {
    EXPECT_FALSE(open_store("oci://" + address));
    EXPECT_FALSE(open_store("oci://" + address + "/Team"));
    EXPECT_FALSE(open_store("oci://" + address + "/team:tag"));
    std::ofstream(dir / "config.json") << "{";
    EXPECT_NE(failure().find("JSON"), std::string::npos);
}

}  // namespace
}  // namespace quorate::store
