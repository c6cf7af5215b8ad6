// Each row of the table of calls, and the order of the effects of a step.
#include <gtest/gtest.h>

#include "core/base/names.hpp"
#include "tests/unit/core/server/three_servers.hpp"

namespace quorate::server {
namespace {

using consensus::Standing;
using test::take;

// Server 1 calls server 0, which is a majority by itself.
struct ServerCall : testing::Test {
    std::string answered() {
        const CallAnswer answer = take(node, call).answer.value();
        return std::string(name_of_enumerator(answer.rule)) + " " +
               std::string(answer.receipt ? name_of_enumerator(answer.receipt->reception)
                                          : "refused");
    }

    Node node = test::started_server(1);
    Called call{OtherServer{Ordinal{1}, Standing::listed, test::keys_of(1)}, "10.0.0.9", 100,
                consensus::MessageBatch{{test::server_name(1), 1, 0, "", 0}, {}}};
};

TEST_F(ServerCall, AListedServerIsWelcomeAtItsAddress) {
    EXPECT_EQ(answered(), "SV59 welcome");
    EXPECT_EQ(*node.contacts.addresses().find(Ordinal{1}), "10.0.0.9");
}

TEST_F(ServerCall, AStrangerIsRefused) {
    call.caller.reset();
    EXPECT_EQ(answered(), "SV51 refused");
}

TEST_F(ServerCall, TooManyMessagesAreRefused) {
    call.batch->messages.resize(batch_messages_max + 1);
    EXPECT_EQ(answered(), "SV52 refused");
}

TEST_F(ServerCall, AnUnlistedKeyMaySendOnlyAFewBytesAndChangesNoAddress) {
    call.caller->standing = Standing::unlisted;
    EXPECT_EQ(answered(), "SV54 unlisted");
    EXPECT_EQ(*node.contacts.addresses().find(Ordinal{1}), "10.0.0.2");
    call.size = unlisted_batch_size_max + 1;
    EXPECT_EQ(answered(), "SV52 refused");
}

TEST_F(ServerCall, ABatchOfAnotherServerOrNoneIsMalformed) {
    call.batch->from.server = test::server_name(2);
    EXPECT_EQ(answered(), "SV53 refused");
    call.batch.reset();
    EXPECT_EQ(answered(), "SV53 refused");
}

TEST_F(ServerCall, AServerRecognizesItself) {
    call.batch->from.boot = test::own_boot;
    EXPECT_EQ(answered(), "SV55 duplicate");
}

TEST_F(ServerCall, TheSideThatHasGivenThisOneUpIsTheOtherSide) {
    call.batch->from.give_ups = 1;
    EXPECT_EQ(answered(), "SV56 split");
}

TEST_F(ServerCall, AKeyThatWasAdmittedLaterIsNotWelcomeYet) {
    call.caller->standing = Standing::admitted_later;
    EXPECT_EQ(answered(), "SV57 unlisted");
}

TEST_F(ServerCall, AnOldBatchOfARemovedServerGetsThatAnswer) {
    call.batch->from.server.id = consensus::ServerId{99};
    EXPECT_EQ(answered(), "SV58 removed");
}

TEST(ServerStep, HoldsEverythingBackUntilTheAcceptorIsSynced) {
    Node node = test::started_server(1);
    const consensus::Request request{{1}, consensus::SetDesired{Desired{2}}, node.now + seconds(5)};
    const Effects before = step(node, Requested{request}, node.now);
    EXPECT_TRUE(before.must_sync && before.ended.empty() && before.sendings.empty());
    const Effects after = step(node, Synced{"the disk is full"}, node.now);
    EXPECT_TRUE(std::holds_alternative<Unknown>(after.ended.at(0).outcome));
    EXPECT_TRUE(after.sendings.empty());
    EXPECT_EQ(state_of(node), nullptr);
}

TEST(ServerStep, AnIdleServerWritesNothing) {
    Node node = test::started_server(1);
    ASSERT_TRUE(take(node, Published{}).entry);
    for (int second = 0; second < 600; ++second)
        for (const Input& input : {Input(Woken{}), Input(MachineSeen{}), Input(SeekIsDue{})}) {
            const Effects effects = step(node, input, node.now + milliseconds(333));
            ASSERT_FALSE(effects.must_sync || effects.entry) << second;
        }
}

}  // namespace
}  // namespace quorate::server
