// Which keys a server believes, and how one is locked out.
#include "core/consensus/lock_out.hpp"

#include <gtest/gtest.h>

#include "core/consensus/participant.hpp"
#include "core/wire/consensus.hpp"

namespace quorate::consensus {
namespace {

struct LockingOut : testing::Test {
    // Server n has the id n, the replica n - 1, a member, and its name as its key.
    static Proposal with_servers(const std::string& names) {
        Proposal proposal;
        SharedState& state = proposal.state;
        state.desired = Desired{0, PodManagement::ordered};
        state.record.emplace().stage = RecordStage::formed;
        for (std::uint32_t i = 0; i < names.size(); ++i) {
            const std::string name(1, names[i]);
            admit({name, ServerId{i + 1}, {}, {{name}}}, state);
            state.record->replicas[Ordinal{i}].member_id = MemberId{i + 1};
            state.record->replicas[Ordinal{i}].claim = VolumeClaim::holding;
            proposal.acceptors.push_back({Ordinal{i}, AcceptorId{i + 1}});
        }
        return proposal;
    }
    static LockOut lock_out_of(std::vector<ServerId> servers, std::uint64_t id = 7) {
        return {std::move(servers),
                {0, {{"token", ""}}},
                {OperationId{id}, {}, OperationStage::open, "lock-out", "", Rollout{}}};
    }
    static KeyList keys_after(const Proposal& accepted) { return *key_list_of({{}, {}, accepted}); }
    Standing standing(std::uint32_t replica, const KeyChain& chain) const {
        return standing_of(Ordinal{replica}, chain, keys_after(three));
    }

