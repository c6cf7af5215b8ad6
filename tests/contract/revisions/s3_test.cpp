// Snapshots in S3, against a real server (versitygw): objects of any size, a server that goes away
// in the middle, TLS, and what a person reads when the key, the bucket or the address is wrong.
#include <gtest/gtest.h>
#include <signal.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>

#include "adapters/pki/pki.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/revisions/spool.hpp"
#include "adapters/store/object_store.hpp"
#include "tests/contract/revisions/objects.hpp"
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

    void start(const std::vector<std::string>& more = {}) {
        std::vector<std::string> command{"/usr/bin/env",
                                         "ROOT_ACCESS_KEY=operator",
                                         "ROOT_SECRET_KEY=correct-horse",
                                         program,
                                         "--port",
                                         address};
        command.insert(command.end(), more.begin(), more.end());
        command.insert(command.end(), {"posix", dir / "data"});
        server = test::Process(command, dir / "server.log");
        ASSERT_TRUE(test::eventually([&] { return !test::port_is_unused(port); }));
    }
    void set(const std::string& name, const std::string& value) {
        ::setenv(name.c_str(), value.c_str(), 1);
        changed.push_back(name);
    }

    static std::vector<std::string> names_in(ObjectStore& store) {
        std::vector<std::string> names;
        const auto all = store.objects();
        for (const Object& object : *all)
            names.push_back(object.name);
        return names;
    }
    static std::string refusal_of(const std::string& url) {
        const auto store = open_store(url);
        if (!store) return store.error().where + ": " + store.error().what;
        const auto names = (*store)->objects();
        return names ? "none" : names.error().where + ": " + names.error().what;
    }

    test::TempDir dir;
    fs::path program;
    const std::uint16_t port = test::free_port();
    const std::string address = "127.0.0.1:" + std::to_string(port);
    test::Process server;
    std::vector<std::string> changed;
};

TEST_F(S3Server, KeepsObjectsOfAnySizeUnderAPrefix) {
    auto store = *open_store("s3://backups/prod cluster+1");
    auto other = *open_store("s3://backups");
    ASSERT_TRUE(put(*store, "b", large));
    ASSERT_TRUE(put(*store, "a", "small"));
    ASSERT_TRUE(put(*store, "empty", ""));
    ASSERT_TRUE(put(*other, "z", "of another prefix"));
    EXPECT_EQ(names_in(*store), (std::vector<std::string>{"a", "b", "empty"}));
    EXPECT_EQ(names_in(*other), (std::vector<std::string>{"z"}));
    EXPECT_EQ(store->objects()->at(1).size, large.size());
    EXPECT_TRUE(get(*store, "b") == large);
    EXPECT_EQ(get(*store, "a"), "small");
    EXPECT_EQ(get(*store, "empty"), "");
    EXPECT_EQ(get(*store, "c"), "the object does not exist");
    EXPECT_EQ(put(*store, "a", "again").error().what, "already exists");
    ASSERT_TRUE(store->remove("a"));
    EXPECT_EQ(names_in(*store), (std::vector<std::string>{"b", "empty"}));
}

TEST_F(S3Server, HasNothingOfAnUploadThatDidNotFinish) {
    auto store = *open_store("s3://backups/a");
    {
        auto upload = *store->create("b");
        ASSERT_TRUE(upload->write(large));
    }
    EXPECT_TRUE(names_in(*store).empty());
}

