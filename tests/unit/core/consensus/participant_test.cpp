// Five participants on a network that the test controls, message by message. The simulator runs
// them under whole clusters; here the orders of messages are far more hostile, and acceptors change
// often.
#include "core/consensus/participant.hpp"
#include "core/consensus/give_up.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>

#include "core/base/mix.hpp"

namespace quorate::consensus {
namespace {

using Outcome = std::variant<Done, Refused, Unknown>;

class Group {
  public:
    static constexpr std::uint32_t size = 5;

    explicit Group(std::uint64_t seed = 1) : seed_(seed) {
        for (std::uint32_t o = 0; o < size; ++o)
            wipe(o);
        synced_[0] = founding_acceptor(synced_[0].name, Desired{size});
        restart(0);
    }

    std::uint64_t below(std::uint64_t bound) { return mix(seed_, ++draws_) % bound; }
    const Participant& at(std::uint32_t o) const { return participants_.at(o); }

    void restart(std::uint32_t o) {
        Participant fresh(synced_[o], below(UINT64_MAX), now);
        fresh.note_voter(MemberId{o + 1});
        participants_.insert_or_assign(o, std::move(fresh));
    }
    void remember(std::uint32_t o, const GrowthCounts& counts) {
        participants_.at(o).note_memory(counts);
    }
    void wipe(std::uint32_t o) {
        synced_[o] = Acceptor{{Ordinal{o}, AcceptorId{below(UINT64_MAX)}}, {}, {}};
        restart(o);
    }
    void roll_back(std::uint32_t o, Acceptor copy) {
        synced_[o] = std::move(copy);
        restart(o);
    }
    RequestId submit(std::uint32_t o, Change change) {
        const RequestId id{++requests_};
        carry_out(o, participants_.at(o).submit({id, std::move(change), now + seconds(10)}, now));
        return id;
    }
    // The record that `o` knows, with one more mark in its token, and a member on each replica
    // whose bit is set.
    WriteRecord next_record(std::uint32_t o, std::uint64_t members) {
        ClusterRecord record = at(o).state()->record.value_or(ClusterRecord{});
        const RecordRevision expected = record.revision;
        ++record.revision.value;
        record.token += std::to_string(below(1'000'000)) + ",";
        for (std::uint32_t other = 0; other < size; ++other) {
            ReplicaEntry& entry = record.replicas[Ordinal{other}];
            entry.member_id = MemberId{other + 1};
            entry.claim =
                (members >> other & 1) != 0 ? VolumeClaim::holding : VolumeClaim::expelled;
        }
        return {expected, record, {}};
    }

    void pass(Span span) {
        now = now + span;
        for (auto& [o, participant] : participants_)
            if (participant.wake_at() <= now) carry_out(o, participant.wake(now));
    }
    // Takes a message off the network, and delivers it so often.
    void deliver(std::size_t index, int times) {
        const InFlight taken = std::move(in_flight[index]);
        in_flight.erase(in_flight.begin() + static_cast<std::ptrdiff_t>(index));
        for (; times > 0 && (cut_off >> taken.from & 1) == (cut_off >> taken.to & 1); --times)
            carry_out(taken.to,
                      participants_.at(taken.to).receive(Ordinal{taken.from}, taken.message, now));
    }
    void run_for(Span span) {
        for (const Instant end = now + span; now < end; pass(milliseconds(10)))
            while (!in_flight.empty())
                deliver(0, 1);
    }
    Outcome ask(std::uint32_t o, Change change) {
        const RequestId id = submit(o, std::move(change));
        while (!outcomes_.contains(id))
            run_for(milliseconds(10));
        return outcomes_.at(id);
    }
    const Outcome* outcome_of(RequestId id) const {
        return outcomes_.contains(id) ? &outcomes_.at(id) : nullptr;
    }
    // Afterwards the first three replicas are the acceptors.
    void form() {
        run_for(seconds(3));
        ask(0, next_record(0, 0b111));
        run_for(seconds(10));
    }

    struct InFlight {
        std::uint32_t from = 0;
        std::uint32_t to = 0;
        Message message;
    };
    std::vector<InFlight> in_flight;
    std::uint64_t cut_off = 0;  // a bit for each replica on the other side of a partition
    Instant now{1};
    std::vector<Proposal> chosen;

  private:
    void carry_out(std::uint32_t o, const Ready& ready) {
        if (ready.must_sync) synced_[o] = at(o).acceptor();
        for (const auto& [to, message] : ready.messages) {
            if (const auto* said = std::get_if<Chosen>(&message); said != nullptr && !to)
                chosen.push_back(said->proposal);
            for (std::uint32_t other = 0; other < size; ++other)
                if (to ? other == to->value : other != o) in_flight.push_back({o, other, message});
        }
        for (const RequestEnded& ended : ready.ended)
            outcomes_[ended.id] = ended.outcome;
    }

