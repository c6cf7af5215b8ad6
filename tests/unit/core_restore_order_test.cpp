#include <gtest/gtest.h>

#include "core/rules/restore_order.hpp"

namespace quorate {
namespace {

// All pods were stopped at revision 40 of the record, and replica 0 starts in time.
struct OrderedRestore : testing::Test {
    RestoreAction action_of(std::uint32_t replica) {
        input.self = Ordinal{replica};
        return restore_verdict(input).action;
    }
    void expect_of_all(RestoreAction expected) {
        for (const std::uint32_t replica : {0U, 1U, 2U})
            EXPECT_EQ(action_of(replica), expected) << replica;
    }

    RestoreOrderCase input{
        .self = Ordinal{0},
        .now = Instant{999},
        .order_is_known = true,
        .order = RestoreOrder{"5f0c21ab77de", "a", Epoch{1}, Instant{1000}, RecordRevision{40}},
        .record = RecordRevision{40},
        .has_snapshot = true};
};

TEST_F(OrderedRestore, IsCarriedOutByReplicaZeroWhileTheOthersWait) {
    EXPECT_EQ(action_of(0), RestoreAction::restore);
    EXPECT_EQ(action_of(1), RestoreAction::wait);
}

TEST_F(OrderedRestore, ThatWasWithdrawnHoldsNoReplicaUp) {
    input.order.reset();
    input.record.reset();
    expect_of_all(RestoreAction::start);
}

TEST_F(OrderedRestore, IsNotRuledOutByASilentApiServer) {
    input.order_is_known = false;
    input.order.reset();
    expect_of_all(RestoreAction::wait);
}

TEST_F(OrderedRestore, WaitsForARecordThatCannotBeRead) {
    input.record.reset();
    expect_of_all(RestoreAction::wait);
}

TEST_F(OrderedRestore, IsVoidIfPodsStartBeforeAllHadStopped) {
    input.order->stopped_at.reset();
    expect_of_all(RestoreAction::start);
}

TEST_F(OrderedRestore, IsVoidOnceTheRecordIsAnother) {
    for (const std::uint64_t revision : {0U, 39U, 41U}) {
        input.record = RecordRevision{revision};
        expect_of_all(RestoreAction::start);
    }
}

TEST_F(OrderedRestore, Expires) {
    input.now = input.order->expires_at;
    expect_of_all(RestoreAction::start);
}

TEST_F(OrderedRestore, IsVoidWithoutItsSnapshot) {
    input.has_snapshot = false;
    EXPECT_EQ(action_of(0), RestoreAction::start);
}

}  // namespace
}  // namespace quorate
