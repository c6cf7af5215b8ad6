// Objects behind the real rclone: in a directory, in an SFTP server, and in a remote that fails.
#include <filesystem>

#include "tests/contract/object_stores/scripted_s3.hpp"
#include "tests/support/free_port.hpp"
#include "tests/support/process.hpp"

namespace quorate::store {
namespace {

namespace fs = std::filesystem;

struct RcloneStore : StoreTest {
    void SetUp() override {
        if (!fs::exists("/usr/bin/rclone"))
            GTEST_SKIP() << "no rclone: tools/setup --test installs it";
        std::ofstream(dir / "rclone.conf") << "[disk]\ntype = local\n";
    }
    const fs::path folder = dir / "my backups";
    const std::string url = "rclone:disk:" + folder.string();
};

TEST_F(RcloneStore, KeepsObjectsOfAnySize) {
    auto store = *open_store(url);
    EXPECT_EQ(names_of(*store), Names{});
    ASSERT_EQ(outcome(put(*store, "b", large)), "ok");
    ASSERT_EQ(outcome(put(*store, "a;1", "")), "ok");
    ASSERT_EQ(names_of(*store), (Names{"a;1", "b"}));
    EXPECT_TRUE(get(*store, "b") == large);
    EXPECT_EQ(get(*store, "a;1"), "");
    EXPECT_EQ(get(*store, "c"), "the object does not exist");
    EXPECT_EQ(put(*store, "b", "again").error().what, "already exists");
    ASSERT_EQ(outcome(store->remove("b")), "ok");
    EXPECT_EQ(names_of(*store), Names{"a;1"});
}

TEST_F(RcloneStore, ShowsNoObjectBeforeItIsWholeAndKeepsNothingOfAnAbandonedOne) {
    auto store = *open_store(url);
    auto upload = *store->create("b");
    ASSERT_TRUE(upload->write(large));
    EXPECT_FALSE(fs::exists(folder / "b"));
    upload.reset();
    EXPECT_EQ(names_of(*store), Names{});
}

TEST_F(RcloneStore, PassesTheCheckOverSftpWithARemoteFromTheSecret) {
    const std::uint16_t port = test::free_port();
    fs::create_directories(folder);
    const test::Process server(
        {"/usr/bin/rclone", "serve", "sftp", folder, "--user=ci", "--pass=s3cret",
         "--addr=127.0.0.1:" + std::to_string(port), "--cache-dir", dir / "cache"},
        dir / "server.log");
    ASSERT_TRUE(test::eventually([&] { return !test::port_is_unused(port); }));
    write_secret("rclone.conf",
                 "[box]\ntype = sftp\nhost = 127.0.0.1\nuser = ci\nport = " + std::to_string(port));
    write_secret("RCLONE_CONFIG_BOX_PASS", test::run({"rclone", "obscure", "s3cret"}).out);
    EXPECT_EQ(outcome(check_store(**open_store("rclone:box:etcd"))), "ok");
}

TEST_F(RcloneStore, AFailureHasRclonesReasonAndIsNoEmptyStore) {
    EXPECT_THAT(listing_of("rclone:typo:etcd"),
                AllOf(HasSubstr("rclone:typo:etcd"), HasSubstr("section in config file")));
    std::ofstream(folder) << "a file";
    EXPECT_THAT(outcome(put(**open_store(url), "a", "small")), HasSubstr("not a directory"));
}

TEST_F(RcloneStore, NeedsARemoteAndTheProgram) {
    for (const char* place : {"rclone:", "rclone:backups", "rclone:/a:b", "rclone::"})
        EXPECT_THAT(listing_of(place), HasSubstr("use rclone:REMOTE:path"));
    set("PATH", dir.path());
    EXPECT_THAT(outcome(open_store(url)), AllOf(HasSubstr("rclone: "), HasSubstr("install it")));
}

struct RcloneOverS3 : ScriptedS3 {
    void SetUp() override {
        if (!fs::exists("/usr/bin/rclone"))
            GTEST_SKIP() << "no rclone: tools/setup --test installs it";
        std::ofstream(dir / "rclone.conf")
            << "[cloud]\ntype = s3\nprovider = Other\naccess_key_id = a\nsecret_access_key = b\n"
            << "endpoint = " << server.url() << "\n";
        objects["a"] = "0123456789";
        instead = [this](const HttpRequest& request) -> MaybeAnswer {
            if (request.method == "GET" && is_archived) return s3_error(403, "InvalidObjectState");
            HttpAnswer answer = as_bucket(request);
            answer.headers.emplace_back("Last-Modified: Tue, 01 Dec 2026 00:00:00 GMT");
            return answer;
        };
    }
    const std::string remote = "rclone:cloud:backups/etcd";
    bool is_archived = false;
};

TEST_F(RcloneOverS3, ReadsARangeWithoutListingTheFolder) {
    EXPECT_EQ(get_from(**open_store(remote), "a", 7), "789");
    for (const HttpRequest& request : server.requests())
        EXPECT_EQ(request.target, "/backups/etcd/a");
    EXPECT_THAT(server.requests().back().header("range"), testing::StartsWith("bytes=7-"));
}

TEST_F(RcloneOverS3, RefusesAnArchivedObject) {
    is_archived = true;
    const auto read =
        (*open_store(remote))->read("a", [](std::string_view) { return Result<void>(); });
    EXPECT_THAT(outcome(read), HasSubstr("is archived; get it back with rclone backend restore "
                                         "cloud:backups/etcd/ --include /a "));
    EXPECT_EQ(read.error().kind, FailureKind::refused);
}

}  // namespace
}  // namespace quorate::store
