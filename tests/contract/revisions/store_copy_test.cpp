// A copy between two stores in memory, which fail or change at a chosen request.
#include "adapters/backup/store_copy.hpp"

#include <gtest/gtest.h>

#include <condition_variable>
#include <map>
#include <mutex>
#include <ranges>

#include "adapters/backup/entries.hpp"
#include "adapters/backup/manifest.hpp"
#include "adapters/backup/tail.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/base/transfer.hpp"
#include "adapters/object_store/packing.hpp"

namespace quorate::backup {
namespace {

using Objects = std::map<std::string, std::string>;

struct Bucket {
    std::mutex mutex;
    std::condition_variable changed;
    Objects objects;
    std::vector<std::string> arrivals;
    // Both run under the lock, before the request has an effect.
    using Hook = std::function<Result<void>(const std::string&, std::unique_lock<std::mutex>&)>;
    Hook before_read = [](auto&&...) { return Result<void>(); };
    Hook before_write = before_read;
};

class BucketUpload final : public store::Upload {
  public:
    BucketUpload(Bucket& bucket, std::string name) : bucket_(bucket), name_(std::move(name)) {}
    Result<void> write(std::string_view bytes) override {
        content_ += bytes;
        return {};
    }
    Result<void> finish() override {
        std::unique_lock lock(bucket_.mutex);
        QUORATE_TRY(bucket_.before_write(name_, lock));
        if (!bucket_.objects.emplace(name_, content_).second) return refused("exists", name_);
        bucket_.arrivals.push_back(name_);
        return {};
    }

  private:
    Bucket& bucket_;
    std::string name_;
    std::string content_;
};

class BucketStore final : public store::ObjectStore {
  public:
    explicit BucketStore(Bucket& bucket) : bucket_(bucket) {}
    Result<std::vector<store::Object>> objects() override {
        const std::scoped_lock lock(bucket_.mutex);
        std::vector<store::Object> all;
        all.reserve(bucket_.objects.size());
        for (const auto& [name, content] : bucket_.objects)
            all.push_back({.name = name, .size = content.size()});
        return all;
    }
    Result<void> read(const std::string& name, const store::Sink& to) override {
        std::unique_lock lock(bucket_.mutex);
        QUORATE_TRY(bucket_.before_read(name, lock));
        if (!bucket_.objects.contains(name)) return refused("does not exist", name);
        const std::string content = bucket_.objects.at(name);
        lock.unlock();
        return to(content);
    }
    Result<std::unique_ptr<store::Upload>> create(const std::string& name) override {
        return std::make_unique<BucketUpload>(bucket_, name);
    }
    Result<void> remove(const std::string& name) override { return refused("deletes", name); }

  private:
    Bucket& bucket_;
};

constexpr const char* snapshot = "20270108T120000.000Z-r1-0000002a";
constexpr int last_revision = 30;

std::string object(const char* suffix) { return snapshot + std::string(suffix); }

std::string piece(int first, int last) {
    return object(".") + std::to_string(first) + "-" + std::to_string(last) +
           ".20270108T120100.000Z.tail.zst";
}

std::string content_of_piece(int revision) {
    std::string content;
    store::Packer packer([&](std::string_view bytes) {
        content += bytes;
        return Result<void>();
    });
    EXPECT_TRUE(packer.write(lease_entry(revision, seconds(1)) + end_entry(1)) && packer.finish());
    return content;
}

struct Copy : testing::Test {
    Copy() {
        manifest.name = snapshot;
        manifest.content.revision = Revision{1};
        manifest.size = 4;
        Sha256 hash;
        hash.add("data");
        manifest.sha256 = hex_of(hash.finish());
        from.objects = {{object(".db.zst"), "data"}, {object(".json"), to_json(manifest)}};
        for (int revision = 2; revision <= last_revision; ++revision)
            from.objects[piece(revision, revision)] = content_of_piece(revision);
    }

    Result<CopyResult> copy(bool takes_plain = true) {
        BucketStore source(from);
        BucketStore target(to);
        return copy_store(source, target, {.takes_plain = takes_plain});
    }

    // As for a process that is killed.
    void end_after_writes(std::size_t count) {
        to.arrivals.clear();
        to.before_write = [this, count](auto&&...) {
            return to.arrivals.size() < count ? Result<void>() : unavailable("is gone", "");
        };
    }

