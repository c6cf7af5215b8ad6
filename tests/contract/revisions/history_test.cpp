// The history of a backup, and a restore to any revision, agree with what etcd answered at the
// time.
#include <set>

#include "adapters/backup/deletion.hpp"
#include "tests/contract/revisions/merged_backup.hpp"

namespace quorate::backup {
namespace {

struct History : MergedBackup {
    struct Write {
        std::string key;
        std::optional<std::string> value;  // nullopt: it deletes the key
        Instant saved_at;                  // 0: the write is from the history of etcd
    };

    HistoryEnd read(const HistorySources& from, Instant since = {}) {
        writes.clear();
        gaps.clear();
        const auto see = [&](const KeyWrite& write) {
            EXPECT_TRUE(writes.empty() || writes.rbegin()->first < write.revision);
            writes[write.revision] = {
                std::string(write.key),
                write.deletes ? std::nullopt : std::optional<std::string>(write.value),
                write.is_timed ? write.at : Instant{}};
        };
        return succeeded(
            read_history(from, since, {see, [&](const HistoryGap& gap) { gaps.push_back(gap); }}));
    }
    bool is_in_gap(Revision revision) const {
        return std::ranges::any_of(gaps, [&](const HistoryGap& gap) {
            return gap.after < revision && revision <= gap.until;
        });
    }
    void compact() { etcd::test::must(client().compact(revision(), patience)); }
    static std::optional<std::string> value_in(const Content& content, const std::string& key) {
        return content.contains(key) ? std::optional(content.at(key)) : std::nullopt;
    }

