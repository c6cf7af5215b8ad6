// The quorate program backs up a real etcd to stores whose credentials change or are limited.
#include <algorithm>
#include <filesystem>

#include "tests/contract/object_stores/scripted_s3.hpp"
#include "tests/support/free_port.hpp"
#include "tests/support/process.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::store {
namespace {

struct BackupProgram : ScriptedS3 {
    void SetUp() override {
        const std::string peer = "http://127.0.0.1:" + std::to_string(test::free_port());
        etcd = test::Process(
            {"/usr/bin/env", "etcd", "--data-dir", dir / "etcd", "--listen-client-urls", endpoint,
             "--advertise-client-urls", endpoint, "--listen-peer-urls", peer,
             "--initial-advertise-peer-urls", peer, "--initial-cluster", "default=" + peer},
            dir / "etcd.log");
        put_key("first");
    }
    void put_key(const std::string& key) const {
        ASSERT_TRUE(test::eventually([&] {
            return test::run({"etcdctl", "--endpoints", endpoint, "put", key, "value"}).status == 0;
        })) << test::text_of(dir / "etcd.log");
    }
    // What a restore of the store serves, or the error.
    static std::string restored(const std::string& store) {
        const test::Ran ran = test::run({test::quorate_binary(), "backup", "verify", store});
        return ran.out + ran.err;
    }
    test::Ran create_snapshot(const std::string& store) const {
        return test::run({test::quorate_binary(), "backup", "create", store, "--endpoint", endpoint,
                          "--encrypt-to", "none"});
    }
    bool has_object(const char* suffix) const {
        const std::vector<HttpRequest> all = server.requests();
        return std::any_of(all.begin(), all.end(), [&](const HttpRequest& one) {
            return one.method == "PUT" && one.target.ends_with(suffix);
        });
    }

    const std::string endpoint = "http://127.0.0.1:" + std::to_string(test::free_port());
    test::Process etcd;
};

TEST_F(BackupProgram, KeepsEveryChangeWhenItsKeyIsRotated) {
    const auto write_key = [&](const std::string& id) {
        std::ofstream(dir / "credentials")
            << "[default]\naws_access_key_id = " << id << "\naws_secret_access_key = secret\n";
    };
    set("AWS_ACCESS_KEY_ID", "");
    set("AWS_SECRET_ACCESS_KEY", "");
    write_key("old");
    // The old key expires with the first snapshot's manifest.
    instead = [expired = false](const HttpRequest& request) mutable -> MaybeAnswer {
        if (expired && request.header("authorization").find("=old/") != std::string::npos)
            return s3_error(400, "ExpiredToken");
        expired |= request.method == "PUT" && request.target.ends_with(".json");
        return std::nullopt;
    };
    const test::Process backup({test::quorate_binary(), "backup", "follow", url, "--endpoint",
                                endpoint, "--spool", dir / "spool", "--encrypt-to", "none"},
                               dir / "backup.log");
    ASSERT_TRUE(test::eventually([&] { return has_object(".json"); }))
        << test::text_of(dir / "backup.log");
    put_key("second");
    write_key("new");
    EXPECT_TRUE(test::eventually([&] { return restored(url).find(" 2 keys") != std::string::npos; },
                                 std::chrono::seconds(2)))
        << restored(url) << test::text_of(dir / "backup.log");
}

TEST_F(BackupProgram, TakesASnapshotWithAKeyThatMayOnlyWrite) {
    instead = [](const HttpRequest& request) {
        return request.method == "PUT" ? std::nullopt : MaybeAnswer(s3_error(403, "AccessDenied"));
    };
    const test::Ran created = create_snapshot(url);
    ASSERT_EQ(created.status, 0) << created.err;
    instead = [](const HttpRequest&) { return std::nullopt; };
    EXPECT_THAT(restored(url), HasSubstr(" 1 key "));
}

TEST_F(BackupProgram, RestoresASnapshotThroughRclone) {
    if (!std::filesystem::exists("/usr/bin/rclone"))
        GTEST_SKIP() << "no rclone: tools/setup --test installs it";
    const std::string store = "rclone::local:" + (dir / "backups").string();
    const test::Ran created = create_snapshot(store);
    ASSERT_EQ(created.status, 0) << created.err;
    EXPECT_THAT(restored(store), HasSubstr(" 1 key "));
}

}  // namespace
}  // namespace quorate::store
