// A backup of a real etcd that a test writes piece by piece, with what etcd answered meanwhile.
#pragma once

#include <gtest/gtest.h>

#include <atomic>
#include <limits>
#include <map>
#include <random>
#include <ranges>

#include "adapters/backup/history.hpp"
#include "adapters/backup/merger.hpp"
#include "adapters/backup/tail_writer.hpp"
#include "adapters/base/warn.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/revisions/content.hpp"
#include "tests/support/etcd.hpp"
#include "tests/support/seed.hpp"

namespace quorate::backup {

template <class T>
T succeeded(Result<T> result) {
    if (!result) throw std::runtime_error(text_of(result.error()));
    if constexpr (!std::is_void_v<T>) return std::move(*result);
}

// Counts requests, and fails them as a store that goes away or that lets nothing be deleted.
struct FaultyStore final : store::ObjectStore {
    explicit FaultyStore(const std::filesystem::path& directory)
        : files(succeeded(store::open_store(directory))) {}

    Result<std::vector<store::Object>> objects() override { return files->objects(); }
    Result<void> read(const std::string& name, const store::Sink& to) override {
        ++reads;
        return files->read(name, to);
    }
    Result<std::unique_ptr<store::Upload>> create(const std::string& name) override {
        if (writes_left-- <= 0) return unavailable("is away", "the store");
        return files->create(name);
    }
    Result<void> remove(const std::string& name) override {
        if (is_locked) return refused("is locked", name);
        if (writes_left-- <= 0) return unavailable("is away", "the store");
        return files->remove(name);
    }

    std::unique_ptr<store::ObjectStore> files;
    std::atomic<int> reads = 0;
    std::atomic<int> writes_left = std::numeric_limits<int>::max();
    bool is_locked = false;
};

struct MergedBackup : testing::Test {
    using Content = std::map<std::string, std::string>;
    static constexpr Span patience = etcd::test::patience;

    etcd::Client& client() { return cluster.at(0).client(); }
    Revision revision() { return client().status(patience).revision; }

    ServingMember member() {
        return {origin, {&client(), [](auto*) {}}};
    }

    void encrypt() {
        private_key = dir / "key";
        ASSERT_EQ(test::run({"age-keygen", "-o", private_key}).status, 0);
        std::string recipient = test::run({"age-keygen", "-y", private_key}).out;
        recipient.pop_back();
        protection.recipients = {recipient};
    }

    void follow(TailWriter next) {
        writer.emplace(std::move(next));
        writer->show_pieces([this](WrittenPiece piece) { merger->keep_copy(std::move(piece)); });
        origin = writer->snapshot().origin;
    }
    void snapshot() {
        follow({succeeded(take_snapshot(client(), origin, stored, dir.path(), protection)),
                protection});
        now = std::max(now, Instant{writer->snapshot().taken_at.us / 1000 * 1000});
    }
    void restart_merger() {
        merger.emplace([](const std::string&) {});
    }

    void note_answer(Revision at) {
        Content& content = answers[at];
        for (const auto& one : etcd::test::must(client().range("a", "z", 1000, patience)))
            content[one.key] = one.value;
    }
    void put(const std::string& key, const std::string& value) {
        note_answer(etcd::test::must(client().put(key, value, patience)));
    }
    void erase(const std::string& key) {
        note_answer(etcd::test::must(client().erase(key, patience)));
    }
    void write_at_random() {
        const std::string key = "key" + std::to_string(random() % 6);
        if (random() % 3 == 0) erase(key);
        put("key" + std::to_string(random() % 6), std::to_string(random()));
    }

    // Writes a piece for each `size` revisions that the backup lacks, `pause` after each other.
    void save(std::int64_t size = 2, Span pause = seconds(100)) {
        std::vector<etcd::Change> all;
        succeeded(watch_member(member(), writer->reached(), revision(),
                               [&](const etcd::Change& change) { all.push_back(change); }));
        for (std::size_t begin = 0; begin < all.size(); begin += static_cast<std::size_t>(size)) {
            // Each revision of these tests has one change.
            const auto part = all | std::views::drop(begin) | std::views::take(size) |
                              std::ranges::to<std::vector>();
            now = now + pause;
            ASSERT_TRUE(writer->take(client(), part, now));
            succeeded(writer->write(stored));
            saved_at[writer->reached()] = now;
        }
    }
    // A snapshot, and about this many pieces after it.
    void begin_with_pieces(int count) {
        snapshot();
        for (int i = 0; i < count; ++i)
            write_at_random();
        save(1);
    }

    Result<void> merge_once(Span later) {
        return merger->merge(stored, origin, protection, now + later);
    }
    // Until all that is older than `later` is merged, and the small pieces are deleted.
    void merge(Span later = hours(24)) {
        succeeded(merge_once(later));
        succeeded(merge_once(later + minutes(3)));
    }

    Listed listed() { return succeeded(list_snapshots(stored)); }
    std::size_t piece_count() {
        return all_pieces_of(*stored.objects(), writer->snapshot()).size();
    }
    Result<Point> find(const Moment& moment) {
        return find_point(stored, listed(), moment, private_key, dir.path());
    }
    static Content content_of(const std::vector<std::filesystem::path>& files) {
        Content content;
        for (const auto& file : files)
            succeeded(disk::walk_db(file, [&](const disk::DbRecord& record) {
                if (record.bucket != "key") return;
                const std::string key(revisions::user_key(record.value));
                content[key] = revisions::user_value(record.value);
                if (revisions::RecordKey(record.key).deletes) content.erase(key);
            }));
        return content;
    }
    Content restored(const Point& point) {
        succeeded(fetch_point(stored, point, db, private_key));
        EXPECT_EQ(succeeded(revisions::read_content(db)).revision, point.revision);
        return content_of({db});
    }
    void expect_each_revision_and_time() {
        for (const auto& [saved, at] : saved_at) {
            const Point point = succeeded(find({.time = at + seconds(6)}));
            EXPECT_EQ(point.revision, saved);
            EXPECT_EQ(point.complete_at, at);
            EXPECT_EQ(restored(point), answers.at(saved)) << saved.value;
        }
    }
    HistorySources sources() {
        return {&stored,     succeeded(find_past(stored, listed(), private_key, {})),
                private_key, {},
                nullptr,     dir.path()};
    }

    etcd::test::Cluster cluster{
        {.arguments = {"--heartbeat-interval=10", "--election-timeout=100"}}};
    test::TempDir dir;
    const std::filesystem::path db = dir / "restored.db";
    const std::filesystem::path place = [this] {
        std::filesystem::create_directory(dir / "store");
        return dir / "store";
    }();
    FaultyStore stored{place};
    Origin origin{Lineage{"0c6e"}, Epoch{1}, "a", "3"};
    Protection protection{.signing_key = *pki::new_signing_key()};
    std::filesystem::path private_key;
    std::optional<Merger> merger{std::in_place, [](const std::string&) {}};
    std::optional<TailWriter> writer;
    Instant now;
    std::mt19937 random{test::seed()};
    std::map<Revision, Content> answers;
    std::map<Revision, Instant> saved_at;  // by the last revision of each piece
};

}  // namespace quorate::backup
