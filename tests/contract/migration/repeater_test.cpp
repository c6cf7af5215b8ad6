// A new etcd that follows kine's table keeps the same keys and revisions, or the migration stops.
#include <gtest/gtest.h>

#include <csignal>
#include <fstream>
#include <future>

#include "adapters/migration/etcd_source.hpp"
#include "adapters/migration/kine_source.hpp"
#include "adapters/migration/repeater.hpp"
#include "adapters/migration/survey.hpp"
#include "adapters/revisions/content.hpp"
#include "tests/contract/migration/kine_table.hpp"
#include "tests/support/etcd.hpp"

namespace quorate::migration {
namespace {

struct RepeatedChanges : testing::Test {
    void SetUp() override {
        std::ofstream(file).close();
        kine = connect();
        must(kine->run(create_table(test::DatabaseKind::sqlite)));
        must(kine->run(insert("/a")));
        must(kine->run(insert("/b")));
        source = must(kine_source([this] { return sql::open_sqlite(file, sql::Access::write); },
                                  "the source"));
    }
    std::unique_ptr<sql::Connection> connect() const {
        return must(sql::open_sqlite(file, sql::Access::write));
    }

    // The new etcd begins with a copy.
    void begin() {
        repeater = must(Repeater::begin(*source, dir / "copy"));
        const std::string peers = etcd.endpoint().peer_url;
        const test::Ran restored =
            test::run({"env", "ETCDCTL_API=3", "etcdctl", "snapshot", "restore", dir / "copy",
                       "--skip-hash-check", "--data-dir", dir / etcd.name(), "--name", etcd.name(),
                       "--initial-cluster", etcd.name() + "=" + peers,
                       "--initial-advertise-peer-urls", peers});
        ASSERT_EQ(restored.status, 0) << restored.err;
        etcd.start({});
        ASSERT_TRUE(test::eventually([&] { return status().serves; })) << etcd.log();
    }
    MemberStatus status() const { return etcd.client().status(etcd::test::patience); }
    Result<bool> follow() { return repeater->repeat(etcd.client(), must(source->news(Span{}))); }
    std::vector<std::string> keys() const {
        return etcd::test::must(etcd.client().keys("", etcd::test::patience));
    }