    std::map<Revision, Write> writes;
    std::vector<HistoryGap> gaps;
};

struct HistoryLaw : History, testing::WithParamInterface<std::uint32_t> {
    void take_step() {
        const auto kind = random() % 16;
        if (kind < 9) {
            write_at_random();
            if (kind < 4) save();
        } else if (kind < 11) {
            merge(kind == 9 ? minutes(15) : hours(24));
        } else if (kind == 11) {  // the schedule asks for a snapshot
            save();
            snapshot();
        } else if (kind == 12) {  // another replica leads
            restart_merger();
            if (private_key.empty())
                follow(succeeded(TailWriter::go_on(stored, *find({}), protection)));
            else
                snapshot();
        } else if (kind < 15) {  // no backup runs for a while
            write_at_random();
            if (kind == 13) compact();
            write_at_random();
            snapshot();
        } else if (const Listed all = listed(); all.snapshots.size() > 2) {
            succeeded(delete_snapshot(stored, all.objects, all.snapshots.front().name));
        }
    }
};
INSTANTIATE_TEST_SUITE_P(OfSeed, HistoryLaw, testing::Range(0U, 4U));

TEST_P(HistoryLaw, EachRevisionIsAsEtcdAnsweredOrInANamedGap) {
    random.seed(test::seed() * 4 + GetParam());
    if (GetParam() == 0) encrypt();
    snapshot();
    for (int i = 0; i < 50; ++i)
        take_step();
    save();
    const HistorySources from = sources();
    ASSERT_EQ(read(from).revision, revision());
    for (const auto& [at, content] : answers) {
        SCOPED_TRACE("revision " + std::to_string(at.value));
        if (at == Revision{1} || is_in_gap(at)) continue;
        ASSERT_TRUE(writes.contains(at));
        const Write& write = writes.at(at);
        EXPECT_EQ(write.value, value_in(content, write.key));
        if (write.saved_at != Instant{}) {
            EXPECT_EQ(write.saved_at, saved_at.lower_bound(at)->second);
        }
        const std::string key = "key" + std::to_string(random() % 6);
        const auto value = succeeded(value_at(from, key, at));
        EXPECT_EQ(value.transform([](const auto& one) { return one.value; }),
                  value_in(content, key));
        EXPECT_EQ(restored(succeeded(find({.revision = at}))), content);
    }
}

TEST_F(History, NamesWhatWasCompactedWhileNoBackupRan) {
    begin_with_pieces(2);
    const Revision last_saved = revision();
    put("a", "unknown");
    put("a", "known");
    compact();
    snapshot();
    read(sources());
    ASSERT_EQ(gaps.size(), 1);
    EXPECT_EQ(std::pair(gaps[0].after, gaps[0].until), std::pair(last_saved, revision()));
    EXPECT_FALSE(value_at(sources(), "a", Revision{last_saved.value + 1}));
}

TEST_F(History, GoesOnAfterADamagedPiece) {
    begin_with_pieces(5);
    const Piece damaged = pieces_of(*stored.objects(), writer->snapshot()).at(1);
    std::filesystem::resize_file(place / damaged.object, 10);
    read(sources());
    ASSERT_EQ(gaps.size(), 1);
    EXPECT_EQ(gaps[0].until, damaged.last);
    EXPECT_EQ(writes.size(), piece_count() - 1);
}

TEST_F(History, TakesTheValueInADamagedPieceFromTheNextSnapshot) {
    snapshot();
    put("a", "wanted");
    const Revision wanted = revision();
    save();
    std::filesystem::resize_file(
        place / pieces_of(*stored.objects(), writer->snapshot()).front().object, 10);
    put("a", "later");
    snapshot();
    EXPECT_EQ(succeeded(value_at(sources(), "a", wanted))->value, "wanted");
}

TEST_F(History, NamesALaterChangeOfAKeyWhoseDeletionIsTakenBack) {
    snapshot();
    put("a", "first");
    erase("a");
    put("a", "right");
    const std::string right = std::to_string(revision().value);
    put("a", "wrong");
    save();
    EXPECT_TRUE(succeeded(find({.deleted_key = "a"})).note.ends_with("--revision " + right));
}

TEST_F(History, ReadsNothingFromBeforeTheTimeThatIsAskedFor) {
    begin_with_pieces(5);
    const HistorySources from = sources();
    stored.reads = 0;
    read(from, now);
    EXPECT_EQ(writes.size(), 1);
    EXPECT_EQ(stored.reads, 1);
}

TEST_F(History, AsksTheMemberForWhatTheBackupLacks) {
    begin_with_pieces(2);
    put("a", "not saved");
    const ServingMember serving = member();
    HistorySources from = sources();
    from.member = &serving;
    EXPECT_TRUE(read(from).is_current);
    EXPECT_EQ(writes.at(revision()).value, "not saved");
    EXPECT_EQ(succeeded(value_at(from, "a", revision()))->value, "not saved");
}

TEST_F(History, LeavesOutAMemberOfAnotherCluster) {
    begin_with_pieces(2);
    put("a", "of another cluster");
    const ServingMember other{{Lineage{"other"}, Epoch{2}, "a", "3", ClusterId{1}},
                              {&client(), [](auto*) {}}};
    HistorySources from = sources();
    from.member = &other;
    EXPECT_EQ(read(from).revision, writer->reached());
}

TEST_F(History, InASnapshotBringsBackWhatWasDeletedBeforeTheFirstBackup) {
    put("routes/1", "one");
    put("routes/2", "two");
    const Content before = answers.at(revision());
    erase("routes/1");
    erase("routes/2");
    put("later", "write");
    snapshot();
    EXPECT_EQ(restored(succeeded(find({.deleted_key = "routes/"}))), before);
}

TEST_F(History, InASnapshotGivesAKeyWhoseLeaseHasEndedAShortOne) {
    etcd::test::must(client().grant(7, seconds(1), patience));
    etcd::test::must(client().compare_and_put({{"lock", "v", 7}}, patience));
    const Revision held = revision();
    ASSERT_TRUE(test::eventually([&] { return revision() > held; }));
    snapshot();
    restored(succeeded(find({.revision = held})));
    std::set<std::int64_t> leases;
    succeeded(disk::walk_db(db, [&](const disk::DbRecord& record) {
        if (record.bucket == "lease") leases.insert(revisions::granted_lease(record.value).id);
    }));
    EXPECT_EQ(leases, std::set<std::int64_t>{7});
}

TEST_F(History, ShowsTheStateBeforeTheLastChangeOnlyOnRequest) {
    snapshot();
    put("a", "right");
    put("a", "wrong");
    put("b", "later");
    save();
    const Point before = succeeded(find({.deleted_key = "a", .or_last_change = true}));
    EXPECT_EQ(restored(before).at("a"), "right");
    EXPECT_FALSE(find({.deleted_key = "a"}));
}

}  // namespace
}  // namespace quorate::backup
