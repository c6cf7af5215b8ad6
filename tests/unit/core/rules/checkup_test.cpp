// What a check-up finds in the evidence of an etcd. tests/e2e/check_test.cpp has the findings that
// a real etcd can be brought to in seconds.
#include "core/rules/checkup/checkup.hpp"

#include <gtest/gtest.h>

#include "tests/unit/core/world.hpp"

namespace quorate::checkup {
namespace {

// The findings when one of three healthy members is changed.
template <class Change>
std::string found_after(Change change) {
    RunningEtcd etcd;
    for (std::uint32_t i = 0; i < 3; ++i) {
        Member member{test::listed(i), test::serving_status(i), PeerPort::answers, Metrics{},
                      ContentHash{}};
        member.metrics->quota = Bytes{1000 << 20};
        member.metrics->syncs = member.metrics->keys = 1000;
        member.metrics->uptime = hours(10);
        etcd.members.push_back(member);
    }
    change(etcd.members[1]);
    std::string names;
    for (const Finding& finding : judge(etcd).findings)
        names += finding.check;
    return names;
}

TEST(Checkup, FindsNothingOnHealthyMembers) {
    EXPECT_EQ("", found_after([](Member&) {}));
}
TEST(Checkup, FindsAFileThatIsMostlyFree) {
    EXPECT_EQ("waste", found_after([](Member& one) { one.status.db_size = Bytes{300 << 20}; }));
}
TEST(Checkup, FindsAFullDatabaseByTheQuotaInItsStatus) {
    EXPECT_EQ("space", found_after([](Member& one) {
                  one.metrics.reset();
                  one.quota = Bytes{100 << 20};
                  one.status.db_size = one.status.db_size_in_use = Bytes{89 << 20};
              }));
}
TEST(Checkup, FindsWritesThatReachTheQuotaWithinAWeek) {
    EXPECT_EQ("forecast", found_after([](Member& one) { one.metrics->written = Bytes{70 << 20}; }));
    EXPECT_EQ("", found_after([](Member& one) { one.metrics->written = Bytes{50 << 20}; }));
}
TEST(Checkup, FindsSlowSyncs) {
    EXPECT_EQ("sync", found_after([](Member& one) { one.metrics->syncs_over_128ms = 20; }));
    EXPECT_EQ("sync", found_after([](Member& one) { one.metrics->syncs_over_32ms = 501; }));
}
TEST(Checkup, FindsAMemberWithoutAQuorum) {
    EXPECT_EQ("no-quorum", found_after([](Member& one) { one.status.serves = false; }));
}
TEST(Checkup, FindsAnAlarm) {
    EXPECT_EQ("alarm", found_after([](Member& one) { one.status.alarm_corrupt = true; }));
}
TEST(Checkup, FindsACertificateThatIsNotValidYet) {
    EXPECT_TRUE(judge(std::vector<Certificate>{{"peer.crt", hours(9000), Span{-1}}}).empty());
    const auto found = judge(std::vector<Certificate>{{"peer.crt", hours(9000), seconds(90)}});
    EXPECT_EQ("peer.crt is not valid for another 2 minutes", found.at(0).evidence);
}
TEST(Checkup, FindsAReleaseThatLosesData) {
    EXPECT_EQ("release", found_after([](Member& one) { one.status.version = {3, 5, 2}; }));
}
TEST(Checkup, FindsContentThatDiffersAtTheSameCompaction) {
    EXPECT_EQ("content", found_after([](Member& one) { one.hash->hash = 7; }));
    EXPECT_EQ("", found_after([](Member& one) {
                  one.hash->hash = 7;
                  one.hash->compact_revision = Revision{9};
              }));
}

}  // namespace
}  // namespace quorate::checkup