    const test::TempDir dir;
    const std::filesystem::path file = dir / "state.db";
    std::unique_ptr<sql::Connection> kine;
    std::unique_ptr<Source> source;
    etcd::test::Member etcd{dir.path(), "new"};
    std::optional<Repeater> repeater;
};

TEST_F(RepeatedChanges, IdsThatWereNeverUsedBecomeRevisionsWithoutAKey) {
    begin();
    must(kine->run("UPDATE sqlite_sequence SET seq = seq + 3"));  // as after writes that failed
    must(kine->run(insert("/c")));
    must(kine->run("UPDATE sqlite_sequence SET seq = seq + 1"));
    must(follow());
    EXPECT_EQ(status().revision, Revision{7});
    must(repeater->compare(etcd.client()));
    EXPECT_EQ(keys(), (std::vector<std::string>{"/a", "/b", "/c", unused_revision_key}));
}

TEST_F(RepeatedChanges, AKeyThatWasCompactedAwayInBetweenDoesNotComeBack) {
    must(kine->run("INSERT INTO kine (name, prev_revision) VALUES ('compact_rev_key', 0)"));
    begin();
    must(
        kine->run("INSERT INTO kine (name, created, deleted, create_revision, prev_revision, "
                  "lease) VALUES ('/a', 0, 1, 0, 1, 0)"));
    must(kine->run(insert("/c")));
    // What kine's compaction does.
    must(kine->run("DELETE FROM kine WHERE name = '/a'"));
    must(kine->run("UPDATE kine SET prev_revision = 4 WHERE name = 'compact_rev_key'"));
    const auto news = source->news(Span{});
    ASSERT_FALSE(news) << "without a row of /a its deletion would be missed";
    EXPECT_EQ(news.error().kind, FailureKind::refused);
    EXPECT_EQ(news.error().where, source->name()) << "so it is copied again";
    must(source->copy(dir / "again"));
    must(source->news(Span{}));
}

// The statements run while the first pass of the copy still reads.
struct WritesDuringTheCopy : RepeatedChanges {
    Revision copy_during(std::vector<std::string> statements) {
        must(kine->run("PRAGMA journal_mode=WAL"));
        return must(source->copy_and_show(dir / "copy", [&](const disk::DbRecord&) {
            for (const std::string& statement : std::exchange(statements, {}))
                must(kine->run(statement));
        }));
    }
    const std::string delete_a =
        "INSERT INTO kine (name, created, deleted, create_revision, prev_revision, lease) VALUES "
        "('/a', 0, 1, 0, 1, 0)";
};

TEST_F(WritesDuringTheCopy, AreInTheCopy) {
    const Revision copied = copy_during(
        {delete_a, insert("/c"), insert("/d"), "UPDATE sqlite_sequence SET seq = seq + 1"});
    EXPECT_EQ(copied, Revision{6});
    const auto content = must(revisions::read_content(dir / "copy"));
    EXPECT_EQ(content.revision, copied);
    EXPECT_EQ(content.keys, 3u);
    EXPECT_TRUE(must(source->news(Span{})).changes.empty());
}

TEST_F(WritesDuringTheCopy, ThatKineCompactedAwayRequireANewCopy) {
    must(kine->run("INSERT INTO kine (name, prev_revision) VALUES ('compact_rev_key', 0)"));
    EXPECT_EQ(copy_during({delete_a, insert("/c"), "DELETE FROM kine WHERE name = '/a'",
                           "UPDATE kine SET prev_revision = 4 WHERE name = 'compact_rev_key'"}),
              Revision{3});
    const auto news = source->news(Span{});
    ASSERT_FALSE(news) << "the copy still has /a";
    EXPECT_EQ(news.error().kind, FailureKind::refused);
}

TEST_F(RepeatedChanges, AnotherClientOfTheNewEtcdIsNoticed) {
    begin();
    etcd::test::must(etcd.client().put("/other", "x", etcd::test::patience));
    EXPECT_FALSE(repeater->compare(etcd.client())) << "also when the source has no more changes";
    must(kine->run(insert("/c")));
    const auto followed = follow();
    ASSERT_FALSE(followed);
    EXPECT_NE(followed.error().what.find("another client is writing to it"), std::string::npos)
        << followed.error().what;
}

TEST_F(RepeatedChanges, OtherContentAndMissingRevisionsAreNoticed) {
    begin();
    for (const std::string& change :
         {std::string("UPDATE kine SET value = 'other' WHERE id = 1"), insert("/c")}) {
        must(kine->run(change));
        EXPECT_FALSE(must(Repeater::begin(*source, dir / "other")).compare(etcd.client()))
            << change;
    }
}

// Changes after an equal hash are read back instead of hashed.
struct ComparedRepeater : RepeatedChanges {
    void SetUp() override {
        RepeatedChanges::SetUp();
        begin();
        must(repeater->compare(etcd.client()));
    }
};

TEST_F(ComparedRepeater, AChangeThatEtcdStoresDifferentlyIsNoticed) {
    must(
        kine->run("INSERT INTO kine (name, created, deleted, create_revision, prev_revision, "
                  "lease) VALUES ('/a', 0, 0, 2, 1, 0)"));  // /a was created at revision 1
    must(kine->run(insert("/c")));
    must(follow());
    const auto equal = repeater->compare(etcd.client());
    ASSERT_FALSE(equal);
    EXPECT_NE(equal.error().what.find("at revision 4"), std::string::npos) << equal.error().what;
}

TEST_F(ComparedRepeater, AnotherClientsWriteIsNoticed) {
    etcd::test::must(etcd.client().put("/other", "x", etcd::test::patience));
    EXPECT_FALSE(repeater->compare(etcd.client()));
}

TEST_F(ComparedRepeater, PutsLeasesAndDeletionsReadBackAsTheSourceHasThem) {
    must(kine->run(insert("/c")));
    must(kine->run(insert("/leased", 3600)));
    must(
        kine->run("INSERT INTO kine (name, created, deleted, create_revision, prev_revision, "
                  "lease) VALUES ('/c', 0, 1, 3, 3, 0)"));
    const News news = must(source->news(Span{}));
    ASSERT_EQ(news.changes.size(), 3U);
    must(repeater->repeat(etcd.client(), news));
    for (etcd::Change change : news.changes) {
        EXPECT_TRUE(etcd::test::must(etcd.client().holds(change, etcd::test::patience)));
        --change.revision.value;
        EXPECT_FALSE(etcd::test::must(etcd.client().holds(change, etcd::test::patience)));
    }
}

// A copy holds it, since no client has to send it then.
TEST_F(RepeatedChanges, AValueThatIsTooLargeForARequestNeedsACopy) {
    begin();
    must(kine->run(
        "INSERT INTO kine (name, created, deleted, create_revision, prev_revision, lease, "
        "value) VALUES ('/large', 1, 0, 0, 0, 0, zeroblob(3000000))"));
    const auto followed = follow();
    ASSERT_TRUE(followed) << followed.error().what;
    EXPECT_FALSE(*followed);
    EXPECT_EQ(status().revision, Revision{2});
}

TEST_F(RepeatedChanges, ThePlanCountsLeasesThatMayEndInTheNewEtcd) {
    for (const int time_to_live : {2, 4, 5, 3600})
        must(kine->run(insert("/leased/" + std::to_string(time_to_live), time_to_live)));
    must(Repeater::begin(*source, dir / "copy"));
    const Survey found = must(survey(dir / "copy"));
    EXPECT_EQ(found.leases, 4U);
    EXPECT_EQ(found.short_leases, 2U);
}

TEST_F(RepeatedChanges, LeasesDoNotEndInTheNewEtcd) {
    must(kine->run(insert("/leased", 20)));
    begin();
    const auto seconds_left = [&] {
        const test::Ran leases =
            test::run({"env", "ETCDCTL_API=3", "etcdctl", "--endpoints", etcd.endpoint().client_url,
                       "lease", "timetolive", "4000000000000003"});
        const std::size_t at = leases.out.find("remaining(");
        return at == std::string::npos ? 0 : std::stoi(leases.out.substr(at + 10));
    };
    int before = 0;
    EXPECT_TRUE(test::eventually([&] {
        repeater->renew_leases(etcd.client());
        const int now = seconds_left();
        const bool renewed = before != 0 && now > before;
        before = now;
        return renewed;
    }));
    EXPECT_EQ(keys(), (std::vector<std::string>{"/a", "/b", "/leased"}));
    EXPECT_EQ(status().revision, Revision{3});
}

// API servers use one lease for the events of a minute.
TEST_F(RepeatedChanges, ALeaseOfAnEtcdMayBeUsedBeforeTheCopyAndAfterIt) {
    etcd::test::Cluster old({.size = 1, .wire = etcd::test::Wire::plain, .arguments = {}});
    auto& client = old.at(0).client();
    constexpr std::int64_t lease = 77;
    etcd::test::must(client.grant(lease, seconds(3600), etcd::test::patience));
    const auto put = [&](const std::string& key) {
        etcd::Change change;
        change.key = key;
        change.lease = lease;
        etcd::test::must(client.repeat({change}, etcd::test::patience));
    };
    put("/before");
    source = etcd_source(std::shared_ptr<etcd::Client>(&client, [](etcd::Client*) {}), "old");
    begin();
    put("/after");
    EXPECT_TRUE(must(repeater->repeat(etcd.client(), must(source->news(seconds(1))))));
    EXPECT_EQ(keys(), (std::vector<std::string>{"/after", "/before"}));
    must(repeater->compare(etcd.client()));
}

struct RepeaterOfLeases : RepeatedChanges {
    void SetUp() override {
        grant(7, hours(1));
        source = etcd_source(std::shared_ptr<etcd::Client>(&client, [](etcd::Client*) {}), "old");
        begin();
    }
    void grant(std::int64_t id, Span time) {
        etcd::test::must(client.grant(id, time, etcd::test::patience));
    }

