// Folding of content hashes: which members they accuse, and for how long they count.
#include <gtest/gtest.h>

#include "core/facts/evidence.hpp"
#include "tests/unit/core/folding.hpp"
#include "tests/unit/core/world.hpp"

namespace quorate {
namespace {

using test::after;
using test::pending;

// Hashes of three replicas at one revision.
State hashed(std::uint32_t a, std::uint32_t b, std::uint32_t c, Revision of_c = Revision{490},
             Revision compact_of_c = Revision{-1}) {
    State state = test::state();
    const CommandId id = pending(state, CompareContent{{Ordinal{0}, Ordinal{1}, Ordinal{2}}});
    ContentCompared compared{Revision{490}, {}};
    const auto hash = [](std::uint32_t ordinal, std::uint32_t value) {
        return ContentHash{test::member_id(ordinal), true, Revision{490}, Revision{-1}, value};
    };
    compared.hashes[Ordinal{0}] = hash(0, a);
    compared.hashes[Ordinal{1}] = hash(1, b);
    compared.hashes[Ordinal{2}] = hash(2, c);
    compared.hashes[Ordinal{2}].revision = of_c;
    compared.hashes[Ordinal{2}].compact_revision = compact_of_c;
    return after(state, CommandEnded{id, Done{}, compared});
}

TEST(FoldHashes, TheOneThatDisagreesWithAMajorityDiverged) {
    EXPECT_TRUE(hashed(1, 1, 1).facts.diverged.empty());
    const State state = hashed(1, 1, 2);
    ASSERT_EQ(1U, state.facts.diverged.size());
    EXPECT_EQ("", *state.facts.diverged.find(test::member_id(2)));
}

TEST(FoldHashes, WithoutAMajorityNoMemberIsAccused) {
    EXPECT_TRUE(hashed(1, 2, 3).facts.diverged.empty());
}

TEST(FoldHashes, AreJudgedAsAWhole) {
    const auto judged = [](const State& state) { return state.facts.judged.verdict; };
    EXPECT_EQ(HashVerdict::equal, judged(hashed(1, 1, 1)));
    EXPECT_EQ(3U, hashed(1, 1, 1).facts.judged.answered);
    EXPECT_EQ(HashVerdict::minority, judged(hashed(1, 1, 2)));
    EXPECT_EQ(HashVerdict::undecided, judged(hashed(1, 2, 3)));
    EXPECT_EQ(HashVerdict::undecided, judged(hashed(1, 1, 2, Revision{491})))
        << "the loser is ahead";
    EXPECT_EQ(HashVerdict::none, judged(hashed(1, 1, 2, Revision{490}, Revision{400})));
}

// The verdict on a second comparison, after one at revision 490 in which only replica 2 had
// compacted, to revision 400.
HashVerdict second_verdict(Revision at, Revision compact_of_c) {
    State state = hashed(1, 1, 2, Revision{490}, Revision{400});
    ContentCompared again{at, {}};
    for (const std::uint32_t ordinal : {0U, 1U})
        again.hashes[Ordinal{ordinal}] = {test::member_id(ordinal), true, at, Revision{-1}, 1};
    again.hashes[Ordinal{2}] = {test::member_id(2), true, at, compact_of_c, 2};
    const CommandId id = pending(state, CompareContent{{Ordinal{0}, Ordinal{1}, Ordinal{2}}});
    return after(state, CommandEnded{id, Done{}, again}).facts.judged.verdict;
}

TEST(FoldHashes, CountWhenTheSameCompactionsDifferAfterALaterWrite) {
    EXPECT_EQ(HashVerdict::minority, second_verdict(Revision{491}, Revision{400}));
}

TEST(FoldHashes, DoNotCountWhileACompactionMayStillBeUnderWay) {
    EXPECT_EQ(HashVerdict::none, second_verdict(Revision{490}, Revision{400})) << "no later write";
    EXPECT_EQ(HashVerdict::none, second_verdict(Revision{491}, Revision{450})) << "another one";
}

TEST(FoldHashes, AreForgottenWhenMembersChange) {
    State state = hashed(1, 1, 1);
    const CommandId id = pending(state, RemoveMember{});
    EXPECT_EQ(HashJudgement{}, after(state, CommandEnded{id, Unknown{}, {}}).facts.judged);
}

TEST(FoldHashes, AreKeptWhenALearnerComesOrGoes) {
    State state = hashed(1, 2, 3);
    state.facts.list->members.push_back(test::listed(3, true));
    for (const CommandBody& body :
         {CommandBody{AddLearner{}}, CommandBody{RemoveMember{{}, test::member_id(3), {}}}}) {
        State asked = state;
        const CommandId id = pending(asked, body);
        EXPECT_EQ(HashVerdict::undecided,
                  after(asked, CommandEnded{id, Done{}, {}}).facts.judged.verdict)
            << name_of(body);
    }
}

TEST(FoldHashes, AreKeptWhereAChangeOfMembersWasRefused) {
    State state = hashed(1, 2, 3);
    const CommandId id = pending(state, RemoveMember{});
    const CommandEnded refused{id, Refused{Refusal::unhealthy_cluster, "unhealthy cluster"}, {}};
    EXPECT_EQ(HashVerdict::undecided, after(state, refused).facts.judged.verdict);
}

TEST(FoldHashes, ADoubtOutlivesAComparisonOfOneMember) {
    State state = hashed(1, 2, 3);
    const CommandId id = pending(state, CompareContent{{Ordinal{0}, Ordinal{1}}});
    ContentCompared compared;
    compared.hashes[Ordinal{0}] = {test::member_id(0), true, Revision{490}, Revision{-1}, 1};
    compared.hashes[Ordinal{1}];
    const CommandEnded ended{id, Done{}, compared};
    EXPECT_EQ(HashVerdict::undecided, after(state, ended).facts.judged.verdict);
    state.facts.judged = {};
    EXPECT_EQ(HashVerdict::none, after(state, ended).facts.judged.verdict) << "nor is it equal";
}

TEST(FoldHashes, ADoubtAboutOneThatDoesNotAnswerStays) {
    State state = hashed(1, 1, 2);
    const CommandId id = pending(state, CompareContent{{Ordinal{0}, Ordinal{1}}});
    ContentCompared compared;
    for (const std::uint32_t one : {0U, 1U})
        compared.hashes[Ordinal{one}] = {test::member_id(one), true, Revision{490}, Revision{-1},
                                         1};
    const State later = after(state, CommandEnded{id, Done{}, compared});
    EXPECT_EQ(HashVerdict::minority, later.facts.judged.verdict);
    EXPECT_TRUE(later.facts.diverged.contains(test::member_id(2)));
    State lost = state;
    lost.facts.record->replicas[Ordinal{2}].claim = VolumeClaim::wants_admission;
    EXPECT_EQ(HashVerdict::equal,
              after(lost, CommandEnded{id, Done{}, compared}).facts.judged.verdict)
        << "what differed is gone";
    compared.hashes[Ordinal{2}] = {test::member_id(2), true, Revision{490}, Revision{-1}, 1};
    EXPECT_EQ(HashVerdict::equal,
              after(state, CommandEnded{id, Done{}, compared}).facts.judged.verdict);
}

TEST(FoldHashes, OfVotersThatAgreedAreAskedForAtOnceWhenTheyAreOthers) {
    State state = hashed(1, 1, 1);
    state.facts.own_list = state.facts.list = test::list_of(3);
    const Instant asked = state.facts.hashes_at = test::now;
    EXPECT_EQ(Instant{}, after(state, MembersSeen{test::list_of(2)}).facts.hashes_at);
    state.facts.judged = {};
    EXPECT_EQ(asked, after(state, MembersSeen{test::list_of(2)}).facts.hashes_at)
        << "an answer that did not come is waited for at its pace";
}

TEST(FoldHashes, OutliveAListThatIsSecondToNameTheVoters) {
    State state = hashed(1, 2, 3);
    state.facts.own_list = test::list_of(4);
    state.facts.list = test::list_of(3);
    EXPECT_EQ(HashVerdict::undecided,
              after(state, MembersSeen{test::list_of(3)}).facts.judged.verdict);
    const State other = after(state, MembersSeen{test::list_of(2)});
    EXPECT_EQ(HashVerdict::none, other.facts.judged.verdict) << "these are others";
    EXPECT_EQ(Instant{}, other.facts.hashes_at) << "a doubted member is compared again at once";
    std::swap(state.facts.own_list, state.facts.list);
    const CommandId id = pending(state, ListMembers{});
    EXPECT_EQ(HashVerdict::undecided,
              after(state, CommandEnded{id, Done{}, test::list_of(3)}).facts.judged.verdict);
}

TEST(FoldHashes, AreForgottenWithTheFirstListThatHasOtherVoters) {
    State state = hashed(1, 2, 3);
    state.facts.own_list = test::list_of(3);
    state.facts.list.reset();
    const CommandId id = pending(state, ListMembers{});
    EXPECT_EQ(HashVerdict::none,
              after(state, CommandEnded{id, Done{}, test::list_of(2)}).facts.judged.verdict);
    std::swap(state.facts.own_list, state.facts.list);
    EXPECT_EQ(HashVerdict::none, after(state, MembersSeen{test::list_of(2)}).facts.judged.verdict);
}

TEST(FoldHashes, OfAMemberThatWasRemovedSayNothingOfTheOthers) {
    State state = test::state();
    const CommandId id = pending(state, CompareContent{{Ordinal{0}, Ordinal{2}}});
    ContentCompared compared;
    compared.hashes[Ordinal{0}] = {test::member_id(0), true, Revision{490}, Revision{-1}, 1};
    compared.hashes[Ordinal{2}] = {test::member_id(2), true, Revision{490}, Revision{-1}, 2};
    const CommandEnded ended{id, Done{}, compared};
    EXPECT_EQ(HashVerdict::undecided, after(state, ended).facts.judged.verdict);
    for (std::optional<MemberList>* list : {&state.facts.list, &state.facts.own_list})
        if (*list)
            std::erase_if((*list)->members, [](const ListedMember& member) {
                return member.id == test::member_id(2);
            });
    EXPECT_EQ(HashVerdict::none, after(state, ended).facts.judged.verdict);
}

TEST(FoldHashes, OfDifferentCompactionsAreNotComparable) {
    EXPECT_TRUE(hashed(1, 1, 2, Revision{490}, Revision{400}).facts.diverged.empty());
}

TEST(FoldHashes, ALoserAheadOfTheMajorityIsLeftToAPerson) {
    const State state = hashed(1, 1, 2, Revision{491});
    EXPECT_NE("", *state.facts.diverged.find(test::member_id(2)));
}

}  // namespace
}  // namespace quorate
