// When the members are ready for a rolling restart to another minor release of etcd.
#include "tools/quorate/rollout/release_change.hpp"

#include <gtest/gtest.h>

#include "tests/unit/cli/healthy_agents.hpp"

namespace quorate::cli {
namespace {

struct ReleaseChange : testing::Test {
    static constexpr LogIndex lowered_at{50};
    static constexpr Version older{3, 5, 0};

    ReleaseChange() {
        for (std::uint32_t i = 0; i < 3; ++i) {
            MemberReport& member = status.members.emplace_back(test::healthy_member(i));
            member.raft_applied_index = lowered_at;
            member.storage_version = "3.5";
        }
    }

    ClusterStatus status;
};

TEST_F(ReleaseChange, AStorageVersionFromBeforeTheChangeDoesNotCount) {
    ASSERT_TRUE(all_members_reached(status, lowered_at, older));
    status.members[2].raft_applied_index = {lowered_at.value - 1};
    EXPECT_FALSE(all_members_reached(status, lowered_at, older));
}

TEST_F(ReleaseChange, AMemberThatHasAppliedTheChangeMustAlsoHaveConvertedItsData) {
    status.members[2].storage_version = "3.6";
    EXPECT_FALSE(all_members_reached(status, lowered_at, older));
    EXPECT_TRUE(all_members_reached(status, lowered_at, std::nullopt));
}

TEST_F(ReleaseChange, AReplicaWithoutAMemberIsNotAwaited) {
    status.members.push_back({.ordinal = {3}});
    EXPECT_TRUE(all_members_reached(status, lowered_at, older));
}

}  // namespace
}  // namespace quorate::cli
