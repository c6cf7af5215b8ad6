// The bucket of a tie-breaker, with stores that get conditional writes wrong or lose answers.
#include "adapters/object_store/tiebreak.hpp"

#include "tests/contract/object_stores/scripted_s3.hpp"

namespace quorate::store {
namespace {

struct ScriptedTiebreak : ScriptedS3 {
    const TiebreakPlace where{url, "id"};
};

TEST_F(ScriptedTiebreak, NamesTheFirstHalfThatAsks) {
    ASSERT_EQ(outcome(set_up_tiebreak(where)), "ok");
    EXPECT_EQ(break_tie(where, "1-7", ""), "");
    EXPECT_EQ(break_tie(where, "1-7", "0"), "0");
    EXPECT_EQ(break_tie(where, "1-7", "1"), "0");
    EXPECT_EQ(break_tie(where, "1-8", "1"), "1");
}

TEST_F(ScriptedTiebreak, RefusesAStoreThatIgnoresTheCondition) {
    instead = [&](HttpRequest request) {
        request.headers.erase("if-none-match");
        return as_bucket(request);
    };
    EXPECT_THAT(outcome(set_up_tiebreak(where)), HasSubstr("lets two conditional writes win"));
}

TEST_F(ScriptedTiebreak, RefusesAStoreThatLetsTwoRacersWinOnce) {
    int writes = 0;
    instead = [&](const HttpRequest& request) -> MaybeAnswer {
        if (request.method == "PUT" && has_in_target(request, "race-5") && ++writes == 2)
            return HttpAnswer{};
        return std::nullopt;
    };
    EXPECT_THAT(outcome(set_up_tiebreak(where)), HasSubstr("lets two conditional writes win"));
}

TEST_F(ScriptedTiebreak, NeverWritesWithoutTheCondition) {
    ASSERT_EQ(outcome(set_up_tiebreak(where)), "ok");
    instead = [](const HttpRequest& request) -> MaybeAnswer {
        if (request.header("if-none-match").empty()) return std::nullopt;
        return s3_error(501, "NotImplemented");
    };
    EXPECT_THAT(outcome(break_tie(where, "1-7", "0")), HasSubstr("no conditional writes"));
    EXPECT_FALSE(objects.contains("1-7"));
}

TEST_F(ScriptedTiebreak, IsWonByAWriteWhoseAnswerWasLost) {
    ASSERT_EQ(outcome(set_up_tiebreak(where)), "ok");
    instead = [&](const HttpRequest& request) -> MaybeAnswer {
        if (request.method != "PUT" || objects.contains("1-7")) return std::nullopt;
        as_bucket(request);
        return s3_error(500, "InternalError");
    };
    EXPECT_EQ(break_tie(where, "1-7", "0"), "0");
}

TEST_F(ScriptedTiebreak, HasNoWinnerInABucketThatWasEmptied) {
    ASSERT_EQ(outcome(set_up_tiebreak(where)), "ok");
    objects.clear();
    EXPECT_THAT(outcome(break_tie(where, "1-7", "0")), HasSubstr("emptied"));
}

}  // namespace
}  // namespace quorate::store