    std::uint64_t seed_;
    std::uint64_t draws_ = 0;
    std::uint64_t requests_ = 0;
    std::map<std::uint32_t, Acceptor> synced_;
    std::map<std::uint32_t, Participant> participants_;
    std::map<RequestId, Outcome> outcomes_;
};

void take_any_step(Group& group) {
    const auto o = static_cast<std::uint32_t>(group.below(Group::size));
    const std::uint64_t what = group.below(2'000);
    if (what < 1) return group.wipe(o);
    if (what < 5) return group.restart(o);
    if (what < 15) group.cut_off = group.below(2) == 0 ? 0 : group.below(32);
    if (what >= 15 && what < 60 && group.at(o).state() != nullptr)
        group.submit(o, group.next_record(o, group.below(32)));
    if (what < 160 || group.in_flight.empty())
        return group.pass(milliseconds(static_cast<std::int64_t>(group.below(100))));
    const std::uint64_t fate = group.below(10);
    group.deliver(group.below(group.in_flight.size()), fate == 0 ? 0 : fate == 1 ? 2 : 1);
}

TEST(Consensus, EveryChosenRecordContinuesTheOthersWhateverTheNetworkDoes) {
    std::size_t changes_of_acceptors = 0;
    for (std::uint64_t seed = 1; seed <= 60; ++seed) {
        Group group(seed);
        group.form();
        for (int step = 0; step < 4'000; ++step)
            take_any_step(group);
        std::string longest;
        AcceptorSet acceptors;
        for (const Proposal& proposal : group.chosen) {
            const std::string marks = proposal.state.record.value_or(ClusterRecord{}).token;
            ASSERT_TRUE(marks.starts_with(longest) || longest.starts_with(marks))
                << "seed " << seed;
            longest = std::max(longest, marks);
            if (std::exchange(acceptors, proposal.acceptors) != proposal.acceptors)
                ++changes_of_acceptors;
        }
    }
    EXPECT_GT(changes_of_acceptors, 300U) << "three in each run are those of form()";
}

struct ThreeAcceptors : testing::Test {
    void SetUp() override {
        group.form();
        ASSERT_EQ(group.chosen.back().acceptors.size(), 3U);
    }
    void cut_off(std::uint64_t replicas) {
        group.cut_off = replicas;
        group.run_for(seconds(5));
    }
    static bool is_done(const Outcome& outcome) { return std::holds_alternative<Done>(outcome); }
    static std::optional<Refusal> refusal(const Outcome& outcome) {
        const auto* refused = std::get_if<Refused>(&outcome);
        return refused == nullptr ? std::nullopt : std::optional(refused->refusal);
    }

    Group group;
};

TEST_F(ThreeAcceptors, TakeTurnsWhenEachMessageWaitsForASlowDisk) {
    std::vector<RequestId> asked(3);
    std::vector<int> done(3);
    for (int hop = 0; hop < 300; ++hop) {
        for (std::uint32_t o = 0; o < 3; ++o) {
            const Outcome* outcome = group.outcome_of(asked[o]);
            if (outcome != nullptr && is_done(*outcome)) ++done[o];
            if (outcome != nullptr || hop == 0) asked[o] = group.submit(o, Read{});
        }
        for (std::size_t sent = group.in_flight.size(); sent > 0; --sent)
            group.deliver(0, 1);
        group.pass(milliseconds(400));
    }
    EXPECT_GE(std::ranges::min(done), 8) << done[0] << " " << done[1] << " " << done[2];
}

TEST_F(ThreeAcceptors, FinishARoundWhoseFirstMessagesAreLost) {
    const RequestId asked = group.submit(0, Read{});
    const auto lose_messages = [&] {
        group.pass(milliseconds(10));
        group.in_flight.clear();
    };
    lose_messages();
    const Rank before = group.at(0).acceptor().accepted->rank;
    while (group.at(0).acceptor().accepted->rank == before && group.outcome_of(asked) == nullptr)
        group.in_flight.empty() ? group.pass(milliseconds(10)) : group.deliver(0, 1);
    lose_messages();
    group.run_for(seconds(3));
    ASSERT_NE(group.outcome_of(asked), nullptr);
    EXPECT_TRUE(is_done(*group.outcome_of(asked)));
}

TEST_F(ThreeAcceptors, WriteNothingWhileNothingChanges) {
    const Acceptor before = group.at(1).acceptor();
    group.run_for(minutes(2));
    EXPECT_EQ(group.at(1).acceptor(), before);
}

TEST_F(ThreeAcceptors, RefuseAWriteThatRestsOnAnOlderRecord) {
    const WriteRecord late = group.next_record(1, 0b111);
    ASSERT_TRUE(is_done(group.ask(0, group.next_record(0, 0b111))));
    EXPECT_EQ(refusal(group.ask(1, late)), Refusal::conflict);
}

TEST_F(ThreeAcceptors, RefuseAWriteWhoseFenceWasOvertaken) {
    group.ask(0, AcquireLease{seconds(10)});
    group.ask(0, AcquireLease{seconds(10)});
    WriteRecord write = group.next_record(0, 0b111);
    write.fence = Fence{1};
    EXPECT_EQ(refusal(group.ask(0, write)), Refusal::conflict);
}

TEST_F(ThreeAcceptors, PassTheLeaseOnOnlyAfterItsHolderHasLetGo) {
    ASSERT_TRUE(is_done(group.ask(0, AcquireLease{seconds(10)})));
    ASSERT_TRUE(group.at(0).holds_lease(Fence{1}, group.now));
    group.cut_off = 0b001;
    for (int i = 0; i < 200 && !is_done(group.ask(1, AcquireLease{seconds(10)})); ++i)
        group.run_for(milliseconds(100));
    EXPECT_TRUE(group.at(1).holds_lease(Fence{2}, group.now));
    EXPECT_FALSE(group.at(0).holds_lease(Fence{1}, group.now));
}

TEST_F(ThreeAcceptors, ShowNoStateFromAVolumeAlone) {
    group.restart(2);
    cut_off(0b100);
    EXPECT_EQ(group.at(2).state(), nullptr);
    EXPECT_EQ(group.at(2).missing(), (std::vector{Ordinal{0}, Ordinal{1}}));
}

TEST_F(ThreeAcceptors, KeepAllReplicasWhenThoseThatWouldStayAreNoMajority) {
    cut_off(0b010);
    EXPECT_EQ(refusal(group.ask(0, SetDesired{Desired{2}})), Refusal::precondition);
    EXPECT_TRUE(is_done(group.ask(0, group.next_record(0, 0b111))));
}

TEST_F(ThreeAcceptors, RefuseAGiveUpWhileAMajorityAnswers) {
    cut_off(0b100);
    EXPECT_EQ(refusal(group.ask(0, GiveUpAcceptors{{Ordinal{2}}})), Refusal::precondition);
}

TEST_F(ThreeAcceptors, RefuseAGiveUpThatLeavesOutASilentReplica) {
    cut_off(0b110);
    EXPECT_EQ(refusal(group.ask(0, GiveUpAcceptors{{Ordinal{2}}})), Refusal::precondition);
}

TEST_F(ThreeAcceptors, WaitInAGiveUpOnlyForThoseThatHaveJustFallenSilent) {
    const auto takes = [](Group copy) {
        const Instant began = copy.now;
        EXPECT_TRUE(is_done(copy.ask(0, GiveUpAcceptors{{Ordinal{1}, Ordinal{2}}})));
        return copy.now - began;
    };
    group.cut_off = 0b110;
    group.run_for(silent_after);
    EXPECT_GE(takes(group), seconds(1));
    group.run_for(seconds(2));
    EXPECT_LT(takes(group), milliseconds(100));
}

TEST_F(ThreeAcceptors, DoNotTakeTheirOwnPauseForTheSilenceOfOthers) {
    group.now = group.now + minutes(1);
    EXPECT_EQ(refusal(group.ask(0, GiveUpAcceptors{{Ordinal{1}, Ordinal{2}}})),
              Refusal::precondition);
}

TEST_F(ThreeAcceptors, TakeTheRecordOfAGiveUpForACopy) {
    WriteRecord founded = group.next_record(0, 0b111);
    founded.record.stage = RecordStage::formed;
    ASSERT_TRUE(is_done(group.ask(0, founded)));
    const WriteRecord in_flight = group.next_record(0, 0b111);
    cut_off(0b110);
    ASSERT_TRUE(is_done(group.ask(0, GiveUpAcceptors{{Ordinal{1}, Ordinal{2}}})));
    EXPECT_EQ(refusal(group.ask(0, in_flight)), Refusal::conflict);
    EXPECT_TRUE(group.at(0).state()->record->is_from_copy);
}

TEST_F(ThreeAcceptors, FollowAGiveUpThoughTheLostOnesHaveWrittenMore) {
    cut_off(0b110);
    ASSERT_TRUE(is_done(group.ask(0, GiveUpAcceptors{{Ordinal{1}, Ordinal{2}}})));
    for (int i = 0; i < 20; ++i)
        ASSERT_TRUE(is_done(group.ask(1, group.next_record(1, 0b111))));
    const auto taken_over = group.at(0).state()->record;
    cut_off(0);
    EXPECT_EQ(group.at(1).state()->record, taken_over);
}

// Replicas 0 and 1 are one half, and replicas 2 and 3 the other.
struct TwoHalves : ThreeAcceptors {
    void SetUp() override {
        group.run_for(seconds(3));
        group.ask(0, group.next_record(0, 0b1111));
        group.ask(0, WriteFiles{.expected = {}, .files = {{std::string(tiebreak_file), "bucket"}}});
        group.run_for(seconds(10));
        ASSERT_EQ(group.chosen.back().acceptors.size(), 4U);
    }
    GiveUpHalf with_tie_of_record() const {
        const ClusterRecord& record = *group.at(0).state()->record;
        return {
            {Ordinal{2}, Ordinal{3}}, record.revision, {"bucket", record.epoch, record.revision}};
    }
};

TEST_F(TwoHalves, LetTheWinnerOfTheTieWriteAlone) {
    cut_off(0b1100);
    ASSERT_TRUE(is_done(group.ask(0, with_tie_of_record())));
    EXPECT_FALSE(group.at(0).state()->record->is_from_copy);
    EXPECT_TRUE(is_done(group.ask(1, group.next_record(1, 0b11))));
}

TEST_F(TwoHalves, RefuseATieOfAnEarlierRecord) {
    const GiveUpHalf earlier = with_tie_of_record();
    ASSERT_TRUE(is_done(group.ask(0, group.next_record(0, 0b1111))));
    cut_off(0b1100);
    EXPECT_EQ(refusal(group.ask(0, earlier)), Refusal::conflict);
}

TEST_F(TwoHalves, RefuseATieOfAnotherTiebreaker) {
    GiveUpHalf other = with_tie_of_record();
    other.last.tiebreak = "former";
    cut_off(0b1100);
    EXPECT_EQ(refusal(group.ask(0, other)), Refusal::conflict);
}

TEST_F(TwoHalves, GiveNoOtherNumberOfServersUp) {
    GiveUpHalf three = with_tie_of_record();
    three.lost.insert(three.lost.begin(), Ordinal{1});
    cut_off(0b1110);
    EXPECT_EQ(refusal(group.ask(0, three)), Refusal::precondition);
}

TEST(Participant, WaitsForTheOthersThatItRemembersAfterItsVolumeWentBack) {
    Group group;
    group.run_for(seconds(3));
    group.ask(0, AdmitServer{"a", ServerId{1}, {}});
    const Acceptor alone = group.at(0).acceptor();
    group.ask(0, AdmitServer{"b", ServerId{2}, {}});
    group.ask(0, AdmitServer{"c", ServerId{3}, {}});
    group.form();
    const GrowthCounts remembered = growth_of(group.at(0).chosen());

    group.cut_off = 0b1;
    group.roll_back(0, alone);
    group.remember(0, remembered);
    group.run_for(seconds(30));
    EXPECT_TRUE(std::holds_alternative<Refused>(group.ask(0, GiveUpAcceptors{})));
    ASSERT_EQ(group.at(0).state(), nullptr);

    group.cut_off = 0;
    group.run_for(seconds(5));
    ASSERT_NE(group.at(0).state(), nullptr);
    EXPECT_EQ(group.at(0).state()->servers.size(), 3U);
}

TEST(Participant, IsBehindItsMemoryOfAGiveUpButNotOfItself) {
    const Proposal alone = *founding_acceptor({Ordinal{0}, AcceptorId{1}}, Desired{1}).accepted;
    EXPECT_FALSE(is_behind_memory(alone, growth_of(alone)));
    EXPECT_TRUE(is_behind_memory(alone, {.give_ups = 1}));
}

TEST(Participant, FollowsNoCopyFromWhenOneServerWasAlone) {
    Group group;
    group.run_for(seconds(3));
    group.ask(0, AdmitServer{"a", ServerId{1}, {}});
    const Acceptor alone = group.at(0).acceptor();
    group.ask(0, AdmitServer{"b", ServerId{2}, {}});
    group.ask(0, AdmitServer{"c", ServerId{3}, {}});
    group.form();

    group.cut_off = 0b1;
    group.roll_back(0, alone);
    while (group.at(0).acceptor().accepted->rank <= group.at(1).acceptor().accepted->rank)
        group.ask(0, Read{});
    group.cut_off = 0;
    group.run_for(seconds(3));
    group.ask(0, Read{});

    EXPECT_TRUE(std::holds_alternative<Done>(group.ask(1, Read{})));
    EXPECT_EQ(group.at(1).state()->servers.size(), 3U);
}

}  // namespace
}  // namespace quorate::consensus
