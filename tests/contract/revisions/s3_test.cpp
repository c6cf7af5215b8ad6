// The continuous backup while a real S3 server (versitygw) hangs.
#include <gtest/gtest.h>
#include <signal.h>

#include <cstdlib>
#include <filesystem>
#include <map>

#include "adapters/backup/spool.hpp"
#include "adapters/object_store/object_store.hpp"
#include "adapters/revisions/content.hpp"
#include "tests/support/environment.hpp"
#include "tests/support/etcd.hpp"
#include "tests/support/free_port.hpp"
#include "tests/support/process.hpp"
#include "tests/support/temp_dir.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::store {
namespace {

namespace fs = std::filesystem;

struct S3Server : testing::Test {
    void SetUp() override {
        program = fs::path(test::variable("QUORATE_KUBE_DIR")) / "versitygw" / "versitygw";
        if (!fs::exists(program))
            GTEST_SKIP() << "no versitygw: run tools/kube-versions ci, and set QUORATE_KUBE_DIR to "
                            "what tools/kube-versions --dir prints";
        fs::create_directories(dir / "data" / "backups");
        start();
        set("AWS_ENDPOINT_URL", "http://" + address);
        set("AWS_ACCESS_KEY_ID", "operator");
        set("AWS_SECRET_ACCESS_KEY", "correct-horse");
    }
    void TearDown() override {
        for (const std::string& name : changed)
            ::unsetenv(name.c_str());
    }

    void start() {
        std::vector<std::string> command{"/usr/bin/env",
                                         "ROOT_ACCESS_KEY=operator",
                                         "ROOT_SECRET_KEY=correct-horse",
                                         program,
                                         "--port",
                                         address};
        command.insert(command.end(), {"posix", dir / "data"});
        server = test::Process(command, dir / "server.log");
        ASSERT_TRUE(test::eventually([&] { return !test::port_is_unused(port); }));
    }
    void set(const std::string& name, const std::string& value) {
        ::setenv(name.c_str(), value.c_str(), 1);
        changed.push_back(name);
    }

    test::TempDir dir;
    fs::path program;
    const std::uint16_t port = test::free_port();
    const std::string address = "127.0.0.1:" + std::to_string(port);
    test::Process server;
    std::vector<std::string> changed;
};

// With frequent proofs the store hangs in one of them; otherwise in an upload or the first listing.
struct HungS3Server : S3Server, testing::WithParamInterface<const char*> {};
INSTANTIATE_TEST_SUITE_P(ProvenEvery, HungS3Server, testing::Values("5m", "1s"),
                         [](const auto& period) { return std::string(period.param); });

// etcd forgets its changes, and the backup's program is killed.
TEST_P(HungS3Server, CostsTheBackupNoChange) {
    using etcd::test::must;
    using etcd::test::patience;
    etcd::test::Cluster cluster{{}};
    etcd::Client& client = cluster.at(0).client();
    const auto follow = [&] {
        return test::Process({test::quorate_binary(), "backup", "follow", "s3://backups",
                              "--endpoint", cluster.at(0).endpoint().client_url, "--spool",
                              dir / "spool", "--prove-every", GetParam(), "--encrypt-to", "none"},
                             dir / "follow.log");
    };
    const auto await_read = [&](Revision revision) {
        const backup::Spool spool(dir / "spool");
        ASSERT_TRUE(test::eventually([&] {
            const auto position = spool.noted();
            return position && position->reached >= revision;
        })) << test::text_of(dir / "follow.log");
    };
    const auto delete_and_forget = [&](const std::string& key) {
        const Revision made = must(client.put(key, "value", patience));
        const Revision deleted = must(client.erase(key, patience));
        await_read(deleted);
        must(client.compact(deleted, patience));
        return made;
    };
    test::Process follower = follow();
    await_read(must(client.put("before", "value", patience)));
    server.suspend();
    const Revision first = delete_and_forget("first");
    const Revision second = delete_and_forget("second");
    follower.kill();
    follower = follow();
    const Revision third = delete_and_forget("third");
    server.resume();

    auto store = *open_store("s3://backups");
    const auto find = [&](const std::string& key) {
        return backup::find_point(*store, *backup::list_snapshots(*store), {.deleted_key = key},
                                  {});
    };
    ASSERT_TRUE(test::eventually([&] { return find("third").has_value(); }))
        << test::text_of(dir / "follow.log");
    for (const auto& [key, revision] :
         std::map<std::string, Revision>{{"first", first}, {"second", second}, {"third", third}})
        EXPECT_EQ(find(key)->revision, revision) << key;
    EXPECT_EQ(backup::list_snapshots(*store)->snapshots.size(), 1U);
    const fs::path db = dir / "restored.db";
    ASSERT_TRUE(backup::fetch_point(*store, *find("second"), db, {}));
    EXPECT_EQ(revisions::read_content(db)->keys, 2U);
}

}  // namespace
}  // namespace quorate::store
