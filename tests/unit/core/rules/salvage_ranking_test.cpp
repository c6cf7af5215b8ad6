// Which of the sources that are left comes first, and which data counts at all.
#include <gtest/gtest.h>

#include "core/rules/backup/salvage_ranking.hpp"

namespace quorate {
namespace {

using Names = std::vector<std::string>;

LogPosition at(std::uint64_t term, std::uint64_t index) { return {Term{term}, LogIndex{index}}; }

SalvageSource on_volume(const char* name, std::int64_t revision, LogPosition position) {
    return {name, Revision{revision}, position, position.index};
}

struct SalvageRanking : testing::Test {
    SalvageRanking() {
        record.lineage = Lineage{"ours"};
        record.epoch = Epoch{2};
        record.cluster_id = ClusterId{7};
        record.replicas[Ordinal{0}].member_id = MemberId{70};
    }
    std::vector<RankedSource> ranking() const { return rank_sources(sources, reached, record); }
    Names order() const {
        Names names;
        for (const RankedSource& one : ranking())
            names.push_back(one.source.name);
        return names;
    }

    ClusterRecord record;
    std::vector<SalvageSource> sources;
    std::vector<LogPosition> reached;
};

TEST_F(SalvageRanking, TheBackupStandsWhereItsRevisionPutsIt) {
    sources = {
        on_volume("old", 10, at(2, 15)), on_volume("new", 30, at(2, 35)), {"backup", Revision{20}}};
    EXPECT_EQ(order(), (Names{"new", "backup", "old"}));
    EXPECT_EQ(ranking()[1].revisions_behind, 10);
}

TEST_F(SalvageRanking, AtOneRevisionTheLongestLogWinsAndTheBackupIsLast) {
    sources = {
        {"backup", Revision{20}}, on_volume("c", 20, at(2, 25)), on_volume("d", 20, at(2, 26))};
    EXPECT_EQ(order(), (Names{"d", "c", "backup"}));
}

TEST_F(SalvageRanking, TheTailOfAFormerLeaderDoesNotOutrankWhatItsSuccessorCommitted) {
    sources = {{"former", Revision{100}, at(2, 100), LogIndex{90}},
               on_volume("later", 92, at(3, 93))};
    EXPECT_EQ(order(), (Names{"later", "former"}));
    EXPECT_EQ(ranking()[0].missing_entries, 0U);
    EXPECT_EQ(ranking()[1].doubtful_entries, 10U);
}

TEST_F(SalvageRanking, TheTailOfTheNewestTermCountsBecauseItMayHaveBeenAcknowledged) {
    sources = {{"log", Revision{100}, at(2, 100), LogIndex{90}}, on_volume("db", 95, at(2, 95))};
    EXPECT_EQ(order(), (Names{"log", "db"}));
}

TEST_F(SalvageRanking, EntriesBehindDamageAndInTheRecordAreMissing) {
    sources = {on_volume("db", 10, at(2, 15))};
    reached = {at(2, 40)};
    EXPECT_EQ(ranking()[0].missing_entries, 25U);
    record.replicas[Ordinal{0}].high_water = at(2, 50);
    EXPECT_EQ(ranking()[0].missing_entries, 35U);
    EXPECT_EQ(newest_possible_revision(ranking()), Revision{45});
}

TEST_F(SalvageRanking, AnObstacleLeavesTheChoiceToAPerson) {
    sources = {on_volume("a", 20, at(2, 25)), on_volume("b", 10, at(2, 15))};
    const auto all = ranking();
    EXPECT_EQ(offered_source(all, "", 0), &all[0]);
    EXPECT_EQ(offered_source(all, "", 1), nullptr);
    EXPECT_EQ(offered_source(all, "b", 1), &all[1]);
    EXPECT_EQ(offered_source(all, "c", 0), nullptr);
}

TEST_F(SalvageRanking, AnyOneMarkShowsThatDataIsOfThisEpoch) {
    EXPECT_TRUE(is_of_this_epoch({Lineage{"ours"}, Epoch{2}, {}, {}, {}}, record));
    EXPECT_TRUE(is_of_this_epoch({{}, {}, ClusterId{7}, {}, {}}, record));
    EXPECT_TRUE(is_of_this_epoch({{}, {}, {}, {}, {MemberId{70}}}, record));
    EXPECT_FALSE(is_of_this_epoch({}, record));
}

TEST_F(SalvageRanking, ARightIdentityFileDoesNotVouchForAnotherLogOrDatabase) {
    EXPECT_FALSE(is_of_this_epoch({Lineage{"ours"}, Epoch{1}, {}, {}, {}}, record));
    EXPECT_FALSE(is_of_this_epoch({Lineage{"ours"}, Epoch{2}, ClusterId{6}, {}, {}}, record));
    EXPECT_FALSE(is_of_this_epoch(
        {Lineage{"ours"}, Epoch{2}, ClusterId{7}, MemberId{70}, {MemberId{60}}}, record));
}

}  // namespace
}  // namespace quorate
