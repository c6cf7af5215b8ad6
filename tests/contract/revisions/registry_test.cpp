// Snapshots in a container registry, against a real one (Debian's docker-registry): objects of any
// size, with and without a login, with TLS, and what a person reads when something is wrong.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "adapters/pki/pki.hpp"
#include "adapters/store/object_store.hpp"
#include "tests/contract/revisions/objects.hpp"
#include "tests/support/free_port.hpp"
#include "tests/support/process.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::store {
namespace {

namespace fs = std::filesystem;

struct RegistryServer : testing::Test {
    void SetUp() override {
        if (test::run({"sh", "-c", "command -v docker-registry"}).status != 0)
            GTEST_SKIP() << "no docker-registry: tools/setup --test installs it";
        ::setenv("DOCKER_CONFIG", dir.path().c_str(), 1);
    }
    void TearDown() override {
        ::unsetenv("DOCKER_CONFIG");
        ::unsetenv("SSL_CERT_FILE");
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

    test::TempDir dir;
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

TEST_F(RegistryServer, WantsALoginAndIsSpokenToWithTls) {
    ASSERT_TRUE(pki::ensure_pki(dir / "pki", {"127.0.0.1"}));
    // Of user ci and password s3cret, by crypt's bcrypt.
    const auto hashed =
        test::run({"perl", "-e", "print 'ci:' . crypt('s3cret', '$2y$05$abcdefghijklmnopqrstuu')"});
    ASSERT_EQ(hashed.status, 0) << hashed.err;
    std::ofstream(dir / "htpasswd") << hashed.out << "\n";
    start(", tls: {certificate: " + (dir / "pki/peer.crt").string() +
              ", key: " + (dir / "pki/peer.key").string() + "}",
          "auth: {htpasswd: {realm: ci, path: " + (dir / "htpasswd").string() + "}}\n");
    ::setenv("SSL_CERT_FILE", (dir / "pki/ca.crt").c_str(), 1);
    EXPECT_NE(failure().find("docker login"), std::string::npos) << failure();
    std::ofstream(dir / "config.json")
        << R"({"auths": {")" << address << R"(": {"auth": "Y2k6czNjcmV0"}}})";
    auto store = *open_store(url);
    ASSERT_TRUE(put(*store, "a", "small"));
    EXPECT_EQ(get(*store, "a"), "small");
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
