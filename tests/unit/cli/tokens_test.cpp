// How many machines a printed token admits.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapters/server/peers/token_uses.hpp"

namespace quorate::servers {
namespace {

using consensus::ServerId;

class Tokens : public testing::Test {
  protected:
    static constexpr Instant now = Instant{} + seconds(1'800'000'000);
    static constexpr const char* cluster = "quorate-0123456789ab";
    static constexpr const char* long_lived = "the-long-lived-token-of-it";

    // As a server derives it from the request of a machine that has only the text.
    static Token printed(std::uint32_t machines, Ordinal by = {}, Instant ends = now + hours(1)) {
        const std::string text = short_lived_token(long_lived, cluster, {ends, machines, by}).text;
        const consensus::Proven request = prove(*parse_token(text, ""), {consensus::Hello{}});
        return token_of(request, long_lived, cluster).value();
    }

    // The refusal; empty: the use is noted.
    std::string use(const Token& token, const TokenUser& user, Instant at = now) {
        const auto files = with_token_use(state_, token, user, at);
        if (!files) return files.error().what;
        state_.files = *files;
        return "";
    }
    void finish(const TokenUser& user) {
        admit({user.name, user.id, {}}, state_);
        state_.files = with_closed_token_use(state_, user.id).value();
    }

    const TokenUser b_{"b", "10.0.0.2", ServerId{2}};
    const TokenUser c_{"c", "10.0.0.3", ServerId{3}};
    const TokenUser d_{"d", "10.0.0.4", ServerId{4}};
    consensus::SharedState state_;
};

TEST_F(Tokens, AdmitOnlyTheirNumberOfMachines) {
    EXPECT_EQ(use(printed(2), b_), "");
    EXPECT_EQ(use(printed(2), c_), "");
    EXPECT_THAT(use(printed(2), d_),
                testing::HasSubstr("used up, by b at 10.0.0.2, c at 10.0.0.3"));
}

TEST_F(Tokens, OfTwoServersAreCountedApart) {
    EXPECT_EQ(use(printed(1, Ordinal{0}), b_), "");
    EXPECT_EQ(use(printed(1, Ordinal{8}), c_), "");
}

TEST_F(Tokens, LetAMachineRepeatAnInterruptedJoin) {
    ASSERT_EQ(use(printed(1), b_), "");
    admit({b_.name, b_.id, {}}, state_);
    EXPECT_EQ(use(printed(1), {b_.name, b_.address, ServerId{22}}), "");
}

TEST_F(Tokens, TakeNoOtherMachineForTheOneWithThatName) {
    ASSERT_EQ(use(printed(1), b_), "");
    EXPECT_NE(use(printed(1), {b_.name, c_.address, ServerId{22}}), "");
}

TEST_F(Tokens, AreWorthlessAlsoOnTheMachineThatHasJoined) {
    ASSERT_EQ(use(printed(1), b_), "");
    finish(b_);
    EXPECT_NE(use(printed(1), {b_.name, b_.address, ServerId{22}}), "");
    EXPECT_EQ(with_closed_token_use(state_, b_.id), std::nullopt);
}

TEST_F(Tokens, OfEarlierReleasesAndTheLongLivedOneAreNotCounted) {
    for (const Token& token : {printed(0), Token{long_lived}})
        EXPECT_EQ(use(token, b_), "");
    EXPECT_TRUE(state_.files.empty());
}

TEST_F(Tokens, AreForgottenLongAfterTheirEnd) {
    ASSERT_EQ(use(printed(1), b_), "");
    ASSERT_EQ(use(printed(1, {}, now + hours(49)), c_, now + hours(48)), "");
    EXPECT_THAT(state_.files.at(0).text, testing::Not(testing::HasSubstr(b_.address)));
}

}  // namespace
}  // namespace quorate::servers
