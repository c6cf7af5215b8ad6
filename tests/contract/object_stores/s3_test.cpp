// Objects in S3, against two real servers that share no code: versitygw and OpenStack Swift.
#include <filesystem>
#include <fstream>
#include <map>

#include "adapters/http/client.hpp"
#include "adapters/pki/pki.hpp"
#include "tests/contract/object_stores/fixture.hpp"
#include "tests/contract/object_stores/scripted_server.hpp"
#include "tests/support/free_port.hpp"
#include "tests/support/process.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::store {
namespace {

namespace fs = std::filesystem;

constexpr const char* s3_key = "test:operator";
constexpr const char* s3_secret = "correct-horse";

fs::path versitygw() {
    return fs::path(test::variable("QUORATE_KUBE_DIR")) / "versitygw" / "versitygw";
}

// Empty: the server is on this machine.
std::string why_missing(const std::string& kind) {
    if (kind == "swift")
        return fs::exists("/usr/lib/python3/dist-packages/swift") &&
                       !test::variable("QUORATE_SWIFT").empty()
                   ? ""
                   : "no Swift: run tools/setup --test, and set QUORATE_SWIFT to run_swift.py";
    return fs::exists(versitygw()) ? ""
                                   : "no versitygw: run tools/kube-versions ci, and set "
                                     "QUORATE_KUBE_DIR to what tools/kube-versions --dir prints";
}

struct RealS3 {
    void start(const std::string& kind, const Names& options = {}) {
        fs::create_directories(dir / "data");
        Names command{test::variable("QUORATE_SWIFT"), dir / "data", port, s3_key, s3_secret};
        if (kind == "versitygw") {
            command = {"/usr/bin/env",
                       std::string("ROOT_ACCESS_KEY=") + s3_key,
                       std::string("ROOT_SECRET_KEY=") + s3_secret,
                       versitygw(),
                       "--port=127.0.0.1:" + port,
                       "--virtual-domain=localhost"};
            command.insert(command.end(), options.begin(), options.end());
            command.insert(command.end(), {"posix", dir / "data"});
        }
        process = test::Process(command, dir / "server.log");
        ASSERT_TRUE(
            test::eventually([&] { return !test::port_is_unused(number) || process.ended(); }));
        ASSERT_NE(process.pid(), 0) << test::text_of(dir / "server.log");
    }
    void make_bucket(const std::string& name) const {
        const auto made =
            http::fetch({.url = url() + "/" + name,
                         .headers = {"x-amz-content-sha256: UNSIGNED-PAYLOAD", "Content-Length: 0"},
                         .method = "PUT",
                         .s3 = http::S3Key{s3_key, s3_secret, "us-east-1"}},
                        minutes(3));
        ASSERT_EQ(outcome(made), "ok");
        ASSERT_EQ(made->status, 200U) << made->body;
    }
    std::string url(const std::string& host = "127.0.0.1") const {
        return "http://" + host + ":" + port;
    }

    test::TempDir dir;
    const std::uint16_t number = test::free_port();
    const std::string port = std::to_string(number);
    test::Process process;
};

// The tests share a server of each kind, and each has a bucket of its own.
struct S3Server : StoreTest, testing::WithParamInterface<const char*> {
    static void TearDownTestSuite() { servers.clear(); }
    void SetUp() override {
        if (const std::string why = why_missing(GetParam()); !why.empty()) GTEST_SKIP() << why;
        if (server().process.pid() == 0) server().start(GetParam());
        server().make_bucket(bucket);
        set("AWS_ENDPOINT_URL", server().url());
        set("AWS_ACCESS_KEY_ID", s3_key);
        set("AWS_SECRET_ACCESS_KEY", s3_secret);
    }
    RealS3& server() const { return servers[GetParam()]; }