TEST_F(S3Server, ListsMoreObjectsThanOnePageHolds) {
    fs::create_directories(dir / "data" / "backups" / "many");
    for (int i = 0; i < 1'203; ++i)
        std::ofstream(dir / "data" / "backups" / "many" / std::to_string(i)) << i;
    EXPECT_EQ((*open_store("s3://backups/many"))->objects()->size(), 1'203U);
}

TEST_F(S3Server, GoesOnWhereALostConnectionEnded) {
    auto store = *open_store("s3://backups");
    ASSERT_TRUE(put(*store, "b", large));
    std::string all;
    const auto read = store->read("b", [&](std::string_view bytes) {
        if (all.empty()) {
            server.kill();
            start();
        }
        all += bytes;
        return Result<void>();
    });
    ASSERT_TRUE(read) << read.error().what;
    EXPECT_TRUE(all == large);
}

TEST_F(S3Server, IsUsedThroughTlsWithAnAuthorityOfItsOwn) {
    ASSERT_TRUE(pki::ensure_pki(dir / "pki", {"127.0.0.1"}));
    server.kill();
    start({"--cert", dir / "pki" / "peer.crt", "--key", dir / "pki" / "peer.key"});
    set("AWS_ENDPOINT_URL", "https://" + address);
    set("AWS_CA_BUNDLE", dir / "pki" / "ca.crt");
    auto store = *open_store("s3://backups");
    ASSERT_TRUE(put(*store, "a", "small"));
    EXPECT_EQ(get(*store, "a"), "small");
}

TEST_F(S3Server, ARefusalNamesItsCauseAndTheNextStep) {
    EXPECT_EQ(refusal_of("s3://backups"), "none");
    EXPECT_EQ(refusal_of("s3://elsewhere"), "elsewhere: the bucket does not exist; create it");
    EXPECT_EQ(refusal_of("s3:///a"), "s3:///a: does not specify a bucket; use s3://bucket/prefix");
    EXPECT_TRUE(refusal_of("s3://key:secret@backups").ends_with("not in the URL"));
    set("AWS_SECRET_ACCESS_KEY", "wrong");
    EXPECT_NE(refusal_of("s3://backups").find("SignatureDoesNotMatch"), std::string::npos)
        << refusal_of("s3://backups");
    EXPECT_TRUE(refusal_of("s3://backups").ends_with("check the access key and its permissions"));
    set("AWS_ACCESS_KEY_ID", "");
    EXPECT_EQ(
        refusal_of("s3://backups"),
        "AWS_ACCESS_KEY_ID: is not set; set both the access key ID and the secret access key");
    set("AWS_SECRET_ACCESS_KEY", "");
    set("AWS_SHARED_CREDENTIALS_FILE", dir / "credentials");
    EXPECT_NE(refusal_of("s3://backups").find("needs AWS_ACCESS_KEY_ID"), std::string::npos);
    std::ofstream(dir / "credentials")
        << "[night.ly]\naws_access_key_id = operator\naws_secret_access_key = correct-horse\n";
    EXPECT_NE(refusal_of("s3://backups").find("has no profile [default]"), std::string::npos);
    set("AWS_PROFILE", "night.ly");
    EXPECT_EQ(refusal_of("s3://backups"), "none");
}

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
        return test::Process({test::quorate_binary(), "snapshot", "follow", "s3://backups",
                              "--endpoint", cluster.at(0).endpoint().client_url, "--spool",
                              dir / "spool", "--prove-every", GetParam()},
                             dir / "follow.log");
    };
    const auto await_read = [&](Revision revision) {
        const revisions::Spool spool(dir / "spool");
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
        return revisions::find_point(*store, *revisions::list_snapshots(*store),
                                     {.deleted_key = key}, {});
    };
    ASSERT_TRUE(test::eventually([&] { return find("third").has_value(); }))
        << test::text_of(dir / "follow.log");
    for (const auto& [key, revision] :
         std::map<std::string, Revision>{{"first", first}, {"second", second}, {"third", third}})
        EXPECT_EQ(find(key)->revision, revision) << key;
    EXPECT_EQ(revisions::list_snapshots(*store)->snapshots.size(), 1U);
    const fs::path db = dir / "restored.db";
    ASSERT_TRUE(revisions::fetch_point(*store, *find("second"), db, {}));
    EXPECT_EQ(revisions::read_content(db)->keys, 2U);
}

}  // namespace
}  // namespace quorate::store
