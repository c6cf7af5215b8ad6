// Which records of members leave the database before a start.
#include "core/rules/membership_repair.hpp"

#include <gtest/gtest.h>

namespace quorate {
namespace {

struct MembershipRepairs : testing::Test {
    static constexpr Version etcd_3_4{3, 4, 23}, etcd_3_5{3, 5, 35}, etcd_3_6{3, 6, 16};
    static constexpr MemberId first{0xa}, second{0xb}, gone{0xc};
    const std::vector<StoredMember> only_first{{first}}, both{{first}, {second}};
    const DatabaseMembers of_3_4{{3, 4, 0}, {}, {first, second}, {gone}};
    DatabaseMembers marked{{3, 5, 0}, {}, {first, second}, {second, gone}};
};

TEST_F(MembershipRepairs, AMemberBeyondTheAppliedIndexOf34IsLeftToTheReplayOf35) {
    EXPECT_EQ(plan_membership_repair(etcd_3_5, of_3_4, only_first),
              (MembershipRepair{{second}, {}}));
    EXPECT_EQ(plan_membership_repair(etcd_3_5, of_3_4, both), MembershipRepair{});
    EXPECT_EQ(plan_membership_repair(etcd_3_4, of_3_4, only_first), MembershipRepair{});
}

TEST_F(MembershipRepairs, OnlyAMemberOfTheV2StoreLosesItsMark) {
    for (const Version binary : {etcd_3_5, etcd_3_6}) {
        EXPECT_EQ(plan_membership_repair(binary, marked, both), (MembershipRepair{{}, {second}}));
        EXPECT_EQ(plan_membership_repair(binary, marked, only_first), MembershipRepair{});
    }
}

TEST_F(MembershipRepairs, OnlyAReleaseThatBelievesTheMarksRequiresIt) {
    EXPECT_EQ(membership_repair_need(etcd_3_5, marked), RepairNeed::advised);
    EXPECT_EQ(membership_repair_need(etcd_3_6, marked), RepairNeed::required);
    marked.removed = {gone};
    EXPECT_EQ(membership_repair_need(etcd_3_6, marked), RepairNeed::none);
}

TEST_F(MembershipRepairs, ADatabaseThatIsTheOnlyStoreIsLeftAlone) {
    marked.storage_version = {3, 6, 0};
    EXPECT_EQ(plan_membership_repair(etcd_3_6, marked, both), MembershipRepair{});
}

}  // namespace
}  // namespace quorate