    Manifest manifest;
    Bucket from;
    Bucket to;
};

TEST_F(Copy, NamesADamagedFileOfChangesAndLeavesItOut) {
    from.objects[piece(9, 9)][12] ^= 1;
    const auto result = copy();
    ASSERT_TRUE(result && result->left_out.size() == 1);
    EXPECT_EQ(result->left_out.front().where, piece(9, 9));
    EXPECT_FALSE(to.objects.contains(piece(9, 9)));
}

TEST_F(Copy, TakesTheObjectsOfASnapshotAndNoOthers) {
    const Objects whole = from.objects;
    from.objects.insert({{object(".db"), "unpacked"}, {piece(31, 31) + ".part", ""}, {"a", ""}});
    ASSERT_TRUE(copy());
    EXPECT_EQ(to.objects, whole);
    const auto again = copy();
    ASSERT_TRUE(again);
    EXPECT_EQ(again->snapshots.at(0).objects, 0U);
}

TEST_F(Copy, ReadsSeveralObjectsAtOnce) {
    std::size_t begun = 0;
    from.before_read = [&](const std::string& name, auto& lock) -> Result<void> {
        if (name.ends_with(".json")) return {};
        ++begun;
        from.changed.notify_all();
        const auto all_read = [&] { return begun >= objects_copied_at_once; };
        if (from.changed.wait_for(lock, std::chrono::seconds(20), all_read)) return {};
        return unavailable("is read alone", name);
    };
    EXPECT_TRUE(copy());
}

TEST_F(Copy, ReportsItsProgressToTheEnd) {
    static std::vector<std::pair<std::uint64_t, std::uint64_t>> reports;
    reports.clear();
    Transfer::watch_with([](const char*, std::uint64_t done, std::uint64_t total) {
        if (total != 0) reports.emplace_back(done, total);
    });
    ASSERT_TRUE(copy());
    Transfer::watch_with(nullptr);
    ASSERT_GE(reports.size(), 2U);
    EXPECT_LT(reports.front().first, reports.front().second);
    EXPECT_EQ(reports.back().first, reports.back().second);
}

TEST_F(Copy, ShowsNoSnapshotUntilAllOfItIsThere) {
    for (std::size_t writes = 0; writes < from.objects.size(); ++writes) {
        to.objects.clear();
        end_after_writes(writes);
        ASSERT_FALSE(copy());
        ASSERT_FALSE(to.objects.contains(object(".json"))) << writes;
        end_after_writes(from.objects.size());
        ASSERT_TRUE(copy());
        ASSERT_EQ(to.objects, from.objects);
    }
}

TEST_F(Copy, LeavesNoGapInASnapshotThatTheTargetShows) {
    for (int writes = 0; writes < last_revision - 1; ++writes) {
        to.objects = from.objects;
        std::erase_if(to.objects, [](const auto& one) { return one.first.contains(".tail."); });
        end_after_writes(static_cast<std::size_t>(writes));
        ASSERT_FALSE(copy());
        ASSERT_EQ(std::ssize(pieces_of(*BucketStore(to).objects(), manifest)), writes);
    }
}

TEST_F(Copy, ListsAgainWhenChangesAreMergedMeanwhile) {
    from.before_read = [this](const std::string& name, auto&) {
        if (name == piece(5, 5) && from.objects.emplace(piece(2, 20), content_of_piece(20)).second)
            for (int revision = 2; revision <= 20; ++revision)
                from.objects.erase(piece(revision, revision));
        return Result<void>();
    };
    const auto result = copy();
    ASSERT_TRUE(result);
    EXPECT_TRUE(result->left_out.empty());
    EXPECT_TRUE(std::ranges::includes(to.objects, from.objects));
    EXPECT_EQ(to.arrivals.back(), object(".json"));
}

TEST_F(Copy, GoesOnWhenAnotherWriterHasAddedAnObject) {
    to.before_write = [this](const std::string& name, auto&) {
        if (name == piece(5, 5)) to.objects[name] = from.objects.at(name);
        return Result<void>();
    };
    ASSERT_TRUE(copy());
    EXPECT_EQ(to.objects, from.objects);
}

TEST_F(Copy, FailsWhenTheTargetRefusesWrites) {
    to.before_write = [](const std::string& name, auto&) { return refused("read-only", name); };
    const auto result = copy();
    ASSERT_FALSE(result);
    EXPECT_EQ(result.error().what, "read-only");
}

TEST_F(Copy, LeavesOutAndNamesChangesThatCannotBeRead) {
    from.before_read = [](const std::string& name, auto&) {
        return name == piece(9, 9) ? refused("is archived", name) : Result<void>();
    };
    const auto result = copy();
    ASSERT_TRUE(result);
    ASSERT_EQ(result->left_out.size(), 1U);
    EXPECT_EQ(result->left_out.front().where, piece(9, 9));
    from.objects.erase(piece(9, 9));
    EXPECT_EQ(to.objects, from.objects);
}

TEST_F(Copy, LeavesOutASnapshotWhoseDataIsDamaged) {
    from.objects[object(".db.zst")] = "dada";
    const auto result = copy();
    ASSERT_TRUE(result);
    EXPECT_EQ(result->left_out.size(), 1U);
    EXPECT_FALSE(to.objects.contains(object(".db.zst")));
    EXPECT_FALSE(to.objects.contains(object(".json")));
}

TEST_F(Copy, ReplacesNothingAndNamesAnObjectOfAnotherSize) {
    to.objects[piece(9, 9)] = "cut";
    const auto result = copy();
    ASSERT_TRUE(result);
    EXPECT_EQ(result->left_out.size(), 1U);
    EXPECT_EQ(to.objects.at(piece(9, 9)), "cut");
}

TEST_F(Copy, WritesNothingInPlainTextWithoutConsent) {
    const auto result = copy(false);
    ASSERT_FALSE(result);
    EXPECT_EQ(result.error().cause, FailureCause::needs_consent);
    EXPECT_TRUE(to.objects.empty());
}

}  // namespace
}  // namespace quorate::backup
