// The continuous backup of an etcd whose machine was restored while the store was away.
#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "adapters/backup/spool.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/object_store/object_store.hpp"
#include "adapters/revisions/content.hpp"
#include "core/rules/backup/choice.hpp"
#include "tests/support/environment.hpp"
#include "tests/support/etcd.hpp"
#include "tests/support/process.hpp"
#include "tests/support/temp_dir.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::backup {
namespace {

namespace fs = std::filesystem;

// The parameter: how many writes the etcd takes before the store returns.
struct WentBack : testing::TestWithParam<int> {
    static constexpr int lost_writes = 10;

    test::Process follow() {
        std::vector<std::string> words{test::quorate_binary(),
                                       "backup",
                                       "follow",
                                       place,
                                       "--endpoint",
                                       cluster.at(0).endpoint().client_url,
                                       "--spool",
                                       spool};
        if (!recipient.empty()) words.insert(words.end(), {"--encrypt-to", recipient});
        return test::Process(words, log);
    }
    void put(const std::string& key) {
        last = etcd::test::must(cluster.at(0).client().put(key, "value", etcd::test::patience));
    }
    std::vector<StoredBackup> stored() const {
        return stored_backups(*list_snapshots(**store::open_store(place)));
    }
    void await(const std::function<bool()>& condition) const {
        ASSERT_TRUE(test::eventually(condition)) << test::text_of(log);
    }
    void start_etcd() {
        cluster.start(0);
        await([&] { return cluster.at(0).client().status(etcd::test::patience).serves; });
    }
    bool is_spooled() const {
        const auto position = Spool(spool).noted();
        return position && position->reached == last;
    }
    void back_up() {
        const test::Process backup = follow();
        await([&] { return is_spooled() && stored().back().reach() == last; });
    }
    static void replace(const fs::path& directory, const fs::path& with) {
        fs::remove_all(directory);
        fs::copy(with, directory, fs::copy_options::recursive);
    }
    // Returns the last revision that is lost.
    Revision go_back_while_the_store_is_away() {
        auto& member = cluster.at(0);
        const fs::path data = cluster.dir() / member.name();
        fs::create_directory(place);
        put("shared");
        back_up();
        member.kill();
        replace(dir / "earlier-data", data);
        replace(dir / "earlier-spool", spool);
        const Revision shared = last;
        start_etcd();
        for (int i = 0; i < lost_writes; ++i)
            put("lost" + std::to_string(i));
        back_up();
        const Revision lost = std::exchange(last, shared);

        member.kill();
        replace(data, dir / "earlier-data");
        replace(spool, dir / "earlier-spool");
        start_etcd();
        fs::rename(place, dir / "away");
        fs::remove(log);
        return lost;
    }

    std::string recipient;  // empty: the backup is not encrypted
    test::TempDir dir;
    const fs::path place = dir / "store", spool = dir / "spool", log = dir / "follow.log";
    etcd::test::Cluster cluster{{}};
    Revision last;
};
INSTANTIATE_TEST_SUITE_P(AndTookWrites, WentBack, testing::Values(0, 4, 15));

TEST_P(WentBack, LeavesTheLostWritesInTheStoreAndMarksThem) {
    const Revision lost = go_back_while_the_store_is_away();
    const test::Process backup = follow();
    for (int i = 0; i < GetParam(); ++i)
        put("shared");
    await([&] { return is_spooled() && test::text_of(log).find(place) != std::string::npos; });
    const auto with_spool = Spool(spool).laid_over(*store::open_store(dir / "away"));
    EXPECT_EQ(stored_backups(*list_snapshots(*with_spool)).front().reach(), lost);
    fs::rename(dir / "away", place);

    await([&] { return left_history(stored(), stored().front().owner) == 0U; });
    EXPECT_EQ(stored().front().reach(), lost);
    const auto objects = *store::open_store(place);
    Listed listed = *list_snapshots(*objects);
    listed.snapshots.resize(1);
    ASSERT_TRUE(fetch_point(*objects, *find_point(*objects, listed, {}, {}), dir / "lost.db", {}));
    EXPECT_EQ(revisions::read_content(dir / "lost.db")->keys, 1U + lost_writes);
}

using EncryptedWentBack = WentBack;
INSTANTIATE_TEST_SUITE_P(AndPassedTheBackup, EncryptedWentBack, testing::Values(15));

TEST_P(EncryptedWentBack, MarksTheLostWritesUntilTheLossIsAccepted) {
    ASSERT_EQ(test::run({"age-keygen", "-o", dir / "key"}).status, 0);
    recipient = test::run({"age-keygen", "-y", dir / "key"}).out;
    recipient.pop_back();
    const Revision lost = go_back_while_the_store_is_away();
    // Only the dates show this rollback, and they prove nothing within ten seconds.
    const Instant end =
        stored_backups(*list_snapshots(**store::open_store(dir / "away"))).back().last_change();
    await([&] { return clock::wall() > end + seconds(10); });
    const test::Process backup = follow();
    await([&] { return test::text_of(log).find(place) != std::string::npos; });
    for (int i = 0; i < GetParam(); ++i)
        put("shared");
    fs::rename(dir / "away", place);

    const auto left = [&] { return left_history(stored(), stored().front().owner); };
    await([&] { return left().has_value(); });
    const StoredBackup last_lost = stored().at(left().value());
    EXPECT_EQ(last_lost.reach(), lost);
    ASSERT_TRUE(accept_loss_in(**store::open_store(place), last_lost.snapshot));
    EXPECT_EQ(left(), std::nullopt);
}

}  // namespace
}  // namespace quorate::backup
