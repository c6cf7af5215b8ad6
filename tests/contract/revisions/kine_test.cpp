// The database of a real kine becomes a snapshot of etcd with the same keys and revisions.
#include "adapters/revisions/import/kine.hpp"

#include <gtest/gtest.h>
#include <signal.h>

#include <fstream>
#include <random>

#include "adapters/disk/bbolt.hpp"
#include "adapters/disk/proto_reader.hpp"
#include "adapters/revisions/content.hpp"
#include "adapters/revisions/import/archive.hpp"
#include "adapters/revisions/record.hpp"
#include "tests/support/kine.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::revisions {
namespace {

namespace fs = std::filesystem;

using test::Keys;
using test::KeyState;

struct KineTest : testing::Test {
    void SetUp() override {
        if (test::Kine::program().empty())
            GTEST_SKIP() << "no kine: run tools/kube-versions ci, and set QUORATE_KUBE_DIR to "
                            "tools/kube-versions --dir";
        server.start();
    }

    static Keys in_snapshot(const fs::path& db) {
        Keys all;
        const auto walked = disk::walk_db(db, [&](const disk::DbRecord& record) {
            if (record.bucket != "key") return;
            const std::string key(user_key(record.value));
            if (RecordKey(record.key).deletes) {
                all.erase(key);
                return;
            }
            KeyState& state = all[key];
            state = {0, RecordKey(record.key).place.main, std::string(user_value(record.value)),
                     lease_of(record.value) != 0};
            disk::ProtoReader reader(record.value);
            for (disk::ProtoField field; reader.next(field);)
                if (field.number == 2) state.created = static_cast<std::int64_t>(field.value);
        });
        EXPECT_TRUE(walked);
        return all;
    }

    const test::TempDir dir;
    const fs::path database = dir / "state.db";
    const fs::path snapshot = dir / "x.db";
    test::Kine server{dir.path(), test::kine_in(database)};
};

TEST_F(KineTest, EachRowIsARevision) {
    std::mt19937 random{7};
    for (int i = 0; i < 60; ++i) {
        const std::string key = "/registry/pods/" + std::to_string(random() % 8);
        const bool deletes = i > 20 && random() % 3 == 0;
        server.write(key, deletes ? "del " + key : "put " + key + " value-" + std::to_string(i));
    }
    const Keys keys = server.keys();
    server.process().kill();  // its newest rows are only in state.db-wal
    const auto done = unpack_snapshot(database, snapshot);
    ASSERT_TRUE(done) << done.error().what;
    Keys restored = in_snapshot(snapshot);
    EXPECT_EQ(restored, keys);
    std::int64_t newest = 0;
    for (const auto& [key, state] : keys)
        newest = std::max(newest, state.modified);
    EXPECT_GE(read_content(snapshot)->revision.value, newest);
}

TEST_F(KineTest, ADeletedKeyThatIsNamedLikeKinesFillersStaysDeleted) {
    for (const std::string key : {"gap-year", "gap-1", "gap-"}) {
        ASSERT_TRUE(server.write(key, "put " + key + " value"));
        ASSERT_TRUE(server.write(key, "del " + key));
        ASSERT_TRUE(unpack_snapshot(database, snapshot));
        EXPECT_FALSE(in_snapshot(snapshot).contains(key)) << key;
        fs::remove(snapshot);
    }
}

TEST_F(KineTest, KeysKeepTheirLeases) {
    const test::Ran granted = server.etcdctl({"lease", "grant", "3600"});
    const std::string lease = granted.out.substr(6, granted.out.find(' ', 6) - 6);
    ASSERT_TRUE(
        server.write("/registry/events/a", "put --lease=" + lease + " /registry/events/a value"));
    ASSERT_TRUE(unpack_snapshot(database, snapshot)) << "while kine runs";
    EXPECT_TRUE(in_snapshot(snapshot)["/registry/events/a"].has_lease);
    bool is_there = false;
    ASSERT_TRUE(disk::walk_db(
        snapshot, [&](const disk::DbRecord& record) { is_there |= record.bucket == "lease"; }));
    EXPECT_TRUE(is_there);
}

TEST_F(KineTest, InAnArchiveItIsFoundAsWell) {
    ASSERT_TRUE(server.write("/registry/pods/a", "put /registry/pods/a value"));
    const Keys keys = server.keys();
    server.process().stop(SIGTERM);
    // This archive has no -wal.
    ASSERT_EQ(test::run({"python3", "-c",
                         "import sqlite3, sys\n"
                         "sqlite3.connect(sys.argv[1]).execute('PRAGMA wal_checkpoint(TRUNCATE)')",
                         database})
                  .status,
              0);
    const fs::path archive = dir / "backup.tar.gz";
    ASSERT_EQ(test::run({"tar", "-C", dir.path(), "-czf", archive, "state.db"}).status, 0);
    const auto done = unpack_snapshot(archive, snapshot);
    ASSERT_TRUE(done) << done.error().what;
    EXPECT_EQ(in_snapshot(snapshot), keys);
}

TEST(Kine, AnotherDatabaseOfSqliteIsRefused) {
    const test::TempDir dir;
    std::ofstream(dir / "x.db") << "SQLite format 3" << std::string(1000, '\0');
    const auto done = unpack_snapshot(dir / "x.db", dir / "out.db");
    ASSERT_FALSE(done);
    EXPECT_NE(done.error().what.find("kine database"), std::string::npos) << done.error().what;
    EXPECT_FALSE(fs::exists(dir / "out.db"));
}

}  // namespace
}  // namespace quorate::revisions