    etcd::test::Cluster old{{.size = 1, .wire = etcd::test::Wire::plain, .arguments = {}}};
    etcd::Client& client = old.at(0).client();
};

TEST_F(RepeaterOfLeases, GetsThoseWithoutKeysFromAClosedSource) {
    grant(8, hours(2));
    must(source->close());
    must(repeater->add_leases(etcd.client(),
                              must(source->leases_except(repeater->leases_with_keys()))));
    EXPECT_EQ(etcd::test::must(etcd.client().lease_granted(8, etcd::test::patience)), hours(2));
}

TEST_F(RepeaterOfLeases, GetsMoreThanAThousandWithoutKeys) {
    constexpr std::size_t count = 1100;
    for (std::size_t number = 0; number < count; ++number)
        grant(100 + static_cast<std::int64_t>(number), hours(2));
    must(source->close());
    must(repeater->add_leases(etcd.client(),
                              must(source->leases_except(repeater->leases_with_keys()))));
    EXPECT_EQ(etcd::test::must(etcd.client().leases(etcd::test::patience)).size(), count + 1);
}

TEST_F(RepeaterOfLeases, NeedsANewCopyWhenAnIdHasAnotherTime) {
    const std::string url = old.at(0).endpoint().client_url;
    ASSERT_EQ(test::run({"etcdctl", "--endpoints", url, "lease", "revoke", "7"}).status, 0);
    grant(7, hours(2));
    ASSERT_EQ(test::run({"etcdctl", "--endpoints", url, "put", "a", "v", "--lease=7"}).status, 0);
    EXPECT_FALSE(must(repeater->repeat(etcd.client(), must(source->news(seconds(1))))));
}

// One revision of the source deletes more keys than a transaction may have operations.
struct RepeaterOfLargeDeletions : RepeaterOfLeases {
    void put_events(int count, std::int64_t lease) {
        std::vector<etcd::Change> batch;
        for (int number = 1; number <= count; ++number) {
            etcd::Change& change = batch.emplace_back();
            change.key = "/registry/events/default/" + std::to_string(number);
            change.lease = lease;
            if (batch.size() == 100 || number == count)
                etcd::test::must(client.repeat(std::exchange(batch, {}), etcd::test::patience));
        }
    }
    void etcdctl(const std::string& words) {
        const std::string url = old.at(0).endpoint().client_url;
        ASSERT_EQ(test::run({"sh", "-c", "etcdctl --endpoints " + url + " " + words}).status, 0);
    }
    // False: it needs a new copy.
    bool catches_up() {
        const Revision newest = etcd::test::must(client.committed_revision(etcd::test::patience));
        while (repeater->reached() < newest)
            if (!must(repeater->repeat(etcd.client(), must(source->news(seconds(1))))))
                return false;
        must(repeater->compare(etcd.client()));  // the first one compares the hashes
        return true;
    }
};

TEST_F(RepeaterOfLargeDeletions, ALeaseThatEndsWithAThousandKeysNeedsNoNewCopy) {
    for (const std::int64_t lease : {8, 9}) {
        grant(lease, hours(1));
        put_events(1000, lease);
        etcdctl("lease revoke " + std::to_string(lease));
    }
    ASSERT_TRUE(catches_up());
    EXPECT_TRUE(keys().empty());
}

TEST_F(RepeaterOfLargeDeletions, ADeletedPrefixNeedsNoNewCopy) {
    put_events(2000, 0);
    etcdctl("del --prefix /registry/events/default/1");
    ASSERT_TRUE(catches_up());
    EXPECT_EQ(keys().size(), 2000U - 1111U);
}

struct EtcdInUseTest : testing::Test {
    void etcdctl(const std::string& words) {
        const test::Ran ran = test::run({"sh", "-c", "etcdctl --endpoints " + url + " " + words});
        ASSERT_EQ(ran.status, 0) << words << ": " << ran.err;
    }
    // Whether the switch is made if these words are typed after the copy.
    bool switches_after(const std::string& words) {
        must(source->copy(dir / "copy"));
        etcdctl(words);
        must(source->close());
        const bool switches = source->closed_at().has_value();
        must(source->reopen());
        return switches;
    }