    inline static std::map<std::string, RealS3> servers;
    inline static int buckets = 0;
    const std::string bucket = "backups-" + std::to_string(++buckets);
    const std::string url = "s3://" + bucket;
};
INSTANTIATE_TEST_SUITE_P(Real, S3Server, testing::Values("versitygw", "swift"),
                         [](const auto& kind) { return std::string(kind.param); });

TEST_P(S3Server, KeepsObjectsOfAnySizeUnderAPrefix) {
    auto store = *open_store(url + "/prod cluster+1%");
    auto other = *open_store(url);
    ASSERT_EQ(outcome(put(*store, "b", large)), "ok");
    ASSERT_EQ(outcome(put(*store, "a", "small")), "ok");
    ASSERT_EQ(outcome(put(*store, "empty", "")), "ok");
    ASSERT_EQ(outcome(put(*other, "z", "of another prefix")), "ok");
    ASSERT_EQ(names_of(*store), (Names{"a", "b", "empty"}));
    EXPECT_EQ(names_of(*other), (Names{"z"}));
    EXPECT_EQ(store->objects()->at(1).size, large.size());
    EXPECT_TRUE(get(*store, "b") == large);
    EXPECT_EQ(get(*store, "a"), "small");
    EXPECT_EQ(get(*store, "empty"), "");
    EXPECT_EQ(get(*store, "c"), "the object does not exist");
    EXPECT_EQ(put(*store, "a", "again").error().what, "already exists");
    ASSERT_TRUE(store->remove("a"));
    EXPECT_EQ(names_of(*store), (Names{"b", "empty"}));
}

TEST_P(S3Server, HasNothingOfAnUploadThatDidNotFinish) {
    auto store = *open_store(url);
    ASSERT_TRUE((*store->create("b"))->write(large.substr(0, upload_part_size + 1)));
    EXPECT_EQ(names_of(*store), Names{});
}

TEST_P(S3Server, PassesTheCheckAndKeepsNothingOfIt) {
    auto store = *open_store(url + "/a");
    EXPECT_EQ(outcome(check_store(*store)), "ok");
    EXPECT_EQ(names_of(*store), Names{});
}

TEST_P(S3Server, TakesTheBucketInTheHostName) {
    set("AWS_ENDPOINT_URL", server().url("localhost"));
    set("AWS_S3_ADDRESSING_STYLE", "virtual");
    auto store = *open_store(url + "/a");
    ASSERT_EQ(outcome(put(*store, "b", "small")), "ok");
    EXPECT_EQ(names_of(*store), Names{"b"});
    set("AWS_S3_ADDRESSING_STYLE", "path");
    EXPECT_EQ(get(**open_store(url + "/a"), "b"), "small");
}

TEST_P(S3Server, IsFoundInAnotherRegion) {
    set("AWS_REGION", "eu-west-3");
    auto store = *open_store(url);
    ASSERT_EQ(outcome(put(*store, "a", "small")), "ok");
    EXPECT_EQ(get(*store, "a"), "small");
}

TEST_P(S3Server, IsReachedThroughARedirect) {
    const test::ScriptedServer front([&](const test::HttpRequest& request) {
        return test::HttpAnswer{307, "", {"Location: " + server().url() + request.target}};
    });
    set("AWS_ENDPOINT_URL", front.url());
    EXPECT_EQ(outcome(check_store(**open_store(url))), "ok");
}

TEST_P(S3Server, AcceptsTheSignatureForEveryCharacterOfAPrefixOrKey) {
    std::string characters = "\u00e4%2B";
    for (char c = ' '; c <= '~'; ++c)
        if (c != '/') characters += c;
    std::string prefix = characters;
    std::erase(prefix, '?');  // a store's URL may have no parameters
    auto store = *open_store(url + "/" + prefix);
    ASSERT_EQ(outcome(put(*store, characters, "small")), "ok");
    EXPECT_EQ(names_of(*store), Names{characters});
    EXPECT_EQ(get(*store, characters), "small");
}

// The token of a listing is base64. This redirect adds such a value, out of order and escaped in
// another way than a signature needs.
TEST_P(S3Server, AcceptsTheSignatureHoweverAQueryIsSpelled) {
    const test::ScriptedServer front([&](const test::HttpRequest& request) {
        return test::HttpAnswer{
            307, "", {"Location: " + server().url() + request.target + "&a=b%2B%2b/%3d"}};
    });
    set("AWS_ENDPOINT_URL", front.url());
    EXPECT_EQ(listing_of(url), "ok");
}

TEST_P(S3Server, TakesAKeyThatWasCorrectedMeanwhile) {
    write_secret("AWS_SECRET_ACCESS_KEY", "wrong");
    auto store = *open_store(url);
    EXPECT_THAT(outcome(put(*store, "a", "small")),
                AllOf(HasSubstr("SignatureDoesNotMatch"), HasSubstr("check the access key")));
    write_secret("AWS_SECRET_ACCESS_KEY", s3_secret);
    EXPECT_EQ(outcome(put(*store, "a", "small")), "ok");
}

TEST_P(S3Server, AnUnknownKeyIsNotTakenForAMissingObject) {
    set("AWS_ACCESS_KEY_ID", "test:unknown");
    EXPECT_THAT(get(**open_store(url), "a"), HasSubstr("check the access key"));
}

TEST_P(S3Server, AMissingBucketIsNamed) {
    EXPECT_EQ(listing_of("s3://elsewhere"),
              "elsewhere: the bucket does not exist; correct its name or the endpoint; only a new "
              "backup needs a new bucket");
}

// For what needs a server's files or its process.
struct OwnS3Server : StoreTest {
    void SetUp() override {
        if (const std::string why = why_missing("versitygw"); !why.empty()) GTEST_SKIP() << why;
        fs::create_directories(server.dir / "data/backups/many");
        set("AWS_ENDPOINT_URL", server.url());
        set("AWS_ACCESS_KEY_ID", s3_key);
        set("AWS_SECRET_ACCESS_KEY", s3_secret);
    }
    RealS3 server;
};

TEST_F(OwnS3Server, ListsMoreObjectsThanOnePageHolds) {
    server.start("versitygw");
    for (int i = 0; i < 1'203; ++i)
        std::ofstream(server.dir / "data/backups/many" / std::to_string(i)) << i;
    EXPECT_EQ(names_of(**open_store("s3://backups/many")).size(), 1'203U);
}

TEST_F(OwnS3Server, GoesOnWhereALostConnectionEnded) {
    server.start("versitygw");
    auto store = *open_store("s3://backups");
    ASSERT_TRUE(put(*store, "b", large));
    std::string all;
    const auto read = store->read("b", [&](std::string_view bytes) {
        if (all.empty()) {
            server.process.kill();
            server.start("versitygw");
        }
        all += bytes;
        return Result<void>();
    });
    ASSERT_EQ(outcome(read), "ok");
    EXPECT_TRUE(all == large);
}

TEST_F(OwnS3Server, IsUsedThroughTlsWithAnAuthorityOfItsOwn) {
    ASSERT_TRUE(pki::ensure_pki(dir / "pki", {"127.0.0.1"}));
    server.start("versitygw", {"--cert", dir / "pki/peer.crt", "--key", dir / "pki/peer.key"});
    set("AWS_ENDPOINT_URL", "https://127.0.0.1:" + server.port);
    set("AWS_CA_BUNDLE", dir / "pki/ca.crt");
    ASSERT_EQ(outcome(put(**open_store("s3://backups"), "a", "small")), "ok");
    set("AWS_CA_BUNDLE", "");
    write_secret("AWS_CA_BUNDLE", test::text_of(dir / "pki/ca.crt"));
    EXPECT_EQ(get(**open_store("s3://backups"), "a"), "small");
}

}  // namespace
}  // namespace quorate::store
