// Manifests and the store they lie in: nothing is listed before it is whole, nothing is replaced,
// and a damaged manifest does not hide the others.
#include "adapters/backup/snapshot.hpp"

#include <gtest/gtest.h>

#include <fstream>

#include "adapters/backup/manifest.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::backup {
namespace {

Manifest example(const std::string& name) {
    return {name,
            Instant{1'766'000'000'000'000},
            {Lineage{"0c6e"}, Epoch{2}, "quorate-1", "3.6.16"},
            {Revision{77}, 5, 70},
            Proof{0xfeedbeefU, Revision{-1}},
            20480,
            4,
            "ab12"};
}

TEST(Manifests, SayTheSameWhenTheyAreReadBack) {
    Manifest one = example("a");
    EXPECT_EQ(to_json(*parse_manifest(to_json(one), "a.json")), to_json(one));
    one.proof.reset();
    EXPECT_FALSE(parse_manifest(to_json(one), "a.json")->proof);
}

TEST(Manifests, ThatAreDamagedOrNewerNameTheirObject) {
    std::string text = to_json(example("a"));
    text.replace(text.find("\"keys\": 5"), 9, "\"keys\": {}");
    for (const std::string& wrong : {text, std::string("[]"), std::string("{\"format\":2}"),
                                     std::string("{\"format\":1}"), std::string()}) {
        const auto parsed = parse_manifest(wrong, "a.json");
        ASSERT_FALSE(parsed) << wrong;
        EXPECT_EQ(parsed.error().where, "a.json");
    }
}

TEST(Manifests, OfANewerFormatAreRefusedWithItsNumber) {
    EXPECT_EQ(parse_manifest("{\"format\":7}", "a.json").error().what,
              "has format 7 of a backup, and this Quorate knows none after 2; install the newer "
              "Quorate that wrote it");
}

struct Stored : testing::Test {
    void write(const std::string& name, const std::string& text) const {
        std::ofstream(dir / name) << text;
    }
    const std::string day = "20251220T-";  // names of snapshots begin with their time
    test::TempDir dir;
    std::unique_ptr<store::ObjectStore> store = std::move(*store::open_store(dir.path()));
};

TEST_F(Stored, ASnapshotExistsOnceItHasAManifest) {
    write(day + "a.db.zst", "data");
    write(day + "b.json.part", to_json(example(day + "b")));
    EXPECT_TRUE(list_snapshots(*store)->snapshots.empty());
    write(day + "b.json", to_json(example(day + "b")));
    write(day + "b.db.zst", "data");
    write(day + "a.json", to_json(example(day + "a")));
    write(day + "c.json", "damaged");
    write("notes.json", "of a person");
    const auto listed = list_snapshots(*store);
    ASSERT_EQ(listed->snapshots.size(), 2U);
    EXPECT_EQ(listed->snapshots.back().name, day + "b");
    ASSERT_EQ(listed->damaged.size(), 1U);
    EXPECT_EQ(listed->damaged.front().where, day + "c.json");
}

// A retention would delete the original by the name in the copy.
TEST_F(Stored, ACopyOfAManifestIsNoSnapshot) {
    write(day + "a.json", to_json(example(day + "a")));
    write(day + "a (copy).json", to_json(example(day + "a")));
    write(day + "a.db.zst", "data");
    const auto listed = list_snapshots(*store);
    EXPECT_EQ(listed->snapshots.size(), 1U);
    ASSERT_EQ(listed->damaged.size(), 1U);
    EXPECT_EQ(listed->damaged.front().where, day + "a (copy).json");
}

// Otherwise a retention would keep it, and delete the older one that is whole.
TEST_F(Stored, ASnapshotWhoseDataIsNotThereIsDamaged) {
    for (const char* name : {"a", "b", "c"})
        write(day + name + ".json", to_json(example(day + name)));
    write(day + "a.db.zst", "data");
    write(day + "b.db.zst", "dat");
    const auto listed = list_snapshots(*store);
    ASSERT_EQ(listed->snapshots.size(), 1U);
    EXPECT_EQ(listed->snapshots.front().name, day + "a");
    ASSERT_EQ(listed->damaged.size(), 2U);
    EXPECT_EQ(listed->damaged[0].what, "has 3 bytes, but its manifest says 4");
    EXPECT_EQ(listed->damaged[1].where, day + "c.db.zst");
}

TEST_F(Stored, WhatAKilledCreationLeftIsNamedWithItsAge) {
    const std::string whole = "20251220T000000.000Z-r5";
    write(whole + ".db.zst", "data");
    write(whole + ".json", to_json(example(whole)));
    const std::string half = "20251221T120000.000Z-r6.db.zst";
    write(half, "data");
    write("20251221T130000.000Z-r7.db.zst.part", "data");
    write("notes.txt", "of a person");
    const auto unfinished = list_snapshots(*store)->unfinished;
    ASSERT_EQ(unfinished, (std::vector<std::string>{half, "20251221T130000.000Z-r7.db.zst.part"}));
    constexpr Instant noon{1'766'318'400'000'000};  // 2025-12-21T12:00:00Z
    EXPECT_FALSE(is_older(half, noon));
    EXPECT_TRUE(is_older(half, noon + seconds(1)));
}

TEST_F(Stored, AnObjectIsNeverReplacedAndAppearsWhole) {
    write("a", "first");
    EXPECT_FALSE(store->create("a"));
    {
        auto upload = store->create("b");
        ASSERT_TRUE(upload);
        EXPECT_TRUE((*upload)->write("half"));
        EXPECT_EQ(store->objects()->size(), 2U) << "a, and b.part";
    }
    EXPECT_FALSE(std::filesystem::exists(dir / "b.part"));
    EXPECT_FALSE(store->remove("b"));
    EXPECT_TRUE(store->remove("a"));
}

TEST(OpenStore, RefusesWhatIsNoDirectory) {
    EXPECT_FALSE(store::open_store("/no/such/directory"));
    EXPECT_FALSE(store::open_store("ftp://server"));
    EXPECT_FALSE(store::open_store("file://relative"));
    EXPECT_TRUE(store::open_store("file:///tmp"));
}

}  // namespace
}  // namespace quorate::backup
