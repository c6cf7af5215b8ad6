// An agent continues the journal of another release. The golden journals are from real clusters,
// and today's rules decide most of their events differently.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>

#include "adapters/agent/journaling.hpp"
#include "adapters/journal/export.hpp"
#include "core/step.hpp"
#include "core/wire/digest.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::agent {
namespace {

namespace fs = std::filesystem;

constexpr Bytes room{std::uint64_t{64} << 20};
constexpr Instant now{1'797'000'000'000'000};

class Upgrade : public testing::Test {
  protected:
    void SetUp() override {
        const char* golden = std::getenv("QUORATE_GOLDEN");
        if (golden == nullptr) GTEST_SKIP() << "QUORATE_GOLDEN is not set";
        const auto old = journal::open_exported(fs::path(golden) / "0.1.0/replica-0.journal");
        ASSERT_TRUE(old) << old.error().what;
        owner_ = (*old)->owner();
        old_records_ = (*old)->last().value;
        auto opened = journal::open({path(), room, owner_}, now);
        ASSERT_TRUE(opened) << opened.error().what;
        std::vector<journal::Record> records;
        ASSERT_TRUE((*old)->for_each(EventSeq{1}, [&](EventSeq seq, std::string_view bytes) {
            records.push_back({seq, std::string(bytes)});
            return true;
        }));
        ASSERT_TRUE(opened->journal->append(records));
    }

    fs::path path() const { return directory_ / "journal"; }
    void open(const std::string& release, Bytes max = room) {
        journal_.reset();
        auto opened = Journaling::open(path(), owner_, release, max, now);
        ASSERT_TRUE(opened) << opened.error().what;
        journal_ = std::move(opened->journal);
        state_ = std::move(opened->state);
        note_ = opened->note;
    }
    // A short life: the agent starts, and gets a report of another agent.
    void live() {
        AgentStarted started;
        started.settings = state_.facts.settings;
        PeerReported reported;
        reported.from = Ordinal{1};
        reported.report.boot = 7;
        reported.report.sequence = state_.seq.value;
        for (const Observation& one : {Observation{started}, Observation{reported}}) {
            const Event event{EventSeq{state_.seq.value + 1}, state_.now + seconds(1), one};
            Step step = quorate::step(std::move(state_), event);
            state_ = std::move(step.next);
            const Record record{event, forgets_ ? Decision{} : step.decision, wire::digest(state_)};
            ASSERT_EQ(journal_->commit({&record, 1}), Durable::yes);
        }
    }
    std::size_t set_aside() const {
        return static_cast<std::size_t>(
            std::distance(fs::directory_iterator(directory_.path()), fs::directory_iterator()) - 1);
    }

    test::TempDir directory_;
    std::string owner_;
    std::uint64_t old_records_ = 0;
    std::unique_ptr<Journaling> journal_;
    State state_;
    std::string note_;
    bool forgets_ = false;  // commits other decisions than its own
};

TEST_F(Upgrade, KeepsThePastAndTheRecord) {
    open("0.2.0 b");
    EXPECT_EQ(note_, "");
    EXPECT_EQ(set_aside(), 0U);
    EXPECT_EQ(journal_->source().first(), EventSeq{1});
    EXPECT_EQ(state_.seq, EventSeq{old_records_});
    EXPECT_TRUE(state_.facts.record);
    EXPECT_GT(state_.last_command, CommandId{});
}

TEST_F(Upgrade, KeepsWhatPeersReported) {
    open("0.2.0 b");
    live();
    const auto reported = state_.facts.peers;
    ASSERT_FALSE(reported.empty());
    open("0.3.0 c");
    EXPECT_EQ(state_.facts.peers, reported);
}

TEST_F(Upgrade, TheNextLivesGoOnFromWhatWasTakenOver) {
    for (const char* release : {"0.2.0 b", "0.2.0 b", "0.3.0 c", "0.2.0 b"}) {
        open(release);
        live();
        const State left = state_;
        open(release);
        EXPECT_EQ(note_, "") << release;
        EXPECT_EQ(state_, left) << release;
    }
    EXPECT_EQ(set_aside(), 0U);
}

TEST_F(Upgrade, ADifferenceWithinOneReleaseIsStillDamage) {
    open("0.2.0 b");
    forgets_ = true;
    live();
    open("0.3.0 c");
    EXPECT_EQ(note_, "") << "another release may have decided so";
    open("0.2.0 b");
    EXPECT_NE(note_.find("the decision differs"), std::string::npos) << note_;
    EXPECT_NE(note_.find(".set-aside-20261211T"), std::string::npos) << note_;
    EXPECT_EQ(set_aside(), 1U);
    EXPECT_EQ(state_, State{});
}

// Records that remain after pruning behind a snapshot still name their release.
TEST_F(Upgrade, AfterASnapshotTheReleaseIsNamedAgain) {
    open("0.2.0 b");
    live();
    open("0.2.0 b", Bytes{16});  // a tiny limit
    live();
    EXPECT_EQ(journal_->keep(state_), "");
    EXPECT_GT(journal_->source().first(), EventSeq{old_records_});
    forgets_ = true;
    live();
    open("0.2.0 b");
    EXPECT_NE(note_.find("the decision differs"), std::string::npos) << note_;
}

using CrashLoop = Upgrade;

// No life is long enough for a snapshot of its own.
TEST_F(CrashLoop, TheJournalIsStillPruned) {
    for (int life = 0; life < 500; ++life) {
        open("0.2.0 b", Bytes{128 << 10});
        live();
        ASSERT_EQ(journal_->keep(state_), "");
        if (journal_->source().first() > EventSeq{1}) return;
    }
    FAIL() << "the journal still has its first record";
}

}  // namespace
}  // namespace quorate::agent
