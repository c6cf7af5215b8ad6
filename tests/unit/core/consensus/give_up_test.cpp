// Servers are given up only if all that are missing are named, and none shows a sign of life.
#include "core/consensus/give_up.hpp"

#include <gtest/gtest.h>

namespace quorate::consensus {
namespace {

using Cause = GiveUpRefusal::Cause;
constexpr Ordinal here{0}, second{1}, third{2};

ServerView alone_of_three() {
    ServerView view;
    view.missing = {second, third};
    return view;
}

TEST(GiveUp, IsAllowedForAllMissingServersInAnyOrder) {
    EXPECT_EQ(refusal_of_give_up({third, second}, alone_of_three(), {}), std::nullopt);
}

TEST(GiveUp, IsRefusedWhileAMajorityAnswers) {
    EXPECT_EQ(refusal_of_give_up({}, {}, {}), GiveUpRefusal{Cause::majority_answers});
}

TEST(GiveUp, IsRefusedUnlessJustTheMissingServersAreNamed) {
    for (const std::vector<Ordinal>& lost :
         {std::vector{second}, {second, second}, {here, second}, {here, second, third}})
        EXPECT_EQ(refusal_of_give_up(lost, alone_of_three(), {}),
                  GiveUpRefusal{Cause::others_are_missing});
}

TEST(GiveUp, IsRefusedWhileAMissingServerServes) {
    EXPECT_EQ(refusal_of_give_up({second, third}, alone_of_three(), {{third}, {}}),
              (GiveUpRefusal{Cause::server_serves, third}));
}

TEST(GiveUp, IsRefusedWhileAMissingServerAnswersWithAnUntrustedCertificate) {
    EXPECT_EQ(refusal_of_give_up({second, third}, alone_of_three(), {{}, {third}}),
              (GiveUpRefusal{Cause::server_is_untrusted, third}));
}

TEST(GiveUp, IgnoresSignsOfAServerThatIsNotMissing) {
    EXPECT_EQ(refusal_of_give_up({second, third}, alone_of_three(), {{here}, {here}}),
              std::nullopt);
}

TEST(GiveUp, IsAllowedWhileTheOtherSideOfASplitServes) {
    ServerView view = alone_of_three();
    view.split_from = "192.0.2.3";
    EXPECT_EQ(refusal_of_give_up({second, third}, view, {{third}, {}}), std::nullopt);
}

ServerView after_giving_up_two() {
    ServerView view;
    view.is_confirmed = true;
    view.answering = view.acceptors = {here};
    return view;
}

TEST(GiveUp, IsDoneOnceTheLostServersNoLongerCount) {
    EXPECT_TRUE(are_given_up({second, third}, after_giving_up_two()));
}

TEST(GiveUp, IsNotDoneForAServerThatCountsOrAnswers) {
    for (const auto list : {&ServerView::acceptors, &ServerView::answering}) {
        ServerView view = after_giving_up_two();
        (view.*list).push_back(third);
        EXPECT_FALSE(are_given_up({second, third}, view));
    }
}

TEST(GiveUp, IsNotDoneWithoutAMajority) {
    ServerView unconfirmed = after_giving_up_two(), outnumbered = after_giving_up_two();
    unconfirmed.is_confirmed = false;
    outnumbered.missing = {second};
    outnumbered.acceptors = {here, second};
    EXPECT_FALSE(are_given_up({third}, unconfirmed));
    EXPECT_FALSE(are_given_up({third}, outnumbered));
}

}  // namespace
}  // namespace quorate::consensus
