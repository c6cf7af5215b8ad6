// What a retention deletes from a store, and how often it asks for the list of all objects: S3
// gives 1,000 objects for each request.
#include "adapters/backup/prune.hpp"

#include <gtest/gtest.h>

#include "adapters/backup/manifest.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "tests/support/memory_store.hpp"

namespace quorate::backup {
namespace {

void unheard(const std::string&) {}

constexpr int snapshots = 100;
constexpr int changes = 98;  // after each: 10,000 objects in all

backup::Manifest put_snapshot(test::MemoryStore& store, Instant taken_at) {
    Manifest manifest;
    manifest.taken_at = taken_at;
    manifest.name = utc_stamp_ms(taken_at) + "-r1";
    manifest.origin.lineage = Lineage{"0c6e"};
    manifest.content.revision = Revision{1};
    manifest.sha256 = hex_of(Sha256().finish());
    store.bytes_of[backup::manifest_object(manifest.name)] = to_json(manifest);
    store.bytes_of[manifest.name + ".db.zst"] = "";
    for (int i = 2; i < 2 + changes; ++i)
        store.bytes_of[manifest.name + "." + std::to_string(i) + "-" + std::to_string(i) + "." +
                       utc_stamp_ms(taken_at + seconds(i)) + ".tail.zst"] = "";
    return manifest;
}

TEST(Prune, ListsTheStoreOnceHoweverMuchItDeletes) {
    test::MemoryStore store;
    Manifest newest;
    for (int days = snapshots; days > 0; --days)
        newest = put_snapshot(store, clock::wall() - hours(24 * (days + 1)));
    ASSERT_EQ(store.bytes_of.size(), 10'000U);
    ASSERT_TRUE(tidy_after(newest, store, *parse_retention("last=2"), unheard));
    EXPECT_EQ(store.lists, 1);
    EXPECT_EQ(store.bytes_of.size(), 200U);
    EXPECT_TRUE(store.bytes_of.contains(backup::manifest_object(newest.name)));
}

TEST(Prune, KeepsWhatADrillRestoredLast) {
    test::MemoryStore store;
    const auto days_ago = [&](int days) {
        return put_snapshot(store, clock::wall() - hours(24 * days));
    };
    const auto has = [&](const Manifest& one) {
        return store.bytes_of.contains(backup::manifest_object(one.name));
    };
    const auto drilled = days_ago(9);
    ASSERT_TRUE(backup::note_drill(store, drilled.name, clock::wall(), "restored"));
    days_ago(8);
    const auto next = days_ago(7);
    ASSERT_TRUE(tidy_after(next, store, *parse_retention("last=1"), unheard));
    EXPECT_EQ(store.bytes_of.size(), 201U) << "two snapshots, and what the drill has left";
    EXPECT_TRUE(has(drilled));
    ASSERT_TRUE(backup::note_drill(store, next.name, clock::wall(), "restored"));
    ASSERT_TRUE(tidy_after(next, store, *parse_retention("last=1"), unheard));
    EXPECT_EQ(store.bytes_of.size(), 101U);
    EXPECT_TRUE(has(next));
}

TEST(Prune, DeletesNothingWhenTheSnapshotThatStaysIsDamaged) {
    test::MemoryStore store;
    const auto older = put_snapshot(store, clock::wall() - hours(24 * 9));
    auto newest = put_snapshot(store, clock::wall() - hours(24 * 8));
    newest.sha256 = "of other bytes";
    store.bytes_of[backup::manifest_object(newest.name)] = to_json(newest);
    EXPECT_FALSE(tidy_after(newest, store, *parse_retention("last=1"), unheard));
    EXPECT_TRUE(store.bytes_of.contains(backup::manifest_object(older.name)));
}

TEST(Prune, LeavesTheFilesOfOtherPrograms) {
    test::MemoryStore store;
    const std::vector<std::string> foreign{"2026-12-26-etcd.db.zst", "20201201-grafana.db.zst.age",
                                           "20201201T000000.000Z-r1.db.zst", "notes.json.part"};
    for (const std::string& name : foreign)
        store.bytes_of[name] = "";
    const auto newest = put_snapshot(store, clock::wall());
    ASSERT_TRUE(tidy_after(newest, store, *parse_retention("last=1"), unheard));
    for (const std::string& name : foreign)
        EXPECT_TRUE(store.bytes_of.contains(name)) << name;
}

TEST(Prune, DeletesTheClustersOwnTornUpload) {
    test::MemoryStore store;
    const std::string torn = "20201201T000000.000Z-r1-0.db.zst.part";
    store.bytes_of[torn] = "";
    const auto newest = put_snapshot(store, clock::wall());
    ASSERT_TRUE(tidy_after(newest, store, *parse_retention("last=1"), unheard));
    EXPECT_FALSE(store.bytes_of.contains(torn));
}

}  // namespace
}  // namespace quorate::backup
