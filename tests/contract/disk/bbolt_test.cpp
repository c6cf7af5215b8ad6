// Databases that no etcd wrote: small files that could keep a careless reader busy for ever, and
// the files that Quorate itself writes.
#include "adapters/disk/bbolt.hpp"

#include <gtest/gtest.h>

#include <cstring>
#include <fstream>

#include "adapters/disk/bbolt_writer.hpp"
#include "adapters/disk/checksum.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::disk {
namespace {

constexpr std::uint32_t page_size = 1 << 16;
constexpr std::size_t header_size = 16;  // of a page, of an element and of a bucket
constexpr std::uint32_t of_bucket = 1;

template <class Number>
void put(std::string& bytes, std::size_t at, Number number) {
    std::memcpy(bytes.data() + at, &number, sizeof number);  // x86 and bbolt are little-endian
}

struct Item {
    std::uint32_t flags = 0;
    std::string key;
    std::string value;
};

// A leaf page. With `shared`, all items use the bytes of the first one's value.
std::string leaf(const std::vector<Item>& items, bool shared = false) {
    std::string page(header_size * (1 + items.size()), '\0');
    put<std::uint16_t>(page, 8, 2);
    put(page, 10, static_cast<std::uint16_t>(items.size()));
    const std::size_t values = page.size();
    if (shared) page += items.front().value;
    for (std::size_t i = 0; i < items.size(); ++i) {
        const std::size_t element = header_size * (1 + i);
        const std::string& value = items[i].value;
        put(page, element, items[i].flags);
        put(page, element + 8, static_cast<std::uint32_t>(items[i].key.size()));
        put(page, element + 12, static_cast<std::uint32_t>(value.size()));
        // The key is directly before the value.
        const std::size_t key_at = shared ? values : page.size();
        put(page, element + 4, static_cast<std::uint32_t>(key_at - element));
        if (!shared) page += items[i].key + value;
    }
    return page;
}
std::string inline_bucket(const std::string& page) { return std::string(header_size, '\0') + page; }

std::string meta(std::uint64_t id, std::uint64_t pages = 3) {
    std::string page(page_size, '\0');
    put(page, 0, id);
    put<std::uint16_t>(page, 8, 4);
    put<std::uint32_t>(page, 16, 0xED0CDAED);
    put<std::uint32_t>(page, 20, 2);
    put(page, 24, page_size);
    put<std::uint64_t>(page, 32, 2);  // the root
    put(page, 56, pages);
    put(page, 64, id);  // the transaction
    put(page, 72, fnv1a64(std::string_view(page).substr(16, 56)));
    return page;
}

std::string refusal_of(std::string root) {
    const test::TempDir dir;
    put<std::uint64_t>(root, 0, 2);
    root.resize(page_size);
    std::ofstream(dir / "db") << meta(0) << meta(1) << root;
    const auto read = read_db(dir / "db");
    return read ? "" : read.error().what;
}

TEST(ForeignDb, WithAPlainBucketIsRead) {
    const std::string bucket = inline_bucket(leaf({{0, "a", "1"}, {0, "b", "2"}}));
    EXPECT_EQ("", refusal_of(leaf({{of_bucket, "meta", bucket}})));
}

TEST(ForeignDb, WithBucketsInBucketsIsDamaged) {
    std::string bucket = inline_bucket(leaf({{0, "a", "1"}}));
    for (int depth = 0; depth < 3; ++depth)
        bucket = inline_bucket(leaf({{of_bucket, "a", bucket}, {of_bucket, "b", bucket}}));
    EXPECT_NE(refusal_of(leaf({{of_bucket, "key", bucket}})).find("a nested bucket"),
              std::string::npos);
}

// 1,000 buckets that share the same bytes, with 1,000 elements each.
TEST(ForeignDb, WithElementsUponEachOtherIsDamaged) {
    constexpr int many = 1000;
    std::vector<Item> items(many);
    for (int i = 0; i < many; ++i)
        items[static_cast<std::size_t>(i)].key = std::to_string(many + i);
    const std::string bucket = inline_bucket(leaf(items));
    std::vector<Item> buckets;
    // Keys of growing length from the same run of bytes are in order.
    for (int i = 0; i < many; ++i)
        buckets.push_back({of_bucket, std::string(static_cast<std::size_t>(i), '\0'), bucket});
    std::string root = leaf(buckets, true);
    const std::size_t values = header_size * (1 + many);
    root.insert(values, many, '\0');
    for (int i = 0; i < many; ++i) {
        const std::size_t element = header_size * static_cast<std::size_t>(1 + i);
        put(root, element + 4,
            static_cast<std::uint32_t>(values + many - static_cast<std::size_t>(i) - element));
    }
    EXPECT_NE(refusal_of(root).find("more elements than the file has room for"), std::string::npos)
        << refusal_of(root);
}

// A leaf of more than 256 MiB with one value of this size, in a sparse file.
std::string refusal_of_large_leaf(std::uint32_t value_size) {
    constexpr std::uint32_t overflow = (256 << 20) / page_size;
    std::string root = leaf({{0, "a", ""}});
    put<std::uint64_t>(root, 0, 2);
    put(root, 12, overflow);
    put(root, header_size + 12, value_size);
    const test::TempDir dir;
    constexpr std::uint64_t pages = 3 + overflow;
    std::ofstream(dir / "db") << meta(0, pages) << meta(1, pages) << root;
    std::filesystem::resize_file(dir / "db", pages * page_size);
    const auto read = read_db(dir / "db");
    return read ? "" : read.error().what;
}

TEST(ForeignDb, MayHaveALeafAsLargeAsItsValues) {
    EXPECT_EQ("", refusal_of_large_leaf(256 << 20));
    EXPECT_NE(refusal_of_large_leaf(1).find("invalid size"), std::string::npos);
}

// A larger file takes longer to write, to sync and to start on.
TEST(NewDb, IsLittleLargerThanItsRecordsWhateverTheirSize) {
    const test::TempDir dir;
    for (const std::size_t size : {100, 700, 1100, 1500, 2100, 3000, 4200, 9000}) {
        DbWriter writer(dir / "db");
        writer.begin_bucket("key");
        constexpr int many = 400;
        for (int i = 0; i < many; ++i)
            writer.add(std::to_string(many + i), std::string(size, 'x'));
        ASSERT_TRUE(writer.finish());
        std::size_t read = 0;
        ASSERT_TRUE(walk_db(dir / "db", [&](const DbRecord& record) {
            read += record.value == std::string(size, 'x') ? 1 : 0;
        }));
        EXPECT_EQ(read, many);
        constexpr std::size_t header_pages = 5 * 4096;
        EXPECT_LT(std::filesystem::file_size(dir / "db"), many * size * 5 / 4 + header_pages)
            << size;
    }
}

void write_keys_and_leases(const std::filesystem::path& db, int keys, int leases) {
    DbWriter writer(db);
    for (const auto& [bucket, count] : {std::pair{"key", keys}, {"lease", leases}}) {
        writer.begin_bucket(bucket);
        for (int i = 0; i < count; ++i)
            writer.add(std::to_string(1000 + i), std::string(5000, 'x'));
    }
    ASSERT_TRUE(writer.finish());
}

TEST(ContinuedDb, EqualsOneThatWasWrittenAtOnce) {
    const test::TempDir dir;
    for (const int keys :
         {0, 1, 1000}) {  // an empty leaf, one of two pages, two levels of branches
        write_keys_and_leases(dir / "db", keys, 30);
        int seen = 0;
        const auto first = walk_db_after(dir / "db", "key", [&](const DbRecord&) { ++seen; });
        ASSERT_TRUE(first) << first.error().what;
        EXPECT_EQ(seen, 30);
        DbWriter writer(dir / "db", *first);
        writer.begin_bucket("lease");
        ASSERT_TRUE(writer.finish());
        write_keys_and_leases(dir / "expected", keys, 0);
        EXPECT_TRUE(quorate::read_file(dir / "db", 1 << 24).value() ==
                    quorate::read_file(dir / "expected", 1 << 24).value())
            << keys;
    }
}

TEST(ContinuedDb, IsRefusedAfterABucketThatIsNotTheFirst) {
    const test::TempDir dir;
    write_keys_and_leases(dir / "db", 10, 10);
    for (const char* name : {"lease", "missing"})
        EXPECT_FALSE(walk_db_after(dir / "db", name, [](const DbRecord&) {})) << name;
}

}  // namespace
}  // namespace quorate::disk