    const test::TempDir dir;
    etcd::test::Cluster old{{}};
    etcd::Client& client = old.at(0).client();
    const std::string url = old.at(0).endpoint().client_url;
    const std::unique_ptr<Source> source =
        etcd_source(std::shared_ptr<etcd::Client>(&client, [](etcd::Client*) {}), "old",
                    EtcdInUse{{url}, dir / "scratch"});
};

TEST_F(EtcdInUseTest, UsersThatChangeAfterTheCopyPreventTheSwitch) {
    EXPECT_TRUE(switches_after("put a b"));
    for (const char* words :
         {"role add reader", "user add alice:one", "user grant-role alice reader",
          "role grant-permission reader read /a",
          "user passwd alice --interactive=false <<END\ntwo\nEND", "user delete alice"})
        EXPECT_FALSE(switches_after(words)) << words;
    EXPECT_TRUE(switches_after("role list"));
}

TEST_F(EtcdInUseTest, ThatStandsStillForLongerThanAWatchIsStillFollowed) {
    must(source->copy(dir / "copy"));
    etcdctl("put a b");
    ::kill(old.at(0).pid(), SIGSTOP);
    auto news = std::async(std::launch::async, [&] { return source->news(Span{}); });
    news.wait_for(std::chrono::seconds(1));  // several of its shortest watches
    ::kill(old.at(0).pid(), SIGCONT);
    EXPECT_TRUE(news.get());
}

TEST_F(EtcdInUseTest, ALeaseThatHasEndedGetsNoLongTime) {
    must(source->copy(dir / "copy"));
    for (const std::int64_t lease : {1, 2}) {
        etcd::test::must(client.grant(lease, seconds(600), etcd::test::patience));
        etcdctl("put /lock x --lease " + std::to_string(lease));
    }
    etcdctl("lease revoke 2");
    revisions::LeaseTimes leases;
    while (leases.size() < 2)
        leases.merge(must(source->news(seconds(1))).leases);
    EXPECT_EQ(leases, (revisions::LeaseTimes{{1, seconds(600)}, {2, seconds(5)}}));
}

}  // namespace
}  // namespace quorate::migration