    Proposal three = with_servers("abc");
    SharedState& state = three.state;
};

TEST_F(LockingOut, AKeyIsListedOnlyForItsOwnReplica) {
    EXPECT_EQ(standing(1, {{{"b"}}}), Standing::listed);
    EXPECT_EQ(standing(0, {{{"b"}, 1'000}, {{"a"}}}), Standing::unlisted);
    EXPECT_EQ(standing(1, {{{"x"}}}), Standing::unlisted);
    EXPECT_EQ(standing(1, {}), Standing::unlisted);
}

TEST_F(LockingOut, ALaterServerIsKnownByTheServersThatAdmittedIt) {
    EXPECT_EQ(standing(3, {{{"d"}, 4}, {{"a"}}}), Standing::admitted_later);
    EXPECT_EQ(standing(3, {{{"e"}, 5}, {{"d"}, 4}, {{"a"}}}), Standing::admitted_later);
    EXPECT_EQ(standing(3, {{{"e"}, 5}, {{"d"}, 4}}), Standing::unlisted);
}

TEST_F(LockingOut, ARemovedServerVouchesNeitherForItselfNorForAnother) {
    state.servers.erase(Ordinal{2});
    EXPECT_EQ(standing(2, {{{"c"}, 3}, {{"a"}}}), Standing::unlisted);
    EXPECT_EQ(standing(2, {{{"x"}, 1'000}, {{"c"}, 3}, {{"a"}}}), Standing::unlisted);
}

TEST_F(LockingOut, ALaterServerActsOnlyAsAReplicaThatIsVacant) {
    const KeyChain later{{{"d"}, 4}, {{"a"}}};
    EXPECT_TRUE(may_act_as(Ordinal{3}, later, keys_after(three)));
    EXPECT_FALSE(may_act_as(Ordinal{1}, later, keys_after(three)));
}

TEST_F(LockingOut, OneChangeRefusesTheKeyRemovesTheServerAndBeginsTheRestarts) {
    const RecordRevision before = state.record->revision;
    ASSERT_FALSE(consensus::apply(lock_out_of({ServerId{3}}), {}, state));
    EXPECT_EQ(standing(2, {{{"c"}, 3}, {{"a"}}}), Standing::unlisted);
    EXPECT_FALSE(state.desired.includes(Ordinal{2}));
    EXPECT_EQ(state.files.at(0).name, "token");
    EXPECT_EQ(state.record->operation->id, OperationId{7});
    EXPECT_GT(state.record->revision, before) << "a write in flight would drop the operation";

    const SharedState once = state;
    EXPECT_FALSE(consensus::apply(lock_out_of({ServerId{3}}), {}, state));
    EXPECT_FALSE(consensus::apply(CancelRemovals{}, {}, state));
    EXPECT_EQ(state, once);
}

TEST_F(LockingOut, ARefusalChangesNothing) {
    const auto expect_refusal = [&](const LockOut& change) {
        const SharedState before = state;
        EXPECT_TRUE(consensus::apply(change, {}, state));
        EXPECT_EQ(state, before);
    };
    expect_refusal(lock_out_of({ServerId{1}, ServerId{2}, ServerId{3}}));
    expect_refusal(lock_out_of({ServerId{9}}));
    ++state.files_revision;
    expect_refusal(lock_out_of({ServerId{3}}));
    --state.files_revision;
    remove({ServerId{2}}, state);
    expect_refusal(lock_out_of({}));
    ASSERT_FALSE(consensus::apply(CancelRemovals{}, {}, state));
    state.record->operation = lock_out_of({}, 8).restarts;
    expect_refusal(lock_out_of({ServerId{3}}));
}

TEST_F(LockingOut, TheKeyCountsOnlyWhileTheChangeOfAcceptorsNeedsIt) {
    const auto keys_during_change = [](Proposal proposal) {
        lock_out(lock_out_of({ServerId{2}}), proposal.state);
        proposal.former = proposal.acceptors;
        proposal.acceptors.erase(proposal.acceptors.begin() + 1);
        const bool during = keys_after(proposal).keys.contains(Ordinal{1});
        proposal.former.clear();
        EXPECT_FALSE(keys_after(proposal).keys.contains(Ordinal{1}));
        return during;
    };
    EXPECT_FALSE(keys_during_change(three));
    EXPECT_TRUE(keys_during_change(with_servers("ab")));
}

TEST_F(LockingOut, EndsTheAdmissionsThatTheListHasForgotten) {
    ASSERT_FALSE(consensus::apply(lock_out_of({}), {}, state));
    EXPECT_EQ(standing(3, {{{"d"}, 4}, {{"a"}}}), Standing::unlisted);
}

TEST_F(LockingOut, NeedsEveryServerThatStays) {
    const auto refusal = [&](std::vector<ServerId> untrusted) {
        const KeyList staying = keys_that_stay(lock_out_of(std::move(untrusted)), {{}, {}, three});
        return check_all_answer(staying, {three.acceptors[0]}, three).value_or(Refused{}).text;
    };
    EXPECT_TRUE(refusal({ServerId{3}}).starts_with("no answer from server b,"));
    EXPECT_EQ(refusal({ServerId{2}, ServerId{3}}), "");
}

TEST_F(LockingOut, IsNotProposedOnAPromiseThatAThiefHasGotFirstWithOtherKeys) {
    const auto is_proposed = [&](bool thief_is_first) {
        const Instant now{1};
        Participant a({three.acceptors[0], {}, three}, 1, now);
        Participant b({three.acceptors[1], {}, three}, 2, now);
        std::vector<Envelope> sent =
            a.receive(Ordinal{1}, Poll{AcceptorId{2}, {}, true}, now).messages;
        const auto send = [&](const Ready& ready) {
            std::ranges::copy(ready.messages, std::back_inserter(sent));
        };
        send(a.submit({RequestId{1}, lock_out_of({ServerId{3}}), now + minutes(1)}, now));
        for (std::size_t i = 0; i < sent.size() && i < 100; ++i) {
            const Message message = sent[i].message;
            if (std::holds_alternative<Poll>(message)) continue;
            if (const auto* prepare = std::get_if<Prepare>(&message);
                prepare && prepare->staying && thief_is_first)
                b.receive(Ordinal{2}, Prepare{prepare->ballot, trusted_keys(state)}, now);
            for (const Envelope& reply : b.receive(Ordinal{0}, message, now).messages)
                send(a.receive(Ordinal{1}, reply.message, now));
        }
        return b.acceptor().accepted->state.record->operation.has_value();
    };
    EXPECT_TRUE(is_proposed(false));
    EXPECT_FALSE(is_proposed(true));
}

TEST_F(LockingOut, IsRefusedIfAThiefHasGivenItselfMoreVotes) {
    const KeyList staying = keys_that_stay(lock_out_of({ServerId{3}}), {{}, {}, three});
    EXPECT_FALSE(check_votes_follow_list(lock_out_of({ServerId{3}}), staying, three));
    state.servers[Ordinal{3}].is_untrusted = true;
    three.acceptors.push_back({Ordinal{3}, AcceptorId{9}});
    EXPECT_TRUE(check_votes_follow_list(lock_out_of({ServerId{3}}), staying, three));
}

TEST_F(LockingOut, IsRefusedWhileADesiredReplicaHasNoServer) {
    ++state.desired.replicas;
    EXPECT_TRUE(lock_out(lock_out_of({ServerId{3}}), state));
}

TEST_F(LockingOut, AMachineThatShowedTheOldTokenIsNotAdmittedAfterwards) {
    const AdmitServer applicant{"d", ServerId{4}, {}, {{"d"}, state.files_revision}};
    ASSERT_FALSE(consensus::apply(lock_out_of({}), {}, state));
    EXPECT_TRUE(consensus::apply(applicant, {}, state));
}

TEST_F(LockingOut, ATokenGivesNeitherTheIdNorTheKeyOfAListedServer) {
    EXPECT_TRUE(admit({"b", ServerId{2}, {}, {{"x"}}}, state));
    EXPECT_TRUE(admit({"d", ServerId{4}, {}, {{"b"}}}, state));
    EXPECT_FALSE(admit({"b", ServerId{2}, {}, {{"b"}}}, state)) << "a request may be repeated";
}

TEST(UnlistedCallers, AreSuspectAtOnceUnlessTheyAreRemovedServersThatSoonStop) {
    const Instant start = Instant{} + hours(1);
    UnlistedCallers callers;
    for (int second = 0; second < 15; ++second)
        callers.note("10.0.0.3", true, start + seconds(second));
    EXPECT_EQ(callers.suspect(start + seconds(15)), "");
    callers.note("10.0.0.3", true, start + seconds(15));
    EXPECT_EQ(callers.suspect(start + seconds(15)), "10.0.0.3");
    EXPECT_EQ(callers.suspect(start + hours(1)), "");
    callers.note("10.0.0.9", false, start + hours(1));
    EXPECT_EQ(callers.suspect(start + hours(1)), "10.0.0.9");
}

TEST(Packets, HaveABodyOnlyIfNothingElseIsInThem) {
    const std::string hello = wire::encode({Hello{1}});
    const std::size_t index = Packet{Hello{}}.body.index();
    EXPECT_TRUE(wire::has_body(hello, index));
    EXPECT_FALSE(wire::has_body(hello, index + 1));
    EXPECT_FALSE(wire::has_body(hello + wire::encode({MessageBatch{}}), index));
}

}  // namespace
}  // namespace quorate::consensus
